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

#include "common/log.h"
#include "wesher/peers/peers_int.h"

#define RTT_GUESS (200 * US_PER_MS)
/* The time that both hosts may need beside the round trips. */
#define ANSWER_SLACK (100 * US_PER_MS)
/* After failed searches, timeouts grow up to this: the link may be slow. They grow
 * less once its round trip is known. */
#define TIMEOUT_MAX (4 * US_PER_S)
/* The other end has this long for its search. */
#define YIELD_TIME (3 * US_PER_S)
/* If both ends have yielded, both begin again at once, and one has to yield. */
#define YIELDS_MAX 2
/* Of two hosts behind NAT that have only heard of each other, one begins then. */
#define SECOND_START_DELAY	(800 * US_PER_MS)
#define SEARCH_INTERVAL_MIN	(1 * US_PER_S)
#define SEARCH_INTERVAL_MAX	(15 * US_PER_S)
#define SEARCHES_BEFORE_SILENCE 2
#define WARY_SEARCHES_MAX	3
#define HURRY_INTERVAL		(1 * US_PER_S)
/* A silent session is kept this long, since the outage may pass. */
#define SESSION_KEEP_TIME (60 * US_PER_S)
/* A member that has never answered is greeted in so many searches. */
#define GREETINGS_MAX 4
/* The counters are read soon after a tunnel has come up. */
#define READ_TIMEOUT (100 * US_PER_MS)
#define CHECK_ECHOES 4
/* WireGuard answers received packets after 10 s (passive keepalive). */
#define PATIENT_CHECK_ECHOES 12
#define QUERIES_MAX	     8
#define MESSAGE_RATE	     200 /* a second */
#define MESSAGE_BURST	     1000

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

/* Undo the last trial of a candidate. */
static void
return_home(struct peers *ps, struct peer *p)
{
	struct path *t = p->path;

	if (t->tag != 0 && t->home.ip.len != 0 &&
	    ipport_cmp(&t->endpoint, &t->home) != 0)
		(void)path_point(ps, p, &t->home, 0, 0);
}

/*
 * The steps. Each is called when its state begins, and again after the time that
 * it returns. It returns 0 when the state has nothing more to do.
 */

static int64_t
step_up(struct peers *ps, struct peer *p)
{
	struct path *t = p->path;

	if (t->stale && t->route != PEERS_PATH_NONE) {
		path_doubt(ps, p);
		return 0;
	}
	/* Only a reachable member can tell this host where others see it. */
	if (ps->cfg.behind_nat && !ps->paths.observed && !p->want.behind_nat &&
	    t->route != PEERS_PATH_TCP && t->steps < QUERIES_MAX) {
		if (!path_signal_echoes(ps, p))
			ps->cfg.ops->announce(ps->cfg.arg, p->m);
		else if (t->steps > 0)
			path_signal_echo(ps, p, 0);
		return path_timeout(t, path_rtt(p), 1);
	}
	if (!path_seeks_better(p))
		return NEVER;
	if (t->punch.at > ps->now)
		return t->punch.at - ps->now;
	/* The route may be outdated, and a trial without a session would end it. */
	return t->watch.located && path_has_session(ps, p) ? 0 : READ_TIMEOUT;
}

static int64_t
step_checking(struct peers *ps, struct peer *p)
{
	struct path *t = p->path;
	const int64_t rtt = path_rtt(p);

	if (p->handshake != 0 && t->patient &&
	    t->steps < PATIENT_CHECK_ECHOES) {
		path_signal_echo(ps, p, 0);
		return US_PER_S;
	}
	if (p->handshake != 0 && t->steps < CHECK_ECHOES) {
		path_signal_echo(ps, p, 0);
		return ANSWER_SLACK +
		       (t->steps + 1 < CHECK_ECHOES ? rtt / 4 : rtt + rtt / 2);
	}
	if (t->route != PEERS_PATH_NONE)
		path_watch_route(ps, p, PEERS_PATH_NONE);
	return 0;
}

static int64_t
step_waiting(struct peers *ps, struct peer *p)
{
	struct path *t = p->path;

	/* A search would change the counters that hold_down.c reads. */
	if (p->hold.state == HOLD_ACTIVE)
		return SEARCH_INTERVAL_MIN;
	return t->search_at > ps->now ? t->search_at - ps->now : 0;
}

static int64_t
step_greeting(struct peers *ps, struct peer *p)
{
	struct path *t = p->path;

	if (t->steps > 0)
		return 0;
	t->relay.rank = 0;
	if (t->route != PEERS_PATH_NONE)
		return 0;
	/* Packets that pass only one way end each search, but no suspicion. */
	if (t->searches > 0 || t->stale || p->m->state == MEMBER_SUSPECT ||
	    (p->want.behind_nat && !ps->cfg.behind_nat))
		ps->cfg.ops->lost(ps->cfg.arg, p->m, t->searches <= 1);
	if (!ps->cfg.behind_nat || p->want.behind_nat)
		return 0;
	if (p->m->answered || t->searches < GREETINGS_MAX)
		ps->cfg.ops->announce(ps->cfg.arg, p->m);
	return path_candidates_may_dial(p) ? GREETING_DELAY
					   : path_timeout(t, path_rtt(p), 1);
}

