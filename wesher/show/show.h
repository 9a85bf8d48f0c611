#ifndef WESHER_SHOW_SHOW_H
#define WESHER_SHOW_SHOW_H

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

#include <jansson.h>

#define STATUS_CELL 1100 /* 255 hostile bytes, each four characters */

#define STATUS_V1_SIGNATURE                                                  \
	"signatures of the old format count, and name no mesh; see `wesher " \
	"help admin`"

/* Exit status of wesher status. */
enum status_exit {
	STATUS_WHOLE = 0, /* every alive member has a tunnel that worked */
	STATUS_PARTIAL = 1, /* some have not, or no member has that name */
	STATUS_NONE = 2 /* no daemon, or no answer that makes sense */
};

/*
 * Print the daemon's answer (control.h) as a table. Returns an enum status_exit,
 * for STATUS_NONE with a line in err.
 */
int
status_table(const char *json, size_t len, FILE *out, char *err, size_t errlen);
/* The same with the details of this host. */
int status_verbose(
    const char *json, size_t len, FILE *out, char *err, size_t errlen);
/* The same as indented, pure ASCII JSON. */
int
status_json(const char *json, size_t len, FILE *out, char *err, size_t errlen);

/* The same for one member or this host. candidates is the list from the daemon's
 * answer to `candidates`, or NULL. An unknown name is a line in err, too. */
int status_member(const char *json, size_t len, const char *name,
    json_t *candidates, bool as_json, FILE *out, char *err, size_t errlen);
/* Colour the states in tables. */
void status_colours(bool on);

/*
 * Print the daemon's answer to `graph` (control.h) for Graphviz: fresh handshakes
 * with this host are solid lines, reports that a member is alive dashed ones.
 * Returns STATUS_WHOLE, or STATUS_NONE with a line in err.
 */
int
graph_dot(const char *json, size_t len, FILE *out, char *err, size_t errlen);

/* Print a document or a part of it as indented, pure ASCII JSON. */
void status_dump(FILE *out, const json_t *doc);

/* Columns on a terminal: characters, not bytes. */
size_t status_width(const char *s);

#endif
