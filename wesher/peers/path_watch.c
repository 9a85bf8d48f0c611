/*
 * Watching the tunnels that have a path, in the gossip process. WireGuard has no
 * events, so this file reads its counters: each second while there is traffic,
 * and rarely otherwise. They show that a search has succeeded, which way a tunnel
 * takes, and when it falls silent. One-way traffic is silent too, so silence only
 * starts a check.
 */
#include <string.h>

#include "wesher/net/net.h"
#include "wesher/peers/peers_int.h"

#define BUSY_INTERVAL (1 * US_PER_S)
#define IDLE_INTERVAL (5 * US_PER_S)
/* Each reading lists all peers, so a large table is read less often. */
#define INTERVAL_PER_PEER (5 * US_PER_MS)
/* wesher-priv answers from counters that are up to 20 ms old. */
#define COUNTERS_AGE_MAX (25 * US_PER_MS)
#define SETTLE_TIME	 (3 * US_PER_S)
#define KEEPALIVE_BYTES	 32
/* Two routers keep their mappings by keepalives, which have to arrive. */
#define KEEPALIVE_TIMEOUT (40 * US_PER_S)

static void
poll_in(struct peers *ps, int64_t wait)
{
	ps->paths.poll_at = earlier(ps->paths.poll_at, ps->now + wait);
}

void
path_watch_soon(struct peers *ps)
{
	poll_in(ps, COUNTERS_AGE_MAX);
}

void
path_watch_tick(struct peers *ps)
{
	const int64_t due = ps->paths.poll_at;

	if (due > ps->now)
		return;
	ps->paths.poll_at = NEVER;
	/* The answer plans the next reading. It may also get lost. */
	if (peer_stats_fresh(ps, ps->now))
		poll_in(ps, BUSY_INTERVAL);
	else
		ps->paths.poll_at = peer_stats_due(ps);
}

void
path_watch_reset(struct peers *ps, struct peer *p)
{
	p->path->stale = false;
	p->path->watch = (struct path_watch){
	    .counted = !ps->cfg.adopted || p->path->pointing, .since = ps->now};
	p->path->due = p->path->due > ps->now ? p->path->due : ps->now;
	poll_in(ps, BUSY_INTERVAL);
}

void
path_watch_doubt(struct peers *ps, struct peer *p)
{
	p->path->watch.counted = false;
	p->path->watch.since = ps->now;
	poll_in(ps, 0);
}

/* A trial of the other end may move the endpoint for a moment, and only one way. */
static bool
is_settled(const struct peers *ps, const struct path *t)
{
	return path_is_direct(t) && ps->now - t->route_at >= SETTLE_TIME;
}

void
path_watch_route(struct peers *ps, struct peer *p, enum peers_path route)
{
	struct path *t = p->path;

	if (route == PEERS_PATH_NONE)
		t->lost_at = ps->now;
	if (route == PEERS_PATH_RELAYED && t->relay.renew_at == NEVER)
		peer_schedule(ps, p, &t->relay.renew_at, ps->now);
	if (route == PEERS_PATH_RELAYED && path_is_direct(t))
		t->rtt = 0;
	if (is_settled(ps, t)) {
		t->punch.rounds = 0;
		t->punch.at = ps->now;
	}
	/* It came up by packets that pass only one way. */
	if (route == PEERS_PATH_NONE)
		t->needs_ping_reply = t->echoed && !t->replied &&
				      t->state == PATH_CHECKING;
	t->replied &= route != PEERS_PATH_NONE;
	t->route = route;
	t->route_at = ps->now;
	tunnel_report_path(ps, p);
}

static enum peers_path
route_at(struct peers *ps, struct peer *p, const struct ipport *at)
{
	if (path_relay_is_at(ps, p, at))
		return PEERS_PATH_RELAYED;
	if (ipaddr_is_loopback(&at->ip))
		return PEERS_PATH_TCP;
	if (!p->want.behind_nat && !ipaddr_is_private(&at->ip) &&
	    ipaddr_eq(&at->ip, &p->want.endpoint.ip))
		return PEERS_PATH_DIRECT;
	return path_candidates_is_local(ps, p, &at->ip) ? PEERS_PATH_LAN
							: PEERS_PATH_DIRECT;
}

/* The member cannot know where this host sees it. */
static void
report_endpoint(struct peers *ps, struct peer *p)
{
	struct path *t = p->path;
	const struct ipport at = {p->want.addr, p->m->at.port};
	struct path_message m;

	if (!path_is_direct(t) || !path_signal_echoes(ps, p) ||
	    ipport_cmp(&t->watch.reported, &t->home) == 0 ||
	    (p->want.behind_nat ? ps->cfg.behind_nat : !path_is_detour(p)))
		return;
	t->watch.reported = t->home;
	path_signal_fill(ps, p, PATH_OBSERVED, &m);
	m.endpoints = (struct endpoints){1, {{t->home, true}}};
	path_signal_send_at(ps, &at, &m);
}

/*
 * The relay's ports are reached the same way as the relay itself. A search that
 * began before the relay was reached by TCP waits for UDP in vain.
 */
static void
follow_relay(struct peers *ps, const struct peer *relay)
{
	const bool tcp = ipaddr_is_loopback(&relay->endpoint.ip);
	const struct path *t;
	struct peer *p;

	TAILQ_FOREACH (p, &ps->all, all) {
		if (!path_is_on(t = p->path) || p == relay)
			continue;
		if (tcp && t->route == PEERS_PATH_NONE &&
		    t->state != PATH_RELAYING && t->state != PATH_CONNECTING)
			path_lost(ps, p);
		if (t->route != PEERS_PATH_RELAYED ||
		    memcmp(t->relay.port.key, relay->want.key, WG_KEY_LEN) != 0)
			continue;
		if (!tcp && ipaddr_is_loopback(&t->home.ip))
			path_lost(ps, p);
		else
			path_doubt(ps, p);
	}
}

