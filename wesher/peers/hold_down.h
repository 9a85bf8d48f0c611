#ifndef WESHER_PEERS_HOLD_DOWN_H
#define WESHER_PEERS_HOLD_DOWN_H

#include "wesher/peers/peers.h"

/* A tunnel that is kept although its member is said to be gone. */
struct hold_down {
	enum { HOLD_NO, HOLD_ON, HOLD_OVER } state : 8;
	enum peers_news news : 8; /* the last that changed nothing */
	bool said; /* the member itself announced that it leaves */
	bool left; /* it left; else it failed */
	bool counted; /* rx is set */
	bool proven; /* received bytes rose since */
	int64_t since, rose_at; /* us; received bytes rose last */
	int64_t at; /* the next check; NEVER: none */
	int64_t due; /* the check needs counters younger than this */
	uint64_t rx;
};

/*
 * What the membership says about p: PEER_GONE: remove its tunnel. PEER_OK: keep
 * it as it is for now. PEER_PENDING: the member is alive, check what it
 * announces.
 */
enum peer_why
hold_down_check(struct peers *ps, struct peer *p, enum peers_news news);

/* Check a tunnel that is held when it is time. True: check p again. */
bool hold_down_tick(struct peers *ps, struct peer *p);

/* The member is alive, and its tunnel is no longer held. */
void hold_down_resumed(struct peers *ps, struct peer *p, enum peers_news news);

#endif
