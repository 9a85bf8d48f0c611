/*
 * Overlay addresses without a tunnel, in the gossip process. wesher-priv makes
 * them unreachable, so that packets to them do not leave by the default route
 * in clear text. It does so by itself when it removes a tunnel; this file adds
 * the addresses of earlier runs and of living members that get no tunnel.
 */
#include <string.h>

#include "common/overlay.h"
#include "wesher/mesh/mesh_int.h"
#include "wesher/net/priv_client.h"

/* Believe a member that held the address, or whose name derives it. An invented
 * address would cut this host off from a real host. */
static bool
is_rightful(const struct mesh *m, const struct state_node *n)
{
	struct ipaddr derived;

	overlay_addr(&m->conf->overlay, n->name, strlen(n->name), 0, &derived);
	return n->overlay.len != 0 &&
	       (n->since != 0 || ipaddr_eq(&n->overlay, &derived));
}

/* Ask for the rest of --forget-after. The clock may have been set back. */
static void
ask(const struct mesh *m, const struct ipaddr *addr, int64_t since)
{
	const int64_t most = m->conf->forget_after;
	int64_t left = since + most - mesh_wall(m);

	left = left < 0 ? 0 : left;
	if (ipnet_contains(&m->conf->overlay, addr))
		(void)priv_vacant(addr, (uint32_t)(left < most ? left : most));
}

void
unreachable_start(struct mesh *m)
{
	const int64_t wall = mesh_wall(m);
	struct unreachable *u = &m->state.unreachable;
	const struct state_node *n = m->state.nodes;
	int64_t since;
	size_t i;

	for (i = 0; i < u->n; i++)
		ask(m, &u->v[i].addr, u->v[i].since);
	unreachable_expire(u, wall - m->conf->forget_after);
	for (i = 0; i < m->state.nnodes; i++, n++) {
		since = n->failed != 0 ? n->failed : wall;
		if (!is_rightful(m, n) || strcmp(n->name, m->name) == 0)
			continue;
		ask(m, &n->overlay, since);
		/* Do not displace members that left: no other list has them. */
		if (u->n < UNREACHABLE_MAX)
			(void)unreachable_add(u, n->name, &n->overlay, since);
	}
}

void
unreachable_changed(void *arg, const char *name, const struct ipaddr *addr,
    enum peers_addr what)
{
	struct mesh *m = arg;

	if (what == PEERS_ADDR_VACANT)
		(void)unreachable_add(
		    &m->state.unreachable, name, addr, mesh_wall(m));
	else
		unreachable_drop(&m->state.unreachable, addr);
	if (what == PEERS_ADDR_FREE)
		(void)priv_vacant(addr, 0);
}

bool
unreachable_forget(struct mesh *m, const char *name)
{
	struct ipaddr addr;
	bool known = false;

	while (unreachable_take(&m->state.unreachable, name, &addr)) {
		(void)priv_vacant(&addr, 0);
		known = true;
	}
	return known;
}

void
unreachable_renew(const struct mesh *m, const struct peer_view *v)
{
	if (v->decoded &&
	    (v->why == PEER_NO_FAMILY || v->why == PEER_REFUSED ||
		v->why == PEER_BAD_ENDPOINT || v->why == PEER_KEY_TAKEN))
		(void)priv_vacant(&v->meta.overlay, m->conf->forget_after);
}
