/*
 * The path of each tunnel, in the gossip process: wesher-protocol(7), PATHS.
 * One state machine for each member that is not simply reached at its announced
 * address.
 *
 * The end that lacks a path searches: it points its endpoint at one candidate
 * after the other. The other end only opens its router, and follows by
 * WireGuard's roaming. So no message can change the endpoint of a tunnel that
 * works, and initiations do not cross. Whatever comes through the tunnel ends
 * the search.
 *
 * A tunnel that is relayed searches in the same way for a direct path.
 */
#include <sys/param.h>

#include <errno.h>
#include <stdlib.h>

#include "wesher/peers/peers_int.h"

#define RTT_GUESS (200 * US_PER_MS)
/* After failed searches, timeouts grow up to this: the link may be slow. They grow
 * less once its round trip is known. */
#define TIMEOUT_MAX (4 * US_PER_S)
/* The other end has this long for its search. */
#define YIELD_TIME (3 * US_PER_S)
/* If both ends have yielded, both begin again at once, and one has to yield. */
#define YIELDS_MAX 2
/* Of two hosts behind NAT that have only heard of each other, one begins then. */
#define SECOND_START_DELAY (800 * US_PER_MS)
#define HURRY_INTERVAL	   (1 * US_PER_S)
#define MESSAGE_RATE	   200 /* a second */
#define MESSAGE_BURST	   1000

void
paths_init(struct paths *all)
{
	all->poll_at = all->hurry_at = NEVER;
	all->hurried_at = INT64_MIN / 2;
	all->messages = (struct bucket){
	    .rate = MESSAGE_RATE, .burst = MESSAGE_BURST};
	all->replies = all->messages;
}

bool
path_has_session(const struct peers *ps, const struct peer *p)
{
	return p->handshake != 0 && !p->req.reset && !p->path->resets &&
	       !p->path->stale &&
	       ps->cfg.ops->wall(ps->cfg.arg) / US_PER_S - p->handshake <
		   PEER_SESSION_LIFETIME;
}

int64_t
path_rtt(const struct peer *p)
{
	if (p->path != NULL && p->path->rtt != 0)
		return p->path->rtt;
	return member_rtt(p->m) != -1 ? member_rtt(p->m) : RTT_GUESS;
}

int64_t
path_timeout(const struct path *t, int64_t rtt, unsigned trips)
{
	/* The last round trip may be that of a much shorter path. */
	const int64_t trip = t->searches > 0 ? MAX(rtt, RTT_GUESS) : rtt;
	const int64_t once = trip * trips + ANSWER_SLACK;

	return earlier(once << MIN(t->searches, t->rtt != 0 ? 2u : 4u),
	    once > TIMEOUT_MAX ? once : TIMEOUT_MAX);
}

int64_t
path_point(struct peers *ps, struct peer *p, const struct ipport *to,
    uint16_t tag, int64_t pause)
{
	struct path *t = p->path;

	t->endpoint = *to;
	t->leftover = false;
	t->tag = tag;
	t->pause = pause;
	t->pointing = p->req.renew = true;
	/* WireGuard initiates at most every 5 s, unless the peer is new. */
	if (to->ip.len == 0 || (pause != 0 && !path_has_session(ps, p)))
		t->resets = true;
	peer_enqueue(ps, p);
	return NEVER;
}

void
path_return_home(struct peers *ps, struct peer *p)
{
	struct path *t = p->path;

	if (t->tag != 0 && t->home.ip.len != 0 &&
	    ipport_cmp(&t->endpoint, &t->home) != 0)
		(void)path_point(ps, p, &t->home, 0, 0);
}

void
path_enter(struct peers *ps, struct peer *p, enum path_state state)
{
	struct path *t = p->path;

	t->state = state;
	t->steps = 0;
	t->pause = 0;
	t->reads = t->waits_for_keepalive = false;
	peer_schedule(ps, p, &t->at, ps->now);
}

