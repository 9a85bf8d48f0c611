#ifndef WESHER_SHOW_SHOW_INT_H
#define WESHER_SHOW_SHOW_INT_H

#include "common/boundary/boundary.h"
#include "wesher/options/options.h"
#include "wesher/show/show.h"

/* Parse the answer; the caller frees it. NULL: with a line in err. */
json_t *status_load(const char *json, size_t len, char *err, size_t errlen);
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
