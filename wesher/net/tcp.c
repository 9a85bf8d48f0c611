/*
 * TCP streams of the gossip process. A stream carries one sealed block each way
 * (wesher-protocol(7), TRANSPORTS AND LAYERS).
 *
 * Any host can connect, declare any length and send slowly. So memory grows
 * only with the bytes received, and streams have limits (stream_limit.c) and
 * time-outs. A stream gets no answer if its block does not open or was received
 * before. One block at a time is inflated, handled and freed.
 */
#include <sys/socket.h>
#include <netinet/in.h>

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <event2/event.h>
#include <event2/event_struct.h>

#include "common/log.h"
#include "common/sys/sys.h"
#include "wesher/net/net_int.h"

/* The TCP part of udp.h, for udp.c only. */
#define STREAM_TIMEOUT 30000 /* ms for each phase; half more for all */

struct conn {
	struct limited_stream use; /* must be first */
	struct bufferevent *bev;
	int64_t since; /* us */
	struct event deadline; /* of the phase */
	struct ipport peer;
	bool incoming;
	bool answering; /* close it when the answer is sent */
	bool connected;
	uint32_t id; /* outgoing: the core's */
	const char *why; /* outgoing: it could not even connect */
	uint32_t key; /* incoming: the one of the request */
};

static struct {
	struct net_config cfg;
	struct net_counters *count;
	struct listener listener;
	struct stream_limit limit;
	struct replay heard;
	int handled; /* the stream whose message is being handled, or -1 */
	bool shared; /* net_share_stream() has returned it */
} st;

static void
conn_free(struct conn *c)
{
	stream_limit_remove(&st.limit, &c->use);
	event_del(&c->deadline);
	bufferevent_free(c->bev);
	free(c);
}

/* A phase begins. Received bytes do not prolong it. */
static void
phase(struct conn *c)
{
	unsigned ms = st.cfg.stream_ms != 0 ? st.cfg.stream_ms : STREAM_TIMEOUT;
	int64_t now = clock_now();
	int64_t us = stream_deadline(c->since, ms * US_PER_MS, now) - now;
	struct timeval tv = {0};

	if (us > 0) {
		tv.tv_sec = us / US_PER_S;
		tv.tv_usec = us % US_PER_S;
	}
	evtimer_add(&c->deadline, &tv);
}

static void
refuse_stream(const struct conn *c, enum net_reason reason, const char *why)
{
	st.count->refused_streams++;
	st.count->refused[reason]++;
	net_refused(&c->peer, "stream", why);
}

/* Close a stream. The core is told about its own. */
static void
conn_fail(struct conn *c, enum net_reason reason, const char *why)
{
	uint32_t id = c->id;
	bool tell = !c->incoming;

	if (c->incoming && !c->answering)
		refuse_stream(c, reason, why);
	conn_free(c);
	if (tell)
		st.cfg.handler.failed(id, why);
}

/* c is new or holds more: close streams until the limits are kept. False if c
 * was among them. */
static bool
keep_limits(struct conn *c, const char *why)
{
	struct limited_stream *u;

	while ((u = stream_limit_excess(&st.limit, &c->use)) != NULL) {
		conn_fail((struct conn *)u, NET_CROWD, why);
		if (u == &c->use)
			return false;
	}
	return true;
}

/* Encrypt a message and queue it for sending. Returns 0, or -1. */
static int
put_block(struct conn *c, uint32_t key, const uint8_t *msg, size_t len)
{
	static struct lzw_encoder lzw;
	uint8_t *block;
	size_t n;
	int r;

	cipher_use_key(st.cfg.cipher, key);
	if ((block = frame_encrypt(st.cfg.cipher, &lzw, msg, len, &n)) == NULL)
		return -1;
	r = bufferevent_write(c->bev, block, n);
	free(block);
	return r;
}

