#ifndef WESHER_ADDR_KEPT_ADDR_H
#define WESHER_ADDR_KEPT_ADDR_H

#include <stdbool.h>

#include "common/addr.h"
#include "wesher/swim/swim.h"

/* The address that this host announced before an upgrade. */
struct addrs;

struct kept_addr {
	/* This is the first run after an upgrade, and no member has answered
	 * yet. */
	bool needs_query;
	bool queried; /* this host has queried a member that joined it */
	bool move_pending; /* addr is yet to be announced */
	struct ipaddr addr; /* len 0: none */
};

/* Take the kept address from the saved state. */
void kept_addr_init(struct addrs *addrs);
/* Replace the result of local_addr_pick() if an address is kept. */
void kept_addr_prefer(const struct addrs *addrs, struct ipaddr *pick);
/* Must a join first query the member for this host's former address? */
bool kept_addr_needs_query(const struct addrs *addrs);
/* Learn the former address from the result of a join or a query. */
void
kept_addr_recv_answer(struct addrs *addrs, const struct swim_join_result *res);
/* Send the query, or move to the former address. A callback of swim/ must not
 * do either. */
void kept_addr_follow_up(struct addrs *addrs, int64_t now);
/* A member has tested whether it reaches this host. Give up the kept address
 * unless it is reached directly. */
void kept_addr_tested(struct addrs *addrs, int64_t now, bool reachable);
/* Put into the state what the next run needs. */
void kept_addr_save(struct addrs *addrs);

#endif
