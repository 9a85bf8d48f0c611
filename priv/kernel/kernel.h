#ifndef PRIV_KERNEL_KERNEL_H
#define PRIV_KERNEL_KERNEL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/nft/nft.h"
#include "common/values/values.h"

/* nftables.c */

/* The one nftables table of this mesh. Functions return 0 or -errno. */

/* Open a socket for requests, and with `watch` one for notices. */
int nftables_open(const char *interface, bool watch);
/* Replace all rules of the table at once by those that write() adds. */
int nftables_load(void (*write)(struct nft *n, void *arg), void *arg);
/* Delete the table, if there is one. */
int nftables_delete(void);
/* Read the counter of the access rules. False: the table has none. */
bool nftables_blocked(uint64_t *packets);
/* The socket for notices, or -1. */
int nftables_event_fd(void);
/* Read the notices. May a different program have changed the table? */
bool nftables_event_drain(void);

/* rtnl.c */

/* Link, address and routes of the interface, and the network of the host, by
 * rtnetlink. Functions return 0 or -errno unless stated otherwise. */

/* Open a socket for requests and one for notices. */
int rtnl_open(const char *interface);
void rtnl_close(void);

/* The number of this mesh, from the name of its interface: the metric of its
 * unreachable routes, the mark of its rules, and its routing table. */
extern uint32_t rtnl_owner;

struct rtnl_link {
	unsigned ifindex;
	bool up;
	uint32_t mtu, group;
	char kind[16]; /* "wireguard"; "" if it has none */
};
/* -ENODEV: there is no such interface. */
int rtnl_link_get(const char *name, struct rtnl_link *out);
/* Create a WireGuard interface; -EOPNOTSUPP: the kernel has no WireGuard. */
int rtnl_link_create(const char *name);
int rtnl_link_delete(const char *name);
/* Set the MTU (0: keep it) and bring the link up. */
int rtnl_link_up(unsigned ifindex, uint32_t mtu);

/*
 * Make addr, with /32 or /128 and no prefix route, the only global address of
 * the interface. The kernel deletes routes whose preferred source is removed.
 */
int rtnl_addr_set(unsigned ifindex, const struct ipaddr *addr);
/* 1 if the interface has addr, 0 if not, or -errno. */
int rtnl_addr_has(unsigned ifindex, const struct ipaddr *addr);
/* Get an address of the interface; len 0: it has none. */
struct ipaddr rtnl_addr_get(unsigned ifindex);

/* Unreachable routes, see wesher-priv(8). The protocol number marks them as
 * wesher's. */
#define RTNL_PROTOCOL 119

struct rtnl_change {
	bool del;
	bool unreachable;
	uint8_t bits; /* prefix length of dst; 0: a host route */
	struct ipaddr dst;
};
/*
 * Add or delete routes to the interface and unreachable ones, many in one
 * write. err[i] gets 0 or -errno; adding an existing route or deleting a
 * missing one is no error. src is the preferred source address of routes to the
 * interface; len 0: none.
 */
int rtnl_routes(unsigned ifindex, const struct ipaddr *src,
    const struct rtnl_change *ch, size_t n, int *err);

/*
 * The host routes to the interface, except those of the kernel; or all
 * unreachable routes if ifindex is 0. Each is the change that deletes it. *out
 * is from malloc(3), or NULL.
 */
int rtnl_routes_get(unsigned ifindex, struct rtnl_change **out, size_t *n);
/* Begin or end keeping copies of both kinds in table rtnl_owner. rtnl_routes() changes
 * the copies, too. */
void rtnl_mirror_set(unsigned ifindex, bool on);
/* Add the copies that are missing and remove those that are not wanted. */
void rtnl_mirror_repair(unsigned ifindex);
/* Delete all unreachable routes. */
int rtnl_unreachable_clear(void);

/* A route for a range, which stays as long as the options do. It has no padding. */
struct rtnl_fixed {
	struct ipnet dst;
	uint8_t type; /* RTN_UNICAST to the interface, or a different RTN_* */
	bool for_exit; /* in RTNL_EXIT_TABLE, not in the main table */
};
#define RTNL_EXIT_TABLE (rtnl_owner - 1)
#define RTNL_RIVALS_MAX 256
#define RTNL_FIXED_MAX \
	(2 * RANGES_MAX + RTNL_RIVALS_MAX + PRIVATE_NETS + ADVERTISED_MAX + 2)
