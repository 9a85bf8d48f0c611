/*
 * The operator's command: wesher status, the table. Runs unprivileged, even if
 * root started it. Other hosts choose names and reasons, so every string is
 * escaped; a field that is missing or of another type is "-".
 */
#include <string.h>

#include "wesher/client/client.h"
#include "wesher/show/show_int.h"

#define NCOL	  9
#define COL_STATE 1
#define COL_END	  3 /* the endpoint, or why there is no tunnel */
#define COL_PATH  8 /* hidden (width 0) while no member has a path */

static const char *const heads[NCOL] = {"NAME", "STATE", "OVERLAY", "ENDPOINT",
    "HANDSHAKE", "RX", "TX", "RTT", "PATH"};
/* A longer cell does not widen its column. */
static const size_t widest[NCOL] = {24, 8, 39, 47, 6, 6, 6, 6, 24};

struct row {
	char cell[NCOL][STATUS_CELL];
	char note[STATUS_CELL]; /* behind it; "": none */
	bool whole; /* the endpoint's cell takes the rest of the line */
	bool lacks; /* it should have a tunnel, and has none that works */
};

static bool colours;

static void
make_counters(const json_t *m, struct row *r)
{
	const json_t *age = json_object_get(m, "handshake");
	size_t i = COL_END + 1;

	if (json_is_integer(age))
		status_age(json_integer_value(age), r->cell[i++], STATUS_CELL);
	else
		strlcpy(r->cell[i++], "never", STATUS_CELL);
	status_bytes(reply_number(m, "rx"), r->cell[i++], STATUS_CELL);
	status_bytes(reply_number(m, "tx"), r->cell[i++], STATUS_CELL);
	status_rtt(m, r->cell[i++], STATUS_CELL);
	status_path(m, r->cell[i], STATUS_CELL);
}

static void
make_row(const json_t *doc, const json_t *m, struct row *r)
{
	const char *self = json_string_value(json_object_get(doc, "name"));
	bool local = self != NULL && reply_is(m, "name", self);
	bool why = reply_has_text(m, "why");
	char buf[STATUS_CELL];
	size_t i;

	for (i = NCOL; i > 0; i--)
		r->cell[i - 1][0] = '\0';
	r->note[0] = '\0';
	r->whole = false;
	r->lacks = !local && status_lacks_tunnel(m);
	reply_text(m, "name", r->cell[i++], STATUS_CELL);
	reply_text(m, "state", r->cell[i++], STATUS_CELL);
	reply_text(m, "overlay", r->cell[i++], STATUS_CELL);
	if (local) {
		r->whole = true;
		snprintf(r->cell[i], STATUS_CELL, "%s (this host)",
		    reply_text(m, "addr", buf, sizeof(buf)));
	} else if (why) {
		r->whole = true;
		snprintf(r->cell[i], STATUS_CELL, "no tunnel: %s",
		    reply_text(m, "why", buf, sizeof(buf)));
	} else {
		reply_text(m, "endpoint", r->cell[i], STATUS_CELL);
		make_counters(m, r);
		if (json_string_length(json_object_get(m, "note")) > 0)
			reply_text(m, "note", r->note, STATUS_CELL);
	}
}

/* Of a state, or of what it lacks. */
static const char *
colour(const struct row *r, size_t col)
{
	const char *state = r->cell[COL_STATE];

	if (!colours || (col != COL_STATE && !(col == COL_END && r->lacks)))
		return "";
	if (col == COL_END || strcmp(state, "suspect") == 0)
		return "\033[33m";
	if (strcmp(state, "alive") == 0)
		return "\033[32m";
	if (strcmp(state, "failed") == 0)
		return "\033[31m";
	return strcmp(state, "left") == 0 ? "\033[2m" : "";
}

static void
print_row(FILE *out, const struct row *r, const size_t w[NCOL])
{
	const char *on;
	size_t i, n;

	for (i = 0; i < NCOL; i++) {
		on = colour(r, i);
		if (on[0] == '\0')
			fputs_unlocked(r->cell[i], out);
		else
			fprintf(out, "%s%s\033[0m", on, r->cell[i]);
		if (i == NCOL - 1 || w[i + 1] == 0 ||
		    (i == COL_END && r->whole))
			break;
		for (n = status_width(r->cell[i]); n < w[i]; n++)
			fputc_unlocked(' ', out);
		fputs_unlocked("  ", out);
	}
	fprintf(out, "%s%s\n", r->note[0] != '\0' ? "  " : "", r->note);
}

static void
print_heads(FILE *out, const size_t w[NCOL])
{
	struct row r = {.note = ""};
	size_t i;

	for (i = 0; i < NCOL; i++)
		strlcpy(r.cell[i], heads[i], STATUS_CELL);
	print_row(out, &r, w);
}

/* Column widths over all rows; returns the exit status. */
static int
measure(const json_t *doc, const json_t *members, size_t w[NCOL])
{
	struct row r;
	int ret = STATUS_WHOLE;
	size_t i, col, n;

	for (col = 0; col < NCOL; col++)
		w[col] = strlen(heads[col]);
	w[COL_PATH] = 0;
	for (i = 0; i < json_array_size(members); i++) {
		make_row(doc, json_array_get(members, i), &r);
		if (r.lacks)
			ret = STATUS_PARTIAL;
		if (w[COL_PATH] == 0 && r.cell[COL_PATH][0] != '\0' &&
		    strcmp(r.cell[COL_PATH], "-") != 0)
			w[COL_PATH] = strlen(heads[COL_PATH]);
		for (col = 0; col < (r.whole ? COL_END : NCOL); col++) {
			n = status_width(r.cell[col]);
			if (n > w[col] && n <= widest[col] && col != COL_PATH)
				w[col] = n;
		}
	}
	return ret;
}

void
status_colours(bool on)
{
	colours = on;
}

static int
print_table(const char *json, size_t len, bool verbose, FILE *out, char *err,
    size_t errlen)
{
	json_t *doc = status_load(json, len, err, errlen);
	const json_t *members = json_object_get(doc, "members");
	size_t w[NCOL], i;
	struct row r;
	int ret;

	if (doc == NULL)
		return STATUS_NONE;
	ret = measure(doc, members, w);
	status_head(out, doc, verbose);
	fputc('\n', out);
	print_heads(out, w);
	for (i = 0; i < json_array_size(members); i++) {
		make_row(doc, json_array_get(members, i), &r);
		print_row(out, &r, w);
	}
	status_routes(out, doc);
	json_decref(doc);
	return ret;
}

int
status_table(const char *json, size_t len, FILE *out, char *err, size_t errlen)
{
	return print_table(json, len, false, out, err, errlen);
}

int
status_verbose(
    const char *json, size_t len, FILE *out, char *err, size_t errlen)
{
	return print_table(json, len, true, out, err, errlen);
}

int
status_json(const char *json, size_t len, FILE *out, char *err, size_t errlen)
{
	json_t *doc = status_load(json, len, err, errlen);
	size_t w[NCOL];
	int ret;

	if (doc == NULL)
		return STATUS_NONE;
	ret = measure(doc, json_object_get(doc, "members"), w);
	status_dump(out, doc);
	json_decref(doc);
	return ret;
}
