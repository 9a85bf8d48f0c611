/*
 * Watches the subnet routers that have a standby, in the gossip process. Gossip needs 40 s to
 * declare a member failed, and may pass while its tunnel does not. So a probe goes into the
 * tunnel in each round, and any byte that WireGuard receives from it is an answer.
 *
 * A failover resets masqueraded connections, so it also needs a standby that answers
 * meanwhile. If this host has lost its own network, no standby does.
 */
#include "wesher/routes/routes_int.h"

#define ROUND_INTERVAL (2 * US_PER_S)
/* If the router's wesher does not get the probes, its WireGuard still answers with a keepalive
 * within 10 s. */
#define ROUNDS_UNTIL_SILENT	      4
#define KEEPALIVE_ROUNDS_UNTIL_SILENT 7
/* After an outage of this host, a handshake with the router may take 5 s longer. */
#define ROUNDS_UNTIL_PROVEN 3

bool
standby_is_silent(const struct router_health *h)
{
	return h->unanswered >= (h->echoes ? ROUNDS_UNTIL_SILENT
					   : KEEPALIVE_ROUNDS_UNTIL_SILENT);
}

bool
standby_is_proven(const struct router_health *h)
{
	return h->answered >= (h->echoes ? ROUNDS_UNTIL_PROVEN : 1);
}

static void
send_probe(struct routes *routes, const struct router *r)
{
	const struct offer_message m = {
	    .type = USER_OFFER_REQUEST, .offset = OFFER_PROBE};
	const struct ipport to = {r->tunnel.addr, r->member->at.port};
	uint8_t b[OFFER_MESSAGE_MAX];

	/* A socket that is bound to the underlay cannot send into a tunnel. */
	if (routes->conf->bind_addr.len != 0 ||
	    routes->conf->bind_iface[0] != '\0')
		routes->self->ops.trigger(&to.ip);
	else
		routes->self->ops.send(&to, b, offer_message_put(&m, b));
}

/* The first probe shows whether the router's wesher answers probes, while the tunnel works. */
void
standby_update(struct routes *routes)
{
	struct standby *s = &routes->standby;
	struct router_health *h;
	struct router *r;
	bool needed = false;

	TAILQ_FOREACH (r, &routes->routers.all, entry) {
		h = &r->health;
		needed |= h->is_watched;
		if ((h->is_watched || h->is_standby) && !h->had_first_probe)
			send_probe(routes, r);
		h->had_first_probe = h->is_watched || h->is_standby;
	}
	s->round_at =
	    needed ? earlier(s->round_at, routes->self->now + ROUND_INTERVAL)
		   : NEVER;
}

void
standby_round(struct routes *routes)
{
	routes->standby.round_at = routes->self->now + ROUND_INTERVAL;
	routes->standby.is_reading = true;
	peers_read_counters(routes->self->peers, routes->self->now);
}

static void
count_answer(struct router_health *h, uint64_t rx)
{
	if (!h->is_probed) {
		h->unanswered = h->answered = 0;
	} else if (rx > h->rx) {
		h->unanswered = 0;
		h->answered++;
	} else {
		h->unanswered++;
		if (h->echoes || standby_is_silent(h))
			h->answered = 0;
	}
	h->rx = rx;
}

void
standby_counters_read(struct routes *routes)
{
	struct router_health *h;
	struct router *r;
	bool in_doubt = false;

	if (!routes->standby.is_reading)
		return;
	routes->standby.is_reading = false;
	TAILQ_FOREACH (r, &routes->routers.all, entry) {
		const bool was_silent = standby_is_silent(h = &r->health);

		count_answer(h, peers_tunnel(r->member).rx);
		in_doubt |= h->is_watched && h->unanswered > 0;
		if (h->is_watched && (was_silent || standby_is_silent(h)))
			routes_changed(routes);
	}
	TAILQ_FOREACH (r, &routes->routers.all, entry) {
		h = &r->health;
		h->is_probed = r->tunnel.is_set &&
			       (h->is_watched || (h->is_standby && in_doubt));
		if (h->is_probed)
			send_probe(routes, r);
	}
}
