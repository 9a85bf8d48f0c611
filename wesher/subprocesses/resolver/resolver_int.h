#ifndef WESHER_SUBPROCESSES_RESOLVER_RESOLVER_INT_H
#define WESHER_SUBPROCESSES_RESOLVER_RESOLVER_INT_H

#include "wesher/subprocesses/resolver/resolver.h"

/* resolved.c */

/*
 * Ask systemd-resolved for the addresses of a name, ignoring the hosts file.
 * This blocks. Returns the number of addresses in out, at most max. That is 0
 * if the service is not running, is older than systemd 248, or finds none.
 */
size_t resolved_lookup(const char *name, struct ipaddr *out, size_t max);

/* Parse the JSON reply of systemd-resolved. Returns as resolved_lookup(). */
size_t resolved_parse(const char *reply, struct ipaddr *out, size_t max);

/* direct_lookup.c */

/* Add the addresses of a name to a, from the nameservers behind the local stub resolver and
 * from `nameserver`. This blocks for a few seconds. */
void direct_lookup(const char *name, const struct ipaddr *nameserver,
    struct resolver_answer *a);

struct direct_query {
	uint8_t addrlen, b[512];
	size_t len;
};

/* Make a query with id 0 for addresses of that length; false for an invalid name. */
bool
direct_query_make(struct direct_query *q, const char *name, uint8_t addrlen);
/* Add the addresses of a reply to a. Returns false for an error or any other message. */
bool direct_reply_parse(const struct direct_query *q, const uint8_t *b,
    size_t len, struct resolver_answer *a);

#endif
