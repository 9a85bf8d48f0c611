/* One line for each packet of a cluster with routers, when it arrives or is lost. */
#include "regress/sim/underlay.h"
#include "wesher/proto/proto.h"

static const char *
gossip_name(const struct parcel *p)
{
	static const char *const names[] = {"ping", "indirect ping", "ack",
	    "suspect", "alive", "dead", "push/pull", "compound", "user",
	    "compressed", "encrypted", "nack"};
	const uint8_t type = p->small[0];

	if (type == MSG_USER && p->len > 1)
		return sim_fmt("message '%c'", p->small[1]);
	return type < sizeof(names) / sizeof(names[0]) ? names[type] : "gossip";
}

static const char *
wireguard_name(const struct cluster *c, const struct parcel *p)
{
	static const char *const inner[] = {[INNER_NONE] = "keepalive",
	    [INNER_ICMP] = "traffic",
	    [INNER_TRIGGER] = "traffic to answer",
	    [INNER_SYN] = "SYN"};
	const struct tunnel_head *h = &p->head;
	const char *what = h->type == WG_INITIATION ? "initiation" : "response";

	if (h->peer == c->n)
		return "WireGuard punch";
	if (h->type == WG_DATA)
		what = h->inner == INNER_GOSSIP ? gossip_name(p)
						: inner[h->inner];
	return sim_fmt(
	    "WireGuard %u>%u #%u %s", h->sender, h->peer, h->id, what);
}

void
trace_packet(
    const struct cluster *c, const struct parcel *p, int to, int router)
{
	char src[IPPORT_STRLEN], dst[IPPORT_STRLEN];
	const char *what = "SYN", *end = "lost";

	if (c->trace == NULL)
		return;
	if (p->kind != P_SYN)
		what = p->kind == P_PACKET ? gossip_name(p)
					   : wireguard_name(c, p);
	if (to != NOBODY)
		end = sim_fmt("at host%d", to);
	else if (router >= 0)
		end = sim_fmt("lost at router %d", router);
	fprintf(c->trace, "%9.3f   host%u %s > %s %s: %s\n",
	    (double)c->now / SEC, p->from, ipport_str(&p->src, src),
	    ipport_str(&p->dst, dst), end, what);
}

void
hosts_trace(struct cluster *c, FILE *to)
{
	c->trace = to;
}
