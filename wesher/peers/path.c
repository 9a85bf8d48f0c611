/*
 * Tunnels between two inside members, which only their own routers keep apart.
 * Both send to where others see the other one, so that each router lets its
 * packets in. If none comes through, a member that relays does.
 *
 * A router may let in a packet before its own host has sent one. A Linux router
 * then gives that host another port towards the other end, where nobody knows it,
 * for 30 s after the last packet. So both begin at the same moment, by their
 * clocks. After a failure both are silent before the next try. If a clock is wrong
 * it helps that one of them begins later.
 *
 * Any member can announce any endpoint: what it gets is a few small packets.
 */
#include <stdlib.h>
#include <string.h>

#include "common/log.h"
#include "wesher/peers/peers_int.h"

#define FIRST	(10 * US_PER_S) /* further ahead a clock is wrong */
#define TRY	(6 * US_PER_S)
#define LOOK	(1 * US_PER_S) /* for a handshake */
#define AGAIN	(500 * US_PER_MS) /* until the other end yields */
#define SILENCE (32 * US_PER_S)
#define CYCLE	(50 * US_PER_S)
#define CLOCKS	(40 * US_PER_MS) /* synchronized ones differ by less */
#define SECOND	(2 * US_PER_S) /* so much later begins the other one */
#define TRIES	7
#define PROBES	3 /* of a direct path while a relay works */
#define ON_WAY	(500 * US_PER_MS) /* packets from the relay */
#define PROBE	(2 * US_PER_S)
#define EACH	(5 * US_PER_S) /* new endpoint; then twice that, and so on */
#define CHECK	(20 * US_PER_S)
#define LISTEN	(2 * US_PER_S) /* at least, after a change */
#define LOST	(60 * US_PER_S) /* both ends send every 25 s */
#define ASK	(5 * US_PER_S) /* a relay, until one answers */

/* Both ends begin at the moment that they have announced. */
static int64_t
first_try(const struct peers *ps, const struct peer *p)
{
	int64_t left = p->want.punch_at * US_PER_S -
		       ps->cfg.ops->wall(ps->cfg.arg);

	return left > 0 && left <= FIRST ? ps->now + left : ps->now;
}

/* The next moment for both. One of them begins a little later, in every second
 * turn much, because their clocks may differ. */
static int64_t
next_try(const struct peers *ps, const struct peer *p)
{
	int64_t wall = ps->cfg.ops->wall(ps->cfg.arg);
	int64_t turn = (wall + SILENCE) / CYCLE + 1;
	int64_t at = ps->now + turn * CYCLE - wall;

	if (turn % 4 == 1 + 2 * peer_goes_first(ps, p))
		return at + SECOND;
	if (turn % 2 == 1 || peer_goes_first(ps, p))
		return at;
	return at + ps->cfg.ops->random(ps->cfg.arg) % CLOCKS;
}

/* The same moments for all peers: their counters come in one answer. */
static int64_t
next_check(const struct peers *ps)
{
	return ps->now + CHECK - ps->now % CHECK;
}

static bool
is_relayed(const struct path *t)
{
	return t->state == PEERS_PATH_RELAYED;
}

void
path_choose(struct peers *ps, struct peer *p)
{
	/* Without memory only the other end can begin. */
	if (p->path == NULL &&
	    (p->path = calloc(1, sizeof(*p->path))) == NULL) {
		p->want.endpoint.ip.len = 0;
		return;
	}
	if (ipport_cmp(&p->path->tried, &p->want.endpoint) != 0)
		peer_schedule(ps, p, &p->path->at, ps->now);
	p->path->direct = p->want.endpoint;
	p->want.endpoint = p->path->used;
}

bool
path_sends(const struct peer *p)
{
	return p->path != NULL && p->path->used.ip.len != 0 && !p->path->yields;
}

static void
enter(struct peers *ps, struct peer *p, enum peers_path state, int64_t at)
{
	struct path *t = p->path;

	t->state = state;
	t->yields = t->moved = false;
	t->rx = p->rx;
	t->heard = ps->now;
	peer_schedule(ps, p, &t->at, at);
	t->counted = at;
	t->used = is_relayed(t) ? t->relay : t->direct;
	if (state == PEERS_PATH_SILENT)
		t->used.ip.len = 0;
	p->want.endpoint = t->used;
}

/* Begin a new session at this end, or none. */
static void
start(struct peers *ps, struct peer *p, enum peers_path state, int64_t at)
{
	enter(ps, p, state, at);
	peer_reset(ps, p);
}

static void
ask_relay(struct peers *ps, struct peer *p)
{
	p->path->asked = true;
	ps->cfg.ops->relay(ps->cfg.arg, p->m, p->path->refused);
}

/* The tunnel works: does the other end send directly, or still to the relay? */
static void
found(struct peers *ps, struct peer *p)
{
	struct path *t = p->path;
	bool relays = t->relay.ip.len != 0 &&
		      ipport_cmp(&p->endpoint, &t->relay) == 0;

	tunnel_report_path(p, relays ? &t->relay : NULL);
	/* Crossed initiations can leave a session that does not work. WireGuard
	 * replaces it only when data get no answer. */
	ps->cfg.ops->trigger(ps->cfg.arg, &p->have.addr);
	t->pause = 0;
	enter(ps, p, relays ? PEERS_PATH_RELAYED : PEERS_PATH_DIRECT,
	    next_check(ps));
	if (relays)
		peer_enqueue(ps, p);
}

