#ifndef WESHER_STATE_UNREACHABLE_LIST_H
#define WESHER_STATE_UNREACHABLE_LIST_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/addr.h"
#include "common/check.h"

/*
 * Overlay addresses of members that no tunnel leads to. wesher-priv makes them
 * unreachable; the list is saved, so that it does so after a reboot too. A reboot
 * ends all tunnels, so the list also has those that no saved member stands for.
 */
#define UNREACHABLE_MAX MAX_PEERS /* the oldest are dropped first */

struct unreachable_addr {
	char *name; /* the member's; malloc'ed */
	int64_t since; /* wall s */
	struct ipaddr addr;
	/* It had a tunnel at the last save, so its time begins at the next start. */
	bool had_tunnel;
	/* The sum ignores case, and spares a search most comparisons. */
	uint32_t name_sum;
};

struct unreachable {
	struct unreachable_addr *v; /* the oldest first */
	size_t n, room;
};

void unreachable_free(struct unreachable *u);
/* Add an entry, which replaces any of the same address. Returns 0, or -1 when
 * out of memory. */
int unreachable_add(struct unreachable *u, const char *name,
    const struct ipaddr *addr, int64_t since);
/* Returns the entry of an address, or NULL. */
struct unreachable_addr *
unreachable_find(const struct unreachable *u, const struct ipaddr *addr);
/* The next entry with this name in any letter case, or NULL. The search begins with
 * after = NULL. */
const struct unreachable_addr *
unreachable_next_named(const struct unreachable *u, const char *name,
    const struct unreachable_addr *after);
/* Returns false if the address has no entry. */
bool unreachable_drop(struct unreachable *u, const struct ipaddr *addr);
/* Remove one entry of a member and store its address in *addr. Returns false if
 * the member has none. */
bool
unreachable_take(struct unreachable *u, const char *name, struct ipaddr *addr);
/* Remove the entries that were added before the time `oldest`. */
void unreachable_expire(struct unreachable *u, int64_t oldest);

#endif
