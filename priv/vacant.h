#ifndef PRIV_VACANT_H
#define PRIV_VACANT_H

#include <sys/tree.h>

#include <stdbool.h>

#include "common/addr.h"

/* Vacant addresses: a member had them, no peer has them now, and they have an
 * unreachable route. */
struct vacant {
	RB_ENTRY(vacant) byaddr, byend;
	struct ipaddr addr;
	int64_t end; /* ms; its route is deleted then */
	bool had_peer; /* in this run; else only VACANT has named it */
	bool seen; /* by the running repair */
};
RB_HEAD(tree_vacant, vacant);
RB_HEAD(tree_end, vacant);

struct vacants {
	struct tree_vacant byaddr;
	struct tree_end byend;
	size_t n;
};

struct vacant *vacant_find(struct vacants *vs, const struct ipaddr *a);
/* In the order of their ends; NULL at the end. */
struct vacant *vacant_first(struct vacants *vs);
struct vacant *vacant_next(struct vacant *v);
/* Insert an address or change its end. NULL when out of memory. */
struct vacant *
vacant_put(struct vacants *vs, const struct ipaddr *a, int64_t end);
void vacant_drop(struct vacants *vs, struct vacant *v);

#endif
