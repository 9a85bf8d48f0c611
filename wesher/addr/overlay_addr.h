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
	uint8_t attempt; /* the attempt from which addr is derived */
	uint8_t requested; /* the attempt last requested from wesher-priv */
	bool moving; /* a request for a different address is pending */
	/* The first address that wesher-priv refused, and its error. */
	struct ipaddr skipped;
	int skipped_error;
	bool refusal_logged; /* a refusal by wesher-priv was logged */
	int64_t retry_at; /* when to repeat the request; or NEVER */
	bool chosen; /* the address is chosen, so joins need no probe */
	bool probed; /* a member has answered a probe, and a choice is due */
	int64_t hidden_until; /* this host answers no member until then */
	int listed; /* The attempt under which members list this host, or -1. */
	struct candidates *candidates; /* NULL unless a choice is under way */
};

void overlay_addr_init(struct overlay_addr *o);
/* Request the first address from wesher-priv, after its HELLO. */
void overlay_addr_start(struct addrs *addrs, int64_t now);
void overlay_addr_result(
    struct addrs *addrs, int64_t now, const struct priv_result *r);
/* Request a different attempt. The address changes when it is granted. */
void overlay_addr_request(struct addrs *addrs, int64_t now, unsigned attempt);
/* Repeat the last request, with the present self->wgport_requested. */
void overlay_addr_request_again(struct addrs *addrs, int64_t now);
/* Settle on the present address: save its attempt, and answer members. */
void overlay_addr_chosen(struct addrs *addrs, int64_t now);
/* Returns the attempt at which the search for an address begins. */
unsigned overlay_addr_first_attempt(const struct addrs *addrs);
/* Is the address fixed by --overlay-addr? */
bool overlay_addr_is_static(const struct addrs *addrs);
void overlay_addr_tick(struct addrs *addrs, int64_t now);

#endif