/* Before a search gives something up, it reads the counters. */
void
path_schedule(struct peers *ps, struct peer *p, int64_t wait)
{
	struct path *t = p->path;

	t->reads = wait > GREETING_DELAY &&
		   (t->route == PEERS_PATH_NONE || t->state == PATH_CHECKING);
	t->due = wait == NEVER ? NEVER : ps->now + wait;
	peer_schedule(ps, p, &t->at, t->due);
}

void
path_tick(struct peers *ps, struct peer *p)
{
	struct path *t = p->path;

	/* While a request is open, path_applied() continues. */
	if (!path_is_on(t) || !p->applied || t->pointing)
		return;
	path_relay_tick(ps, p);
	path_punch_tick(ps, p);
	if (t->at > ps->now)
		return;
	if (t->reads && !peer_stats_fresh(ps, t->due))
		t->at = peer_stats_due(ps);
	else
		path_run_steps(ps, p);
}

int64_t
path_deadline(const struct peer *p)
{
	const struct path *t = p->path;

	if (!path_is_on(t) || !p->applied || t->pointing)
		return NEVER;
	return earlier(t->at, earlier(t->relay.renew_at, t->punch.agreed_at));
}

void
path_applied(struct peers *ps, struct peer *p, bool fresh)
{
	struct path *t = p->path;

	if (fresh)
		path_watch_reset(ps, p);
	if (fresh && !t->pointing && t->route != PEERS_PATH_NONE)
		path_restart(ps, p, false);
	t->pointing = p->req.renew;
	peer_timer_set(&ps->timers, p, ps->now);
	if (t->pointing || t->pause == 0)
		return;
	path_signal_echo(ps, p, t->tag);
	path_schedule(ps, p, t->pause);
	t->pause = 0;
}

bool
path_refused(struct peers *ps, struct peer *p, int error)
{
	struct path *t = p->path;

	if (!path_is_on(t))
		return false;
	p->req.renew = t->pointing; /* for the next attempt */
	if (t->endpoint.ip.len == 0 ||
	    (error != ELOOP && error != EDESTADDRREQ))
		return false;
	path_candidates_refused(&t->candidates, &t->endpoint);
	if (ipport_cmp(&t->home, &t->endpoint) == 0)
		t->home = (struct ipport){.port = 0};
	t->endpoint = (struct ipport){.port = 0};
	t->pointing = p->req.renew = t->resets = t->reads = false;
	peer_schedule(ps, p, &t->at, ps->now);
	return true;
}

/* Something has changed for the better: let all waiting paths search. */
static void
paths_hurry(struct peers *ps)
{
	const int64_t at = ps->paths.hurried_at + HURRY_INTERVAL;

	ps->paths.hurry_at = at > ps->now ? at : ps->now;
}

void
path_up(struct peers *ps, struct peer *p)
{
	struct path *t = p->path;

	t->tag = 0;
	t->stale = t->punch.answered = false;
	t->searches = t->yields = 0;
	t->search_at = ps->now;
	/* Echoes that waited for the session have left by this way, not by theirs. */
	if (t->route == PEERS_PATH_NONE)
		t->nonce = ps->cfg.ops->random(ps->cfg.arg);
	if (t->route == PEERS_PATH_NONE && !p->want.behind_nat)
		paths_hurry(ps);
	path_enter(ps, p, PATH_UP);
	path_watch_up(ps, p);
}

void
path_heard(struct peers *ps, struct peer *p)
{
	if (p->path->needs_ping_reply)
		path_signal_echo(ps, p, 0);
	else
		path_up(ps, p);
}

void
path_switch(struct peers *ps, struct peer *p, const struct ipport *to)
{
	p->path->candidates.chosen = *to;
	if (p->path->punch.at <= ps->now)
		path_punch_postpone(ps, p);
	path_enter(ps, p, PATH_SETTLING);
}

