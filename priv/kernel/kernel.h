/*
 * How wesher-priv configures the kernel: the nftables table, the link with its
 * addresses, routes and routing rules, and the WireGuard device, also in user
 * space. This folder knows nothing of the gossip process or of policy.
 */
#ifndef PRIV_KERNEL_KERNEL_H
#define PRIV_KERNEL_KERNEL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/nft/nft.h"
#include "common/sys/sys.h"
#include "common/values/values.h"

/* nftables.c */

/* The one nftables table of this mesh. Functions return 0 or -errno. */

/* Open a socket for requests, and with `watch` also one for notifications. */
int nftables_open(const char *interface, bool watch);
/* Atomically replace all rules of the table by those that write() adds. */
int nftables_load(void (*write)(struct nft *n, void *arg), void *arg);
/* Delete the table. -ENOENT: there is none. */
int nftables_delete(void);
/* Read a named counter of the table. False: there is no such counter. */
bool nftables_counter(const char *name, uint64_t *packets);
/* These two pass the kernel's answers to cb, and nothing after an error. */
typedef int netfilter_cb(const struct nlmsghdr *nlh, void *arg);
void nftables_dump_set(const char *name, netfilter_cb *cb, void *arg);
void conntrack_dump_usage(netfilter_cb *cb, void *arg);
/* The socket for notifications, or -1. */
int nftables_event_fd(void);
/* Read the pending notifications. Could another program have changed the
 * table? Without `watch`: does the table exist? */
bool nftables_event_drain(void);

/* rtnl.c */

/* The interface and the host's network, through rtnetlink. The rtnl_ functions
 * return 0 or -errno unless stated otherwise. */

/* Open a socket for requests and one for notifications. */
int rtnl_open(const char *interface);
void rtnl_close(void);

/*
 * A number for this mesh, derived from its interface name. It is the metric of
 * the mesh's unreachable routes, the mark of its rules, and the id of its
 * routing table.
 */
extern uint32_t rtnl_mesh_id;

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
 * the interface besides its overlay_ipv6(). The kernel deletes routes
 * whose preferred source is removed.
 */
int rtnl_addr_set(unsigned ifindex, const struct ipaddr *addr);
/* Add or delete overlay_ipv6(addr). Returns true if the interface then has it. */
bool rtnl_addr_set_ipv6(unsigned ifindex, const struct ipaddr *addr, bool on);
/* 1 if the interface has addr, 0 if not, or -errno. */
int rtnl_addr_has(unsigned ifindex, const struct ipaddr *addr);
/* Get an address of the interface; len 0: it has none. */
struct ipaddr rtnl_addr_get(unsigned ifindex);

/* The socket for notifications. */
int rtnl_event_fd(void);
struct rtnl_notices {
	/* Links, addresses, routes or rules changed, or notifications were
	 * lost. */
	bool changed;
	bool rules; /* routing rules changed */
	/* Another program changed the interface, or deleted a route of this
	 * mesh. */
	bool needs_repair;
};
/* Read the pending notifications, ignoring wesher-priv's own changes. */
struct rtnl_notices rtnl_event_drain(unsigned ifindex);

/* rtnl_route.c */

struct rtnl_change {
	bool del;
	bool unreachable;
	uint8_t bits; /* prefix length of dst; 0: a host route */
	struct ipaddr dst;
};
/*
 * Add or delete routes to the interface and unreachable routes, many in one
 * write. err[i] gets 0 or -errno; adding an existing route or deleting a
 * missing one is not an error. src is the preferred source address of routes to
 * the interface; len 0: none.
 */
int rtnl_routes(unsigned ifindex, const struct ipaddr *src,
    const struct rtnl_change *ch, size_t n, int *err);

/*
 * List the host routes to the interface, except those of the kernel; or all
 * unreachable routes if ifindex is 0. Each route is returned as the change that
 * would delete it. *out is from malloc(3), or NULL.
 */
int rtnl_routes_get(unsigned ifindex, struct rtnl_change **out, size_t *n);
/* Start or stop copying the peer routes and unreachable routes to this mesh's
 * own routing table. rtnl_routes() then also updates the copies. */
void rtnl_mirror_set(unsigned ifindex, bool on);
/* Bring the route copies in this mesh's table in line with the main table. */
void rtnl_mirror_repair(unsigned ifindex);
/* Delete all unreachable routes. */
int rtnl_unreachable_clear(void);

/* rtnl_fixed.c */

/* A route for an accepted prefix, which depends only on the options and not on
 * peers. The struct has no padding. */
struct rtnl_fixed {
	struct ipnet dst;
	uint8_t type; /* RTN_UNICAST to the interface, or a different RTN_* */
	bool for_exit; /* in RTNL_EXIT_TABLE, not in the main table */
};
#define RTNL_EXIT_TABLE	   EXIT_TABLE(rtnl_mesh_id)
#define RTNL_OVERRIDES_MAX 256 /* gateway routes that can be overridden */
#define RTNL_FIXED_MAX                                          \
	(2 * ACCEPTED_MAX + RTNL_OVERRIDES_MAX + PRIVATE_NETS + \
	    ADVERTISED_MAX + 3 * RTNL_OWN_MAX)