static void
answer(struct conn *c, uint8_t *reply, size_t len)
{
	struct evbuffer *out = bufferevent_get_output(c->bev);
	int r = reply == NULL ? -1 : put_block(c, c->key, reply, len);

	free(reply);
	c->answering = true;
	if (r == -1) {
		conn_free(c);
		return;
	}
	stream_limit_set(
	    &st.limit, &c->use, STREAM_ANSWERED, evbuffer_get_length(out));
	if (!keep_limits(c, "too many answers wait to be taken"))
		return;
	phase(c);
	bufferevent_enable(c->bev, EV_WRITE);
}

/* A whole message was received. Frees owned, which has the body. */
static void
deliver(struct conn *c, uint8_t type, const uint8_t *body, size_t len,
    uint8_t *owned)
{
	uint8_t *reply = NULL;
	size_t replylen = 0;
	uint32_t id = c->id;
	const int fd = bufferevent_getfd(c->bev);

	st.handled = fd;
	st.shared = false;
	if (!c->incoming) {
		/* The socket outlives c, for net_share_stream(). */
		(void)bufferevent_setfd(c->bev, -1);
		conn_free(c);
		st.cfg.handler.reply(id, type, body, len);
		close(fd);
		st.handled = -1;
		free(owned);
		return;
	}
	if (st.cfg.handler.request(
		&c->peer, type, body, len, &reply, &replylen) == -1)
		refuse_stream(c, NET_MALFORMED, "malformed message");
	st.handled = -1;
	if (st.shared)
		bufferevent_disable(c->bev, EV_READ);
	free(owned);
	answer(c, reply, replylen);
}

int
net_share_stream(void)
{
	st.shared = true;
	return st.handled;
}

/* Decompress and deliver a decrypted message. Frees plain. */
static void
unwrap_message(struct conn *c, uint8_t *plain, size_t len)
{
	uint8_t type, *inflated;
	const uint8_t *body;
	size_t bodylen;
	int err;

	stream_limit_set(&st.limit, &c->use, STREAM_ANSWERED, 0);
	err = msg_stream_unwrap(
	    plain, len, MSG_INFLATE_STREAM, &type, &body, &bodylen, &inflated);
	if (err < 0) {
		free(plain);
		conn_fail(c, NET_MALFORMED, msg_error_str(err));
	} else if (inflated != NULL) {
		free(plain);
		deliver(c, type, body, bodylen, inflated);
	} else
		deliver(c, type, body, bodylen, plain);
}

/* The frame's header and all len bytes of its block have arrived. */
static void
decrypt_block(struct conn *c, struct evbuffer *in, size_t len)
{
	const uint8_t *head = evbuffer_pullup(in, (ssize_t)(FRAME_HEAD + len));
	uint8_t *plain;
	ssize_t n;

	if (head == NULL || (plain = malloc(len)) == NULL) {
		conn_fail(c, NET_CROWD, strerror(ENOMEM));
		return;
	}
	n = cipher_decrypt(st.cfg.cipher, head + FRAME_HEAD, len, head,
	    FRAME_HEAD, plain, len);
	if (n == -1) {
		free(plain);
		conn_fail(c, NET_NOT_ENCRYPTED, NET_WHY_WRONG_KEY);
	} else if (replay_seen(
		       &st.heard, head + FRAME_HEAD + CIPHER_NONCE_OFFSET)) {
		free(plain);
		conn_fail(c, NET_REPLAY, "received before (a replay)");
	} else {
		c->key = cipher_decrypted_by(st.cfg.cipher);
		evbuffer_drain(in, FRAME_HEAD + len);
		unwrap_message(c, plain, (size_t)n);
	}
}