void
path_doubt(struct peers *ps, struct peer *p)
{
	if (p->path->route == PEERS_PATH_NONE ||
	    p->path->state == PATH_CHECKING)
		return;
	path_return_home(ps, p);
	path_enter(ps, p, PATH_CHECKING);
	path_watch_doubt(ps, p);
}

void
path_mistrust(struct peer *p, enum path_state was)
{
	if (p->path->state == PATH_CHECKING && was != PATH_CHECKING)
		p->path->waits_for_keepalive = !p->path->echoed;
}

void
path_lost(struct peers *ps, struct peer *p)
{
	if (p->path->route != PEERS_PATH_NONE) {
		path_watch_route(ps, p, PEERS_PATH_NONE);
		path_watch_doubt(ps, p);
	}
	p->path->searches = 0;
	p->path->search_at = ps->now;
	path_enter(ps, p, PATH_WAITING);
}

void
path_hurry(struct peers *ps, struct peer *p)
{
	struct path *t = p->path;

	if (t->state == PATH_WAITING && t->searches > 0 && t->yields == 0)
		t->search_at = ps->now;
	if (t->state == PATH_WAITING || t->state == PATH_UP)
		path_enter(ps, p, t->state);
}

void
path_yield(struct peers *ps, struct peer *p)
{
	struct path *t = p->path;

	/* Anybody can forge the message, so this end gets its turn anyway. */
	if (t->yields == YIELDS_MAX)
		return;
	t->yields += t->route == PEERS_PATH_NONE;
	t->search_at = ps->now + YIELD_TIME;
	if (t->state != PATH_WAITING && t->state != PATH_REQUESTING &&
	    t->state != PATH_OFFERING && t->state != PATH_GREETING)
		return;
	path_enter(ps, p, t->route == PEERS_PATH_NONE ? PATH_WAITING : PATH_UP);
}

/* How long this end leaves the first search to the other one. */
static int64_t
start_delay(const struct peers *ps, const struct peer *p, bool goes_first)
{
	if (!p->want.behind_nat)
		return 0;
	if (!ps->cfg.behind_nat)
		return YIELD_TIME;
	if (goes_first)
		return 0;
	return peer_goes_first(ps, p) ? SECOND_START_DELAY : YIELD_TIME;
}

void
path_restart(struct peers *ps, struct peer *p, bool goes_first)
{
	struct path *t = p->path;

	t->leftover |= path_is_on(t) && t->endpoint.ip.len != 0;
	path_lost(ps, p);
	t->endpoint = t->home = (struct ipport){.port = 0};
	t->tag = 0;
	t->yields = 0;
	t->search_at = ps->now + start_delay(ps, p, goes_first);
	path_punch_reset(ps, p);
}

struct path *
path_of(struct peer *p)
{
	if (p->path == NULL && (p->path = calloc(1, sizeof(*p->path))) != NULL)
		p->path->route = PEERS_PATH_NONE;
	return p->path;
}

bool
path_start(struct peers *ps, struct peer *p, bool goes_first)
{
	struct path *t = path_of(p);

	if (t == NULL || t->state != PATH_OFF)
		return t != NULL;
	handshake_cancel(p);
	t->lost_at = ps->now;
	t->relay.renew_at = NEVER;
	t->nonce = ps->cfg.ops->random(ps->cfg.arg);
	path_restart(ps, p, goes_first);
	path_candidates_update(ps, p);
	if (!p->applied && !ps->cfg.adopted)
		return true;
	/* The tunnel may work already. */
	if (p->applied)
		t->endpoint = t->home = p->have.endpoint;
	if (p->applied && p->has_stat && p->handshake != 0)
		t->route = PEERS_PATH_DIRECT;
	path_enter(ps, p, PATH_CHECKING);
	path_watch_doubt(ps, p);
	t->reads = true;
	t->due = ps->now;
	return true;
}

