/*
 * Watching the tunnels that have a path, in the gossip process. WireGuard has
 * no events, so this file reads its counters: each second while there is
 * traffic, and rarely otherwise. They show that a search has succeeded, which
 * path a tunnel takes, and when it falls silent. One-way traffic is silent too,
 * so silence only starts a check.
 */
#include "wesher/net/net.h"
#include "wesher/peers/peers_int.h"

#define POLL_INTERVAL_BUSY (1 * US_PER_S)
#define POLL_INTERVAL_IDLE (5 * US_PER_S)
/* Each reading lists all peers, so a large table is read less often. */
#define INTERVAL_PER_PEER (5 * US_PER_MS)
/* wesher-priv answers from counters that are up to 20 ms old. */
#define COUNTERS_AGE_MAX  (25 * US_PER_MS)
#define PATH_STABLE_AFTER (3 * US_PER_S)
#define KEEPALIVE_BYTES	  32
/* Keepalives hold NAT mappings open, so one must arrive within this time. */
#define KEEPALIVE_TIMEOUT (40 * US_PER_S)

static void
poll_in(struct peers *ps, int64_t wait)
{
	ps->paths.poll_at = earlier(ps->paths.poll_at, ps->now + wait);
}

void
path_watch_poll_soon(struct peers *ps)
{
	poll_in(ps, COUNTERS_AGE_MAX);
}

void
path_watch_tick(struct peers *ps)
{
	if (ps->paths.poll_at > ps->now)
		return;
	ps->paths.poll_at = NEVER;
	/* The answer schedules the next reading, but may get lost. */
	if (peer_stats_fresh(ps, ps->now))
		poll_in(ps, POLL_INTERVAL_BUSY);
	else
		ps->paths.poll_at = peer_stats_due(ps);
}

void
path_watch_reset(struct peers *ps, struct peer *p)
{
	p->path->session_is_stale = false;
	p->path->watch = (struct path_watch){
	    .has_baseline = !ps->cfg.adopted || p->path->endpoint_pending,
	    .since = ps->now};
	p->path->counters_due = MAX(p->path->counters_due, ps->now);
	poll_in(ps, POLL_INTERVAL_BUSY);
}

void
path_watch_new_baseline(struct peers *ps, struct peer *p)
{
	p->path->watch.has_baseline = false;
	p->path->watch.since = ps->now;
	poll_in(ps, 0);
}

/* Has the direct path lasted? A trial of the other end may move the endpoint
 * for a moment, and may work in one direction only. */
static bool
is_stable_direct(const struct peers *ps, const struct path *t)
{
	return path_is_direct(t) &&
	       ps->now - t->changed_at >= PATH_STABLE_AFTER;
}

void
path_set_type(struct peers *ps, struct peer *p, enum peers_path type)
{
	struct path *t = p->path;

	if (type == PEERS_PATH_NONE)
		t->lost_at = ps->now;
	if (type == PEERS_PATH_RELAYED && t->relay.renew_at == NEVER)
		peer_schedule(ps, p, &t->relay.renew_at, ps->now);
	if (type == PEERS_PATH_RELAYED && path_is_direct(t))
		t->rtt = 0;
	if (is_stable_direct(ps, t)) {
		t->punch.failed_rounds = 0;
		t->punch.offer_at = ps->now;
	}
	/* The path came up without a ping reply, so it worked in one direction
	 * only. */
	if (type == PEERS_PATH_NONE)
		t->needs_ping_reply = t->pings_pass && !t->got_ping_reply &&
				      t->state == PATH_CHECKING;
	t->got_ping_reply &= type != PEERS_PATH_NONE;
	t->type = type;
	t->changed_at = ps->now;
	tunnel_report_path(ps, p);
}

static enum peers_path
path_type_at(struct peers *ps, struct peer *p, const struct ipport *at)
{
	if (path_endpoint_is_relay(ps, p, at))
		return PEERS_PATH_RELAYED;
	if (ipaddr_is_loopback(&at->ip))
		return PEERS_PATH_TCP;
	if (!p->want.behind_nat && !ipaddr_is_private(&at->ip) &&
	    ipaddr_eq(&at->ip, &p->want.endpoint.ip))
		return PEERS_PATH_DIRECT;
	return path_candidates_is_local(ps, p, &at->ip) ? PEERS_PATH_LAN
							: PEERS_PATH_DIRECT;
}