/* Make these the only such routes. Returns how many there were, or -errno. */
int rtnl_fixed_set(unsigned ifindex, const struct rtnl_fixed *want, size_t n);
/* The routes by a gateway that DHCP, routers and the operator have put into the main
 * table. They are valid until the next call of either function. */
const struct rtnl_fixed *rtnl_gateway_routes(uint8_t family, size_t *n);

/* The group of the interfaces that ranges lead to. */
#define RTNL_GROUP RTNL_PROTOCOL
/* Set the group of the interface, and whether IPv4 from it is forwarded. */
int rtnl_link_route(unsigned ifindex, uint32_t group, bool forwards);
/* Is forwarding on for the interface, or for the host if ifindex is 0? */
bool rtnl_forwards(uint8_t addrlen, unsigned ifindex);

/* The network of the host, as the policy needs it. */
#define RTNL_OWN_MAX 128

struct rtnl_own {
	struct ipnet net; /* the address, and the length of its network */
	unsigned ifindex;
	/* do not tell members: loopback, link-local, temporary (RFC 8981),
	 * deprecated, or the link is down */
	bool hidden;
	bool deprecated; /* or tentative, or a duplicate (RFC 4862) */
	bool tunnel;
};

struct rtnl_route {
	unsigned oif;
	struct ipaddr src, gw;
	uint32_t mtu; /* 0: that of the link */
	/* of the entry in the routing table, unless the kernel is too old */
	bool is_entry;
	bool by_source; /* it is for certain source addresses */
	uint8_t bits;
	uint32_t table, metric;
};

/* A route with a shorter prefix is a part of a default route. */
#define RTNL_NETWORK_BITS 8

/* The default route of one family, which is not that of a VPN for all traffic. */
struct rtnl_uplink {
	struct rtnl_route path; /* zeros: there is none */
	struct ipaddr far; /* an address that it leads to */
	bool taken; /* a VPN takes the packets that it would get */
};

/* IPv6 link-local addresses are left out, because they mean nothing without
 * their interface. */
struct rtnl_host {
	struct rtnl_own own[RTNL_OWN_MAX]; /* of all interfaces but skip */
	size_t nown;
	struct rtnl_uplink up[2]; /* IPv4, IPv6 */
	/* their next hops, and the smaller MTU */
	struct ipaddr gw[2];
	size_t ngw;
	uint32_t mtu;
};

static inline bool
rtnl_is_uplink(const struct rtnl_host *h, unsigned ifindex)
{
	return ifindex == h->up[0].path.oif || ifindex == h->up[1].path.oif;
}

/* Read the network of the host, without interface skip (0: none). */
int rtnl_host_get(unsigned skip, struct rtnl_host *out);

/* A rule of policy routing. Zeros match every packet. It has no padding, so
 * rules can be compared as bytes. */
struct rtnl_rule {
	uint32_t table; /* 0: the rule does nothing */
	uint32_t min_bits; /* ignore a route with a shorter prefix */
	uint32_t uid;
	struct port_range sport, dport;
	struct ipnet to;
	struct ipaddr from;
	uint8_t proto;
	bool local; /* this host sends the packet, or checks a reverse path */
	bool has_uid;
	bool marked; /* it is a lookup of rtnl_host_get() */
	bool past_tunnels; /* ignore a route to an interface of RTNL_GROUP */
	bool refuse; /* with table 0: the destination is unreachable */
	bool invert; /* it matches the packets that the fields above do not */
	uint8_t pad[2];
};

#define RTNL_RULES_MAX 480

struct rtnl_rules {
	uint8_t family;
	struct ipaddr self; /* the source address of packets for members */
	bool without_rival; /* they are needed even if there is no rival */
	bool has_ranges; /* more than members is routed to the interface */
	size_t n;
	struct rtnl_rule rule[RTNL_RULES_MAX];
};
/*
 * Make these the only rules of this mesh in their family, just ahead of the first
 * rival: a rule that leads packets of this host away from the main table. Without
 * a rival the mesh gets none. Returns how many it has; -EEXIST: a rival with
 * priority 0 stays ahead of them; or -errno.
 */
int rtnl_rules_set(const struct rtnl_rules *want);
/*
 * Copy the uplink's route to table rtnl_owner, unless packets from that UDP port
 * already take it. -EEXIST: they still do not take it.
 */
int rtnl_default_set(const struct rtnl_uplink *up, uint16_t port);
void rtnl_default_clear(uint8_t family);

/* The index of the interface that packets from that UDP port (0: any) to dst would
 * leave by, or -errno. */
