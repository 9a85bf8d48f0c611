#ifndef WESHER_PEERS_HOLD_DOWN_H
#define WESHER_PEERS_HOLD_DOWN_H

#include "wesher/peers/peers.h"

/* A tunnel that is kept although its member is reported as failed or left. */
struct hold_down {
	enum { HOLD_NONE, HOLD_ACTIVE, HOLD_EXPIRED } state : 8;
	enum peers_news news : 8; /* how the latest ignored news arrived */
	bool own_leave; /* the member itself announced that it leaves */
	bool left; /* it left; else it failed */
	bool has_rx; /* rx is valid */
	bool rx_rose; /* bytes were received during the hold-down */
	int64_t since; /* us: the start of the hold-down */
	int64_t rose_at; /* us: when received bytes last rose */
	int64_t at; /* the next check; NEVER: none */
	int64_t due; /* the check needs counters newer than this */
	uint64_t rx;
};

/*
 * Apply the member's state to p. Returns PEER_GONE if its tunnel must be
 * removed, and PEER_OK if the tunnel stays unchanged for now. PEER_PENDING
 * means that the member is alive and its announcement must be validated.
 */
enum peer_why
hold_down_check(struct peers *ps, struct peer *p, enum peers_news news);

/*
 * Check a tunnel that is held down, if that is due. Returns true if the caller
 * must check p again.
 */
bool hold_down_tick(struct peers *ps, struct peer *p);

/* The member is alive, and its tunnel is no longer held. */
void hold_down_resumed(struct peers *ps, struct peer *p, enum peers_news news);

#endif
