#ifndef WESHER_PEERS_PEER_TIMER_H
#define WESHER_PEERS_PEER_TIMER_H

#include <sys/tree.h>

#include "wesher/peers/peers.h"

/* Each peer has one timer for all of its deadlines. All zeros is stopped. */
struct peer_timer {
	RB_ENTRY(peer) entry;
	int64_t at; /* no later than the peer's earliest deadline */
	uint64_t serial; /* orders timers with equal times; 0: stopped */
};

/* The running timers, the earliest first. All zeros is empty. */
struct peer_timers {
	RB_HEAD(timer_tree, peer) tree;
	unsigned n;
	uint64_t last_serial;
};

/* Make p due at that time, unless it is due earlier already. */
void peer_timer_set(struct peer_timers *t, struct peer *p, int64_t at);
void peer_timer_stop(struct peer_timers *t, struct peer *p);
/* When the first peer is due, or NEVER. */
int64_t peer_timers_first(const struct peer_timers *t);
/* Stop the first timer and return its peer, or NULL if no peer is due. */
struct peer *peer_timers_take(struct peer_timers *t, int64_t now);

#endif