/* Make these the only fixed routes. Returns how many existed before, or
 * -errno. */
int rtnl_fixed_set(unsigned ifindex, const struct rtnl_fixed *want, size_t n);
/*
 * The routes via a gateway that DHCP, router advertisements or the operator
 * have put into the main table. The result is valid until the next call of this
 * function or of rtnl_fixed_set().
 */
const struct rtnl_fixed *rtnl_gateway_routes(uint8_t family, size_t *n);

#define RTNL_WALK_MAX 10000 /* routes */
/*
 * Call visit for each route of all tables, except those of wesher and those to
 * interface skip. A route is usable if it delivers packets and has a carrier. Returns
 * false if it has not visited them all. Once a host has had more than RTNL_WALK_MAX
 * routes, they are never listed again.
 */
typedef void rtnl_visit(void *arg, const struct ipnet *dst, bool is_usable);
bool
rtnl_routes_walk(uint8_t addrlen, unsigned skip, rtnl_visit *visit, void *arg);

/* The link group of the interfaces that accepted prefixes are routed to. */
#define RTNL_GROUP RTNL_PROTOCOL
/* Set the group of the interface, and whether IPv4 packets from it are
 * forwarded. */
int rtnl_link_set_forwarding(unsigned ifindex, uint32_t group, bool forwards);
/* Is forwarding on for the interface, or for the host if ifindex is 0? */
bool rtnl_forwards(uint8_t addrlen, unsigned ifindex);

/* rtnl_host.c */

/* Maximum number of local addresses that rtnl_host_get() returns. */
#define RTNL_OWN_MAX 128

struct rtnl_own {
	struct ipnet net; /* the address, and the length of its network */
	unsigned ifindex;
	/* Not advertised to members: the address is loopback, link-local,
	 * temporary (RFC 8981) or deprecated, or its link is down. */
	bool hidden;
	bool deprecated; /* deprecated, tentative or duplicate (RFC 4862) */
	bool temporary; /* a privacy address (RFC 8981) */
	bool tunnel; /* its link is a tunnel */
	/* Its link has a carrier, or is a bridge that waits for its first port. */
	bool is_plugged;
};

struct rtnl_route {
	unsigned oif;
	struct ipaddr src, gw;
	uint32_t mtu; /* 0: the link's MTU applies */
	/* The answer is a routing table entry, which the next fields describe.
	 * An old kernel never reports entries. */
	bool is_entry;
	bool by_source; /* the route is source-specific */
	uint8_t bits;
	uint32_t table, metric;
};

/* A route with a prefix shorter than this counts as part of a split default
 * route. */
#define RTNL_NETWORK_BITS 8

/* The default route of one family, ignoring that of a full-tunnel VPN. */
struct rtnl_uplink {
	struct rtnl_route path; /* zeros: there is none */
	struct ipaddr probe_addr; /* an internet address that uses this route */
	bool is_diverted; /* a VPN diverts the packets of this route */
	bool leads_main; /* it is in the main table, and has no rival there */
};

/* IPv6 link-local addresses are left out, because they mean nothing without
 * their interface. */
struct rtnl_host {
	struct rtnl_own own[RTNL_OWN_MAX]; /* without the mesh interface */
	size_t nown;
	struct rtnl_uplink up[2]; /* IPv4, IPv6 */
	/* The next hops of both uplinks, and the smaller of their MTUs. */
	struct ipaddr gw[2];
	size_t ngw;
	uint32_t mtu;
};

static inline bool
rtnl_is_uplink(const struct rtnl_host *h, unsigned ifindex)
{
	return ifindex == h->up[0].path.oif || ifindex == h->up[1].path.oif;
}

/* Read the host's addresses and default routes, ignoring interface skip (0:
 * none). */
int rtnl_host_get(unsigned skip, struct rtnl_host *out);

/* The index of the interface that packets from that UDP port (0: any) to dst would
 * leave by, or -errno. */
int rtnl_route_lookup(const struct ipaddr *dst, uint16_t port);
/* The prefix length of the route to dst; 0 if there is none, if it leads to
 * interface skip, or if the kernel does not tell (before Linux 4.13). */
unsigned rtnl_route_bits(const struct ipaddr *dst, unsigned skip);

/* rtnl_rule.c */

/* A policy routing rule. Zero fields match every packet. The struct has no
 * padding, so rules can be compared as bytes. */
