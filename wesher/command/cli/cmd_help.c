/*
 * wesher help and --help print from the tables of commands and options. Scripts look
 * for a line that begins with two blanks and the option's name, so keep that form.
 */
#include <stdio.h>
#include <string.h>

#include "common/log.h"
#include "wesher/command/cli/cli_int.h"

#define HELP_COLUMNS_MAX 79
#define GROUP_COLUMNS	 9
#define SUMMARY_COLUMN	 30

/* Continue a line at this column, and break it between words. */
static void
print_wrapped(int column, int indent, const char *text)
{
	int len;

	for (; *text != '\0'; text += len + (text[len] == ' ')) {
		len = (int)strcspn(text, " ");
		if (column > indent && column + 1 + len > HELP_COLUMNS_MAX) {
			putchar('\n');
			column = 0;
		}
		column += printf("%*s%.*s",
		    column <= indent ? indent - column : 1, "", len, text);
	}
	putchar('\n');
}

/* Returns the number of columns. */
static int
print_operand(const struct operand *op)
{
	if (op->name == NULL)
		return 0;
	return op->optional ? printf(" [%s]", op->name)
			    : printf(" %s", op->name);
}

static void
print_commands(void)
{
	const struct command *cmd;
	const char *group = "";
	int column;

	printf("usage: wesher [OPTIONS]       start the daemon (wesher help "
	       "daemon)\n"
	       "       wesher COMMAND [ARGS]\n\n");
	for (cmd = commands; cmd->name != NULL; group = cmd++->group) {
		column = printf("%-*s%s", GROUP_COLUMNS,
		    strcmp(group, cmd->group) == 0 ? "" : cmd->group,
		    cmd->name);
		column += print_operand(&cmd->operand);
		column += print_operand(&cmd->second);
		print_wrapped(column, SUMMARY_COLUMN, cmd->summary);
	}
}

static void
print_options(const struct command *cmd)
{
	char form[NOPTS][48];
	int len, widest = 0;
	enum opt_id id;

	for (id = 0; id < NOPTS; id++) {
		const char letter[] = {',', ' ', '-', opt_letter(id), '\0'};
		const char *arg = opts[id].arg;

		len = snprintf(form[id], sizeof(form[id]), "  --%s%s%s%s",
		    opts[id].name, arg != NULL ? " " : "",
		    arg != NULL ? arg : "", opt_letter(id) != 0 ? letter : "");
		if (command_shows(cmd, id) && len > widest)
			widest = len;
	}
	for (id = 0; id < NOPTS; id++)
		if (command_shows(cmd, id))
			print_wrapped(
			    printf("%s", form[id]), widest + 2, opts[id].help);
}

static void
print_details(const struct command *cmd)
{
	putchar('\n');
	print_wrapped(0, 0, cmd->description);
	if (cmd->root)
		printf("Requires root.\n");
	printf("\nOptions:\n");
	print_options(cmd);
	printf("\nExample:\n  %s\n", cmd->example);
}

static void
print_command(const struct command *cmd)
{
	printf("usage: wesher %s", cmd->name);
	print_operand(&cmd->operand);
	print_operand(&cmd->second);
	printf(" [OPTIONS]\n");
	print_details(cmd);
}

int
help_main(struct conf *c, const struct options *o)
{
	(void)c;
	if (o->command->run == help_main && o->operand != NULL) {
		print_command(command_topic(o->operand));
	} else if (o->help && o->has_command) {
		print_command(o->command);
	} else {
		print_commands();
		/* As in Go wesher, a bare --help has the daemon's options. */
		if (o->help)
			print_details(o->command);
	}
	printf("\nThe manual is wesher(8).\n");
	if (fflush(stdout) != EOF)
		return 0;
	log_error("cannot write to standard output");
	return 1;
}
