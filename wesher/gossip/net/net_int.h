#ifndef WESHER_GOSSIP_NET_NET_INT_H
#define WESHER_GOSSIP_NET_NET_INT_H

#include <sys/queue.h>

#include "wesher/gossip/net/net.h"
#include "wesher/gossip/proto/proto.h"

/* local_addr.c */

/* Is a packet or stream accepted that arrived at the address `local` on the
 * interface ifindex (0: unknown)? If not, *why is set to the reason. */
bool
local_filter_accepts(const struct local_filter *a, const struct ipaddr *local,
    unsigned ifindex, bool stream, const char **why);

/* pktinfo.c */

#define PKTINFO_CMSG_MAX 256 /* bytes of control messages */

/* The local address and interface at which a packet or stream arrived. */
struct arrival {
	struct ipaddr ip; /* len 0: not known */
	unsigned ifindex; /* 0: not known */
	bool stream;
};

/* Read the IP_PKTINFO or IPV6_PKTINFO of a message. If it has neither, *at is
 * unchanged. */
void pktinfo_read(struct msghdr *m, struct arrival *at);
/* Fill in *at for an accepted stream. */
void pktinfo_of_stream(int fd, struct arrival *at);

/* spare.c */

#define SPARES_MAX	4
#define SPARE_TIMEOUT_S 2

/* ready() is called whenever a connection to that address can be taken. */
void
spares_start(struct event_base *base, void (*ready)(const struct ipport *to));
void spares_stop(void);
/* Keep a socket for a moment, or close it if there is no room. */
void spare_keep(int fd, const struct ipport *to, bool is_connected);
/* Returns a connected socket, or -1. */
int spare_take(const struct ipport *to);

/* stream_limit.c */

/* Limits on TCP streams. A stranger is an address that no member has. A stream
 * is authenticated once its request has been decrypted. */
#define STREAMS_MAX	     128 /* accepted streams of all kinds */
#define STRANGER_STREAMS_MAX 96 /* accepted streams from strangers */
/* From a member's address, or a stranger's IPv4 address or /64. Members behind NAT count as
 * strangers, and each opens several streams when it starts. */
#define STREAMS_PER_SOURCE 8
/* Buffered bytes: before authentication, the strangers' part of those, and
 * replies that are not yet sent. */
#define UNAUTHENTICATED_BYTES_MAX (8u << 20)
#define STRANGER_BYTES_MAX	  (6u << 20)
#define REPLY_BYTES_MAX		  (64u << 20)

enum stream_kind {
	STREAM_IDLE, /* accepted and answered; a further request may come */
	STREAM_STRANGER, /* accepted from an address that no member has */
	STREAM_MEMBER, /* accepted from a member's address */
	STREAM_AUTHENTICATED, /* accepted and authenticated */
	STREAM_OUTGOING, /* opened by this host */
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
/* Update a stream's kind and the number of bytes that it buffers. */
void stream_limit_set(struct stream_limit *l, struct limited_stream *u,
    enum stream_kind kind, size_t bytes);

/* Count the accepted streams, and the bytes buffered before authentication. */
unsigned stream_limit_accepted(const struct stream_limit *l);
size_t stream_limit_buffered(const struct stream_limit *l);

/*
 * Call this after u was added or changed. Returns a stream that must be closed
 * to stay within the limits, or NULL. Unless that stream was u, call it again.
 */
struct limited_stream *stream_limit_excess(const struct stream_limit *l,
    const struct limited_stream *u);

/*
 * Returns the deadline of a phase (connecting, receiving or sending) that
 * begins now. A phase may last `phase`, and the whole stream, which began at
 * `since`, half as long again. All times are in microseconds.
 */
int64_t stream_deadline(int64_t since, int64_t phase, int64_t now);

/* tcp.c */

int tcp_start(const struct net_config *cfg, struct net_counters *c);
void tcp_stop(void);
/* Close the listening socket, and accept streams at fd. 0, or -1. */
int tcp_replace_listener(int fd);

/* Only tests read the limits. */
const struct stream_limit *stream_limits(void);

/* udp.c */

int udp_start(const struct net_config *cfg);
void udp_stop(void);
/* Close the bound socket, and use this one. Returns 0, or -1. */
int udp_replace_socket(int udp);
/* tcp.c adds to the same counters. */
struct net_counters *udp_counters(void);

#define NET_WHY_WRONG_KEY                                                     \
	"no cluster key decrypts it (another mesh, or a member with another " \
	"--cluster-key)"

/* Log that input from this source was refused, at most once a minute. */
void
net_log_refusal(const struct ipport *from, const char *what, const char *why);

/* Does net_filter() allow this input? If not, count and log the refusal. */
bool net_allows(const struct ipport *from, const struct arrival *at);

/* udp_send.c */

/*
 * A queue of encrypted packets for udp.c. They are sent together at the end of
 * this turn of the event loop, or when the queue is full.
 */

struct udp_send_config {
	struct event_base *base;
	int udp; /* the socket; the caller closes it */
	bool v6, mapped; /* the socket is AF_INET6; it also sends IPv4 */
	struct net_counters *count; /* counts sent packets and errors */
};

/* Returns 0, or -1. */
int udp_send_start(const struct udp_send_config *cfg);
/* Sends what is queued. */
void udp_send_stop(void);

/* Returns a buffer of MSG_PACKET_MAX bytes for the next packet. */
uint8_t *udp_send_buffer(void);
/* Queue the len bytes in that buffer. `from` is the source address, as long as
 * the host has it; with NULL the kernel chooses. */
void
udp_send_put(const struct ipport *to, const struct ipaddr *from, size_t len);

/* route_lookup.c */

/* Returns a new UDP socket that is connected to that address, or -1 (errno). */
int connect_udp(const struct ipport *to);
bool source_of(int fd, struct ipaddr *source);

/* departure.c */

/* Send on a socket of connect_udp(), into a tunnel. Returns 0, or an errno: EPERM if this host's firewall
 * or an IPsec policy has dropped the datagram, or if NAT has changed it. */
int send_unchanged(int fd, const struct ipport *to, void *b, size_t len);

#endif