/*
 * Try the next selected candidate. With a session that takes only a moment, and
 * the answers to all of them are awaited together.
 */
static int64_t
dial_next(struct peers *ps, struct peer *p, bool awaits)
{
	struct path *t = p->path;
	const struct path_candidate *c = path_candidates_next(&t->candidates);
	const bool session = path_has_session(ps, p);

	if (c != NULL)
		return path_point(ps, p, &c->at, c->tag,
		    session ? TRIAL_TIME : path_timeout(t, path_rtt(p), 2));
	if (!session || t->tag == 0)
		return 0;
	return_home(ps, p);
	t->tag = 0;
	return awaits ? path_timeout(t, path_rtt(p), 1) : 0;
}

static int64_t
step_dialing(struct peers *ps, struct peer *p)
{
	if (p->path->steps == 0)
		path_candidates_select(ps, p, SELECT_OPEN);
	return dial_next(ps, p, !p->want.behind_nat);
}

static int64_t
step_punching(struct peers *ps, struct peer *p)
{
	struct path *t = p->path;
	int64_t wait;

	if (t->steps == 0) {
		t->punch.repeated = false;
		path_candidates_select(ps, p, SELECT_ALL);
		path_punch_all(ps, p);
	}
	if ((wait = dial_next(ps, p, true)) != 0 || t->punch.repeated)
		return wait;
	/* The first packets may have come before the other router was open. */
	t->punch.repeated = true;
	path_candidates_select(
	    ps, p, path_has_session(ps, p) ? SELECT_ALL : SELECT_BEST);
	return dial_next(ps, p, true);
}

/*
 * Where no UDP passes, a connection to the member is better than one to a relay:
 * it makes the member's relay usable too.
 */
static int64_t
step_connecting(struct peers *ps, struct peer *p)
{
	struct path *t = p->path;
	const bool improves = t->route == PEERS_PATH_RELAYED &&
			      ipaddr_is_loopback(&t->home.ip);
	const int64_t timeout = path_timeout(t, path_rtt(p), 3);
	struct ipport at;

	if (!p->want.carries || (t->route != PEERS_PATH_NONE && !improves))
		return 0;
	if (!ps->cfg.ops->tcp_endpoint(
		ps->cfg.arg, p->m, p->want.endpoint.port, &at)) {
		if (t->steps > 0)
			ps->cfg.ops->tcp_close(ps->cfg.arg, p->m);
		if (!(improves || path_candidates_may_dial(p) ||
			t->punch.takes_part || t->searches < GREETINGS_MAX) ||
		    !path_signal_nth_addr(p, t->steps, &at))
			return 0;
		ps->cfg.ops->tcp_open(ps->cfg.arg, p->m, &at);
		return timeout;
	}
	if (improves) {
		path_switch(ps, p, &at);
		return 0;
	}
	if (t->steps == 0 || ipport_cmp(&t->endpoint, &at) != 0)
		return path_point(ps, p, &at, 0, timeout);
	ps->cfg.ops->tcp_close(ps->cfg.arg, p->m);
	return 0;
}

/*
 * A reachable member answers offers, but no packet. A host behind its router may
 * have used the forwarded port towards this one, and each packet keeps it so.
 */
static bool
needs_silence(const struct path *t)
{
	return t->punch.answered && t->searches >= SEARCHES_BEFORE_SILENCE;
}

/*
 * Choose the endpoint for the time between two searches. WireGuard goes on
 * sending there. Towards a router that would spoil the next punch.
 */
static void
rest(struct peers *ps, struct peer *p)
{
	struct path *t = p->path;
	struct ipport at = {.port = 0};

	if (!p->want.behind_nat && path_candidates_may_dial(p) &&
	    !needs_silence(t)) {
		path_signal_addr(p, &at);
		at.port = p->want.endpoint.port;
	} else if (path_has_session(ps, p) && !t->punch.answered &&
		   ps->now - t->lost_at < SESSION_KEEP_TIME) {
		at = t->home;
	}
	if (ipport_cmp(&at, &t->endpoint) != 0 ||
	    (at.ip.len == 0 && (t->home.ip.len != 0 || t->leftover)))
		(void)path_point(ps, p, &at, 0, 0);
	if (at.ip.len == 0)
		t->home = at;
}

