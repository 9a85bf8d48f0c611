#ifndef WESHER_PEERS_ADDR_OWNER_H
#define WESHER_PEERS_ADDR_OWNER_H

#include "wesher/peers/peers.h"

/* A peer's claim to the address and key of its wanted tunnel. */
struct addr_owner {
	bool owns_addr, owns_key;
	bool claims; /* it announces an address that it may have */
	bool owned_before; /* in an earlier run, or before it failed */
	int64_t claimed_at; /* us: when the claim arrived */
	int64_t since; /* the same in s since 1970, or as saved; 0: unknown */
	int64_t owned_at; /* us: when it became the owner */
};

/*
 * Record what p claims. old is a copy of p before the news, and why is the
 * result of peer_validate().
 */
void addr_owner_claim(struct peers *ps, struct peer *p, const struct peer *old,
    enum peer_why why);

/*
 * Make p the owner of what it claims, if it may be. Returns why, or the reason
 * why p cannot be the owner. lost[0] is the peer that lost its key to p,
 * lost[1] the peer that lost its address, or NULL. The caller must check these
 * again.
 */
enum peer_why addr_owner_decide(
    struct peers *ps, struct peer *p, enum peer_why why, struct peer *lost[2]);

#endif
