#ifndef COMMON_PRIVMSG_H
#define COMMON_PRIVMSG_H

#include <stdint.h>

#include "common/check.h"
#include "common/ranges.h"
#include "common/record.h"

/*
 * The records between wesher-priv and the gossip process. Each is one of these
 * structs, whole, in the machine's byte order; bytes called pad are zero. THE
 * BOUNDARY in wesher-priv(8) says what each record does.
 */
#define PRIV_VERSION 18

/*
 * Every record: its name, its number, its size in bytes, and its member of
 * union priv_msg. Up to PRIV_REQUEST_MAX they go to wesher-priv, the others to
 * the gossip process.
 */
#define PRIV_RECORDS(R)               \
	R(READY, 1, 8, bare)          \
	R(SELF, 2, 12, self)          \
	R(PEER_SET, 3, 696, peer_set) \
	R(PEER_DEL, 4, 40, peer_del)  \
	R(SYNC, 5, 8, bare)           \
	R(ALIVE, 6, 20, alive)        \
	R(STATS, 7, 8, bare)          \
	R(VACANT, 8, 32, vacant)      \
	R(REKEY, 9, 8, bare)          \
	R(EXPEL, 10, 336, expel)      \
	R(PUNCH, 11, 32, punch)       \
	R(RECORD, 12, 520, record)    \
	R(ROUTE, 13, 64, route)       \
	R(RULES, 14, 776, rules)      \
	R(FILTER, 15, 12, filter)     \
	R(HELLO, 65, 316, hello)      \
	R(NET, 66, 776, net)          \
	R(RESULT, 67, 68, result)     \
	R(STAT, 68, 120, stat)        \
	R(LEAVE, 69, 8, bare)         \
	R(STOP, 70, 8, bare)          \
	R(KEPT, 71, 64, route)
#define PRIV_REQUEST_MAX (PRIV_HELLO - 1)

#define PRIV_NUMBER(name, number, size, member) PRIV_##name = number,
enum priv_type { PRIV_RECORDS(PRIV_NUMBER) };

struct priv_hdr {
	uint16_t type;
	uint16_t pad;
	uint32_t seq; /* number of the request, also in its answer */
};

struct priv_ip {
	uint8_t len; /* 0, 4 or 16 */
	uint8_t pad[3];
	uint8_t b[16]; /* bytes beyond len are zero */
};

struct priv_ep {
	struct priv_ip ip;
	uint16_t port;
	uint16_t pad;
};

/* READY, SYNC, STATS, REKEY, LEAVE, STOP: the header alone. */
struct priv_bare {
	struct priv_hdr h;
};

struct priv_self {
	struct priv_hdr h;
	uint8_t attempt;
	uint8_t own_port; /* 1: WireGuard gets priv_own_port(), 0: no */
	uint8_t pad[2];
};

/*
 * Two hosts behind one router need different ports, or it changes one of them.
 * The ports are above those that Linux gives to other sockets.
 */
#define PRIV_OWN_PORT_FIRST 61000
#define PRIV_OWN_PORT_COUNT 4500

static inline uint16_t
priv_own_port(const uint8_t pubkey[WG_KEY_LEN])
{
	return (uint16_t)(PRIV_OWN_PORT_FIRST +
			  (pubkey[0] << 8 | pubkey[1]) % PRIV_OWN_PORT_COUNT);
}

#define PRIV_PEER_HOSTS	    0x01 /* a hosts line is wanted */
#define PRIV_PEER_PASSIVE   0x02 /* the other end begins the handshake */
#define PRIV_PEER_KEEPALIVE 0x04 /* keep the mapping of a router */
#define PRIV_PEER_RENEW	    0x08 /* set the endpoint, even if it is the same */
/* It has no wesher, and signing_key is the WireGuard key of its gateway. */
#define PRIV_PEER_DEVICE 0x10
#define PRIV_PEER_PSK	 0x20 /* it has the same --psk-file */
/* Some routers forget a mapping after 20 s. */
#define PRIV_KEEPALIVE 15

