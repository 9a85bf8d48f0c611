#ifndef WESHER_NET_NET_INT_H
#define WESHER_NET_NET_INT_H

#include <sys/queue.h>

#include "wesher/net/net.h"
#include "wesher/proto/proto.h"

/* hosts_lookup.c */

/* Does one of wesher's own lines have one of these addresses, for any name? */
bool hosts_manage_any(FILE *in, const struct ipaddr *addrs, size_t n);

/* local_addr.c */

/* May a packet or stream to the address local be handled, which came by the
 * interface ifindex (0: unknown)? If not, *why says why. */
bool local_filter_ok(const struct local_filter *a, const struct ipaddr *local,
    unsigned ifindex, bool stream, const char **why);

/* pktinfo.c */

#define PKTINFO_CMSG_MAX 256 /* bytes of control messages */

/* To which local address and interface something came. */
struct net_local {
	struct ipaddr ip; /* len 0: not known */
	unsigned ifindex; /* 0: not known */
	bool stream;
};

/* Read the IP_PKTINFO or IPV6_PKTINFO of a message. Without one, *at stays. */
void pktinfo_read(struct msghdr *m, struct net_local *at);
/* Fill in *at for an accepted stream. */
void pktinfo_of_stream(int fd, struct net_local *at);

/* resolved.c */

/*
 * Ask systemd-resolved for the addresses that the network has for a name, without
 * those of the hosts file. Blocks. Returns how many went to out, at most max: 0 if
 * the service does not run, is older than systemd 248, or finds none.
 */
size_t resolved_lookup(const char *name, struct ipaddr *out, size_t max);

/* The same for the text of its reply. */
size_t resolved_parse(const char *reply, struct ipaddr *out, size_t max);

/* The records between the gossip process and the resolver. */
struct resolver_question {
	unsigned target;
	char name[256];
};

struct resolver_answer {
	unsigned target;
	unsigned n;
	struct ipaddr addrs[RESOLVER_ADDRS_MAX];
	char why[80]; /* if n is 0 */
};

/* stream_limit.c */

/* How many TCP streams there may be, and how many bytes they may hold. */
#define STREAMS_MAX	 128 /* accepted */
#define STRANGERS_MAX	 96 /* of these from strangers */
#define STRANGER_STREAMS 2 /* from one IPv4 address or IPv6 /64 */
#define MEMBER_STREAMS	 8 /* from one member's address */
#define HELD_MAX	 (8u << 20) /* received before the key was shown */
#define STRANGERS_HELD	 (6u << 20) /* of this from strangers */
#define ANSWERS_HELD	 (64u << 20) /* answers that are not yet taken */

enum stream_kind {
	STREAM_STRANGER, /* accepted from an address that no member has */
	STREAM_MEMBER, /* accepted from a member's address */
	STREAM_ANSWERED, /* accepted, and it has shown the key */
	STREAM_OWN, /* opened by this host */
	STREAM_KINDS
};

/* One stream, embedded in its owner's struct. */
struct limited_stream {
	TAILQ_ENTRY(limited_stream) entry;
	enum stream_kind kind;
	struct ipaddr source;
	size_t bytes;
};

struct stream_limit {
	TAILQ_HEAD(, limited_stream) list; /* the oldest first */
	unsigned n[STREAM_KINDS];
	size_t bytes[STREAM_KINDS];
};

void stream_limit_init(struct stream_limit *l);
void stream_limit_add(struct stream_limit *l, struct limited_stream *u,
    enum stream_kind kind, const struct ipaddr *source);
void stream_limit_remove(struct stream_limit *l, struct limited_stream *u);
/* The stream is of this kind from now on, and holds so many bytes. */
void stream_limit_set(struct stream_limit *l, struct limited_stream *u,
    enum stream_kind kind, size_t bytes);

/* Accepted streams, and bytes held before the key was shown. */
unsigned stream_limit_accepted(const struct stream_limit *l);
size_t stream_limit_held(const struct stream_limit *l);

/*
 * After u was added or changed: which stream must be closed to keep the limits,
 * or NULL. Call it again unless that was u.
 */
struct limited_stream *stream_limit_excess(
    const struct stream_limit *l, const struct limited_stream *u);

/*
 * When the phase that begins now is over (all in us): after phase, and the
 * whole stream after half as much again, however many phases it has.
 */
int64_t stream_deadline(int64_t since, int64_t phase, int64_t now);

/* tcp.c */

int tcp_start(const struct net_config *cfg, struct net_counters *c);
void tcp_stop(void);
/* Close the listening socket, and accept streams at fd. 0, or -1. */
int tcp_replace_listener(int fd);

/* For tests. */
const struct stream_limit *stream_limits(void);

/* udp.c */

#define NET_WHY_WRONG_KEY                                                  \
	"no cluster key opens it (another mesh, or a member with another " \
	"--cluster-key)"

/* In udp.c: log a refusal of this source, at most once a minute. */
void net_refused(const struct ipport *from, const char *what, const char *why);

/* Does net_filter() allow it? If not, count and log it. */
bool net_allows(const struct ipport *from, const struct net_local *at);

/* udp_send.c */

/*
 * Sealed packets that leave together at the end of this turn of the event loop,
 * or when the queue is full. For udp.c only.
 */

struct udp_send_config {
	struct event_base *base;
	int udp; /* not owned */
	bool v6, mapped; /* the socket's family; mapped: both */
	struct net_counters *count; /* counts sent packets and errors */
};

/* Returns 0, or -1. */
int udp_send_start(const struct udp_send_config *cfg);
/* Sends what is queued. */
void udp_send_stop(void);

/* Where to write the next packet: MSG_PACKET_MAX bytes. */
uint8_t *udp_send_room(void);
/* Queue the len bytes written there. from: the local address, if the host still
 * has it; NULL: any. */
void
udp_send_put(const struct ipport *to, const struct ipaddr *from, size_t len);

#endif