int rtnl_route_lookup(const struct ipaddr *dst, uint16_t port);
/* The prefix length of the route to dst; 0 if there is none, if it leads to
 * interface skip, or if the kernel does not tell (before Linux 4.13). */
unsigned rtnl_route_bits(const struct ipaddr *dst, unsigned skip);

/* The socket for notices. */
int rtnl_event_fd(void);
struct rtnl_notices {
	/* links, addresses, routes or rules changed, or notices were lost */
	bool changed;
	bool rules; /* rules changed */
	/* the interface was changed, or a route of this mesh was deleted */
	bool meddled;
};
/* Read the notices. Changes by wesher-priv itself do not count. */
struct rtnl_notices rtnl_event_drain(unsigned ifindex);

/* wg.c */

/* The preshared key of a peer. In a change, NONE leaves it and OTHER removes it. */
enum wg_psk { WG_PSK_NONE, WG_PSK_OURS, WG_PSK_OTHER };

static inline uint8_t
wg_psk_change(uint8_t from, uint8_t to)
{
	return to == WG_PSK_NONE && from != WG_PSK_NONE ? WG_PSK_OTHER : to;
}

/* The WireGuard device. Functions return 0 or -errno. All peers are never
 * replaced at once, because that ends their sessions. */
struct wg_peer {
	uint8_t key[WG_KEY_LEN];
	struct ipport endpoint; /* ip.len 0: unknown, or keep it */
	struct ipaddr
	    addr; /* its first allowed IP; len 0: none, or a network */
	uint8_t bits; /* only for WG_ALLOW: the length of the network addr */
	uint16_t nallowed; /* read only: number of allowed IPs */
	int64_t handshake; /* read only: seconds since 1970, or 0 */
	uint64_t rx, tx; /* read only */
	uint16_t keepalive;
	uint8_t psk; /* enum wg_psk */
};

/* An allowed IP that is not the first of its peer. */
struct wg_prefix {
	struct ipnet net;
	size_t peer; /* its index */
};

struct wg_device {
	unsigned ifindex;
	uint8_t pubkey[WG_KEY_LEN];
	uint16_t port;
	struct wg_peer *peers; /* npeers of them, from malloc(3) */
	size_t npeers;
	struct wg_prefix *prefixes; /* likewise */
	size_t nprefixes;
};

/* libsodium leaves copies of keys within so many bytes of the stack. */
#define WG_STACK_WIPED 4096

/* What preshared keys are derived from: a secret, or NULL, and this host's public key. */
extern const uint8_t *wg_psk_secret, *wg_own_key;

/*
 * Is a link of that kind a WireGuard interface: the kernel's, or a
 * "tun" to whose program the command has connected? After wg_open() only the
 * opened one is accepted.
 */
bool wg_is_device(const char *kind);
/* Open the device, once. -EEXIST: it is no WireGuard interface; -EOPNOTSUPP:
 * the kernel has no WireGuard. */
int wg_open(const char *kind);
/* The connection to a userspace WireGuard, or -1. When it becomes readable the
 * program has ended, and all functions return -ENODEV. */
int wg_event_fd(void);

/* Set private key and listen port. The caller wipes the key. */
int wg_device_set(
    unsigned ifindex, const uint8_t privkey[WG_KEY_LEN], uint16_t port);
/* Read the device. The caller calls wg_device_free(). */
int wg_device_get(unsigned ifindex, struct wg_device *out);
void wg_device_free(struct wg_device *d);

enum wg_op {
	/* Add or change: the keepalive, the preshared key, the endpoint if it is set, and the only allowed IP
	 * if addr is set. */
	WG_ADD,
	WG_DEL,
	WG_ENDPOINT, /* set the endpoint of an existing peer */
	WG_ALLOW /* add one more allowed IP; a missing peer is made */
};

struct wg_change {
	enum wg_op op;
	struct wg_peer peer;
};

/*
 * Apply changes in order. err[i] gets 0 or -errno. A DEL directly before an ADD
 * stays in one message with it. Returns 0, or -errno if the device is gone or
 * cannot be reached; then the remaining err[i] are that. A refused WG_ADD may
 * leave a peer without an allowed IP.
 */
int wg_apply(unsigned ifindex, const struct wg_change *ch, size_t n, int *err);

/* uapi.c */

/*
 * A userspace WireGuard, by the cross-platform configuration protocol: lines
 * "key=value" over a stream socket, ended by an empty line. Functions return 0
 * or -errno.
 */

/* Take the connection that the command has made, or -1. */
void uapi_use(int fd);

#endif
