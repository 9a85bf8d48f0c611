#ifndef WESHER_NET_NET_H
#define WESHER_NET_NET_H

#include <sys/socket.h>

#include <net/if.h>

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <event2/event.h>
#include <event2/event_struct.h>

#include "common/boundary/boundary.h"
#include "common/signed/signed.h"
#include "common/values/values.h"

struct cipher;
struct event_base;

/* hosts_lookup.c */

#define RESOLVER_ADDRS_MAX 64

/* What a hosts file says of one name. */
struct hosts_found {
	struct ipaddr addrs[RESOLVER_ADDRS_MAX];
	size_t n;
	/* wesher's own lines have overlay addresses, which a join must not use
	 */
	struct ipaddr managed[8];
	size_t nmanaged;
};

void hosts_lookup(FILE *in, const char *name, struct hosts_found *f);

/* http_request.c */

#define HTTP_HEAD_MAX 4096 /* bytes of a request line and its header fields */

enum http_status {
	HTTP_INCOMPLETE = 0,
	HTTP_OK = 200,
	HTTP_BAD_REQUEST = 400,
	HTTP_NOT_FOUND = 404,
	HTTP_METHOD_NOT_ALLOWED = 405,
	HTTP_CONTENT_TOO_LARGE = 413,
	HTTP_UNAVAILABLE = 503,
};

/*
 * The status with which a server that has only GET of this path answers the
 * first len bytes of a connection (RFC 9112). HTTP_INCOMPLETE asks for more
 * bytes; it is never returned for HTTP_HEAD_MAX bytes or more. *http10 says
 * whether the request line is one of HTTP/1.0.
 */
enum http_status http_request_status(
    const char *buf, size_t len, const char *path, bool *http10);

/* The reason phrase of a status line. */
const char *http_reason(enum http_status status);

/* listener.c */

/* Takes fd, which does not block. */
typedef void
listener_fn(void *arg, int fd, const struct sockaddr *from, socklen_t len);

struct listener {
	struct event accept, resume;
	listener_fn *accepted;
	void *arg;
};

/* fd listens and does not block; it stays the caller's. 0, or -1. */
int listener_start(struct listener *l, struct event_base *base, int fd,
    listener_fn *accepted, void *arg);
/* New connections wait in the kernel's backlog until listener_resume(). */
void listener_stop(struct listener *l);
void listener_resume(struct listener *l);

/* local_addr.c */

/*
 * To which of this host's addresses other members may send. Without --bind-addr
 * the sockets are bound to the wildcard, and the kernel accepts what comes to
 * any address by any interface. All functions here are pure.
 */
#define LOCAL_FILTER_MAX (PRIV_NET_ADDRS + 3)

struct local_filter {
	bool ready; /* false: allow all */
	uint32_t ifindex; /* the WireGuard interface */
	bool bound; /* to one address: the kernel decides */
	bool all; /* the host has more addresses than wesher-priv can list */
	struct ipaddr overlay; /* allowed from tunnels at most */
	bool tunnels; /* streams may come through them */
	struct ipaddr addr[LOCAL_FILTER_MAX];
	size_t n;
};

struct local_filter_from {
	const struct conf *conf;
	const struct priv_net *net;
	struct ipaddr announced, former, former_other,
	    overlay; /* len 0: none */
	bool tunnels;
};
void
local_filter_fill(struct local_filter *a, const struct local_filter_from *f);

/*
 * Choose the address to announce: --advertise-addr, --bind-addr, the first IPv4
 * or other address of --bind-iface, a public one of the interfaces of the
 * default routes, the source of the default route, any other. False: there is
 * none.
 */
bool local_addr_pick(const struct conf *conf, const struct priv_net *net,
    bool (*reaches)(const struct ipaddr *ip), struct ipaddr *out);
/*
 * Keep announcing the old address although local_addr_pick() has chosen pick?
 * Yes while the host has it and either has no default route, or the address is
 * public and was not that of the default route.
 */
bool local_addr_keep(const struct ipaddr *announced, const struct ipaddr *pick,
    const struct priv_net *before, const struct priv_net *net);

/* Is it one of the host's? */
bool local_addr_is_own(const struct priv_net *net, const struct ipaddr *ip);

/* Could members send to it? */
bool local_addr_is_usable(
    const struct ipaddr *a, bool (*reaches)(const struct ipaddr *ip));
/* Neither private nor in the overlay network. */
bool local_addr_is_public(const struct conf *conf, const struct ipaddr *a);

/* RFC 1918, RFC 6598 and fc00::/7. */
bool ipaddr_is_private(const struct ipaddr *a);

/* Are both in one /24, or one /64? Most local networks have that size. */
bool ipaddr_same_lan(const struct ipaddr *a, const struct ipaddr *b);

/* priv_client.c */

/*
 * The gossip process's end of the boundary, wesher-priv(8). priv_x() sends the
 * request x, which do_x() in priv/request_dispatch.c serves. Requests are queued and
 * never block; the answer is a RESULT with the request's number.
 */

