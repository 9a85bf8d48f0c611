#ifndef WESHER_ADDR_UNDERLAY_H
#define WESHER_ADDR_UNDERLAY_H

#include <stdbool.h>
#include <stdint.h>

#include "common/addr.h"
#include "common/privmsg.h"

/* This host's underlay addresses: which one it announces, and what follows when
 * they change. */
struct addrs;

struct underlay {
	struct priv_net net; /* the last NET of wesher-priv */
	struct ipaddr announced; /* len 0: none yet */
	struct ipaddr observed; /* as members see this host; len 0: unknown */
	struct ipaddr other; /* an address of the other family; len 0: none */
	struct ipaddr announced_other; /* in its place, after the last test */
	struct ipaddr announced_lan; /* underlay_lan_addr() at that time */
	/* The address that was announced before. Packets to it are accepted
	 * until former_until. len 0: none. */
	struct ipaddr former;
	int64_t former_until;
	/* The same for the former value of `other`. */
	struct ipaddr former_other;
	int64_t former_other_until;
	/* When the wait for a default route ends. NEVER: this host is not
	 * waiting. */
	int64_t route_at;
	/* Streams may come through tunnels, because this host or a member is not
	 * reached otherwise. */
	bool tunnels;
	/* The address differs from that of the last run, and the adopted
	 * tunnels are not tested yet. */
	bool renumbered;
	bool offline; /* this host has lost its address and has no new one */
	/* Most routers that forward ports for IPv4 shield IPv6. So their address is
	 * announced, unless a dial-back has come by IPv6. */
	bool prefers_ipv4, reached_by_ipv6;
	bool older_failed; /* an older member has, in this run */
	bool was_inside; /* when the last run ended */
	/* Requests to higher subjects. mesh/ passes them on and clears them. */
	bool changed, moved, retest_nat, reconnect;
};

/* wesher-priv has read this host's addresses: choose the one to announce. */
void
underlay_update(struct addrs *addrs, int64_t now, const struct priv_net *net);
/* Set the addresses at which the sockets accept packets. */
void underlay_update_filter(struct addrs *addrs);
/* Accept gossip through tunnels, which members behind NAT need. */
void underlay_accept_tunnels(struct addrs *addrs);
/* Apply the result of NAT detection. */
void underlay_set_behind_nat(struct addrs *addrs, int64_t now, bool behind_nat);
/* Is a member known, or saved, that does not support hosts behind NAT? */
bool underlay_knows_older(const struct addrs *addrs);
/* Returns the address for members that lack the announced family, or len 0. */
struct ipaddr underlay_other_addr(const struct addrs *addrs);
/* Returns the address at which members reach this host, if they can. */
const struct ipaddr *underlay_reachable_addr(const struct addrs *addrs);
/* Returns this host's own address if it announces a different one, or len 0. */
struct ipaddr underlay_lan_addr(const struct addrs *addrs);
/* Announce the reachable address or, behind NAT, the overlay address. */
void underlay_announce(struct addrs *addrs, int64_t now);
/* Announce a different one of this host's addresses. */
void underlay_move(struct addrs *addrs, int64_t now, const struct ipaddr *to);
/* If the address differs from the last run's, test the adopted tunnels once
 * they are all set. */
void underlay_follow_up(struct addrs *addrs, int64_t now);
void underlay_tick(struct addrs *addrs, int64_t now);
int64_t underlay_deadline(const struct addrs *addrs);

#endif