static void
try(struct peers *ps, struct peer *p)
{
	char buf[IPPORT_STRLEN];

	p->path->tries++;
	p->path->until = ps->now + TRY;
	p->path->crossed = 0;
	enter(ps, p, PEERS_PATH_TRY, ps->now + LOOK);
	if (p->path->direct.ip.len == 0)
		return; /* only the other end can begin */
	log_debug("trying a direct tunnel to %s at %s", p->name,
	    ipport_str(&p->path->direct, buf));
	peer_reset(ps, p);
}

/* Both routers let packets in, but the initiations have crossed. One end yields,
 * a moment later the other begins anew. */
static void
begin_anew(struct peers *ps, struct peer *p)
{
	struct path *t = p->path;

	/* Who is seen at another port by each member has to begin. */
	t->yields = !peer_goes_first(ps, p) && ps->cfg.mapped->at.port != 0;
	if (t->yields == (t->crossed++ == 0))
		peer_reset(ps, p);
	t->counted = ps->now + (t->crossed == 1 ? AGAIN : LOOK);
	peer_schedule(ps, p, &t->at, t->counted);
}

static void
try_done(struct peers *ps, struct peer *p)
{
	struct path *t = p->path;

	if (p->handshake != 0) {
		found(ps, p);
	} else if (t->crossed < 2 && t->direct.ip.len != 0) {
		begin_anew(ps, p);
	} else if (ps->now < t->until) {
		t->counted = ps->now + LOOK;
		peer_schedule(ps, p, &t->at, t->counted);
	} else {
		tunnel_report_path(p, &(struct ipport){.port = 0});
		t->until = t->tries < TRIES ? next_try(ps, p) : NEVER;
		start(ps, p, PEERS_PATH_SILENT, ps->now + ASK);
		t->refused = 0;
		ask_relay(ps, p);
	}
}

/* Be silent until the next try. */
static void
wait(struct peers *ps, struct peer *p, int64_t until)
{
	p->path->until = until;
	enter(ps, p, PEERS_PATH_SILENT, until);
}

static void
silent(struct peers *ps, struct peer *p)
{
	struct path *t = p->path;

	if (p->handshake != 0) { /* the other end has begun */
		found(ps, p);
		return;
	}
	if (t->tries > 0)
		ask_relay(ps, p);
	t->counted = t->until < ps->now + ASK ? t->until : ps->now + ASK;
	peer_schedule(ps, p, &t->at, t->counted);
}

/* Has the other end been silent for long? */
static bool
is_lost(struct peers *ps, struct peer *p)
{
	struct path *t = p->path;

	if (p->rx != t->rx) {
		t->rx = p->rx;
		t->heard = ps->now;
	}
	return ps->now - t->heard >= LOST;
}

/* The session goes on: its packets try the direct path for a moment. */
static void
probe(struct peers *ps, struct peer *p)
{
	log_debug("trying a direct path to %s", p->name);
	p->path->tries++;
	p->path->until = next_try(ps, p);
	enter(ps, p, PEERS_PATH_PROBE, ps->now + ON_WAY);
	p->path->moved = true;
	peer_enqueue(ps, p);
	peer_send_requests(ps);
}

/* What came until now does not count. */
static void
probe_go(struct peers *ps, struct peer *p)
{
	struct path *t = p->path;

	t->moved = false;
	t->rx = p->rx;
	t->counted = ps->now + PROBE;
	peer_schedule(ps, p, &t->at, t->counted);
	ps->cfg.ops->trigger(ps->cfg.arg, &p->have.addr);
}

static void
probe_done(struct peers *ps, struct peer *p)
{
	bool heard = p->rx != p->path->rx &&
		     ipport_cmp(&p->endpoint, &p->path->relay) != 0;

	if (heard)
		tunnel_report_path(p, NULL);
	enter(ps, p, heard ? PEERS_PATH_DIRECT : PEERS_PATH_RELAYED,
	    next_check(ps));
	peer_enqueue(ps, p);
	peer_send_requests(ps);
}

static void
check_relay(struct peers *ps, struct peer *p)
{
	struct path *t = p->path;

	if (is_lost(ps, p)) {
		try(ps, p);
		return;
	}
	ask_relay(ps, p); /* it forgets pairs that do not ask */
	t->counted = next_check(ps);
	if (t->until <= t->counted && t->tries < PROBES)
		t->counted = t->until;
	peer_schedule(ps, p, &t->at, t->counted);
}