struct priv_client_handler {
	void (*hello)(const struct priv_hello *m);
	void (*net)(const struct priv_net *m);
	void (*result)(const struct priv_result *m);
	void (*stat)(const struct priv_stat *m);
	void (*leave)(void);
	void (*stop)(void);
	void (*gone)(const char *why); /* wesher-priv ended, or a bad record */
	void (*kept)(const struct priv_route *m);
};

/* 0, or -1 with errno. */
int priv_client_start(
    struct event_base *base, int fd, const struct priv_client_handler *h);

/*
 * Number, queue and send a request; its size follows from its type. Returns its
 * number (never 0), or 0 when out of memory.
 */
uint32_t priv_request(union priv_msg *m, enum priv_type type);

static inline uint32_t
priv_bare(enum priv_type type)
{
	union priv_msg m = {.h = {0}};

	return priv_request(&m, type);
}

#define priv_ready() priv_bare(PRIV_READY)
#define priv_sync()  priv_bare(PRIV_SYNC)
#define priv_stats() priv_bare(PRIV_STATS)
#define priv_rekey() priv_bare(PRIV_REKEY)

static inline uint32_t
priv_self(uint8_t attempt, bool own_port)
{
	union priv_msg m = {.self = {.attempt = attempt, .own_port = own_port}};

	return priv_request(&m, PRIV_SELF);
}

/* The header is filled in here. */
static inline uint32_t
priv_peer_set(const struct priv_peer_set *p)
{
	union priv_msg m = {.peer_set = *p};

	return priv_request(&m, PRIV_PEER_SET);
}

static inline uint32_t
priv_peer_del(const uint8_t key[WG_KEY_LEN])
{
	union priv_msg m = {.h = {0}};

	memcpy(m.peer_del.key, key, WG_KEY_LEN);
	return priv_request(&m, PRIV_PEER_DEL);
}

static inline uint32_t
priv_alive(uint32_t members, uint32_t alive, uint32_t failed)
{
	union priv_msg m = {
	    .alive = {.members = members, .alive = alive, .failed = failed}};

	return priv_request(&m, PRIV_ALIVE);
}

/* Keep an address unreachable for that many seconds; 0: no longer. */
static inline uint32_t
priv_vacant(const struct ipaddr *addr, uint32_t seconds)
{
	union priv_msg m = {.vacant = {.seconds = seconds}};

	priv_ip_to(&m.vacant.addr, addr);
	return priv_request(&m, PRIV_VACANT);
}

/* Send one packet from WireGuard's port. */
static inline uint32_t
priv_punch(const struct ipport *to)
{
	union priv_msg m = {.h = {0}};

	priv_ep_to(&m.punch.endpoint, to);
	return priv_request(&m, PRIV_PUNCH);
}

/* Give a prefix to the peer with that key, or remove it if key is NULL. */
static inline uint32_t
priv_route(const struct ipnet *net, const uint8_t *key)
{
	union priv_msg m = {.route = {.bits = net->bits}};

	priv_ip_to(&m.route.addr, &net->ip);
	if (key != NULL)
		memcpy(m.route.key, key, WG_KEY_LEN);
	return priv_request(&m, PRIV_ROUTE);
}

/* Begin or end default deny, which applies while this host has no signed rules. */
static inline uint32_t
priv_filter(bool denies)
{
	union priv_msg m = {.filter = {.denies = denies}};

	return priv_request(&m, PRIV_FILTER);
}

/* The administrator has expelled that name. */
static inline uint32_t
priv_expel(const struct admission *by, const char *name)
{
	union priv_msg m = {.expel = {.by = *by}};

	m.expel.namelen = (uint8_t)strlen(name);
	memcpy(m.expel.name, name, m.expel.namelen);
	return priv_request(&m, PRIV_EXPEL);
}

/* The administrator has signed that record. */
static inline uint32_t
priv_record(const struct record *r)
{
	union priv_msg m = {.record = {.record = *r}};

	return priv_request(&m, PRIV_RECORD);
}

/* resolver.c */

/*
 * Resolves the names of --join as all programs of the host do: by the C library,
 * with its hosts file, nameservers and modules. These open files and load
 * libraries, which the sandbox of the gossip process forbids. So a process of
 * its own does it. An answer may be forged, and is only used as an address to
 * connect to: the host there needs the cluster key.
 */

/* Start that process, before there is any secret in this one. Returns the socket
 * to it when it is in its sandbox, or -1 (errno). */
int resolver_fork(void);

/* n is 0 when the name does not resolve, and why says why not. */
typedef void resolver_fn(
    unsigned target, const struct ipaddr *addrs, size_t n, const char *why);

/* Answers go to fn. 0, or -1 (errno). */
int resolver_start(struct event_base *base, int sock, resolver_fn *fn);
void resolver_stop(void);

/* Resolve a name or an address. fn is called later, for this target; or never,
 * if memory is short or the name takes too long. */
void resolver_ask(unsigned target, const char *name);

/* udp.c */

/*
 * All membership traffic: sealed UDP packets and TCP streams, one instance for
 * the process (wesher-protocol(7), TRANSPORTS AND LAYERS). What no cluster key
 * opens is dropped, counted, and logged once per source and minute.
 */

