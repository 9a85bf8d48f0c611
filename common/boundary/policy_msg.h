/* What passes between wesher-policy and the gossip process. */
#ifndef COMMON_BOUNDARY_POLICY_MSG_H
#define COMMON_BOUNDARY_POLICY_MSG_H

#include "common/signed/signed.h"

/*
 * The records between wesher-policy and the gossip process (policy_msg.c). Each
 * record is exactly one of these structs, in the machine's byte order, with
 * zeros in the fields called pad. THE BOUNDARY in wesher-priv(8) says what each
 * record does.
 */
#define POLICY_VERSION 23

/*
 * Every record: its name, its number, its size in bytes, and its member of
 * union policy_msg. Numbers up to POLICY_REQUEST_MAX are requests to wesher-policy;
 * the others go to the gossip process.
 */
#define POLICY_RECORDS(R)             \
	R(READY, 1, 8, bare)          \
	R(SELF, 2, 12, self)          \
	R(PEER_SET, 3, 696, peer_set) \
	R(PEER_DEL, 4, 40, peer_del)  \
	R(SYNC, 5, 8, bare)           \
	R(ALIVE, 6, 20, alive)        \
	R(STATS, 7, 8, bare)          \
	R(VACANT, 8, 288, vacant)     \
	R(REKEY, 9, 8, bare)          \
	R(EXPEL, 10, 336, expel)      \
	R(PUNCH, 11, 32, punch)       \
	R(RECORD, 12, 520, record)    \
	R(ROUTE, 13, 64, route)       \
	R(RULES, 14, 776, rules)      \
	R(FILTER, 15, 12, filter)     \
	R(COUNT, 16, 8, bare)         \
	R(INSPECT, 17, 12, inspect)   \
	R(HELLO, 65, 316, hello)      \
	R(NET, 66, 1184, net)         \
	R(RESULT, 67, 68, result)     \
	R(STAT, 68, 120, stat)        \
	R(LEAVE, 69, 8, bare)         \
	R(STOP, 70, 8, bare)          \
	R(KEPT, 71, 64, route)        \
	R(COUNTERS, 72, 96, counters) \
	R(DUMP, 73, 908, dump)
#define POLICY_REQUEST_MAX (POLICY_HELLO - 1)

#define POLICY_NUMBER(name, number, size, member) POLICY_##name = number,
enum policy_type { POLICY_RECORDS(POLICY_NUMBER) };

struct policy_hdr {
	uint16_t type;
	uint16_t pad;
	uint32_t seq; /* number of the request, repeated in its answer */
};

struct policy_ip {
	uint8_t len; /* 0, 4 or 16 */
	uint8_t pad[3];
	uint8_t b[16]; /* bytes beyond len are zero */
};

struct policy_ep {
	struct policy_ip ip;
	uint16_t port;
	uint16_t pad;
};

/* READY, SYNC, STATS, REKEY, COUNT, LEAVE, STOP: the header alone. */
struct policy_bare {
	struct policy_hdr h;
};

struct policy_self {
	struct policy_hdr h;
	uint8_t attempt;
	uint8_t own_port; /* 1: WireGuard listens on priv_nat_port() */
	uint8_t pad[2];
};

/* Two hosts behind one NAT router need different WireGuard ports, or the router
 * rewrites one of them. The range lies above Linux's ephemeral ports. */
#define PRIV_NAT_PORT_FIRST 61000
#define PRIV_NAT_PORT_COUNT 4500

static inline uint16_t
priv_nat_port(const uint8_t pubkey[WG_KEY_LEN])
{
	return (uint16_t)(PRIV_NAT_PORT_FIRST +
			  (pubkey[0] << 8 | pubkey[1]) % PRIV_NAT_PORT_COUNT);
}

#define POLICY_PEER_HOSTS     0x01 /* add an /etc/hosts entry */
#define POLICY_PEER_PASSIVE   0x02 /* the other end begins the handshake */
#define POLICY_PEER_KEEPALIVE 0x04 /* keep the NAT mapping alive */
#define POLICY_PEER_RENEW     0x08 /* set the endpoint even if unchanged */
/* The peer is a device without wesher; signing_key is the WireGuard key of its
 * gateway. */
