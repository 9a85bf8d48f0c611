#ifndef WESHER_CLI_STATUS_TABLE_H
#define WESHER_CLI_STATUS_TABLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

#include <jansson.h>

#include "common/conf.h"
#include "wesher/cli/options.h"

#define STATUS_CELL 1100 /* 255 hostile bytes, each four characters */

#define STATUS_OLD_FORMAT                                                    \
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

/* Parse the answer; the caller frees it. NULL: with a line in err. */
json_t *status_load(const char *json, size_t len, char *err, size_t errlen);
/* Print a document or a part of it as indented, pure ASCII JSON. */
void status_dump(FILE *out, const json_t *doc);
/* Is that member alive, and without a tunnel that had a handshake? */
bool status_lacks_tunnel(const json_t *member);

/* Print the line about this host and the warnings; verbose: the details, too. */
void status_head(FILE *out, const json_t *doc, bool verbose);
/* Returns why a living member has had no tunnel for a minute, or NULL. */
const json_t *status_outage(const json_t *member);
/* Print the warnings about such members. */
void status_warn_outages(FILE *out, const json_t *members);
/* Print the warnings about names that differ only in letter case. */
void status_warn_names(FILE *out, const json_t *doc);
/* Print the routes and the devices, if there are any. */
void status_routes(FILE *out, const json_t *doc);
/* Columns on a terminal: characters, not bytes. */
size_t status_width(const char *s);

/* These return buf. "12s", "3m", "5h", "2d": */
const char *status_age(long long seconds, char *buf, size_t buflen);
/* Powers of 1,024: "0", "999", "1.2K", "34M". */
const char *status_bytes(long long n, char *buf, size_t buflen);
/* Of a member: "0.4ms", "12ms", "1.5s", "-". */
const char *status_rtt(const json_t *member, char *buf, size_t buflen);
/* Of a member: "direct", "LAN", "by NAME", "TCP", "TCP by NAME", "none", "-". */
const char *status_path(const json_t *member, char *buf, size_t buflen);

/* status_access.c: the lines about access rules and preshared keys, and their warnings. */
void status_access(FILE *out, const json_t *doc);
void status_warn_access(FILE *out, const json_t *doc);

#endif
