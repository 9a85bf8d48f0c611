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

#define SPREAD_FROM 64 /* peers: with more of them work is spread in time */

/* The WireGuard peer of one member. The fields are ordered to leave no gaps. */
struct peer {
	RB_ENTRY(peer) by_addr, by_key; /* while it owns them */
	struct tunnel want; /* when wanted or claimed */
	struct tunnel have; /* when applied or had */
	bool wanted;
	bool applied; /* the kernel has it */
	bool had; /* the kernel had have.key at some time */

	/* The kernel's counters, when has_stat. */
	bool has_stat;
	struct ipport endpoint;
	int64_t handshake; /* s since 1970; 0: none */
	uint64_t rx, tx;

	struct tunnel_events ev;
	struct addr_owner owner;
	struct hold_down hold;
	struct handshake hs;
	struct path *path; /* NULL unless both ends are inside */
	struct peer_request req;
	struct peer_timer timer;

	TAILQ_ENTRY(peer) all, part; /* part: of ghosts or blocked */
	struct member *m; /* NULL: forgotten, a ghost */
	int64_t ghost_until; /* its address may still be its old key's */
	enum peer_why why : 8;
	bool line_told; /* that it gets no line in /etc/hosts */
	bool for_good; /* forgotten by `wesher forget` */
	uint8_t namelen;
	char name[];
};

TAILQ_HEAD(peer_list, peer);

struct peers {
	struct peers_config cfg;
	struct peer_table table;
	struct peer_list all, ghosts;
	struct peer_list blocked; /* another owns their address or key */
	unsigned n, nghosts, nblocked;
	struct peer_requests req;
	struct tunnel_watch watch;
	struct saved_owners *saved; /* NULL: none is left */
	int64_t saved_until;
	int64_t now; /* of the call under way */
	struct peer_timers timers;
	bool had_go; /* a Go member was ever seen */
	int64_t ticked_at;
	int64_t unblocked_at,
	    unblock_at; /* the last check of blocked, the next */
};

/* Set one of a peer's times. Within its own tick an assignment is enough. */
static inline void
peer_at(struct peers *ps, struct peer *p, int64_t *which, int64_t at)
{
	*which = at;
	peer_timer_set(&ps->timers, p, at);
}

/* Of two ends in the same state, the one with the smaller key begins. */
static inline bool
peer_goes_first(const struct peers *ps, const struct peer *p)
{
	return memcmp(ps->cfg.self_key, p->want.key, WG_KEY_LEN) < 0;
}

/* Free a ghost when its time is over and the kernel has removed its tunnel. */
void peer_ghost_expire(struct peers *ps, struct peer *p);

#endif
