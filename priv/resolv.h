#ifndef PRIV_RESOLV_H
#define PRIV_RESOLV_H

#include <fcntl.h>
#include <stddef.h>

#include "common/addr.h"

/* Open the directories of etcdir/resolv.conf and of the file that its links lead
 * to, before the sandbox. That file need not exist yet. */
void resolv_open(const char *etcdir);
#define RESOLV_MAX 8 /* nameservers */

/*
 * Read at most max addresses into out and their number into *n. If the sandbox
 * forbids it, because the link leads to another directory than at the start,
 * keep both and log that once.
 */
void resolv_get(struct ipaddr *out, size_t max, size_t *n);

/* For the sandbox: the file is opened with RESOLV_O in the directory *etc, and
 * lies there or beneath *to (or -1). */
#define RESOLV_O (O_RDONLY | O_NONBLOCK | O_CLOEXEC)
void resolv_dirs(int *etc, int *to);

/*
 * Parse the "nameserver ADDRESS" lines of text. Returns how many went to out.
 */
size_t
resolv_parse(const char *text, size_t len, struct ipaddr *out, size_t max);

#endif