struct rtnl_rule {
	uint32_t table; /* 0: the rule does nothing */
	uint32_t min_bits; /* ignore a route with a shorter prefix */
	uint32_t uid;
	struct port_range sport, dport;
	struct ipnet to;
	struct ipnet from;
	uint8_t proto;
	bool local; /* iif lo: locally sent packets and reverse path checks */
	bool has_uid;
	bool marked; /* matches only the lookups of rtnl_host_get() */
	bool skips_tunnels; /* ignore a route to an interface of RTNL_GROUP */
	bool refuse; /* with table 0: the destination is unreachable */
	bool invert; /* matches the packets that the fields above do not */
	uint8_t pad;
};

#define RTNL_RULES_MAX 552

struct rtnl_rules {
	uint8_t family;
	struct ipaddr self; /* the source address of packets for members */
	/* Install the rules even if no other program's rule diverts traffic. */
	bool always_install;
	bool has_prefixes; /* accepted prefixes are routed to the interface */
	bool uses_main_default; /* see rtnl_uplink.leads_main */
	size_t n;
	struct rtnl_rule rule[RTNL_RULES_MAX];
};
/*
 * Make these the only rules of this mesh in their family, just ahead of the
 * first competing rule, that is, one that diverts this host's packets from the
 * main table. Without a competing rule none are installed. Returns how many are
 * installed; -EEXIST if a competing rule with priority 0 stays ahead of them;
 * or -errno.
 */
int rtnl_rules_set(const struct rtnl_rules *want);
/* Copy the uplink's route to table rtnl_mesh_id, unless the copy is there. */
int rtnl_default_set(const struct rtnl_uplink *up);
void rtnl_default_clear(uint8_t family);

/* wg.c */

/* The state of a peer's preshared key. In a change, NONE leaves the key alone
 * and OTHER removes it. */
enum wg_psk { WG_PSK_NONE, WG_PSK_OURS, WG_PSK_OTHER };

static inline uint8_t
wg_psk_change(uint8_t from, uint8_t to)
{
	return to == WG_PSK_NONE && from != WG_PSK_NONE ? WG_PSK_OTHER : to;
}

/* The WireGuard device. Functions return 0 or -errno. The peer list is never
 * replaced as a whole, because that would end all sessions. */
struct wg_peer {
	uint8_t key[WG_KEY_LEN];
	struct ipport endpoint; /* ip.len 0: unknown, or keep it */
	struct ipaddr addr; /* first allowed IP; len 0: none, or a network */
	uint8_t bits; /* only for WG_ALLOW: prefix length of addr */
	uint16_t nallowed; /* read only: number of allowed IPs */
	int64_t handshake; /* read only: seconds since 1970, or 0 */
	uint64_t rx, tx; /* read only */
	uint16_t keepalive;
	uint8_t psk; /* enum wg_psk */
};

/* An allowed IP that is not the first of its peer. */
struct wg_prefix {
	struct ipnet net;
	size_t peer; /* index in wg_device.peers */
};

struct wg_device {
	unsigned ifindex;
	uint8_t pubkey[WG_KEY_LEN];
	uint16_t port;
	struct wg_peer *peers; /* npeers of them, from malloc(3) */
	size_t npeers;
	struct wg_prefix *prefixes; /* nprefixes of them, from malloc(3) */
	size_t nprefixes;
};

/* Bytes of stack that are wiped, because libsodium leaves copies of keys
 * there. */
#define WG_STACK_WIPED 4096

/* The inputs from which preshared keys are derived: the secret, or NULL, and
 * this host's public key. */
extern const uint8_t *wg_psk_secret, *wg_own_key;

/*
 * Is a link of that kind a WireGuard interface? It may be the kernel's, or a
 * "tun" whose program the command has connected to. After wg_open() a "tun" is
 * accepted only if it is the opened device.
 */
bool wg_is_device(const char *kind);
/* Open the device, once. -EEXIST: the link is not a WireGuard interface;
 * -EOPNOTSUPP: the kernel has no WireGuard. */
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
	/* Add or change a peer: its keepalive and preshared key, its endpoint
	 * if that is set, and its only allowed IP if addr is set. */
	WG_ADD,
	WG_DEL,
	WG_ENDPOINT, /* set the endpoint of an existing peer */
	WG_ALLOW /* add an allowed IP, creating a missing peer */
};

struct wg_change {
	enum wg_op op;
	struct wg_peer peer;
};

/*
 * Apply changes in order. err[i] gets 0 or -errno. A WG_DEL directly before a
 * WG_ADD is sent in the same message. Returns 0, or -errno if the device is
 * gone or unreachable; the remaining err[i] then get that error. A refused
 * WG_ADD may leave a peer without an allowed IP.
 */
int wg_apply(unsigned ifindex, const struct wg_change *ch, size_t n, int *err);

/* uapi.c */

/* A userspace WireGuard, through the cross-platform configuration protocol:
 * lines "key=value" over a stream socket, ended by an empty line. */

/* Use the connection that the command has opened; -1 if there is none. */
void uapi_use(int fd);

#endif
