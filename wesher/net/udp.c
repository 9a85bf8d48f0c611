/*
 * Membership traffic by UDP, in the gossip process.
 *
 * Any host can send packets. Until a cluster key opens a packet there is no
 * allocation for it, no answer, and at most one log line per source and minute.
 * The command has bound the sockets, as this process may not bind low ports.
 */
#include <sys/mman.h>
#include <sys/socket.h>
#include <netinet/in.h>

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <event2/event.h>
#include <event2/event_struct.h>
#include <sodium.h>

#include "common/log.h"
#include "common/sys/sys.h"
#include "wesher/lib/lib.h"
#include "wesher/net/net_int.h"

#define PACKET_MAX	 65536 /* whole pages */
#define SLOTS		 16 /* packets for one recvmmsg() */
#define PACKETS_PER_WAKE 64
#define REFUSED_SLOTS	 256
#define REFUSED_INTERVAL (60 * US_PER_S)

/* Sources that were logged lately, by hash. */
struct refused {
	int64_t at;
	uint64_t suppressed;
};

struct slot {
	struct sockaddr_storage ss;
	struct iovec iov;
	_Alignas(struct cmsghdr) uint8_t control[PKTINFO_CMSG_MAX];
};

static struct {
	struct net_config cfg;
	struct event ev_udp;
	bool started, mapped; /* mapped: the UDP socket is dual-stack v6 */
	bool v4, v6;
	int trigger4, trigger6;
	struct net_counters count;
	struct local_filter accept;
	struct ipaddr asker, asked; /* from and to of the handled packet */
	int64_t now; /* of the handled packets, or 0 */
	uint8_t hashkey[crypto_shorthash_KEYBYTES];
	size_t page;
	struct mmsghdr msg[SLOTS];
	struct slot slot[SLOTS];
	uint8_t (*in)[PACKET_MAX]; /* SLOTS of them */
	struct replay heard;
	struct refused refused[REFUSED_SLOTS];
	uint8_t plain[PACKET_MAX]; /* the decrypted packet */
} net;

void
net_refused(const struct ipport *from, const char *what, const char *why)
{
	struct event_news news = {.kind = EVENT_REFUSED,
	    .level = LOG_L_WARN,
	    .addr = *from,
	    .why = why};
	uint8_t h[crypto_shorthash_BYTES];
	char buf[IPPORT_STRLEN];
	struct refused *r;
	int64_t now = net.now != 0 ? net.now : clock_now();

	crypto_shorthash(
	    h, (const uint8_t *)&from->ip, sizeof(from->ip), net.hashkey);
	r = &net.refused[h[0]];
	if (r->at != 0 && now - r->at < REFUSED_INTERVAL) {
		r->suppressed++;
		return;
	}
	if (r->suppressed > 0)
		event_sayf(&news,
		    "%s from %s refused: %s (and %llu others before)", what,
		    ipport_str(from, buf), why,
		    (unsigned long long)r->suppressed);
	else
		event_sayf(&news, "%s from %s refused: %s", what,
		    ipport_str(from, buf), why);
	r->at = now;
	r->suppressed = 0;
}

static void
refuse_packet(
    const struct ipport *from, enum net_reason reason, const char *why)
{
	net.count.refused_packets++;
	net.count.refused[reason]++;
	net_refused(from, "packet", why);
}

static void
one_packet(const struct ipport *from, uint8_t *block, size_t len)
{
	ssize_t n;
	int err;

	net.count.rx_packets++;
	net.count.rx_bytes += len;
	n = cipher_decrypt(
	    net.cfg.cipher, block, len, NULL, 0, net.plain, PACKET_MAX);
	if (n == -1) {
		if (len < CIPHER_OVERHEAD)
			refuse_packet(from, NET_LENGTH, "too short");
		else
			refuse_packet(
			    from, NET_NOT_ENCRYPTED, NET_WHY_WRONG_KEY);
		return;
	}
	/* The network may duplicate packets: do not log it. */
	if (replay_seen(&net.heard, block + CIPHER_NONCE_OFFSET)) {
		net.count.refused[NET_REPLAY]++;
		return;
	}
	err = net.cfg.handler.packet(from, net.plain, (size_t)n);
	if (err < 0)
		refuse_packet(from, NET_MALFORMED, msg_error_str(err));
}

void
net_filter(const struct local_filter *a)
{
	net.accept = *a;
}