#define POLICY_PEER_DEVICE 0x10
#define POLICY_PEER_PSK	   0x20 /* the peer has the same --psk-file */
/* Keepalive interval in seconds. Some NAT routers drop a mapping after 20 s. */
#define POLICY_KEEPALIVE 15

struct policy_peer_set {
	struct policy_hdr h;
	uint8_t namelen;
	/* Which candidate overlay address: wesher-protocol(7). */
	uint8_t attempt;
	uint8_t flags;
	uint8_t pad;
	char name[256]; /* namelen bytes, then zeros */
	struct policy_ip addr; /* static address, or zeros */
	uint8_t key[WG_KEY_LEN];
	/* The key that `key` replaces, or zeros. If it equals `key`, the peer's
	 * session is ended. */
	uint8_t oldkey[WG_KEY_LEN];
	struct policy_ep endpoint;
	uint8_t signing_key[SIGNING_KEY_LEN];
	struct chain chain; /* signatures over name and keys; or zeros */
};

struct policy_peer_del {
	struct policy_hdr h;
	uint8_t key[WG_KEY_LEN];
};

struct policy_alive {
	struct policy_hdr h;
	uint32_t members, alive, failed;
};

struct policy_vacant {
	struct policy_hdr h;
	uint32_t seconds; /* lifetime of the unreachable route; 0: remove it */
	struct policy_ip addr; /* overlay address of a former peer */
	char name[256]; /* for its /etc/hosts entry; "": it has none */
};

struct policy_expel {
	struct policy_hdr h;
	struct admission by; /* signs the name with all-zero keys */
	uint8_t namelen;
	uint8_t pad[3];
	char name[256]; /* namelen bytes, then zeros */
};

struct policy_record {
	struct policy_hdr h;
	struct record record;
};

struct policy_punch {
	struct policy_hdr h;
	struct policy_ep endpoint;
};

/* ROUTE assigns a prefix to a peer. KEPT reports a prefix that a peer already
 * had on the interface at startup. */
struct policy_route {
	struct policy_hdr h;
	struct policy_ip addr;
	uint32_t bits;
	uint8_t key[WG_KEY_LEN]; /* zeros: remove the prefix */
};

/* A part of a document of access rules. A part that is not full is the last. */
struct policy_rules_part {
	struct policy_hdr h;
	uint32_t offset, len;
	uint8_t b[760];
};

struct policy_filter {
	struct policy_hdr h;
	/* 1 asks for default deny, whichever rules this host has. */
	uint32_t denies;
};

/* The state of the filter. Each change is reported by a RESULT of FILTER with seq 0,
 * whose error is that of the nftables table. */
#define POLICY_FILTER_HAS_RULES	 0x01 /* signed rules are known to exist */
#define POLICY_FILTER_DENIES	 0x02 /* only replies, ping and gossip come in */
#define POLICY_FILTER_NO_TUNNELS 0x04 /* no nftables table, so no tunnels */
#define POLICY_FILTER_UNSAVED	 0x08 /* the signed rules are not on the disk */
#define POLICY_FILTER_HELD	 0x10 /* the table is still that of the last run */

#define POLICY_HELLO_USERSPACE 0x01 /* WireGuard runs in user space */

struct policy_hello {
	struct policy_hdr h;
	uint32_t version;
	uint32_t ifindex;
	uint32_t mtu;
	uint32_t adopted; /* number of STATs that follow */
	uint8_t key[WG_KEY_LEN]; /* public key of this host */
	uint16_t wgport;
	uint8_t flags;
	uint8_t namelen; /* length of this host's name */
	char name[256];
};

#define POLICY_NET_ADDRS 32

/* Layers of wesher-priv's sandbox. */
enum {
	PRIV_LAYER_SECCOMP = 0x01,
	PRIV_LAYER_LANDLOCK = 0x02,
	PRIV_LAYER_BOUND = 0x04, /* bounding set and securebits are locked */
	PRIV_LAYER_USER = 0x08 /* wesher-priv runs as a dedicated user */
};