struct priv_peer_set {
	struct priv_hdr h;
	uint8_t namelen;
	uint8_t attempt; /* 0 without an extension: wesher-protocol(7) */
	uint8_t flags;
	uint8_t pad;
	char name[256]; /* namelen bytes, then zeros */
	struct priv_ip addr; /* static address, or zeros */
	uint8_t key[WG_KEY_LEN];
	/* the key that this one replaces, or zeros; the key itself: end its
	 * session */
	uint8_t oldkey[WG_KEY_LEN];
	struct priv_ep endpoint;
	uint8_t signing_key[SIGNING_KEY_LEN];
	struct chain chain; /* that admits the name and both keys; or zeros */
};

struct priv_peer_del {
	struct priv_hdr h;
	uint8_t key[WG_KEY_LEN];
};

struct priv_alive {
	struct priv_hdr h;
	uint32_t members, alive, failed;
};

struct priv_vacant {
	struct priv_hdr h;
	uint32_t seconds; /* that its route stays; 0: remove it */
	struct priv_ip addr; /* an overlay address that a member had */
};

struct priv_expel {
	struct priv_hdr h;
	struct admission by; /* of the name, with identity_none */
	uint8_t namelen;
	uint8_t pad[3];
	char name[256]; /* namelen bytes, then zeros */
};

struct priv_record {
	struct priv_hdr h;
	struct record record;
};

struct priv_punch {
	struct priv_hdr h;
	struct priv_ep endpoint;
};

/* ROUTE gives a prefix to a peer. KEPT tells one that an adopted peer has. */
struct priv_route {
	struct priv_hdr h;
	struct priv_ip addr;
	uint32_t bits;
	uint8_t key[WG_KEY_LEN]; /* zeros: remove the prefix */
};

/* A part of a document of access rules. The last one is not full. */
struct priv_rules_part {
	struct priv_hdr h;
	uint32_t offset, len;
	uint8_t b[760];
};

struct priv_filter {
	struct priv_hdr h;
	/* 1 asks for default deny while this host has no signed rules. */
	uint32_t denies;
};

/* The state of the filter. Each change is reported by a RESULT of FILTER with seq 0,
 * whose error is that of the nftables table. */
#define PRIV_FILTER_KNOWS  0x01 /* this host knows that signed rules exist */
#define PRIV_FILTER_DENIES 0x02 /* only replies, ping and gossip come in */
#define PRIV_FILTER_CUT	   0x04 /* there is no table, and so no tunnel */

#define PRIV_HELLO_USERSPACE 0x01 /* WireGuard is not the kernel's */

struct priv_hello {
	struct priv_hdr h;
	uint32_t version;
	uint32_t ifindex;
	uint32_t mtu;
	uint32_t adopted; /* number of STATs that follow */
	uint8_t key[WG_KEY_LEN]; /* public key of this host */
	uint16_t wgport;
	uint8_t flags;
	uint8_t namelen; /* name of this host */
	char name[256];
};

#define PRIV_NET_ADDRS 32

/* Layers of wesher-priv's sandbox. */
enum {
	PRIV_LAYER_SECCOMP = 0x01,
	PRIV_LAYER_LANDLOCK = 0x02,
	PRIV_LAYER_BOUND = 0x04, /* bounding set and securebits are locked */
	PRIV_LAYER_USER = 0x08 /* it runs as a user of its own */
};

