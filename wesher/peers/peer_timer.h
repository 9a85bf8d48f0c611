#ifndef WESHER_PEERS_PEER_TIMER_H
#define WESHER_PEERS_PEER_TIMER_H

#include "wesher/peers/peers.h"

/* The peers that wait for a time, the earliest first: a binary heap. */
struct peer_timer {
	int64_t at; /* the earliest of its times, or earlier */
	struct peer *p;
};

struct peer_timers {
	struct peer_timer *heap; /* from index 1 */
	unsigned n, cap;
};

/* Make room for n peers. False: out of memory. */
bool peer_timers_reserve(struct peer_timers *t, unsigned n);
/* p is due then, at the latest. */
void peer_timer_set(struct peer_timers *t, struct peer *p, int64_t at);
void peer_timer_stop(struct peer_timers *t, struct peer *p);
/* When the first is due, or NEVER. */
int64_t peer_timers_first(const struct peer_timers *t);
/* Take out a peer that is due. NULL: there is none. */
struct peer *peer_timers_take(struct peer_timers *t, int64_t now);

#endif
