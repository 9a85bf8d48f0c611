/*
 * What other events mean for the paths, in the gossip process: changes of this
 * host's network, joins, and the results of probes.
 */
#include "wesher/gossip/peers/peers_int.h"
#include "wesher/shared/lib/private_addr.h"

void
path_self_moved(struct peers *ps, struct peer *p, bool move_is_certain)
{
	struct path *t = p->path;

	t->left_tcp_at = LONG_AGO;
	/* Do not interrupt a path search that is about to set an endpoint
	 * anyway. */
	if (!move_is_certain && !t->session_is_stale && t->ping_wait != 0 &&
	    t->type == PEERS_PATH_NONE)
		return;
	if (t->type == PEERS_PATH_LAN &&
	    path_would_stray(ps, p, &t->good_endpoint.ip))
		path_leave(ps, p, "this host has left that LAN");
	/* Setting the endpoint makes WireGuard choose its source again. */
	if (t->good_endpoint.ip.len != 0)
		(void)path_set_endpoint(ps, p, &t->good_endpoint, 0, 0);
	if (!move_is_certain && !t->session_is_stale) {
		path_verify(ps, p, "this host may have moved");
		return;
	}
	if (p->want.accepts_tcp)
		ps->cfg.ops->tcp_close(ps->cfg.arg, p->m);
	t->tcp_held_until = t->relay.udp_retry_at = t->relay.tcp_first_until =
	    LONG_AGO;
	t->improve.failures = 0;
	path_candidates_clear_failures(&t->candidates);
	path_punch_reset(ps, p);
	path_lost(ps, p, "this host has moved");
	/* Received bytes prove nothing: they may still come by the former
	 * uplink. */
	t->needs_ping_reply = t->pings_pass;
}

/* Does the new list lack an observed endpoint of the old list? */
static bool
has_lost_endpoint(const struct endpoints *was, const struct endpoints *is)
{
	unsigned i, k;

	for (i = 0; i < was->n; i++) {
		for (k = 0; k < is->n; k++)
			if (ipport_cmp(&was->e[i].at, &is->e[k].at) == 0)
				break;
		if (k == is->n && was->e[i].observed)
			return true;
	}
	return false;
}

static bool
has_offered(const struct peer *p)
{
	return p->state > PATH_OFFERING ||
	       (p->state == PATH_OFFERING && p->path->steps > 0 &&
		   p->path->punch.offers > 0);
}

void
peers_set_endpoints(struct peers *ps, int64_t now, const struct endpoints *own,
    bool observed, const struct outer *outer)
{
	const bool lost = has_lost_endpoint(&ps->paths.own, own);
	const bool changed = lost || has_lost_endpoint(own, &ps->paths.own);
	struct peer *p;

	ps->now = now;
	if (lost)
		ps->paths.readdressed_at = now;
	ps->paths.own = *own;
	ps->paths.was_observed = observed;
	ps->paths.outer = *outer;
	TAILQ_FOREACH (p, &ps->all, all) {
		peer_enqueue(ps, p); /* the keepalive may have changed */
		if (!path_is_active(p))
			continue;
		path_punch_update(ps, p);
		if (!changed || !p->want.behind_nat)
			continue;
		path_punch_reset(ps, p);
		if (p->path->type == PEERS_PATH_NONE && has_offered(p))
			path_lost(ps, p, "this host has a new endpoint");
		else if (lost && path_is_direct(p->path))
			path_verify(ps, p, "this host has a new endpoint");
		else
			path_skip_backoff(ps, p);
	}
	peer_send_requests(ps);
}

void
peers_set_offline(struct peers *ps, int64_t now, bool is_offline)
{
	struct peer *p;

	if (is_offline == ps->paths.is_offline)
		return;
	ps->now = now;
	ps->paths.is_offline = is_offline;
	TAILQ_FOREACH (p, &ps->all, all)
		if (path_is_active(p) && p->state != PATH_RESTING)
			path_lost(ps, p,
			    is_offline ? "this host has no route"
				       : "this host has a route again");
}

/* Linux wipes the keys of all sessions when it suspends. */
void
peers_woke(struct peers *ps, int64_t now)
{
	struct peer *p;

	TAILQ_FOREACH (p, &ps->all, all)
		if (path_is_active(p))
			p->path->session_is_stale = true;
	peers_self_moved(ps, now, false);
}

