#ifndef PRIV_RESOLV_H
#define PRIV_RESOLV_H

#include <stddef.h>

#include "common/addr.h"

/* Read resolv.conf in this open directory; -1: there is none. The open file, or -1,
 * stands in for it as long as it cannot be opened. */
void resolv_use(int dir, int file);
#define RESOLV_MAX 8 /* nameservers */

/*
 * Read at most max addresses into out and their number into *n. If the sandbox
 * forbids it, because the link leads to another directory than at the start,
 * keep both and log that once.
 */
void resolv_get(struct ipaddr *out, size_t max, size_t *n);

/*
 * Parse the "nameserver ADDRESS" lines of text. Returns how many went to out.
 */
size_t
resolv_parse(const char *text, size_t len, struct ipaddr *out, size_t max);

#endif
