#ifndef WESHER_PEERS_ADDR_OWNER_H
#define WESHER_PEERS_ADDR_OWNER_H

#include "wesher/peers/peers.h"

/* A peer's claim to the address and key in its want. */
struct addr_owner {
	bool owns_addr, owns_key;
	bool claims; /* an address that it may have */
	bool known; /* owned it in an earlier run, or before it failed */
	int64_t seen; /* us: since when it claims the address */
	int64_t since; /* the same in s since 1970, or as saved; 0: unknown */
	int64_t got_at; /* us: when it became the owner */
};

/* Note what p claims; old is p before, why the result of peer_validate(). */
void addr_owner_claim(struct peers *ps, struct peer *p, const struct peer *old,
    enum peer_why why);

/*
 * Make p the owner of what it claims. Returns why, or the reason why it cannot
 * be. lost[0] lost its key to p and lost[1] its address (NULL: none): check
 * them again.
 */
enum peer_why addr_owner_decide(
    struct peers *ps, struct peer *p, enum peer_why why, struct peer *lost[2]);

#endif
