/*
 * Health checks for subnet routers that have a standby, in the gossip process. Gossip
 * needs 40 s to declare a member failed, and may keep working while the tunnel is
 * broken. So each round sends a probe through the tunnel, and any byte received counts
 * as an answer.
 *
 * A failover resets masqueraded connections, so it happens only if a standby is
 * answering. This prevents a failover when this host's own network is down.
 */
#include "wesher/gossip/routes/routes_int.h"

#define ROUND_INTERVAL (2 * US_PER_S)
/*
 * Unanswered rounds after which a router counts as down. The longer limit applies if
 * its daemon has never answered a probe: then only WireGuard's keepalive answers,
 * within 10 s.
 */
#define ROUNDS_UNTIL_DOWN	    4
#define KEEPALIVE_ROUNDS_UNTIL_DOWN 7
/* Answered rounds before a standby may take over. After a local outage, the active
 * router's handshake may complete 5 s later than the standby's. */
#define ROUNDS_UNTIL_TAKEOVER 3

bool
router_is_unresponsive(const struct router_health *h)
{
	return h->unanswered >= (h->answers_probes
					? ROUNDS_UNTIL_DOWN
					: KEEPALIVE_ROUNDS_UNTIL_DOWN);
}

bool
standby_can_take_over(const struct router_health *h)
{
	return h->answered >= (h->answers_probes ? ROUNDS_UNTIL_TAKEOVER : 1);
}

static void
send_probe(struct routes *routes, const struct router *r)
{
	const struct offer_message m = {.type = USER_OFFER_REQUEST,
	    .offset = OFFER_PROBE,
	    .total = r->health.has_standby ? OFFER_CHOSEN : 0};
	const struct ipport to = {r->tunnel.addr, r->member->at.port};
	uint8_t b[OFFER_MESSAGE_MAX];

	/* A socket that is bound to the underlay cannot send into a tunnel. */
	if (routes->conf->bind_addr.len != 0 ||
	    routes->conf->bind_iface[0] != '\0')
		routes->self->ops.trigger(&to.ip);
	else
		routes->self->ops.send(&to, b, offer_message_put(&m, b));
}

/* Probe each router once right away, to learn whether its daemon answers probes while
 * the tunnel still works. */
void
standby_update(struct routes *routes)
{
	struct standby *s = &routes->standby;
	struct router_health *h;
	struct router *r;
	bool needed = false;

	TAILQ_FOREACH (r, &routes->routers.all, entry) {
		h = &r->health;
		needed |= h->has_standby;
		if ((h->has_standby || h->is_standby) && !h->had_first_probe)
			send_probe(routes, r);
		h->had_first_probe = h->has_standby || h->is_standby;
		if (h->had_first_probe)
			continue;
		/* No probe will correct these results, so they must not decide later. */
		if (router_is_unresponsive(h))
			routes_changed(routes);
		h->answered = h->unanswered = 0;
		h->is_probed = false;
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
count_answer(struct router_health *h, int64_t received_at)
{
	if (!h->is_probed) {
		h->unanswered = h->answered = 0;
	} else if (received_at > h->received_at) {
		h->unanswered = 0;
		h->answered++;
	} else {
		h->unanswered++;
		if (h->answers_probes || router_is_unresponsive(h))
			h->answered = 0;
	}
	h->received_at = received_at;
}

void
standby_counters_read(struct routes *routes)
{
	struct router_health *h;
	struct router *r;
	bool needs_standby = false;

	if (!routes->standby.is_reading)
		return;
	routes->standby.is_reading = false;
	TAILQ_FOREACH (r, &routes->routers.all, entry) {
		const bool was_silent = router_is_unresponsive(h = &r->health);
		const bool is_last_resort = router_is_firewalled(r) ||
					    h->has_better_standby;

		count_answer(h, peers_tunnel(r->member).received_at);
		needs_standby |= h->has_standby &&
				 (h->unanswered > 0 || is_last_resort);
		if (h->has_standby &&
		    (was_silent || is_last_resort || router_is_unresponsive(h)))
			routes_changed(routes);
	}
	TAILQ_FOREACH (r, &routes->routers.all, entry) {
		h = &r->health;
		h->is_probed =
		    r->tunnel.is_set &&
		    (h->has_standby || (h->is_standby && needs_standby));
		if (h->is_probed)
			send_probe(routes, r);
	}
}