static int64_t
step_failed(struct peers *ps, struct peer *p)
{
	struct path *t = p->path;
	const int64_t wait = earlier(SEARCH_INTERVAL_MAX,
	    SEARCH_INTERVAL_MIN << (t->searches < 4 ? t->searches : 4));

	if (t->route != PEERS_PATH_NONE) {
		if (t->punch.at <= ps->now)
			path_punch_postpone(ps, p);
		/* This host may have offered an outdated endpoint. */
		if (p->m->inside)
			ps->cfg.ops->lost(ps->cfg.arg, p->m, false);
		return_home(ps, p);
		path_up(ps, p);
		/* A trial that passed only one way has roamed the other end. */
		if (!t->pointing)
			path_signal_echo(ps, p, 0);
		return 0;
	}
	rest(ps, p);
	tunnel_report_outage(ps, p);
	/* The jitter keeps the searches of both ends apart. */
	t->search_at = ps->now + wait / 2 +
		       ps->cfg.ops->random(ps->cfg.arg) % wait;
	if (t->punch.at > ps->now)
		t->search_at = needs_silence(t) && !p->want.behind_nat
				   ? t->punch.at
				   : earlier(t->search_at, t->punch.at);
	t->searches++;
	t->yields = 0;
	/* A firewall in the overlay may have begun to drop echoes. */
	t->wary &= t->searches < WARY_SEARCHES_MAX;
	t->punch.takes_part = t->punch.answered;
	t->punch.answered = false;
	return 0;
}

/*
 * Without traffic both ends have roamed after this time, and lose nothing. A packet
 * through the relay may have taken the first echo that way, so a second one counts.
 */
static int64_t
step_settling(struct peers *ps, struct peer *p)
{
	struct path *t = p->path;

	if (t->steps == 0) {
		t->confirmed = false;
		return path_point(ps, p, &t->candidates.chosen,
		    path_candidates_try(&t->candidates, &t->candidates.chosen),
		    path_timeout(t, path_rtt(p), 1));
	}
	if (!t->confirmed && t->tag != 0)
		path_enter(ps, p, PATH_FAILED);
	return 0;
}

static int64_t
step_switching(struct peers *ps, struct peer *p)
{
	struct path *t = p->path;

	if (t->steps > 0)
		return 0;
	return path_point(ps, p, &t->candidates.chosen,
	    path_candidates_try(&t->candidates, &t->candidates.chosen),
	    path_timeout(t, path_rtt(p), 1));
}

static const struct {
	const char *name;
	int64_t (*step)(struct peers *ps, struct peer *p);
	enum path_state next; /* when the step has returned 0 */
} states[PATH_STATES] = {
    [PATH_OFF] = {"off", NULL, PATH_OFF},
    [PATH_UP] = {"up", step_up, PATH_GREETING},
    [PATH_CHECKING] = {"checking", step_checking, PATH_WAITING},
    [PATH_WAITING] = {"waiting", step_waiting, PATH_GREETING},
    [PATH_GREETING] = {"greeting", step_greeting, PATH_DIALING},
    [PATH_DIALING] = {"dialing", step_dialing, PATH_REQUESTING},
    [PATH_REQUESTING] = {"requesting", path_relay_request, PATH_OFFERING},
    [PATH_RELAYING] = {"relaying", path_relay_dial, PATH_REQUESTING},
    [PATH_OFFERING] = {"offering", path_punch_offer, PATH_CONNECTING},
    [PATH_SYNCING] = {"syncing", path_punch_sync, PATH_PUNCHING},
    [PATH_PUNCHING] = {"punching", step_punching, PATH_CONNECTING},
    [PATH_CONNECTING] = {"connecting", step_connecting, PATH_FAILED},
    [PATH_FAILED] = {"failed", step_failed, PATH_WAITING},
    [PATH_SETTLING] = {"settling", step_settling, PATH_PAUSING},
    [PATH_PAUSING] = {"pausing", path_relay_pause, PATH_SWITCHING},
    [PATH_SWITCHING] = {"switching", step_switching, PATH_FAILED},
};

void
path_enter(struct peers *ps, struct peer *p, enum path_state state)
{
	struct path *t = p->path;

	t->state = state;
	t->steps = 0;
	t->pause = 0;
	t->reads = t->patient = false;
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

static void
run_steps(struct peers *ps, struct peer *p)
{
	struct path *t = p->path;
	enum path_state was;
	int64_t wait;

	do {
		was = t->state;
		wait = states[was].step(ps, p);
		if (wait == 0 && t->state == was)
			path_enter(ps, p, states[was].next);
	} while (wait == 0);
	if (t->logged != t->state)
		log_debug("path to %s: %s -> %s", p->name,
		    states[t->logged].name, states[t->state].name);
	t->logged = t->state;
	t->steps++;
	path_schedule(ps, p, wait);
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
		run_steps(ps, p);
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
	if (p->path->wary)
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
	return_home(ps, p);
	path_enter(ps, p, PATH_CHECKING);
	path_watch_doubt(ps, p);
}

void
path_mistrust(struct peer *p, enum path_state was)
{
	if (p->path->state == PATH_CHECKING && was != PATH_CHECKING)
		p->path->patient = !p->path->echoed;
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
	return ps->cfg.inside || (ps->cfg.behind_nat && p->want.has_paths);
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
paths_hurry(struct peers *ps)
{
	const int64_t at = ps->paths.hurried_at + HURRY_INTERVAL;

	ps->paths.hurry_at = at > ps->now ? at : ps->now;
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
