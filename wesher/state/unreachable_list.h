#ifndef WESHER_STATE_UNREACHABLE_LIST_H
#define WESHER_STATE_UNREACHABLE_LIST_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/addr.h"

/*
 * Overlay addresses of members that no tunnel leads to. wesher-priv makes them
 * unreachable; the list is saved, so that it does so after a reboot too.
 */
#define UNREACHABLE_MAX 1024 /* the oldest are dropped first */

struct unreachable_addr {
	char *name; /* the member's; malloc'ed */
	struct ipaddr addr;
	int64_t since; /* wall s */
};

struct unreachable {
	struct unreachable_addr *v; /* the oldest first */
	size_t n;
};

void unreachable_free(struct unreachable *u);
/* Add an entry, which replaces any of the same address. Returns 0, or -1 when
 * out of memory. */
int unreachable_add(struct unreachable *u, const char *name,
    const struct ipaddr *addr, int64_t since);
void unreachable_drop(struct unreachable *u, const struct ipaddr *addr);
/* Remove one entry of a member and store its address in *addr. Returns false if
 * the member has none. */
bool
unreachable_take(struct unreachable *u, const char *name, struct ipaddr *addr);
/* Remove the entries that were added before the time `oldest`. */
void unreachable_expire(struct unreachable *u, int64_t oldest);

#endif
