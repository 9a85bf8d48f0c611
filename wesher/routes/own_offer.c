/*
 * Builds this host's offer: the prefixes and devices that it advertises. Runs in the
 * gossip process. No prefix is advertised while IP forwarding is off. A prefix is also
 * withdrawn when its link goes down, so that the members fail over.
 */
#include <sys/param.h>

#include <stdlib.h>
#include <string.h>

#include "common/log.h"
#include "wesher/routes/routes_int.h"

/* An IPv4 gateway for devices needs no global sysctl, because wesher-priv can enable
 * IPv4 forwarding per interface. */
const char *
own_offer_missing_sysctl(const struct routes *routes)
{
	const struct route_options *r = &routes->conf->ranges;

	if (!host_forwards(r) || routes->addrs->underlay.net.forwards)
		return NULL;
	if (routes->conf->overlay.ip.len == 16)
		return "net.ipv6.conf.all.forwarding";
	return r->nadvertised > 0 || r->is_exit_node ? "net.ipv4.ip_forward"
						     : NULL;
}

/* Track whether this host still has an address in each advertised network. If it never
 * had one, the network is assumed to be behind a next hop and stays advertised. */
static void
update_link_states(struct routes *routes)
{
	const struct priv_net *net = &routes->addrs->underlay.net;
	const struct route_options *r = &routes->conf->ranges;
	uint8_t *link = routes->own.link;
	char buf[IPNET_STRLEN];
	struct ipaddr a;
	size_t i, k;
	bool is_up;

	for (i = 0; i < r->nadvertised; i++) {
		/* If the address list may be truncated, assume that the link is still
		 * up. */
		is_up = link[i] == LINK_UP && net->naddr == PRIV_NET_ADDRS;
		for (k = 0; k < net->naddr && !is_up; k++)
			is_up = priv_ip_from(&a, &net->addr[k]) &&
				ipnet_contains(&r->advertised[i], &a);
		if (!is_up && link[i] == LINK_UP)
			log_warnx("%s is not offered: " OWN_OFFER_LINK_LOST
				  "\tevent=no-forwarding",
			    ipnet_str(&r->advertised[i], buf));
		if (is_up || link[i] != LINK_NEVER_UP)
			link[i] = is_up ? LINK_UP : LINK_LOST;
	}
}

static size_t
write_offer(const struct routes *routes, uint8_t *b)
{
	const struct route_options *r = &routes->conf->ranges;
	const struct device_list *devices = &routes->state->devices;
	const bool forwards = own_offer_missing_sysctl(routes) == NULL;
	uint8_t *p = b;
	size_t i;

	if (forwards && r->is_exit_node)
		p = offer_put_net(p, &(struct ipnet){.ip.len = 4});
	for (i = 0; forwards && i < r->nadvertised; i++)
		if (routes->own.link[i] != LINK_LOST)
			p = offer_put_net(p, &r->advertised[i]);
	for (i = 0; r->is_gateway && i < devices->n; i++)
		p = offer_put_device(p, &devices->v[i]);
	return (size_t)(p - b);
}

void
own_offer_update(struct routes *routes)
{
	struct own_offer *o = &routes->own;
	const char *sysctl = own_offer_missing_sysctl(routes);
	uint8_t digest[OFFER_DIGEST_LEN] = {0};

	if (!host_forwards(&routes->conf->ranges))
		return;
	if (sysctl != NULL && !o->warned)
		log_warnx("this host routes nothing for the members, since it "
			  "does not forward packets: set %s to 1"
			  "\tevent=no-forwarding",
		    sysctl);
	o->warned = sysctl != NULL;
	update_link_states(routes);
	if (o->b == NULL && (o->b = malloc(OFFER_BYTES_MAX)) == NULL)
		fatalx("out of memory");
	if ((o->len = write_offer(routes, o->b)) > 0)
		offer_digest(o->b, o->len, digest);
	if (memcmp(digest, o->digest, sizeof(digest)) == 0)
		return;
	memcpy(o->digest, digest, sizeof(digest));
	if (routes->self->swim != NULL)
		self_announce(routes->self);
}

/* The reply goes to the source address of the request, since a probe tests the tunnel. */
void
own_offer_recv_request(struct routes *routes, const struct ipport *from,
    const struct offer_message *request)
{
	const struct own_offer *o = &routes->own;
	struct offer_message m = *request;
	uint8_t b[OFFER_MESSAGE_MAX];

	m.type = USER_OFFER_REPLY;
	m.total = (uint16_t)o->len;
	m.part = (struct slice){0};
	if (m.offset < o->len &&
	    memcmp(m.digest, o->digest, OFFER_DIGEST_LEN) == 0)
		m.part = (struct slice){
		    o->b + m.offset, MIN(o->len - m.offset, OFFER_PART_MAX)};
	else if (m.offset != OFFER_PROBE)
		return;
	routes->self->ops.send(from, b, offer_message_put(&m, b));
}
