#ifndef WESHER_NET_RESOLVER_H
#define WESHER_NET_RESOLVER_H

#include <stddef.h>

#include "common/addr.h"

/*
 * Resolves the names of --join as all programs of the host do: by the C library,
 * with its hosts file, nameservers and modules. These open files and load
 * libraries, which the sandbox of the gossip process forbids. So a process of
 * its own does it. An answer may be forged, and is only used as an address to
 * connect to: the host there needs the cluster key.
 */
struct event_base;

/* Start that process, before there is any secret in this one. Returns the socket
 * to it when it is in its sandbox, or -1 (errno). */
int resolver_fork(void);

/* n is 0 when the name does not resolve, and why says why not. */
typedef void resolver_fn(
    unsigned target, const struct ipaddr *addrs, size_t n, const char *why);

/* Answers go to fn. 0, or -1 (errno). */
int resolver_start(struct event_base *base, int sock, resolver_fn *fn);
void resolver_stop(void);

/* Resolve a name or an address. fn is called later, for this target; or never,
 * if memory is short or the name takes too long. */
void resolver_ask(unsigned target, const char *name);

#endif
