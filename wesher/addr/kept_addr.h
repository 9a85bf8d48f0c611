#ifndef WESHER_ADDR_KEPT_ADDR_H
#define WESHER_ADDR_KEPT_ADDR_H

#include <stdbool.h>

#include "common/addr.h"
#include "wesher/swim/swim.h"

/* The address that this host announced before an upgrade. */
struct addrs;

struct kept_addr {
	/* This is the first run after an upgrade, and no member has answered. */
	bool asking;
	bool asked; /* a member that joined this host */
	bool due; /* addr is yet to be announced */
	struct ipaddr addr; /* len 0: none */
};

/* Read the saved state. */
void kept_addr_init(struct addrs *addrs);
/* Replace the result of local_addr_pick() if an address is kept. */
void kept_addr_prefer(const struct addrs *addrs, struct ipaddr *pick);
/* Should a join be a query for that address? */
bool kept_addr_asks(const struct addrs *addrs);
/* A join or a query has ended. */
void kept_addr_answer(struct addrs *addrs, const struct swim_join_result *res);
/* Announce what the answer told, which a callback of swim/ must not do. */
void kept_addr_follow_up(struct addrs *addrs, int64_t now);
/* A member has tested whether it reaches this host. */
void kept_addr_tested(struct addrs *addrs, int64_t now, bool reachable);
/* Put into the state what the next run needs. */
void kept_addr_save(struct addrs *addrs);

#endif
