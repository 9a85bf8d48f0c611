#ifndef WESHER_ADDR_UNDERLAY_H
#define WESHER_ADDR_UNDERLAY_H

#include <stdbool.h>
#include <stdint.h>

#include "common/addr.h"
#include "common/privmsg.h"

/* This host's addresses: the announced one, and what follows when it changes. */
struct mesh;

struct host_addr {
	struct priv_net net; /* the last NET of wesher-priv */
	struct ipaddr announced; /* len 0: none yet */
	struct ipaddr other; /* one of the other family; len 0: none */
	struct ipaddr former; /* accepted until then; len 0: none */
	int64_t former_until;
	struct ipaddr former_other; /* the same for `other` */
	int64_t former_other_until;
	int64_t join_at; /* join again; NEVER: no need */
	struct ipport stale; /* the member that lists a former address */
	unsigned joins; /* so often since the last change of address */
	int64_t route_at; /* wait so long for a default route; NEVER: no wait */
	bool has4, has6; /* the host had an address of that family */
	bool inside; /* behind NAT: reached through tunnels only */
	bool tunnels; /* gossip comes through tunnels: a member is inside */
	/* The address is not that of the last run, whose tunnels are yet to be
	 * tested. */
	bool renumbered;
	bool offline; /* it lost the announced address and has no other */
};

/* Can this host send to the address? Its sockets and its addresses decide. */
bool host_addr_reaches(const struct mesh *m, const struct ipaddr *ip);
/* Tell the sockets at which addresses this host accepts packets. */
void host_addr_accept(struct mesh *m);
/* There is an inside member. */
void host_addr_tunnels(struct mesh *m);
/* It is known whether others reach this host. */
void host_addr_reached(struct mesh *m, int64_t now);
/* The address at which others reach this host if it is not inside. */
const struct ipaddr *host_addr_outer(const struct mesh *m);
/* Announce the address that others can use. */
void host_addr_place(struct mesh *m, int64_t now);
/* Announce a different one of this host's addresses. */
void host_addr_move(struct mesh *m, int64_t now, const struct ipaddr *to);
/* This host has returned at its new address. */
void host_addr_returned(struct mesh *m);
/* A change of address delays the join: try again then, without a back-off. */
void host_addr_join_soon(struct mesh *m, int64_t at);
/* Test the adopted tunnels once they are set, if the address has changed. */
void host_addr_follow_up(struct mesh *m, int64_t now);
void host_addr_tick(struct mesh *m, int64_t now);
int64_t host_addr_deadline(const struct mesh *m);

#endif