/* Should a search that has found nothing begin again, after a join? */
static bool
join_outdates_search(const struct peer *p, bool is_new_addr)
{
	if (!path_is_active(p) || p->path->type != PEERS_PATH_NONE)
		return false;
	/* After a failed search, gossip goes to each of the former addresses in turn. */
	if (is_new_addr && p->path->failed_searches > 0)
		return true;
	/* A relay that has refused the TCP fallback knows this host from the join. */
	if (p->state == PATH_CONNECTING)
		return p->path->steps > 1 &&
		       !ipaddr_is_loopback(&p->path->endpoint.ip);
	return p->state == PATH_WAITING || p->state == PATH_GREETING;
}

void
peers_joined_at(struct peers *ps, int64_t now, const struct member *m,
    const struct ipport *at)
{
	struct peer *p = m->udata;
	bool is_new_addr;

	ps->now = now;
	if (p == NULL || (!p->wanted && p->why != PEER_NO_FAMILY) ||
	    (p->path == NULL && ipport_cmp(at, &m->at) == 0) ||
	    path_get_or_alloc(p) == NULL)
		return;
	is_new_addr =
	    !ipaddr_eq(&at->ip, &p->path->candidates.joined_addr.ip) &&
	    path_candidates_count_addr(&p->path->candidates, &at->ip) == 0;
	p->path->candidates.joined_addr = *at;
	/* The join went through NAT64, so the tunnel can too. If the member is a
	 * relay, other members of its family come within reach. */
	if (!p->wanted)
		peers_update(ps, now, p->m, PEERS_JOIN_REPLY);
	if (!p->wanted)
		return;
	path_candidates_update(ps, p);
	/* The member announces a private address, which is useless from outside
	 * of its LAN. */
	if (p->want.supports_paths && ipaddr_is_private(&p->want.endpoint.ip) &&
	    !ipaddr_is_private(&at->ip))
		(void)path_start(ps, p, true);
	if (p->state == PATH_CHECKING)
		path_bypass_answered(ps, p);
	if (join_outdates_search(p, is_new_addr))
		path_lost(ps, p, "a join has succeeded");
	peer_enqueue(ps, p);
	peer_send_requests(ps);
}

void
peers_member_answered(struct peers *ps, int64_t now, const struct member *m)
{
	struct peer *p = m->udata;

	ps->now = now;
	if (p == NULL || p->want.behind_nat)
		return;
	peer_enqueue(ps, p); /* the keepalive may have changed */
	peer_send_requests(ps);
	if (!path_is_active(p))
		return;
	if (p->state != PATH_CONNECTING)
		path_tcp_cancel_race(ps, p);
	if (p->state == PATH_GREETING && p->path->steps > 0)
		path_schedule(ps, p, PEER_SETUP_DELAY);
	else
		path_skip_backoff(ps, p);
}

void
peers_member_silent(struct peers *ps, int64_t now, const struct member *m)
{
	struct peer *p = m->udata;

	ps->now = now;
	if (p != NULL && path_is_active(p)) {
		const enum path_state was = p->state;

		path_verify(ps, p, "a probe got no answer");
		/* A firewall on the overlay may drop both probes and pings. */
		path_extend_check_timeout(p, was);
	}
	peer_send_requests(ps);
}

void
peers_member_reached_indirectly(struct peers *ps, int64_t now,
    const struct member *m)
{
	struct peer *p = m->udata;

	ps->now = now;
	if (p == NULL || !p->wanted || !p->want.supports_paths ||
	    p->hold.state == HOLD_ACTIVE)
		return;
	(void)path_start(ps, p, true);
}

void
peers_tunnel_is_filtered(struct peers *ps, int64_t now, const struct member *m)
{
	if (ps->cfg.seen_relay)
		peers_member_reached_indirectly(ps, now, m);
}

/* Is p's tunnel a working direct IPv6 tunnel to a publicly reachable member? */
static bool
is_direct_ipv6_tunnel(const struct peer *p)
{
	const struct path *t = p->path;

	return p->state == PATH_UP && t->type == PEERS_PATH_DIRECT &&
	       t->good_endpoint.ip.len == 16 && t->pings_pass &&
	       !p->want.behind_nat;
}

void
peers_seek_ipv4_observer(struct peers *ps, int64_t now)
{
	const struct path_candidate *c;
	struct peer *p;

	ps->now = now;
	TAILQ_FOREACH (p, &ps->all, all)
		if (is_direct_ipv6_tunnel(p) &&
		    (c = path_candidates_next_ipv4(&p->path->candidates)) !=
			NULL) {
			path_switch(ps, p, &c->at);
			return;
		}
}