/* Tell the member at which endpoint this host sees it, since the member cannot
 * see its own NAT mapping. */
static void
report_endpoint(struct peers *ps, struct peer *p)
{
	struct path *t = p->path;
	const struct ipport at = {p->want.addr, p->m->at.port};
	struct path_message m;

	if (!path_is_direct(t) || !path_can_ping(ps, p) ||
	    ipport_cmp(&t->watch.reported, &t->good_endpoint) == 0 ||
	    (p->want.behind_nat ? ps->cfg.behind_nat
				: !path_bypasses_announced_addr(p)))
		return;
	t->watch.reported = t->good_endpoint;
	path_fill_message(ps, p, PATH_OBSERVED, &m);
	m.endpoints = (struct endpoints){1, {{t->good_endpoint, true}}};
	path_send_to_addr(ps, &at, &m);
}

/*
 * The path to a relay has changed, and its ports are reached by that path. So
 * check the tunnels that it relays. If the relay is reached by TCP, restart the
 * searches too, since they wait for UDP in vain.
 */
static void
relay_path_changed(struct peers *ps, const struct peer *relay)
{
	const bool tcp = ipaddr_is_loopback(&relay->endpoint.ip);
	const struct path *t;
	struct peer *p;

	TAILQ_FOREACH (p, &ps->all, all) {
		if (!path_is_active(t = p->path) || p == relay)
			continue;
		if (tcp && t->type == PEERS_PATH_NONE &&
		    t->state != PATH_RELAYING && t->state != PATH_CONNECTING)
			path_lost(ps, p);
		if (t->type != PEERS_PATH_RELAYED ||
		    memcmp(t->relay.port.key, relay->want.key, WG_KEY_LEN) != 0)
			continue;
		if (!tcp && ipaddr_is_loopback(&t->good_endpoint.ip))
			path_lost(ps, p);
		else
			path_verify(ps, p);
	}
}

/* Update the path of a working tunnel from the endpoint that the kernel
 * reports. */
static void
follow_endpoint(struct peers *ps, struct peer *p)
{
	struct path *t = p->path;
	const enum peers_path type = path_type_at(ps, p, &p->endpoint);
	const bool changed = type != t->type ||
			     ipport_cmp(&t->good_endpoint, &p->endpoint) != 0;

	if (changed && p->want.relays)
		relay_path_changed(ps, p);
	t->good_endpoint = p->endpoint;
	t->watch.endpoint_was_read = true;
	path_candidates_worked(&t->candidates, &t->good_endpoint);
	if (!ipaddr_is_loopback(&t->good_endpoint.ip) && p->want.accepts_tcp &&
	    !changed && ps->now - t->changed_at >= PATH_STABLE_AFTER)
		ps->cfg.ops->tcp_close(ps->cfg.arg, p->m);
	if (!path_is_needed(ps, p) &&
	    ipport_cmp(&t->good_endpoint, &p->want.endpoint) == 0) {
		if (t->type != PEERS_PATH_DIRECT)
			path_set_type(ps, p, PEERS_PATH_DIRECT);
		if (p->want.accepts_tcp)
			ps->cfg.ops->tcp_close(ps->cfg.arg, p->m);
		path_stop(p);
	} else if (changed) {
		path_set_type(ps, p, type);
		path_enter(ps, p, PATH_UP);
		/* Gossip measures the round trip again. Until then, timeouts
		 * need an estimate. */
		if (t->rtt == 0 && member_rtt(p->m) != -1)
			t->rtt = member_rtt(p->m);
		ps->cfg.ops->roamed(ps->cfg.arg, p->m);
	}
	if (path_is_active(t))
		report_endpoint(ps, p);
	peer_enqueue(ps, p); /* the keepalive may have changed */
}

void
path_watch_up(struct peers *ps, struct peer *p)
{
	struct path_watch *w = &p->path->watch;

	w->since = w->received_at = ps->now;
	w->busy_readings = 0;
	w->unanswered = w->endpoint_was_read = false;
	path_watch_poll_soon(ps);
}

