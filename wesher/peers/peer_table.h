#ifndef WESHER_PEERS_PEER_TABLE_H
#define WESHER_PEERS_PEER_TABLE_H

#include "wesher/peers/peers.h"

/* The owners of overlay addresses and keys: hash chains. */
struct peer_table {
	struct peer **by_addr, **by_key; /* one allocation */
	unsigned size; /* chains of each; a power of two */
	uint32_t hashkey[4];
};

/* Make room for one more peer. False: out of memory. */
bool peer_table_reserve(struct peers *ps);

/* A peer for a new member, set as its udata. NULL when out of memory. */
struct peer *peer_new(struct peers *ps, struct member *m);
void peer_free(struct peers *ps, struct peer *p);

/* The owner of this address or key, or NULL. */
struct peer *peer_by_addr(const struct peers *ps, const struct ipaddr *addr);
struct peer *peer_by_key(const struct peers *ps, const uint8_t key[WG_KEY_LEN]);

/* Make p the owner of the address or key in p->want, which has none. */
void peer_own_addr(struct peers *ps, struct peer *p);
void peer_own_key(struct peers *ps, struct peer *p);
/* Release what p owns, if anything. Call it before p->want changes. */
void peer_release_addr(struct peers *ps, struct peer *p);
void peer_release_key(struct peers *ps, struct peer *p);

#endif
