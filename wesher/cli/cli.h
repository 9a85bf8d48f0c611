#ifndef WESHER_CLI_CLI_H
#define WESHER_CLI_CLI_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/boundary/boundary.h"
#include "wesher/options/options.h"

/* command_table.c */

struct operand {
	const char *name; /* as in the usage; NULL: the command has none */
	bool optional;
	/* Returns the operand as the command gets it, or NULL if it is invalid. */
	const char *(*check)(const char *s);
	const char *expect; /* what it must be, for the error */
	const char *values; /* as in struct opt */
};

struct command {
	const char *name;
	const char *group; /* its heading in the list of commands */
	const char *summary; /* its line there */
	const char *description, *example; /* for its own help */
	struct operand operand, second;
	bool has_tasks; /* its operand is a word that says what to do */
	bool has_words; /* the task reads the further operands itself */
	/* Those that concern it, up to NOPTS. NULL: all of the daemon. */
	const enum opt_id *options;
	bool root; /* it always requires root */
	int (*run)(struct conf *c, const struct options *o);
};

/* In the order of the help. The last one has no name. */
extern const struct command commands[];

/* Do its help and the shells show that option? */
bool command_shows(const struct command *cmd, enum opt_id id);
/* Every command also accepts a few options that may have no effect on it. */
bool command_accepts(const struct command *cmd, enum opt_id id);

/* Do what options_parse() has read. Returns the exit status. */
int command_run(struct conf *c, const struct options *o);

/* command_line.c */

/*
 * Fill c, except foreground and show_key, and o. The key file is read last.
 * 0, or -1 with one line in err that names the option, what is expected, and the
 * value unless that may be secret. The caller wipes *c.
 */
int options_parse(int argc, char **argv, char **envp, struct conf *c,
    struct options *o, char *err, size_t errlen);

#endif