/* Has the expected traffic or keepalive failed to arrive? */
static bool
is_silent(const struct peers *ps, const struct peer *p)
{
	const struct path_watch *w = &p->path->watch;
	const int64_t quiet = ps->now - w->received_at;

	if (w->unanswered || w->busy_readings > 1 || p->handshake == 0)
		return quiet > POLL_INTERVAL_BUSY * 3 / 4;
	return quiet > KEEPALIVE_TIMEOUT &&
	       (p->want.behind_nat
		       ? ps->cfg.behind_nat || !path_is_direct(p->path)
		       : p->path->type == PEERS_PATH_RELAYED);
}

/* Unless pings are known to pass, the only answer may be a keepalive. */
static void
check_silence(struct peers *ps, struct peer *p)
{
	path_enter(ps, p, PATH_CHECKING);
	p->path->waits_for_keepalive = !p->path->pings_pass;
}

/* Compare the counters with the last ones. Returns true if there is traffic. */
static bool
compare_counters(struct peers *ps, struct peer *p)
{
	struct path_watch *w = &p->path->watch;
	const int64_t quiet = ps->now - w->received_at;
	const bool sent = w->has_baseline && p->tx - w->tx > KEEPALIVE_BYTES;
	const bool received = w->has_baseline &&
			      p->rx - w->rx > KEEPALIVE_BYTES;

	if (w->has_baseline && p->rx != w->rx) {
		if (!received || quiet > 2 * POLL_INTERVAL_BUSY)
			w->busy_readings = 0;
		else if (quiet > POLL_INTERVAL_BUSY / 2)
			w->busy_readings++;
		w->received_at = ps->now;
		w->unanswered = false;
	} else if (sent) {
		w->unanswered = true;
	}
	w->has_baseline = true;
	w->rx = p->rx;
	w->tx = p->tx;
	return sent || received || w->unanswered || w->busy_readings > 1;
}

/* Returns true if the tunnel needs the next reading soon. */
static bool
evaluate_counters(struct peers *ps, struct peer *p)
{
	struct path *t = p->path;
	const bool received = t->watch.has_baseline && p->rx != t->watch.rx &&
			      p->handshake != 0;
	bool busy;

	if (t->needs_counters && t->counters_due <= ps->req.stats_at)
		peer_schedule(ps, p, &t->step_at, ps->now);
	if (!p->applied || !p->has_stat || t->endpoint_pending ||
	    ps->req.stats_at < t->watch.since) {
		if (t->state == PATH_UP && p->applied && p->has_stat)
			path_watch_poll_soon(ps);
		return p->applied;
	}
	busy = compare_counters(ps, p);
	if (received && path_is_searching(t))
		path_traffic_received(ps, p);
	else if (t->state != PATH_UP)
		return t->state != PATH_WAITING;
	else if (is_silent(ps, p))
		check_silence(ps, p);
	else if (p->handshake == 0)
		return true;
	else
		follow_endpoint(ps, p);
	return busy;
}

/* Could the tunnel break unnoticed, while SWIM's probes of the announced
 * address still pass? */
static bool
may_break_unnoticed(const struct peers *ps, const struct peer *p)
{
	return p->wanted && p->applied && p->has_stat && p->handshake != 0 &&
	       p->m != NULL && p->hold.state == HOLD_NONE &&
	       path_can_ping(ps, p) &&
	       (path_is_needed(ps, p) ||
		   p->endpoint.ip.len != p->want.endpoint.ip.len);
}

void
path_watch_stats_done(struct peers *ps)
{
	const int64_t least = ps->n * INTERVAL_PER_PEER;
	int64_t wait = NEVER;
	struct peer *p;

	if (ps->paths.poll_at > ps->now + COUNTERS_AGE_MAX)
		ps->paths.poll_at = NEVER;
	TAILQ_FOREACH (p, &ps->all, all)
		if (path_is_active(p->path))
			wait = earlier(wait, evaluate_counters(ps, p)
						 ? POLL_INTERVAL_BUSY
						 : POLL_INTERVAL_IDLE);
		else if (may_break_unnoticed(ps, p))
			(void)path_start(ps, p, false);
	if (wait != NEVER)
		poll_in(ps, MAX(wait, least));
}