/* Anyone can declare any length, so nothing is allocated for it in advance. */
static void
on_read(struct bufferevent *bev, void *arg)
{
	struct conn *c = arg;
	struct evbuffer *in = bufferevent_get_input(bev);
	const size_t received = evbuffer_get_length(in);
	uint8_t head[FRAME_HEAD];
	size_t len;

	if (c->answering) {
		/* Unread bytes would make close() reset the connection. */
		evbuffer_drain(in, received);
		return;
	}
	stream_limit_set(&st.limit, &c->use, c->use.kind, received);
	if (!keep_limits(c, "too many bytes before authentication") ||
	    evbuffer_copyout(in, head, sizeof(head)) != sizeof(head))
		return;
	len = frame_length(head);
	if (head[0] != MSG_ENCRYPT)
		conn_fail(c, NET_NOT_ENCRYPTED, "not encrypted");
	else if (len <= CIPHER_OVERHEAD || len > HELD_MAX - FRAME_HEAD)
		conn_fail(c, NET_LENGTH, "its length is out of range");
	else if (received >= FRAME_HEAD + len)
		decrypt_block(c, in, len);
}

static void
on_write(struct bufferevent *bev, void *arg)
{
	struct conn *c = arg;

	if (c->answering &&
	    evbuffer_get_length(bufferevent_get_output(bev)) == 0)
		conn_free(c);
}

static void
on_event(struct bufferevent *bev, short what, void *arg)
{
	struct conn *c = arg;
	int err = EVUTIL_SOCKET_ERROR();

	(void)bev;
	if (what & BEV_EVENT_CONNECTED) {
		c->connected = true;
		phase(c);
		/* Not before: a read would take the error of connect(2). */
		bufferevent_enable(c->bev, EV_READ);
		return;
	}
	/* A half-closed peer still wants its answer. */
	if ((what & (BEV_EVENT_EOF | BEV_EVENT_ERROR)) == BEV_EVENT_EOF &&
	    c->answering)
		return;
	if (what & BEV_EVENT_EOF)
		conn_fail(c, NET_CUT,
		    c->incoming ? "closed before a whole message came"
				: "closed without an answer (has it another "
				  "--cluster-key, or does it announce another "
				  "address?)");
	else
		conn_fail(c, NET_CUT, evutil_socket_error_to_string(err));
}

static void
on_deadline(evutil_socket_t fd, short what, void *arg)
{
	struct conn *c = arg;

	(void)fd;
	(void)what;
	if (!c->connected)
		conn_fail(c, NET_TIME,
		    c->why != NULL ? c->why : "connection timed out");
	else if (c->incoming)
		conn_fail(c, NET_TIME, "no whole message in time");
	else
		conn_fail(c, NET_TIME, "no answer in time");
}

static struct conn *
conn_new(int fd, const struct ipport *peer, bool incoming)
{
	struct conn *c = calloc(1, sizeof(*c));
	enum stream_kind kind = STREAM_OWN;

	if (c == NULL)
		return NULL;
	c->bev = bufferevent_socket_new(
	    st.cfg.base, fd, BEV_OPT_CLOSE_ON_FREE | BEV_OPT_DEFER_CALLBACKS);
	if (c->bev == NULL) {
		free(c);
		return NULL;
	}
	c->peer = *peer;
	c->incoming = incoming;
	c->since = clock_now();
	if (incoming)
		kind = st.cfg.known != NULL && st.cfg.known(&peer->ip)
			   ? STREAM_MEMBER
			   : STREAM_STRANGER;
	stream_limit_add(&st.limit, &c->use, kind, &peer->ip);
	bufferevent_setcb(c->bev, on_read, on_write, on_event, c);
	(void)evtimer_assign(&c->deadline, st.cfg.base, on_deadline, c);
	phase(c);
	return c;
}

static void
on_accept(void *arg, int s, const struct sockaddr *sa, socklen_t len)
{
	struct net_local at;
	struct ipport from;
	struct conn *c;

	(void)arg;
	pktinfo_of_stream(s, &at);
	if (ipport_from_sockaddr(sa, len, &from) == -1 ||
	    !net_allows(&from, &at) || (c = conn_new(s, &from, true)) == NULL) {
		close(s);
		return;
	}
	st.count->streams_in++;
	c->connected = true;
	if (keep_limits(c, "too many streams at once"))
		bufferevent_enable(c->bev, EV_READ);
}

