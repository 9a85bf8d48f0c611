#ifndef WESHER_NET_RESOLVED_H
#define WESHER_NET_RESOLVED_H

#include <stddef.h>

#include "common/addr.h"

/*
 * Ask systemd-resolved for the addresses that the network has for a name, without
 * those of the hosts file. Blocks. Returns how many went to out, at most max: 0 if
 * the service does not run, is older than systemd 248, or finds none.
 */
size_t resolved_lookup(const char *name, struct ipaddr *out, size_t max);

/* The same for the text of its reply. */
size_t resolved_parse(const char *reply, struct ipaddr *out, size_t max);

#endif
