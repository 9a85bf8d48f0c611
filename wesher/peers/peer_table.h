#ifndef WESHER_PEERS_PEER_TABLE_H
#define WESHER_PEERS_PEER_TABLE_H

#include <sys/tree.h>

#include "wesher/peers/peers.h"

/* The peers that own an overlay address or a key. All zeros is empty. */
struct peer_table {
	RB_HEAD(addr_tree, peer) by_addr;
	RB_HEAD(key_tree, peer) by_key;
};

/*
 * Allocate a peer for a new member and set it as the member's udata. Returns
 * NULL when out of memory.
 */
struct peer *peer_new(struct peers *ps, struct member *m);
void peer_free(struct peers *ps, struct peer *p);

/* The owner of this address or key, or NULL. */
struct peer *peer_by_addr(const struct peers *ps, const struct ipaddr *addr);
struct peer *peer_by_key(const struct peers *ps, const uint8_t key[WG_KEY_LEN]);

/* Make p the owner of the address or key in p->want. No peer may own it yet. */
void peer_own_addr(struct peers *ps, struct peer *p);
void peer_own_key(struct peers *ps, struct peer *p);
/* Release what p owns, if anything. Call it before p->want changes. */
void peer_release_addr(struct peers *ps, struct peer *p);
void peer_release_key(struct peers *ps, struct peer *p);

#endif
