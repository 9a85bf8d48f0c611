#ifndef WESHER_ADDR_UNDERLAY_H
#define WESHER_ADDR_UNDERLAY_H

#include <stdbool.h>
#include <stdint.h>

#include "common/addr.h"
#include "common/privmsg.h"

/* This host's addresses: the announced one, and what follows when it changes. */
struct addrs;

struct underlay {
	struct priv_net net; /* the last NET of wesher-priv */
	struct ipaddr announced; /* len 0: none yet */
	struct ipaddr observed; /* as members see this host; len 0: unknown */
	struct ipaddr other; /* one of the other family; len 0: none */
	struct ipaddr former; /* accepted until then; len 0: none */
	int64_t former_until;
	struct ipaddr former_other; /* the same for `other` */
	int64_t former_other_until;
	int64_t route_at; /* wait so long for a default route; NEVER: no wait */
	bool tunnels; /* gossip comes through tunnels: a member is inside */
	/* The address is not that of the last run, whose tunnels are yet to be
	 * tested. */
	bool renumbered;
	bool offline; /* it lost the announced address and has no other */
	/* These ask for work of higher subjects. mesh/ has it done and clears them. */
	bool moved, retest_nat, reconnect;
};

/* wesher-priv has read this host's addresses: choose the one to announce. */
void
underlay_update(struct addrs *addrs, int64_t now, const struct priv_net *net);
/* Tell the sockets at which addresses this host accepts packets. */
void underlay_update_filter(struct addrs *addrs);
/* There is an inside member. */
void underlay_accept_tunnels(struct addrs *addrs);
/* It is known whether others reach this host. */
void underlay_set_behind_nat(struct addrs *addrs, int64_t now, bool behind_nat);
/* The address at which others reach this host if it is not inside. */
const struct ipaddr *underlay_reachable_addr(const struct addrs *addrs);
/* Announce the address that others can use. */
void underlay_announce(struct addrs *addrs, int64_t now);
/* Announce a different one of this host's addresses. */
void underlay_move(struct addrs *addrs, int64_t now, const struct ipaddr *to);
/* Test the adopted tunnels once they are set, if the address has changed. */
void underlay_follow_up(struct addrs *addrs, int64_t now);
void underlay_tick(struct addrs *addrs, int64_t now);
int64_t underlay_deadline(const struct addrs *addrs);

#endif
