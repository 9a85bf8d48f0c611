/* Asks the kernel at which local address and interface a packet or a stream arrived. */
#include <netinet/in.h>

#include <string.h>

#include "wesher/gossip/net/net_int.h"

void
pktinfo_read(struct msghdr *m, struct arrival *at)
{
	struct cmsghdr *c;
	struct in_pktinfo p4;
	struct in6_pktinfo p6;

	for (c = CMSG_FIRSTHDR(m); c != NULL; c = CMSG_NXTHDR(m, c))
		if (c->cmsg_level == IPPROTO_IP && c->cmsg_type == IP_PKTINFO &&
		    c->cmsg_len >= CMSG_LEN(sizeof(p4))) {
			memcpy(&p4, CMSG_DATA(c), sizeof(p4));
			at->ifindex = (unsigned)p4.ipi_ifindex;
			(void)ipaddr_from_bytes(&p4.ipi_addr, 4, &at->ip);
		} else if (c->cmsg_level == IPPROTO_IPV6 &&
			   c->cmsg_type == IPV6_PKTINFO &&
			   c->cmsg_len >= CMSG_LEN(sizeof(p6))) {
			memcpy(&p6, CMSG_DATA(c), sizeof(p6));
			at->ifindex = p6.ipi6_ifindex;
			(void)ipaddr_from_bytes(&p6.ipi6_addr, 16, &at->ip);
		}
}

/* A 64-bit kernel answers IPV6_2292PKTOPTIONS in its own form, which a 32-bit
 * program's CMSG macros cannot read. */
static void
read_64bit_cmsgs(const uint8_t *b, size_t len, struct arrival *at)
{
	struct {
		uint64_t len;
		int level, type;
	} h;
	struct in6_pktinfo p6;

	for (; len >= sizeof(h); b += h.len, len -= (size_t)h.len) {
		memcpy(&h, b, sizeof(h));
		if (h.len < sizeof(h) || h.len > len)
			return;
		if (h.level == IPPROTO_IPV6 && h.type == IPV6_PKTINFO &&
		    h.len >= sizeof(h) + sizeof(p6)) {
			memcpy(&p6, b + sizeof(h), sizeof(p6));
			at->ifindex = p6.ipi6_ifindex;
		}
		h.len = (h.len + 7) & ~7ull;
		if (h.len > len)
			return;
	}
}

void
pktinfo_of_stream(int fd, struct arrival *at)
{
	union {
		struct cmsghdr align;
		uint8_t b[PKTINFO_CMSG_MAX];
	} opts;
	struct sockaddr_storage ss;
	struct msghdr m = {.msg_control = opts.b};
	struct ipport local;
	socklen_t len = sizeof(opts.b);
	bool v6;

	memset(at, 0, sizeof(*at));
	at->stream = true;
	memset(&opts, 0, sizeof(opts));
	memset(&ss, 0, sizeof(ss));
	/* The packet options name the interface on which the SYN arrived. */
	v6 = getsockopt(fd, IPPROTO_IPV6, IPV6_2292PKTOPTIONS, opts.b, &len) ==
	     0;
	if (!v6)
		len = sizeof(opts.b);
	if (v6 ||
	    getsockopt(fd, IPPROTO_IP, IP_PKTOPTIONS, opts.b, &len) == 0) {
		m.msg_controllen = len;
		pktinfo_read(&m, at);
		if (v6 && at->ifindex == 0 && sizeof(size_t) == 4)
			read_64bit_cmsgs(opts.b, len, at);
	}
	at->ip.len = 0;
	len = sizeof(ss);
	if (getsockname(fd, (struct sockaddr *)&ss, &len) == 0 &&
	    ipport_from_sockaddr((struct sockaddr *)&ss, len, &local) == 0)
		at->ip = local.ip;
}