struct policy_net {
	struct policy_hdr h;
	/* Number of this host's addresses in addr, except loopback and overlay
	 * addresses. */
	uint16_t naddr;
	uint16_t wgport; /* WireGuard's port, or the one it is about to get */
	uint32_t ifindex; /* changes if the interface is created again */
	uint8_t layers; /* PRIV_LAYER_* */
	uint8_t landlock; /* the kernel's Landlock ABI, or 0 */
	/* The first nuplink addresses are on interfaces with a default
	 * route. */
	uint16_t nuplink;
	/* Number of deprecated and temporary addresses, which follow the first
	 * naddr. They are not announced, but packets to them are answered. */
	uint16_t ndeprecated;
	uint8_t overridden_bits;
	uint8_t hosts_error; /* an errno if /etc/hosts is not kept up to date */
	uint32_t bind_ifindex; /* index of --bind-iface; 0: it is missing */
	struct policy_ip addr[POLICY_NET_ADDRS];
	struct policy_ip def4,
	    def6; /* source addresses of the default routes */
	uint8_t forwards; /* 1: forwarding is on in the overlay's family */
	/* The next three are 0 unless is_dual_stack(). */
	uint8_t forwards_ipv6;
	uint8_t has_ipv6_uplink; /* 1: a default route with a source address */
	uint8_t lacks_ipv6; /* 1: the interface takes no IPv6 address */
	/* For each accepted prefix: 1 if a LAN of this host equals it, 2 if a
	 * LAN is wider and contains it. */
	uint8_t is_local[ACCEPTED_MAX];
	/* A bit for each advertised network to which this host has no route. */
	uint8_t lacks_route[ADVERTISED_MAX / 8];
	/* And for each that is on an interface with IPv4 forwarding off. */
	uint8_t lacks_forwarding[ADVERTISED_MAX / 8];
	/* And for each that is a single address of this host itself. */
	uint8_t holds_address[ADVERTISED_MAX / 8];
	/* 1: one of the others has only a default route */
	uint16_t assumes_route;
	/* 1: this exit node has no route to the internet */
	uint8_t lacks_default;
	/* 1: the kernel does not permit the routing rules */
	uint8_t are_rules_refused;
	/* With overridden_bits, a route of this host over which an accepted prefix wins. */
	struct policy_ip overridden;
};

struct policy_result {
	struct policy_hdr h; /* seq of the request */
	uint16_t request; /* type of the request */
	uint16_t filter; /* state of the packet filter: POLICY_FILTER_* */
	int32_t error; /* 0 or an errno */
	uint8_t key[WG_KEY_LEN]; /* PEER_SET, PEER_DEL, REKEY */
	struct policy_ip addr; /* SELF, PEER_SET */
};

#define POLICY_STAT_ADOPTED 0x01 /* no PEER_SET since the start */
#define POLICY_STAT_LAST    0x02 /* ends the list; zero key: no peers */
#define POLICY_STAT_PSK	    0x04 /* WireGuard has the preshared key */

struct policy_stat {
	struct policy_hdr h; /* seq of the STATS, or 0 for an adopted peer */
	uint8_t key[WG_KEY_LEN];
	struct policy_ep endpoint;
	struct policy_ip addr; /* the peer's allowed IP, or none */
	uint32_t flags; /* POLICY_STAT_*; placed here to avoid padding */
	int64_t handshake; /* seconds since 1970, or 0 */
	uint64_t rx, tx; /* bytes */
	uint64_t blocked; /* total packets dropped by the access rules */
};

/*
 * The counters of forwarded packets. Requests come from the mesh, and replies go back.
 * Before other programs' chains, a packet is KNOWN if its flow has worked within
 * FORWARD_FLOW_TIMEOUT, and else NEW. After these chains it has PASSED.
 */
enum forward_counter {
	REQUESTS_KNOWN,
	REQUESTS_NEW,
	REQUESTS_PASSED,
	REPLIES_KNOWN,
	REPLIES_NEW,
	REPLIES_PASSED,
	PROBES_SEEN,
	PROBES_PASSED,
	SYNS_SEEN,
	SYNS_PASSED,
	FORWARD_COUNTERS
};
#define FORWARD_COUNTER_NAMES                                                  \
	{                                                                      \
		"requests_known", "requests_new", "requests_passed",           \
		    "replies_known", "replies_new", "replies_passed",          \
		    "probes_seen", "probes_passed", "syns_seen", "syns_passed" \
	}
#define FORWARD_FLOW_TIMEOUT (7 * 24 * 3600) /* s */

struct policy_counters {
	struct policy_hdr h;
	uint64_t packets[FORWARD_COUNTERS];
	/* rises when another program changes nftables */
	uint64_t ruleset_changes;
};

