#ifndef WESHER_ADDR_OVERLAY_ADDR_H
#define WESHER_ADDR_OVERLAY_ADDR_H

#include <stdbool.h>
#include <stdint.h>

#include "common/privmsg.h"
#include "wesher/addr/overlay_candidates.h"

/* This host's overlay address: wesher-protocol(7), OVERLAY ADDRESSES. */
struct addrs;

struct overlay_addr {
	struct ipaddr addr; /* len 0: none yet */
	uint8_t attempt; /* of addr */
	uint8_t asked; /* the attempt that wesher-priv was asked for */
	bool moving; /* wesher-priv was asked for another address */
	/* the first address that this host could not have, and why */
	struct ipaddr skipped;
	int skipped_error;
	bool complained; /* that wesher-priv refuses the address */
	int64_t ask_at; /* ask wesher-priv again; NEVER: no need */
	bool chosen; /* joins need no probe */
	bool probed; /* a member has answered a probe, and a choice is due */
	int64_t hidden_until; /* this host answers no member until then */
	int listed; /* the attempt under which members list this host; -1 */
	struct candidates *candidates; /* NULL: nobody was probed */
};

void overlay_addr_init(struct overlay_addr *o);
/* HELLO arrived: ask wesher-priv for an address. */
void overlay_addr_start(struct addrs *addrs, int64_t now);
void overlay_addr_result(
    struct addrs *addrs, int64_t now, const struct priv_result *r);
/* Change to another attempt when wesher-priv grants it. */
void overlay_addr_request(struct addrs *addrs, int64_t now, unsigned attempt);
/* Ask for the same address again, and for addrs->self->wgport_requested. */
void overlay_addr_repeat(struct addrs *addrs, int64_t now);
/* The present address stays: save its attempt, and answer others. */
void overlay_addr_chosen(struct addrs *addrs, int64_t now);
/* The attempt to begin with. */
unsigned overlay_addr_first_attempt(const struct addrs *addrs);
/* --overlay-addr gives the address. */
bool overlay_addr_is_static(const struct addrs *addrs);
void overlay_addr_tick(struct addrs *addrs, int64_t now);

#endif