struct priv_net {
	struct priv_hdr h;
	uint16_t naddr; /* addresses of this host, without loopback and
			 * overlay */
	uint16_t wgport; /* that WireGuard has, or is about to get */
	uint32_t ifindex; /* of the interface, which may be a new one */
	uint8_t layers; /* PRIV_LAYER_* */
	uint8_t landlock; /* its ABI, or 0 */
	/* so many of addr are on the interfaces of the default routes */
	uint16_t nuplink;
	/* so many follow the naddr ones: packets to them are still answered */
	uint16_t ndeprecated;
	uint8_t wide_lan; /* 1: a LAN contains the whole overlay network */
	uint8_t hosts_fails; /* 1: /etc/hosts is not kept up to date */
	uint32_t bind_ifindex; /* of --bind-iface; 0: it does not exist */
	struct priv_ip addr[PRIV_NET_ADDRS];
	struct priv_ip def4, def6; /* source addresses of the default routes */
	uint32_t forwards; /* 1: forwarding is on in the overlay's family */
	uint8_t is_local
	    [RANGES_MAX]; /* a LAN of this host 1: is that range, 2: is wider */
};

struct priv_result {
	struct priv_hdr h; /* seq of the request */
	uint16_t request; /* its type */
	uint16_t filter; /* FILTER: PRIV_FILTER_* */
	int32_t error; /* 0 or an errno */
	uint8_t key[WG_KEY_LEN]; /* PEER_SET, PEER_DEL, REKEY */
	struct priv_ip addr; /* SELF, PEER_SET */
};

#define PRIV_STAT_ADOPTED 0x01 /* not set since the start */
#define PRIV_STAT_LAST \
	0x02 /* the last one; with a zero key: there is no
			        * peer */
#define PRIV_STAT_PSK 0x04 /* WireGuard has the preshared key */

struct priv_stat {
	struct priv_hdr h; /* seq of the STATS, or 0 for an adopted peer */
	uint8_t key[WG_KEY_LEN];
	struct priv_ep endpoint;
	struct priv_ip addr; /* its allowed IP, or none */
	uint32_t flags; /* here, so that there is no padding */
	int64_t handshake; /* seconds since 1970, or 0 */
	uint64_t rx, tx; /* bytes */
	uint64_t
	    blocked; /* the packets that the access rules have dropped in all */
};

union priv_msg {
	struct priv_hdr h;
	struct priv_bare bare;
	struct priv_self self;
	struct priv_peer_set peer_set;
	struct priv_peer_del peer_del;
	struct priv_alive alive;
	struct priv_vacant vacant;
	struct priv_expel expel;
	struct priv_punch punch;
	struct priv_record record;
	struct priv_route route;
	struct priv_rules_part rules;
	struct priv_filter filter;
	struct priv_hello hello;
	struct priv_net net;
	struct priv_result result;
	struct priv_stat stat;
};

/* Descriptors of the gossip process; /dev/null where there is nothing. */
enum priv_fd {
	PRIV_FD_BOUNDARY = 3,
	PRIV_FD_CONF = 4,
	PRIV_FD_UDP = 5,
	PRIV_FD_TCP = 6,
	PRIV_FD_CONTROL = 7,
	PRIV_FD_METRICS = 8,
	PRIV_FD_LOG = 9,
	PRIV_FD_GO_STATE = 10,
	PRIV_FD_CARRIER = 11, /* UDP on loopback, for the carrier process */
	PRIV_FD_NEXT
};

/* Seconds, see Limits in wesher-priv(8). */
#define PRIV_ALIVE_INTERVAL 11 /* two probes fit in */
#define PRIV_SILENCE_MAX    30
#define PRIV_LEAVE_MAX	    10

/* from_ returns false if the form is wrong. */
void priv_ip_to(struct priv_ip *out, const struct ipaddr *in);
bool priv_ip_from(struct ipaddr *out, const struct priv_ip *in);
void priv_ep_to(struct priv_ep *out, const struct ipport *in);
bool priv_ep_from(struct ipport *out, const struct priv_ep *in);
bool priv_route_net(struct ipnet *out, const struct priv_route *in);

/* "PEER_SET"; "?" for an unknown type. */
const char *priv_type_name(unsigned type);
/* 0 for an unknown type. */
size_t priv_type_size(unsigned type);
/*
 * The error of a RESULT in words, for the log and `wesher status`.
 * wesher-priv(8) lists them in Refused requests; others are from strerror(3).
 */
const char *priv_reason(int error);

#endif
