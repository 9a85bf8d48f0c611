/*
 * The operator's commands that change a running daemon: forget, join, log-level,
 * key --rotate.
 * The daemon checks that root asks; need_root() only gives the better error.
 */
#include <stdio.h>
#include <stdlib.h>

#include "common/log.h"
#include "wesher/cli/cli.h"
#include "wesher/cli/command_table.h"
#include "wesher/cli/control_client.h"
#include "wesher/gossip/control.h"

/* 0: done, 1: refused, 2: no valid answer. */
static int
print_reply(const char *answer, size_t len)
{
	char err[CONTROL_WORDS * 4 + 32], words[CONTROL_WORDS * 4];
	json_t *doc = reply_load(answer, len, err, sizeof(err));

	if (doc == NULL) {
		log_errorx("%s", err);
		return 1;
	}
	if (!json_is_string(json_object_get(doc, "ok"))) {
		log_errorx("the daemon's answer is neither yes nor no; restart "
			   "the daemon if wesher was upgraded");
		json_decref(doc);
		return 2;
	}
	printf("%s\n", reply_text(doc, "ok", words, sizeof(words)));
	json_decref(doc);
	return fflush(stdout) == EOF ? 2 : 0;
}

int
control_line(const struct conf *c, const struct options *o, const char *line)
{
	char *answer;
	size_t len;
	int ret;

	if (daemon_ask(c, o, line, &answer, &len) == -1)
		return 2;
	ret = print_reply(answer, len);
	free(answer);
	return ret;
}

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