/* An outgoing socket, from the bound address if there is one. */
static int
client_socket(const struct ipport *to)
{
	struct sockaddr_storage ss;
	struct ipport src = {.ip = st.cfg.bind_addr};
	socklen_t slen;
	int fd;

	fd = socket(to->ip.len == 4 ? AF_INET : AF_INET6,
	    SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (fd == -1)
		return -1;
	if (st.cfg.bind_iface[0] != '\0' &&
	    setsockopt(fd, SOL_SOCKET, SO_BINDTODEVICE, st.cfg.bind_iface,
		(socklen_t)strlen(st.cfg.bind_iface)) == -1)
		log_debug("SO_BINDTODEVICE: %s", strerror(errno));
	if (src.ip.len == to->ip.len && !ipaddr_is_any(&src.ip) &&
	    !ipnet_contains(&st.cfg.overlay, &to->ip)) {
		slen = ipport_to_sockaddr(&src, &ss);
		if (bind(fd, (struct sockaddr *)&ss, slen) == -1)
			log_debug("bind: %s", strerror(errno));
	}
	return fd;
}

/* NULL, or why it failed. */
static const char *
try_connect(struct conn *c, int fd, const uint8_t *msg, size_t len)
{
	struct sockaddr_storage ss;
	socklen_t slen = ipport_to_sockaddr(&c->peer, &ss);
	uint32_t key = st.cfg.key == NULL ? 0 : st.cfg.key(&c->peer);

	if (fd == -1 || put_block(c, key, msg, len) == -1 ||
	    bufferevent_socket_connect(
		c->bev, (struct sockaddr *)&ss, (int)slen) == -1)
		return strerror(errno);
	return NULL;
}

static void
on_no_memory(evutil_socket_t fd, short what, void *id)
{
	(void)fd;
	(void)what;
	st.cfg.handler.failed((uint32_t)(uintptr_t)id, "out of memory");
}

void
net_stream(uint32_t id, const struct ipport *to, const uint8_t *msg, size_t len)
{
	struct timeval zero = {0};
	struct conn *c;
	int fd = -1;
	bool may = st.cfg.connects == NULL || st.cfg.connects(to);

	if (may) {
		fd = client_socket(to);
		st.count->streams_out++;
	}
	if ((c = conn_new(fd, to, false)) == NULL) {
		if (fd != -1)
			close(fd);
		(void)event_base_once(st.cfg.base, -1, EV_TIMEOUT, on_no_memory,
		    (void *)(uintptr_t)id, &zero);
		return;
	}
	c->id = id;
	c->why = may ? try_connect(c, fd, msg, len)
		     : "refused by the sandbox: name the port in --join";
	if (c->why != NULL) /* reported from the event loop, not from here */
		evtimer_add(&c->deadline, &zero);
	else
		bufferevent_enable(c->bev, EV_WRITE);
}

int
tcp_start(const struct net_config *cfg, struct net_counters *count)
{
	st.cfg = *cfg;
	st.count = count;
	st.handled = -1;
	stream_limit_init(&st.limit);
	replay_init(&st.heard);
	return listener_start(
	    &st.listener, cfg->base, cfg->tcp, on_accept, NULL);
}

int
tcp_replace_listener(int fd)
{
	listener_stop(&st.listener);
	close(st.cfg.tcp);
	st.cfg.tcp = fd;
	return listener_start(&st.listener, st.cfg.base, fd, on_accept, NULL);
}

void
tcp_stop(void)
{
	struct limited_stream *u;

	listener_stop(&st.listener);
	while ((u = TAILQ_FIRST(&st.limit.list)) != NULL)
		conn_free((struct conn *)u);
}

const struct stream_limit *
stream_limits(void)
{
	return &st.limit;
}
