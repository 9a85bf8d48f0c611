/*
 * Overlay addresses without a tunnel, in the gossip process. wesher-priv makes
 * them unreachable, so that packets to them do not leave by the default route
 * in clear text. It does so by itself when it removes a tunnel; this file adds
 * the addresses of earlier runs and of living members that get no tunnel.
 */
#include <string.h>

#include "common/overlay.h"
#include "wesher/net/priv_client.h"
#include "wesher/routes/routes.h"

/* A claim is valid if the member held the address, or if its name derives it.
 * An invented address would cut this host off from a real host. */
static bool
is_valid_claim(const struct routes *routes, const struct state_node *n)
{
	struct ipaddr derived;

	overlay_addr(
	    &routes->conf->overlay, n->name, strlen(n->name), 0, &derived);
	return n->overlay.len != 0 &&
	       (n->since != 0 || ipaddr_eq(&n->overlay, &derived));
}

/* Request the route for the rest of --forget-after. The time is capped, because
 * the clock may have been set back. */
static void
request_unreachable(
    const struct routes *routes, const struct ipaddr *addr, int64_t since)
{
	const int64_t most = routes->conf->forget_after;
	int64_t left = since + most - self_wall(routes->self);

	left = left < 0 ? 0 : left;
	if (ipnet_contains(&routes->conf->overlay, addr))
		(void)priv_vacant(addr, (uint32_t)(left < most ? left : most));
}

void
unreachable_start(struct routes *routes)
{
	const int64_t wall = self_wall(routes->self);
	struct unreachable *u = &routes->state->unreachable;
	const struct state_node *n = routes->state->nodes;
	int64_t since;
	size_t i;

	for (i = 0; i < u->n; i++)
		request_unreachable(routes, &u->v[i].addr, u->v[i].since);
	unreachable_expire(u, wall - routes->conf->forget_after);
	for (i = 0; i < routes->state->nnodes; i++, n++) {
		since = n->failed != 0 ? n->failed : wall;
		if (!is_valid_claim(routes, n) ||
		    strcmp(n->name, routes->self->name) == 0)
			continue;
		request_unreachable(routes, &n->overlay, since);
		/* Do not displace members that left: no other list has them. */
		if (u->n < UNREACHABLE_MAX)
			(void)unreachable_add(u, n->name, &n->overlay, since);
	}
}

void
unreachable_changed(struct routes *routes, const char *name,
    const struct ipaddr *addr, enum peers_addr what)
{
	if (what == PEERS_ADDR_VACANT)
		(void)unreachable_add(&routes->state->unreachable, name, addr,
		    self_wall(routes->self));
	else
		unreachable_drop(&routes->state->unreachable, addr);
	if (what == PEERS_ADDR_FREE)
		(void)priv_vacant(addr, 0);
}

bool
unreachable_forget(struct routes *routes, const char *name)
{
	struct ipaddr addr;
	bool known = false;

	while (unreachable_take(&routes->state->unreachable, name, &addr)) {
		(void)priv_vacant(&addr, 0);
		known = true;
	}
	return known;
}

void
unreachable_renew(const struct routes *routes, const struct peer_view *v)
{
	if (v->decoded &&
	    (v->why == PEER_NO_FAMILY || v->why == PEER_REFUSED ||
		v->why == PEER_BAD_ENDPOINT || v->why == PEER_KEY_TAKEN))
		(void)priv_vacant(&v->meta.overlay, routes->conf->forget_after);
}