struct net_handler {
	/* An opened packet. Returns 0 or a negative enum msg_error. */
	int (*packet)(
	    const struct ipport *from, const uint8_t *plain, size_t len);
	/* All packets that had arrived are handled; may be NULL. */
	void (*taken)(void);
	/* An opened request on an accepted stream; *reply is malloc'ed. */
	int (*request)(const struct ipport *from, uint8_t type,
	    const uint8_t *body, size_t len, uint8_t **reply, size_t *replylen);
	/* The answer to net_stream(), or why there is none. */
	void (*reply)(
	    uint32_t id, uint8_t type, const uint8_t *body, size_t len);
	void (*failed)(uint32_t id, const char *why);
};

struct net_config {
	struct event_base *base;
	int udp, tcp; /* bound by the command */
	struct cipher *cipher; /* not owned */
	struct ipaddr bind_addr; /* source of own connections; len 0: any */
	char bind_iface[IFNAMSIZ];
	struct ipnet
	    overlay; /* reached through tunnels, never from bind_addr */
	/* May this host connect there? NULL: anywhere. */
	bool (*connects)(const struct ipport *to);
	unsigned stream_ms; /* for each phase of a stream; 0: 30 s */
	struct net_handler handler;
	/* Is that a member's address? NULL: no. */
	bool (*known)(const struct ipaddr *ip);
	/* The cluster key for messages there, by cipher_key_id(). NULL: the first. */
	uint32_t (*key)(const struct ipport *to);
};

/* Returns 0, or -1 with errno. */
int net_start(const struct net_config *cfg);
void net_stop(void);
/* Replace both listening sockets by ones at the interface that has the name
 * bind_iface at present. 0, or -1 with errno. */
int net_rebind(uint16_t port);

/* Can this process send to that family at all? */
bool net_reaches(const struct ipaddr *ip);

/* Drop what this does not allow; before the first call all is allowed. */
void net_filter(const struct local_filter *a);

/*
 * Seal one packet and send it at the end of this turn of the event loop. Errors
 * are only counted. An answer to the packet that is being handled leaves from
 * the address to which that came.
 */
void net_send(const struct ipport *to, const uint8_t *plain, size_t len);

/* Seal one packet and send it at once, from a port that sends nothing else to
 * other hosts. */
void net_call(const struct ipport *to, const uint8_t *plain, size_t len);

/* As the callback stream of struct swim_ops. */
void net_stream(
    uint32_t id, const struct ipport *to, const uint8_t *msg, size_t len);

/*
 * In the handlers request and reply: get the socket of the stream, to pass a copy to
 * a different process. It is valid during the call. This process reads no more from
 * it, and closes its own copy once the reply is sent.
 */
int net_share_stream(void);

/* Send one byte to DISCARD_PORT of an overlay address, so that WireGuard starts a
 * handshake. */
#define DISCARD_PORT 9
void net_trigger(const struct ipaddr *overlay);

/* Why a packet or a stream was refused. */
enum net_reason {
	NET_NOT_ENCRYPTED, /* no cluster key opens it */
	NET_MALFORMED, /* sealed with a cluster key, but malformed */
	NET_LENGTH, /* too short, or declares an impossible length */
	NET_REPLAY, /* received before */
	NET_STRAY, /* net_filter() does not allow it */
	NET_CROWD, /* too many streams or bytes at once */
	NET_TIME, /* a stream was too slow */
	NET_CUT, /* a stream ended before its message */
	NET_REASONS
};

struct net_counters {
	uint64_t rx_packets, rx_bytes, tx_packets, tx_bytes;
	uint64_t refused_packets, refused_streams, streams_in, streams_out;
	uint64_t send_errors;
	uint64_t refused[NET_REASONS]; /* packets and streams, by reason */
};
const struct net_counters *net_counters(void);

/* timer.c */

/*
 * The timer of the gossip process, set again after every packet. It is a
 * timerfd, as libevent's own timers are up to 4 ms late and wake up once a
 * millisecond meanwhile.
 *
 * Packets that arrived before it is due are handled first: if this process was
 * late, an ack may have been in time. Packets that arrive later cannot delay
 * it.
 */

struct timer {
	struct event ev, late;
	int fd; /* timerfd */
	bool waits; /* ev is added */
	bool come; /* fd was readable: late runs after the sockets */
	bool overdue; /* it runs as soon as possible */
	void (*run)(void);
};

/* Was libevent built with the same struct timeval? On 32-bit machines only one
 * of both may have _TIME_BITS=64, and then struct event differs, too. */
bool timer_same_timeval(struct event_base *base);

/* run() is called when it is time; the timer is off then. Opens a descriptor:
 * call it before the sandbox. Returns 0, or -1 (errno). */
int timer_init(struct timer *t, struct event_base *base, void (*run)(void));
void timer_stop(struct timer *t);
/* Run in so many microseconds; 0: at once, NEVER: not at all. */
void timer_in(struct timer *t, int64_t us);

#endif