bool
net_allows(const struct ipport *from, const struct net_local *at)
{
	const char *why;

	if (local_filter_ok(
		&net.accept, &at->ip, at->ifindex, at->stream, &why))
		return true;
	net.count.refused[NET_STRAY]++;
	net_refused(from, at->stream ? "stream" : "packet", why);
	return false;
}

/* Prepare the next recvmmsg(), which overwrote the lengths. */
static void
inbox_clear(unsigned n)
{
	struct slot *s;
	unsigned i;

	for (i = 0; i < n; i++) {
		s = &net.slot[i];
		s->iov = (struct iovec){net.in[i], PACKET_MAX};
		net.msg[i].msg_hdr = (struct msghdr){.msg_name = &s->ss,
		    .msg_namelen = sizeof(s->ss),
		    .msg_iov = &s->iov,
		    .msg_iovlen = 1,
		    .msg_control = s->control,
		    .msg_controllen = sizeof(s->control)};
	}
}

static int
inbox_new(void)
{
	void *p = mmap(NULL, SLOTS * sizeof(*net.in), PROT_READ | PROT_WRITE,
	    MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

	if (p == MAP_FAILED)
		return -1;
	net.in = p;
	net.page = (size_t)sysconf(_SC_PAGESIZE);
	inbox_clear(SLOTS);
	return 0;
}

static void
take(unsigned i)
{
	struct msghdr *m = &net.msg[i].msg_hdr;
	struct net_local at = {.stream = false};
	struct ipport from;

	pktinfo_read(m, &at);
	if (ipport_from_sockaddr(m->msg_name, m->msg_namelen, &from) == -1 ||
	    !net_allows(&from, &at))
		return;
	net.asker = from.ip;
	net.asked = at.ip;
	one_packet(&from, net.in[i], net.msg[i].msg_len);
	net.asker.len = 0;
}

/* Few packets are longer than a page: give back the memory of the rest. */
static void
trim(unsigned i)
{
	if (net.started && net.msg[i].msg_len > net.page)
		(void)madvise(
		    net.in[i] + net.page, PACKET_MAX - net.page, MADV_DONTNEED);
}

static void
on_udp(evutil_socket_t fd, short what, void *arg)
{
	unsigned i, all = 0;
	int n = SLOTS;

	(void)what;
	(void)arg;
	net.now = clock_now();
	/* If it returns fewer than SLOTS no more have arrived. */
	while (n == SLOTS && all < PACKETS_PER_WAKE && net.started) {
		n = recvmmsg(fd, net.msg, SLOTS, MSG_DONTWAIT, NULL);
		if (n == -1 && errno != EAGAIN && errno != EINTR)
			/* The ICMP error of a sent packet. */
			log_debug("recvmmsg: %s", strerror(errno));
		for (i = 0; n > 0 && i < (unsigned)n && net.started; i++) {
			take(i);
			trim(i);
		}
		inbox_clear(n > 0 ? (unsigned)n : 0);
		all += SLOTS;
	}
	net.now = 0;
	if (net.cfg.handler.taken != NULL && net.started)
		net.cfg.handler.taken();
}

bool
net_reaches(const struct ipaddr *ip)
{
	return (ip->len == 4 && net.v4) || (ip->len == 16 && net.v6);
}

/* The address to send from; NULL: the kernel chooses it. */
static const struct ipaddr *
source(const struct ipaddr *to)
{
	if (net.accept.bound)
		return ipnet_contains(&net.cfg.overlay, to)
			   ? &net.accept.overlay
			   : NULL;
	return net.asker.len != 0 && net.asked.len == to->len &&
		       ipaddr_eq(&net.asker, to)
		   ? &net.asked
		   : NULL;
}

/* The seal with the receiver's key. */
static struct cipher *
use_key_for(const struct ipport *to)
{
	cipher_use_key(
	    net.cfg.cipher, net.cfg.key == NULL ? 0 : net.cfg.key(to));
	return net.cfg.cipher;
}

void
net_send(const struct ipport *to, const uint8_t *plain, size_t len)
{
	ssize_t n = -1;

	if (net_reaches(&to->ip))
		n = cipher_encrypt(use_key_for(to), plain, len, NULL, 0,
		    udp_send_room(), MSG_PACKET_MAX);
	if (n == -1)
		net.count.send_errors++;
	else
		udp_send_put(to, source(&to->ip), (size_t)n);
}

void
net_trigger(const struct ipaddr *overlay)
{
	struct ipport to = {.ip = *overlay, .port = DISCARD_PORT};
	struct sockaddr_storage ss;
	socklen_t slen = ipport_to_sockaddr(&to, &ss);
	int fd = overlay->len == 4 ? net.trigger4 : net.trigger6;
	char buf[IPADDR_STRLEN];

	if (fd == -1)
		return;
	/* The first call may only report the ICMP error of an earlier one. */
	if (sendto(fd, "", 1, MSG_DONTWAIT, (struct sockaddr *)&ss, slen) ==
		-1 &&
	    sendto(fd, "", 1, MSG_DONTWAIT, (struct sockaddr *)&ss, slen) == -1)
		log_debug("trigger a handshake with %s: %s",
		    ipaddr_str(overlay, buf), strerror(errno));
}

void
net_call(const struct ipport *to, const uint8_t *plain, size_t len)
{
	struct sockaddr_storage ss;
	socklen_t slen = ipport_to_sockaddr(to, &ss);
	int fd = to->ip.len == 4 ? net.trigger4 : net.trigger6;
	uint8_t packet[MSG_PACKET_MAX];
	ssize_t n = cipher_encrypt(
	    use_key_for(to), plain, len, NULL, 0, packet, sizeof(packet));

	if (n == -1 || fd == -1 ||
	    sendto(fd, packet, (size_t)n, MSG_DONTWAIT, (struct sockaddr *)&ss,
		slen) == -1)
		net.count.send_errors++;
}

/* Which families the bound sockets can reach. */
static int
udp_family(void)
{
	int domain = AF_INET, v6only = 1;
	socklen_t len = sizeof(domain);

	if (getsockopt(net.cfg.udp, SOL_SOCKET, SO_DOMAIN, &domain, &len) == -1)
		return -1;
	if (domain == AF_INET6) {
		len = sizeof(v6only);
		if (getsockopt(net.cfg.udp, IPPROTO_IPV6, IPV6_V6ONLY, &v6only,
			&len) == -1)
			return -1;
	}
	net.v6 = domain == AF_INET6;
	net.mapped =
	    domain == AF_INET6 && !v6only &&
	    (net.cfg.bind_addr.len == 0 || ipaddr_is_any(&net.cfg.bind_addr));
	net.v4 = domain == AF_INET || net.mapped;
	return 0;
}

static int
udp_start(void)
{
	const struct udp_send_config oc = {
	    net.cfg.base, net.cfg.udp, net.v6, net.mapped, &net.count};

	if (event_assign(&net.ev_udp, net.cfg.base, net.cfg.udp,
		EV_READ | EV_PERSIST, on_udp, NULL) == -1 ||
	    event_add(&net.ev_udp, NULL) == -1)
		return -1;
	return udp_send_start(&oc);
}

static void
udp_stop(void)
{
	event_del(&net.ev_udp);
	udp_send_stop();
}

int
net_start(const struct net_config *cfg)
{
	net.cfg = *cfg;
	randombytes_buf(net.hashkey, sizeof(net.hashkey));
	replay_init(&net.heard);
	if (udp_family() == -1 || inbox_new() == -1)
		return -1;
	/* Not bound: the route leads to the WireGuard interface. */
	net.trigger4 = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	net.trigger6 = socket(AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (udp_start() == -1)
		return -1;
	net.started = true;
	return tcp_start(cfg, &net.count);
}

static int
listening_socket(int type, uint16_t port)
{
	struct ipport at = {.port = port};
	int fd = sockets_open(&at.ip, type, net.cfg.bind_iface);

	return fd == -1 || sockets_bind(fd, &at, type) == -1 ? -1 : fd;
}

int
net_rebind(uint16_t port)
{
	int udp = listening_socket(SOCK_DGRAM, port), tcp;

	if (udp == -1)
		return -1;
	if ((tcp = listening_socket(SOCK_STREAM, port)) == -1)
		return sockets_fail(udp);
	udp_stop();
	close(net.cfg.udp);
	net.cfg.udp = udp;
	return tcp_replace_listener(tcp) == -1 ? -1 : udp_start();
}

void
net_stop(void)
{
	if (!net.started)
		return;
	net.started = false;
	udp_stop();
	tcp_stop();
	sodium_memzero(net.plain, sizeof(net.plain));
	(void)munmap(net.in, SLOTS * sizeof(*net.in));
	if (net.trigger4 != -1)
		close(net.trigger4);
	if (net.trigger6 != -1)
		close(net.trigger6);
}

const struct net_counters *
net_counters(void)
{
	return &net.count;
}
