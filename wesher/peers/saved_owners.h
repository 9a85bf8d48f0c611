#ifndef WESHER_PEERS_SAVED_OWNERS_H
#define WESHER_PEERS_SAVED_OWNERS_H

#include <stddef.h>
#include <stdint.h>

#include "common/addr.h"
#include "common/check.h"

/*
 * The owners of overlay addresses in an earlier run, from the state file: which
 * name owned which address with which key, and since when. Only a keyed hash
 * and the time are kept of each.
 */
struct saved_owners;

struct saved_owner {
	const char *name;
	size_t namelen; /* at most NAME_MAX_LEN */
	const uint8_t *key; /* WG_KEY_LEN bytes */
	const struct ipaddr *addr;
};

/*
 * Allocate a table for up to max owners. hashkey is the key of
 * crypto_shorthash(). Returns NULL when out of memory.
 */
struct saved_owners *saved_owners_new(const uint32_t hashkey[4], size_t max);
void saved_owners_free(struct saved_owners *so);

/* Add an owner, unless the table is full. since is in s since 1970, above 0. */
void saved_owners_add(
    struct saved_owners *so, const struct saved_owner *o, int64_t since);
/* Remove o and return its time, or 0 if the table does not have o. */
int64_t saved_owners_take(struct saved_owners *so, const struct saved_owner *o);
/* How many owners have not been removed yet. */
size_t saved_owners_left(const struct saved_owners *so);

#endif