struct policy_inspect {
	struct policy_hdr h;
	uint32_t wants_drops;
};

/*
 * The sets of dropped packets. A key has the source, the destination, the protocol and, in
 * the first two sets, the port. Each field is padded to a multiple of four bytes. The last two
 * sets repeat the TCP packets that continue an untracked connection, and add the source port.
 */
#define UNTRACKED_DROP_SET "dropped_untracked"
#define DROP_SET_NAMES                                                \
	{                                                             \
		"dropped_ports4", "dropped_ports6", "dropped_other4", \
		    "dropped_other6", UNTRACKED_DROP_SET "4",         \
		    UNTRACKED_DROP_SET "6"                            \
	}
#define DROP_SETS    6
#define DROPS_MAX    256 /* elements of each set */
#define DROP_TIMEOUT 600 /* s */
/* The uplink filter has such sets for LANs and for the other links, and the leak filter has its
 * own. Their names end with 4 and 6. A key has the source, the destination and the name of the link. */
#define UPLINK_DROP_SET	 "uplink_dropped"
#define LAN_DROP_SET	 UPLINK_DROP_SET "_lan"
#define LEAK_DROP_SET	 "leak_dropped"
#define UPLINK_DROPS_MAX 64

enum dump_stream {
	DUMP_NETFILTER, /* the kernel's netlink messages */
	DUMP_ADDRESSES, /* struct ipnet: local addresses whose networks overlap the overlay */
	DUMP_END
};

/* The answer to INSPECT consists of byte streams, which are cut into these records. */
struct policy_dump {
	struct policy_hdr h;
	uint16_t stream, len;
	uint8_t b[896];
};

union policy_msg {
	struct policy_hdr h;
	struct policy_bare bare;
	struct policy_self self;
	struct policy_peer_set peer_set;
	struct policy_peer_del peer_del;
	struct policy_alive alive;
	struct policy_vacant vacant;
	struct policy_expel expel;
	struct policy_punch punch;
	struct policy_record record;
	struct policy_route route;
	struct policy_rules_part rules;
	struct policy_filter filter;
	struct policy_hello hello;
	struct policy_net net;
	struct policy_result result;
	struct policy_stat stat;
	struct policy_counters counters;
	struct policy_inspect inspect;
	struct policy_dump dump;
};

/* The descriptors of the gossip process. Unused ones are /dev/null. */
enum gossip_fd {
	GOSSIP_FD_BOUNDARY = 3,
	GOSSIP_FD_CONF = 4,
	GOSSIP_FD_UDP = 5,
	GOSSIP_FD_TCP = 6,
	GOSSIP_FD_CONTROL = 7,
	GOSSIP_FD_METRICS = 8,
	GOSSIP_FD_LOG = 9,
	GOSSIP_FD_GO_STATE = 10,
	GOSSIP_FD_FALLBACK = 11, /* loopback UDP socket of the TCP fallback */
	GOSSIP_FD_DNS_UDP = 12,
	GOSSIP_FD_DNS_TCP = 13,
	GOSSIP_FD_DNS_OWN = 14, /* UDP queries of this host itself */
	GOSSIP_FD_NEXT
};

/* Seconds, see Limits in wesher-priv(8). */
#define POLICY_ALIVE_INTERVAL 15
#define POLICY_SILENCE_MAX    30
#define PRIV_LEAVE_MAX	      10

/* Convert to and from the form in records. The bool is false for malformed
 * input. */
void policy_ip_to(struct policy_ip *out, const struct ipaddr *in);
bool policy_ip_from(struct ipaddr *out, const struct policy_ip *in);
void policy_ep_to(struct policy_ep *out, const struct ipport *in);
bool policy_ep_from(struct ipport *out, const struct policy_ep *in);
bool policy_route_net(struct ipnet *out, const struct policy_route *in);

/* The name of a record type, such as "PEER_SET"; "?" for an unknown type. */
const char *policy_type_name(unsigned type);
/* The size of a record type in bytes; 0 for an unknown type. */
size_t policy_type_size(unsigned type);
/*
 * The error of a RESULT in words, for the log and `wesher status`.
 * wesher-priv(8) lists them in Refused requests; others are from strerror(3).
 */
const char *policy_reason(int error);

#endif
