#ifndef WESHER_CLI_COMMAND_TABLE_H
#define WESHER_CLI_COMMAND_TABLE_H

#include <stdbool.h>
#include <stdint.h>

#include "wesher/cli/option_table.h"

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

/* NULL when there is none. */
const struct command *command_find(const char *name);
/* The same for `wesher help`, where "daemon" means agent. */
const struct command *command_topic(const char *name);

/* Do its help and the shells show that option? */
bool command_shows(const struct command *cmd, enum opt_id id);
/* Every command also accepts a few options that may have no effect on it. */
bool command_accepts(const struct command *cmd, enum opt_id id);

/* Do what options_parse() has read. Returns the exit status. */
int command_run(struct conf *c, const struct options *o);

#endif