void
path_stop(struct peer *p)
{
	if (!path_is_on(p->path))
		return;
	p->path->state = p->path->logged = PATH_OFF;
	p->path->route = PEERS_PATH_NONE;
	p->path->pointing = p->path->resets = p->req.renew = false;
	p->path->stale = false;
	p->have.link = p->want.link;
}

bool
path_is_detour(const struct peer *p)
{
	const struct path *t = p->path;

	return path_is_on(t) && t->route != PEERS_PATH_NONE &&
	       !(path_is_direct(t) &&
		   ipaddr_eq(&t->home.ip, &p->want.endpoint.ip));
}

bool
path_seeks_better(const struct peer *p)
{
	const struct path *t = p->path;

	return t->route == PEERS_PATH_RELAYED || t->route == PEERS_PATH_TCP;
}

/*
 * Does a tunnel between two reachable hosts depend on a router's mapping? One that
 * forwards the ports may still change those of outgoing packets, and WireGuard at
 * the other end roams there. And no test has shown that a member's second address
 * is open. A large mesh of hosts behind one-to-one NAT is spared these packets.
 */
static bool
may_need_mapping(const struct peers *ps, const struct peer *p)
{
	if (ps->n > SPREAD_THRESHOLD || !p->want.has_paths || p->m == NULL)
		return false;
	if (p->handshake != 0 && p->want.endpoint.ip.len != p->m->at.ip.len)
		return true;
	return ps->paths.own.n > 0 && ps->paths.own.e[0].observed &&
	       (p->m->answered || p->req.keepalive || ps->cfg.adopted);
}

bool
path_is_needed(const struct peers *ps, const struct peer *p)
{
	if (p->want.behind_nat ||
	    !ps->cfg.ops->reaches(ps->cfg.arg, &p->want.endpoint.ip))
		return true;
	/* Probes must take the tunnel, which may depend on a router's mapping. */
	if (p->handshake != 0 && may_need_mapping(ps, p))
		return true;
	return ps->cfg.tunnel_only || (ps->cfg.behind_nat && p->want.has_paths);
}

void
path_update(struct peers *ps, struct peer *p, const struct peer *old,
    enum peers_news news)
{
	if (!p->wanted || p->m == NULL) {
		path_stop(p);
		return;
	}
	if (p->want.relays && !old->want.relays)
		paths_hurry(ps);
	if (p->want.relays &&
	    (news == PEERS_DIRECT || news == PEERS_JOIN_REQUEST))
		path_relay_restarted(ps, p);
	if (!path_is_on(p->path)) {
		if (path_is_needed(ps, p))
			(void)path_start(ps, p, news == PEERS_JOIN_REPLY);
		return;
	}
	path_candidates_update(ps, p);
	path_punch_update(ps, p);
	if (p->want.link != 0 && p->want.link != old->want.link) {
		/* It has made its interface again, and may have called since. */
		p->path->stale = true;
		path_doubt(ps, p);
		path_hurry(ps, p);
	} else if (ipport_cmp(&p->want.endpoint, &old->want.endpoint) != 0) {
		path_punch_reset(ps, p);
		path_doubt(ps, p);
		path_hurry(ps, p);
	}
}

bool
path_keeps_alive(const struct peers *ps, const struct peer *p)
{
	return ps->cfg.behind_nat ||
	       (!p->want.behind_nat &&
		   (path_is_detour(p) || may_need_mapping(ps, p)));
}

void
paths_tick(struct peers *ps)
{
	struct peer *p;

	path_watch_tick(ps);
	if (ps->paths.hurry_at > ps->now)
		return;
	ps->paths.hurry_at = NEVER;
	ps->paths.hurried_at = ps->now;
	TAILQ_FOREACH (p, &ps->all, all)
		if (path_is_on(p->path) && p->path->state == PATH_WAITING)
			path_hurry(ps, p);
}
