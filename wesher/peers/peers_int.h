#ifndef WESHER_PEERS_PEERS_INT_H
#define WESHER_PEERS_PEERS_INT_H

#include <sys/queue.h>

#include <string.h>

#include "common/clock.h"
#include "wesher/peers/addr_owner.h"
#include "wesher/peers/handshake.h"
#include "wesher/peers/hold_down.h"
#include "wesher/peers/path.h"
#include "wesher/peers/peer_request.h"
#include "wesher/peers/peer_table.h"
#include "wesher/peers/peer_timer.h"
#include "wesher/peers/peer_validate.h"
#include "wesher/peers/peers.h"
#include "wesher/peers/saved_owners.h"
#include "wesher/peers/tunnel_events.h"

/* With more peers than this, work is spread in time and batched. */
#define SPREAD_THRESHOLD 64

/*
 * The WireGuard peer of one member. It outlives a forgotten member as a
 * tombstone, because wesher-priv reserves the address for the old key. If the
 * name returns with a new key, the request must name the old one.
 */
struct peer {
	RB_ENTRY(peer) by_addr, by_key; /* while it is their owner */
	struct tunnel want; /* valid if wanted or owner.claims */
	struct tunnel have; /* valid if applied or was_applied */
	bool wanted;
	bool applied; /* the kernel has the tunnel */
	bool was_applied; /* the kernel had have.key at some time */

	/* The kernel's counters, valid if has_stat. */
	bool has_psk; /* as the kernel has reported */
	bool has_stat;
	struct ipport endpoint;
	int64_t handshake; /* s since 1970; 0: none */
	uint64_t rx, tx;

	struct tunnel_events ev;
	struct addr_owner owner;
	struct hold_down hold;
	struct handshake hs;
	struct path *path; /* NULL until one is needed */
	struct peer_request req;
	struct peer_timer timer;

	TAILQ_ENTRY(peer) all, subset; /* subset: tombstones or blocked */
	struct member *m; /* NULL in a tombstone */
	int64_t tombstone_until; /* until then the old key may have a session */
	enum peer_why why : 8;
	bool hosts_line_warned; /* it gets no hosts line, which was logged */
	bool for_good; /* forgotten by `wesher forget` */
	uint8_t namelen;
	char name[];
};

TAILQ_HEAD(peer_list, peer);

struct peers {
	struct peers_config cfg;
	struct peer_table table;
	struct peer_list all, tombstones;
	struct peer_list blocked; /* other peers own their address or key */
	unsigned n, ntombstones, nblocked;
	struct peer_requests req;
	struct tunnel_watch watch;
	struct paths paths;
	struct saved_owners *saved; /* NULL: none is left */
	int64_t saved_until;
	int64_t now; /* as passed to the current call */
	struct peer_timers timers;
	bool seen_go_member; /* at any time in this run */
	int64_t ticked_at;
	int64_t unblocked_at; /* the last check of the blocked peers */
	int64_t unblock_at; /* the next one; NEVER: none is planned */
};

/*
 * Set one of p's deadlines, and make its timer expire by then. During p's own
 * tick an assignment is enough, since the tick sets the timer last.
 */
static inline void
peer_schedule(struct peers *ps, struct peer *p, int64_t *which, int64_t at)
{
	*which = at;
	peer_timer_set(&ps->timers, p, at);
}

/* Of two ends in the same state, the one with the smaller key initiates. */
static inline bool
peer_goes_first(const struct peers *ps, const struct peer *p)
{
	return memcmp(ps->cfg.self_key, p->want.key, WG_KEY_LEN) < 0;
}

/* Free a tombstone if it has expired and the kernel has no tunnel for it. */
void peer_expire_tombstone(struct peers *ps, struct peer *p);

#endif
