/*
 * What a path does in each of its states, and which state follows. path.c has the
 * events that interrupt this order.
 *
 * A step is called when its state begins, and again after the time that it returns.
 * It returns 0 when the state has nothing more to do.
 */
#include "common/log.h"
#include "wesher/peers/peers_int.h"

/* With a session, the endpoint points at a candidate for this long. */
#define TRIAL_TIME (10 * US_PER_MS)

#define SEARCH_INTERVAL_MIN	 (1 * US_PER_S)
#define SEARCH_INTERVAL_MAX	 (15 * US_PER_S)
#define SEARCHES_BEFORE_SILENCE	 2
#define UNCONFIRMED_SEARCHES_MAX 3
/* A silent session is kept this long, since the outage may pass. */
#define SESSION_KEEP_TIME (60 * US_PER_S)
/* A member that has never answered is greeted in so many searches. */
#define GREETINGS_MAX 4
/* The counters are read soon after a tunnel has come up. */
#define READ_TIMEOUT (100 * US_PER_MS)
#define CHECK_ECHOES 4
/* WireGuard answers received packets after 10 s (passive keepalive). */
#define KEEPALIVE_WAIT_PINGS 12
#define QUERIES_MAX	     8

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

	if (p->handshake != 0 && t->waits_for_keepalive &&
	    t->steps < KEEPALIVE_WAIT_PINGS) {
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
	path_return_home(ps, p);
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
		if (p->m->tunnel_only)
			ps->cfg.ops->lost(ps->cfg.arg, p->m, false);
		path_return_home(ps, p);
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
	t->needs_ping_reply &= t->searches < UNCONFIRMED_SEARCHES_MAX;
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
path_run_steps(struct peers *ps, struct peer *p)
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
