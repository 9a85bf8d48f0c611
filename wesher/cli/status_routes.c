/*
 * The routes and devices below the table of `wesher status`. The daemon's answer may be
 * hostile, so each text is escaped.
 */
#include <string.h>

#include "wesher/cli/control_client.h"
#include "wesher/cli/status_table.h"

#define COLUMN_COUNT	 3
#define COLUMN_WIDTH_MAX 43 /* an IPv6 prefix */

struct listing {
	const char *list;
	const char *heads[COLUMN_COUNT], *keys[COLUMN_COUNT];
	/* Print the end of a row that has no "why". */
	void (*remark)(FILE *out, const json_t *row);
};

static void
remark_standby(FILE *out, const json_t *row)
{
	char buf[STATUS_CELL];

	if (json_is_string(json_object_get(row, "standby")))
		fprintf(out, ", standby %s",
		    reply_text(row, "standby", buf, sizeof(buf)));
}

static void
remark_handshake(FILE *out, const json_t *row)
{
	char buf[32];

	if (json_is_integer(json_object_get(row, "handshake")))
		fprintf(out, ", handshake %s ago",
		    status_age(
			reply_number(row, "handshake"), buf, sizeof(buf)));
}

/* Without a row, print the heads. */
static void
print_cells(FILE *out, const struct listing *l, const json_t *row,
    const size_t width[COLUMN_COUNT])
{
	char buf[STATUS_CELL];
	const char *cell;
	size_t col, n;

	for (col = 0; col < COLUMN_COUNT; col++) {
		cell = row == NULL
			   ? l->heads[col]
			   : reply_text(row, l->keys[col], buf, sizeof(buf));
		n = status_width(cell);
		fputs(cell, out);
		if (col + 1 < COLUMN_COUNT)
			fprintf(out, "%*s",
			    (int)(n < width[col] ? width[col] - n : 0) + 2, "");
	}
	if (json_is_string(json_object_get(row, "why")))
		fprintf(out, ": %s", reply_text(row, "why", buf, sizeof(buf)));
	else if (row != NULL)
		l->remark(out, row);
	fputc('\n', out);
}

static void
print_listing(FILE *out, const json_t *doc, const struct listing *l)
{
	const json_t *list = json_object_get(doc, l->list);
	const size_t rows = json_array_size(list);
	size_t width[COLUMN_COUNT], i, col, n;
	char buf[STATUS_CELL];

	if (rows == 0)
		return;
	for (col = 0; col < COLUMN_COUNT; col++) {
		width[col] = strlen(l->heads[col]);
		for (i = 0; i < rows; i++) {
			n = status_width(reply_text(json_array_get(list, i),
			    l->keys[col], buf, sizeof(buf)));
			if (n > width[col] && n <= COLUMN_WIDTH_MAX)
				width[col] = n;
		}
	}
	fputc('\n', out);
	print_cells(out, l, NULL, width);
	for (i = 0; i < rows; i++)
		print_cells(out, l, json_array_get(list, i), width);
}

void
status_routes(FILE *out, const json_t *doc)
{
	static const struct listing routes = {"routes",
	    {"ROUTE", "ROUTER", "STATE"}, {"prefix", "router", "state"},
	    remark_standby};
	static const struct listing devices = {"devices",
	    {"DEVICE", "OVERLAY", "GATEWAY"}, {"name", "overlay", "gateway"},
	    remark_handshake};

	print_listing(out, doc, &routes);
	print_listing(out, doc, &devices);
}