static void
step(struct peers *ps, struct peer *p)
{
	struct path *t = p->path;

	if (t->state == PEERS_PATH_SILENT && t->until <= ps->now) {
		try(ps, p);
	} else if (t->state == PEERS_PATH_RELAYED && t->tries < PROBES &&
		   t->until <= ps->now) {
		probe(ps, p);
	} else if (!peer_stats_fresh(ps, t->counted)) {
		peer_schedule(ps, p, &t->at, peer_stats_due(ps));
	} else if (t->state == PEERS_PATH_TRY) {
		try_done(ps, p);
	} else if (t->state == PEERS_PATH_SILENT) {
		silent(ps, p);
	} else if (t->state == PEERS_PATH_PROBE) {
		if (t->moved)
			probe_go(ps, p);
		else
			probe_done(ps, p);
	} else if (t->state == PEERS_PATH_RELAYED) {
		check_relay(ps, p);
	} else if (t->moved) { /* what came before does not count */
		t->moved = false;
		t->rx = p->rx;
		t->heard = t->until - LOST;
		t->counted = t->until;
		peer_schedule(ps, p, &t->at, t->until);
	} else if (is_lost(ps, p)) {
		try(ps, p);
	} else if (t->relay.ip.len != 0 &&
		   ipport_cmp(&p->endpoint, &t->relay) == 0) {
		found(ps, p);
	} else {
		t->counted = next_check(ps);
		peer_schedule(ps, p, &t->at, t->counted);
	}
}

void
peers_relay_answered(struct peers *ps, int64_t now, const struct member *m,
    const struct ipport *end)
{
	struct peer *p = m->udata;
	struct path *t;

	ps->now = now;
	if (p == NULL || !p->applied || !p->want.behind_nat ||
	    p->path == NULL || !p->path->asked)
		return;
	t = p->path;
	t->asked = false;
	if (end->port == 0) {
		if (++t->refused < PEERS_RELAYS_MAX)
			ask_relay(ps, p);
		return;
	}
	if (t->state != PEERS_PATH_SILENT &&
	    (!is_relayed(t) || ipport_cmp(&t->relay, end) == 0))
		return;
	tunnel_report_path(p, end);
	t->relay = *end;
	t->until = next_try(ps, p);
	start(ps, p, PEERS_PATH_RELAYED, next_check(ps));
}

void
path_applied(struct peers *ps, struct peer *p)
{
	if (p->path == NULL)
		return;
	if (p->path->state == PEERS_PATH_NONE)
		peer_schedule(ps, p, &p->path->at, ps->now);
	else if (p->path->state == PEERS_PATH_PROBE)
		ps->cfg.ops->trigger(ps->cfg.arg, &p->have.addr);
}

/* An earlier run has left a tunnel that may work. */
static bool
is_adopted(const struct peers *ps, const struct peer *p)
{
	return p->path->state == PEERS_PATH_NONE && p->handshake != 0 &&
	       ps->cfg.ops->wall(ps->cfg.arg) / US_PER_S - p->handshake <
		   PEER_SESSION_LIFETIME;
}

/* One of the two has another address: the path is lost unless it is heard. */
static void
moved(struct peers *ps, struct peer *p)
{
	struct path *t = p->path;

	t->until = first_try(ps, p);
	if (t->until < ps->now + LISTEN)
		t->until = ps->now + LISTEN;
	t->moved = true;
	t->counted = ps->now;
	peer_schedule(ps, p, &t->at, ps->now);
}

/* A hostile member may announce another one all the time. */
static bool
has_new_end(struct peers *ps, struct peer *p)
{
	struct path *t = p->path;

	if (ipport_cmp(&t->tried, &t->direct) == 0)
		return false;
	if (t->tried.ip.len != 0 && ps->now < t->next_end) {
		if (t->next_end < t->at)
			peer_schedule(ps, p, &t->at, t->next_end);
		return false;
	}
	t->pause = t->pause == 0 ? EACH : t->pause * 2;
	t->next_end = ps->now + t->pause;
	return true;
}

void
path_tick(struct peers *ps, struct peer *p)
{
	struct path *t = p->path;

	if (t == NULL)
		return;
	if (!ps->cfg.behind_nat || !p->wanted || !p->want.behind_nat ||
	    p->m == NULL) {
		t->state = PEERS_PATH_NONE;
		t->tried.ip.len = t->used.ip.len = 0;
		t->at = NEVER;
		return;
	}
	if (!p->applied || p->req.state == REQ_SET) {
		if (t->at <= ps->now)
			t->at = peer_stats_due(ps);
		return;
	}
	/* Has this tunnel worked in an earlier run? */
	if (t->state == PEERS_PATH_NONE && ps->cfg.adopted && !p->has_stat) {
		(void)peer_stats_fresh(ps, ps->now - CHECK);
		t->at = peer_stats_due(ps);
		return;
	}
	if (t->state == PEERS_PATH_NONE || has_new_end(ps, p)) {
		if (!ipaddr_eq(&t->tried.ip, &t->direct.ip))
			t->tries = 0;
		t->tried = t->direct;
		if (is_adopted(ps, p))
			enter(ps, p, PEERS_PATH_DIRECT, next_check(ps));
		else if (t->state <= PEERS_PATH_SILENT)
			wait(ps, p, first_try(ps, p));
		else if (is_relayed(t))
			t->until = ps->now;
		else
			moved(ps, p);
	}
	if (ps->now >= t->at)
		step(ps, p);
}
