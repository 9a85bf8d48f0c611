/*
 * The operator's commands that change a running daemon: forget, join, log-level,
 * key --rotate.
 * The daemon checks that root asks; need_root() only gives the better error.
 */
#include <stdio.h>
#include <stdlib.h>

#include "wesher/cli/cli_int.h"
#include "wesher/client/client.h"
#include "wesher/gossip/gossip.h"

int
control_main(struct conf *c, const struct options *o)
{
	char line[CONTROL_LINE_MAX];

	if (o->operand == NULL)
		return control_line(c, o, o->command->name);
	/* options.c bounds the operand. */
	snprintf(line, sizeof(line), "%s %s", o->command->name, o->operand);
	return control_line(c, o, line);
}