/* Take the endpoint that the kernel has for a tunnel that works. */
static void
follow_endpoint(struct peers *ps, struct peer *p)
{
	struct path *t = p->path;
	const enum peers_path route = route_at(ps, p, &p->endpoint);
	const bool changed = route != t->route ||
			     ipport_cmp(&t->home, &p->endpoint) != 0;

	if (changed && p->want.relays)
		follow_relay(ps, p);
	t->home = p->endpoint;
	t->watch.located = true;
	path_candidates_worked(&t->candidates, &t->home);
	if (!ipaddr_is_loopback(&t->home.ip) && p->want.carries && !changed &&
	    ps->now - t->route_at >= SETTLE_TIME)
		ps->cfg.ops->tcp_close(ps->cfg.arg, p->m);
	if (!path_is_needed(ps, p) &&
	    ipport_cmp(&t->home, &p->want.endpoint) == 0) {
		if (t->route != PEERS_PATH_DIRECT)
			path_watch_route(ps, p, PEERS_PATH_DIRECT);
		if (p->want.carries)
			ps->cfg.ops->tcp_close(ps->cfg.arg, p->m);
		path_stop(p);
	} else if (changed) {
		path_watch_route(ps, p, route);
		path_enter(ps, p, PATH_UP);
		/* Gossip measures anew. Until then timeouts need an estimate. */
		if (t->rtt == 0 && member_rtt(p->m) != -1)
			t->rtt = member_rtt(p->m);
		ps->cfg.ops->roamed(ps->cfg.arg, p->m);
	}
	if (path_is_on(t))
		report_endpoint(ps, p);
	peer_enqueue(ps, p); /* the keepalive may have changed */
}

void
path_watch_up(struct peers *ps, struct peer *p)
{
	struct path_watch *w = &p->path->watch;

	w->since = w->heard_at = ps->now;
	w->flowing = 0;
	w->unanswered = w->located = false;
	path_watch_soon(ps);
}

/* Has traffic stopped, or have the keepalives? */
static bool
is_silent(const struct peers *ps, const struct peer *p)
{
	const struct path_watch *w = &p->path->watch;
	const int64_t quiet = ps->now - w->heard_at;

	if (w->unanswered || w->flowing > 1 || p->handshake == 0)
		return quiet > BUSY_INTERVAL * 3 / 4;
	return quiet > KEEPALIVE_TIMEOUT &&
	       (p->want.behind_nat
		       ? ps->cfg.behind_nat || !path_is_direct(p->path)
		       : p->path->route == PEERS_PATH_RELAYED);
}

/* Unless echoes are known to pass, only WireGuard's keepalive may answer. */
static void
check_silence(struct peers *ps, struct peer *p)
{
	path_enter(ps, p, PATH_CHECKING);
	p->path->waits_for_keepalive = !p->path->echoed;
}

/* Compare the counters with the last ones. Returns true if there is traffic. */
static bool
count(struct peers *ps, struct peer *p)
{
	struct path_watch *w = &p->path->watch;
	const int64_t quiet = ps->now - w->heard_at;
	const bool sent = w->counted && p->tx - w->tx > KEEPALIVE_BYTES;
	const bool received = w->counted && p->rx - w->rx > KEEPALIVE_BYTES;

	if (w->counted && p->rx != w->rx) {
		if (!received || quiet > 2 * BUSY_INTERVAL)
			w->flowing = 0;
		else if (quiet > BUSY_INTERVAL / 2)
			w->flowing++;
		w->heard_at = ps->now;
		w->unanswered = false;
	} else if (sent) {
		w->unanswered = true;
	}
	w->counted = true;
	w->rx = p->rx;
	w->tx = p->tx;
	return sent || received || w->unanswered || w->flowing > 1;
}

/* Returns true if the tunnel needs the next reading soon. */
static bool
read_path(struct peers *ps, struct peer *p)
{
	struct path *t = p->path;
	const bool heard = t->watch.counted && p->rx != t->watch.rx &&
			   p->handshake != 0;
	bool busy;

	if (t->reads && t->due <= ps->req.stats_at)
		peer_schedule(ps, p, &t->at, ps->now);
	if (!p->applied || !p->has_stat || t->pointing ||
	    ps->req.stats_at < t->watch.since) {
		if (t->state == PATH_UP && p->applied && p->has_stat)
			path_watch_soon(ps);
		return p->applied;
	}
	busy = count(ps, p);
	if (heard && path_is_searching(t))
		path_heard(ps, p);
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

/* Could the tunnel break while probes of the announced address still pass? */
static bool
escapes_probes(const struct peers *ps, const struct peer *p)
{
	return p->wanted && p->applied && p->has_stat && p->handshake != 0 &&
	       p->m != NULL && p->hold.state == HOLD_NONE &&
	       path_signal_echoes(ps, p) &&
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
		if (path_is_on(p->path))
			wait = earlier(wait,
			    read_path(ps, p) ? BUSY_INTERVAL : IDLE_INTERVAL);
		else if (escapes_probes(ps, p))
			(void)path_start(ps, p, false);
	if (wait != NEVER)
		poll_in(ps, wait > least ? wait : least);
}
