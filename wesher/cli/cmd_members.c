/*
 * The operator's command: wesher members. It reads the daemon's answer without privilege,
 * and escapes every string of it.
 */
#include <stdlib.h>
#include <string.h>

#include "common/log.h"
#include "wesher/cli/cli_int.h"
#include "wesher/client/client.h"
#include "wesher/show/show.h"
#include "wesher/sign/sign.h"

#define KEY_SHOWN   8 /* letters */
#define COLUMNS_MAX 5

typedef void row_fn(const json_t *j, char cell[][STATUS_CELL]);

static void
put_date(const json_t *j, const char *key, char *cell)
{
	if (json_is_integer(json_object_get(j, key)))
		(void)date_str(reply_number(j, key), cell);
	else
		strlcpy(cell, "-", STATUS_CELL);
}

static void
put_signer(const json_t *j, char *cell)
{
	char text[STATUS_CELL / 2];

	if (json_is_string(json_object_get(j, "ticket")))
		snprintf(cell, STATUS_CELL, "ticket %s",
		    reply_text(j, "ticket", text, sizeof(text)));
	else if (json_is_string(json_object_get(j, "key")))
		snprintf(cell, STATUS_CELL, "key %.*s%s", KEY_SHOWN,
		    reply_text(j, "key", text, sizeof(text)),
		    json_is_true(json_object_get(j, "old_format"))
			? ", old format"
			: "");
	else
		strlcpy(cell, "NOT ADMITTED", STATUS_CELL);
}

static void
member_row(const json_t *j, char cell[][STATUS_CELL])
{
	(void)reply_text(j, "name", cell[0], STATUS_CELL);
	(void)reply_text(j, "state", cell[1], STATUS_CELL);
	(void)reply_text(j, "mode", cell[2], STATUS_CELL);
	put_date(j, "since", cell[3]);
	put_signer(j, cell[4]);
}

static void
expelled_row(const json_t *j, char cell[][STATUS_CELL])
{
	(void)reply_text(j, "name", cell[0], STATUS_CELL);
	put_date(j, "since", cell[1]);
	put_signer(j, cell[2]);
}

static void
ticket_row(const json_t *j, char cell[][STATUS_CELL])
{
	(void)reply_text(j, "id", cell[0], STATUS_CELL);
	(void)reply_text(j, "names", cell[1], STATUS_CELL);
	(void)reply_text(j, "state", cell[2], STATUS_CELL);
	put_date(j, "expires", cell[3]);
	put_signer(j, cell[4]);
}

static void
print_cell(const char *text, size_t width, bool last)
{
	if (last)
		printf("%s\n", text);
	else
		printf(
		    "%s%*s", text, (int)(width - status_width(text) + 2), "");
}

/* heads ends with NULL. */
static void
print_table(const json_t *list, const char *const *heads, row_fn *row)
{
	char cell[COLUMNS_MAX][STATUS_CELL];
	size_t width[COLUMNS_MAX] = {0}, i, k;

	if (json_array_size(list) == 0)
		return;
	for (k = 0; heads[k] != NULL; k++)
		width[k] = strlen(heads[k]);
	for (i = 0; i < json_array_size(list); i++) {
		row(json_array_get(list, i), cell);
		for (k = 0; heads[k] != NULL; k++)
			if (status_width(cell[k]) > width[k])
				width[k] = status_width(cell[k]);
	}
	putchar('\n');
	for (k = 0; heads[k] != NULL; k++)
		print_cell(heads[k], width[k], heads[k + 1] == NULL);
	for (i = 0; i < json_array_size(list); i++) {
		row(json_array_get(list, i), cell);
		for (k = 0; heads[k] != NULL; k++)
			print_cell(cell[k], width[k], heads[k + 1] == NULL);
	}
}

static void
print_members(const json_t *doc)
{
	const json_t *keys = json_object_get(doc, "keys");
	char text[STATUS_CELL];
	size_t i;

	printf("mesh %s\n", reply_text(doc, "mesh", text, sizeof(text)));
	for (i = 0; i < json_array_size(keys); i++)
		printf("administrator's key %s\n",
		    reply_string(json_array_get(keys, i), text, sizeof(text)));
	if (json_is_true(json_object_get(doc, "old_format")))
		puts(STATUS_V1_SIGNATURE);
	print_table(json_object_get(doc, "members"),
	    (const char *const[]){"NAME", "STATE", "MODE", "SINCE", "BY", NULL},
	    member_row);
	print_table(json_object_get(doc, "tickets"),
	    (const char *const[]){
		"TICKET", "NAMES", "STATE", "EXPIRES", "BY", NULL},
	    ticket_row);
	print_table(json_object_get(doc, "expelled"),
	    (const char *const[]){"EXPELLED", "SINCE", "BY", NULL},
	    expelled_row);
}

int
members_main(struct conf *c, const struct options *o)
{
	char err[STATUS_CELL + OPT_LINE], *answer;
	json_t *doc;
	size_t len;

	if (daemon_ask(c, o, "members", &answer, &len) == -1)
		return 2;
	doc = reply_load(answer, len, err, sizeof(err));
	free(answer);
	if (doc == NULL) {
		log_errorx("%s", err);
		return 1;
	}
	if (o->json)
		status_dump(stdout, doc);
	else
		print_members(doc);
	json_decref(doc);
	if (fflush(stdout) != EOF)
		return 0;
	log_error("cannot write to standard output");
	return 2;
}
