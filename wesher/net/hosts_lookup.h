#ifndef WESHER_NET_HOSTS_LOOKUP_H
#define WESHER_NET_HOSTS_LOOKUP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

#include "common/addr.h"

#define RESOLVER_ADDRS_MAX 64

/* What a hosts file says of one name. */
struct hosts_found {
	struct ipaddr addrs[RESOLVER_ADDRS_MAX];
	size_t n;
	/* wesher's own lines have overlay addresses, which a join must not use
	 */
	struct ipaddr managed[8];
	size_t nmanaged;
};

void hosts_lookup(FILE *in, const char *name, struct hosts_found *f);
/* Does one of wesher's own lines have one of these addresses, for any name? */
bool hosts_manage_any(FILE *in, const struct ipaddr *addrs, size_t n);

#endif
