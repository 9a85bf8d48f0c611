/*
 * Hole punching, in the gossip process. Each end sends to the other's endpoints,
 * so that its own router lets the other's packets in.
 *
 * A Linux router may take a packet that comes before its own host has sent one.
 * It then gives that host a different port towards the other end, which nobody
 * knows, until 30 s after the last packet. So both ends must send within one
 * one-way trip, and stay silent after a failure. The end that offers measures the
 * round trip of the answer, sends a sync the same way, and waits half of it.
 *
 * The other end then has a turn of its own: behind a symmetric router only the
 * end that dials can show its port.
 */
#include <sys/param.h>

#include "wesher/net/net.h"
#include "wesher/peers/peers_int.h"

#define OFFERS_MAX    3
#define OFFER_BACKOFF (200 * US_PER_MS)
/* After a move, an offer waits so many steps for the new outer endpoint. */
#define OBSERVE_STEPS	 20
#define OBSERVE_INTERVAL (40 * US_PER_MS)
/* The other end's wesher-priv needs a moment, so it gets a head start. */
#define SYNC_MARGIN	  (5 * US_PER_MS)
#define SECOND_TURN_DELAY (3 * US_PER_S)
/* Only the end that answers has the head start, so the other begins next time. */
#define ALTERNATION_DELAY (1 * US_PER_S)
#define SILENCE_MIN	  (38 * US_PER_S)
#define SILENCE_DOUBLINGS 3
/* Trying UDP beside TCP spoils nothing. */
#define UDP_RETRY_INTERVAL (15 * US_PER_S)
/* A member can make this end punch a few times at once, then only rarely. */
#define PROMPT_INTERVAL (10 * US_PER_S)
#define PROMPT_BURST	4

/* Older members punch at the time of item 7, then at multiples of this. */
#define AGREED_CYCLE   (50 * US_PER_S)
#define AGREED_TIMES   7
#define AGREED_AHEAD   (10 * US_PER_S) /* further ahead a clock is wrong */
#define AGREED_SILENCE (35 * US_PER_S)
/* Metadata reaches all members, so it may cause fewer punches than a message. */
#define AGREED_INTERVAL (45 * US_PER_S)
#define AGREED_BURST	3
/* A punch waits in such steps while the tunnel may turn out to work. */
#define AGREED_POSTPONE (100 * US_PER_MS)

void
path_punch_all(struct peers *ps, struct peer *p)
{
	const struct path_candidates *all = &p->path->candidates;
	const struct path_candidate *c;

	for (c = all->c; c < all->c + all->n; c++)
		if (c->selected)
			ps->cfg.ops->punch(ps->cfg.arg, &c->at);
}

/* Allow `burst` times at once, and then one in each interval. */
static bool
may_prompt(
    const struct peers *ps, int64_t *until, int64_t interval, unsigned burst)
{
	if (*until < ps->now)
		*until = ps->now;
	if (*until - ps->now > (burst - 1) * interval)
		return false;
	*until += interval;
	return true;
}

/* Open the router for the other end's dial. A dial of this end goes on. */
static void
punch_for_member(struct peers *ps, struct peer *p)
{
	if (p->path->state != PATH_DIALING && p->path->state != PATH_PUNCHING)
		path_candidates_select(ps, p, SELECT_ALL);
	path_punch_all(ps, p);
}

void
path_punch_reset(struct peers *ps, struct peer *p)
{
	struct path_punch *k = &p->path->punch;

	k->at = ps->now;
	k->rounds = 0;
	k->second = false;
	k->announced = 0;
	k->agreed_at = NEVER;
	path_punch_update(ps, p);
}

void
path_punch_yield(struct peers *ps, struct peer *p)
{
	struct path_punch *k = &p->path->punch;

	if (k->at < ps->now + SECOND_TURN_DELAY)
		k->at = ps->now + SECOND_TURN_DELAY;
}

static int64_t
silence(const struct peer *p)
{
	const unsigned n = p->path->punch.rounds;

	if (p->path->route == PEERS_PATH_TCP && !p->want.behind_nat)
		return UDP_RETRY_INTERVAL;
	/* Without a tunnel, a trial loses no packets. */
	if (p->path->route == PEERS_PATH_NONE)
		return SILENCE_MIN;
	return SILENCE_MIN << (n < SILENCE_DOUBLINGS ? n : SILENCE_DOUBLINGS);
}

void
path_punch_postpone(struct peers *ps, struct peer *p)
{
	struct path_punch *k = &p->path->punch;

	k->at = ps->now + silence(p);
	k->rounds++;
	k->second = false;
}

static bool
knows_outer_addr(const struct peers *ps)
{
	const struct endpoints *own = &ps->paths.own;

	return !ps->cfg.behind_nat || ps->paths.observed ||
	       (own->n > 0 && own->e[0].observed);
}

static bool
has_public_ipv6(const struct peers *ps)
{
	const struct endpoints *own = &ps->paths.own;
	const struct endpoint *e;

	for (e = own->e; e < own->e + own->n; e++)
		if (e->at.ip.len == 16 && !ipaddr_is_private(&e->at.ip))
			return true;
	return false;
}

/* Where even the relay is reached by TCP, only a neighbour or a second family is
 * worth a punch. */
static bool
lacks_udp(const struct peers *ps, const struct peer *p)
{
	return p->path->route == PEERS_PATH_RELAYED &&
	       ipaddr_is_loopback(&p->path->home.ip) &&
	       !path_candidates_share_router(ps, p) && !has_public_ipv6(ps);
}

/* Returns false if no way leads to the member. m may be NULL, only to ask. */
static bool
send_offer(struct peers *ps, struct peer *p, const struct path_message *m)
{
	const bool works = p->path->route != PEERS_PATH_NONE;
	const bool tunnel = works && path_signal_echoes(ps, p);
	const bool direct = !p->want.behind_nat &&
			    (p->m->heard || path_candidates_may_dial(p));

	if (!p->want.has_paths)
		return false;
	if ((tunnel || direct) && m != NULL)
		path_signal_send(ps, p, m);
	return tunnel || path_signal_by_helper(ps, p, m) || direct;
}

int64_t
path_punch_offer(struct peers *ps, struct peer *p)
{
	struct path *t = p->path;
	struct path_punch *k = &t->punch;
	struct path_message m;

	if (t->steps == 0)
		k->offers = 0;
	/* A reachable member can be asked at any time. */
	if ((k->at > ps->now && p->want.behind_nat) ||
	    k->offers == OFFERS_MAX || t->route == PEERS_PATH_DIRECT ||
	    (lacks_udp(ps, p) && p->want.behind_nat) ||
	    (t->route == PEERS_PATH_TCP && !p->want.behind_nat))
		return 0;
	/* No UDP has come back yet, so the first search hurries on to TCP. */
	if (ps->cfg.behind_nat && !p->want.behind_nat && p->want.carries &&
	    member_rtt(p->m) == -1 && p->handshake == 0 && t->searches == 0)
		return 0;
	if (!knows_outer_addr(ps) && p->want.behind_nat &&
	    t->steps < OBSERVE_STEPS && send_offer(ps, p, NULL))
		return OBSERVE_INTERVAL;
	path_signal_fill(ps, p, PATH_OFFER, &m);
	if (!send_offer(ps, p, &m))
		return 0;
	k->helper++;
	/* The last round trip may be that of a much shorter path. */
	return path_timeout(t, path_rtt(p), 1) + k->offers++ * OFFER_BACKOFF;
}

int64_t
path_punch_sync(struct peers *ps, struct peer *p)
{
	(void)ps;
	return p->path->steps == 0 ? p->path->punch.delay : 0;
}

/* What an offer or answer says about the session. */
static void
note_session(struct peers *ps, struct peer *p, const struct path_message *m)
{
	if (!(m->flags & PATH_F_NO_SESSION) || p->handshake == 0)
		return;
	p->path->stale = true;
	path_doubt(ps, p);
}

static void
recv_offer(struct peers *ps, struct peer *p, const struct ipport *from,
    const struct path_message *m)
{
	struct path *t = p->path;
	struct path_message answer;

	if (lacks_udp(ps, p))
		return;
	/* Both ends have offered at once: one of them answers. */
	if (t->state == PATH_OFFERING && t->punch.offers > 0 &&
	    peer_goes_first(ps, p))
		return;
	path_signal_fill(ps, p, PATH_ANSWER, &answer);
	answer.nonce = t->punch.offered = m->nonce;
	answer.stamp = m->stamp;
	t->punch.awaits_sync = true;
	path_signal_send_at(ps, from, &answer);
	if (t->route != PEERS_PATH_NONE)
		path_punch_yield(ps, p);
	/* The relay may be telling the other end to yield. */
	if (t->state != PATH_REQUESTING)
		path_yield(ps, p);
	note_session(ps, p, m);
	/* If only this host's outer address is new, an echo repairs the tunnel. */
	if (path_is_direct(t))
		path_doubt(ps, p);
}

static void
recv_answer(struct peers *ps, struct peer *p, const struct ipport *from,
    const struct path_message *m)
{
	struct path *t = p->path;
	struct path_message sync;

	if (t->state != PATH_OFFERING || m->nonce != t->nonce)
		return;
	t->rtt = path_signal_rtt(ps, m);
	t->punch.delay = t->rtt / 2 + SYNC_MARGIN;
	t->punch.answered = t->punch.takes_part = t->punch.ever_answered = true;
	if (t->route == PEERS_PATH_NONE && (m->flags & PATH_F_NO_SESSION))
		t->stale = true;
	path_signal_fill(ps, p, PATH_SYNC, &sync);
	if (t->punch.second)
		sync.flags |= PATH_F_SECOND;
	path_signal_send_at(ps, from, &sync);
	path_punch_postpone(ps, p);
	path_enter(ps, p, PATH_SYNCING);
}

static void
recv_sync(struct peers *ps, struct peer *p, const struct path_message *m)
{
	struct path_punch *k = &p->path->punch;

	if (!k->awaits_sync || m->nonce != k->offered ||
	    !may_prompt(ps, &k->prompted_until, PROMPT_INTERVAL, PROMPT_BURST))
		return;
	k->awaits_sync = false;
	k->ever_answered = true;
	punch_for_member(ps, p);
	k->second = !(m->flags & PATH_F_SECOND);
	if (k->second)
		k->at = ps->now + SECOND_TURN_DELAY;
	else
		k->at = MAX(k->at + SECOND_TURN_DELAY, ps->now + SILENCE_MIN) +
			ALTERNATION_DELAY;
	if (k->second && p->path->state == PATH_WAITING)
		p->path->search_at = k->at;
	if (p->path->state == PATH_WAITING || p->path->state == PATH_UP)
		path_enter(ps, p, p->path->state);
}

void
path_punch_recv(struct peers *ps, struct peer *p, const struct ipport *from,
    const struct path_message *m)
{
	if (m->kind == PATH_OFFER)
		recv_offer(ps, p, from, m);
	else if (m->kind == PATH_ANSWER)
		recv_answer(ps, p, from, m);
	else if (m->kind == PATH_SYNC)
		recv_sync(ps, p, m);
}

void
path_punch_update(struct peers *ps, struct peer *p)
{
	struct path_punch *k = &p->path->punch;
	const struct outer *own = &ps->paths.outer;
	const uint32_t later = own->from > p->want.punch_at ? own->from
							    : p->want.punch_at;
	int64_t left;

	if (!ps->cfg.behind_nat || !p->want.behind_nat || own->at.ip.len == 0 ||
	    later == k->announced)
		return;
	left = later * US_PER_S - ps->cfg.ops->wall(ps->cfg.arg);
	k->announced = later;
	k->agreed_left = AGREED_TIMES;
	peer_schedule(ps, p, &k->agreed_at,
	    left > 0 && left <= AGREED_AHEAD ? ps->now + left : ps->now);
}

/*
 * An older member dials at the agreed time, and this end only after it. Of two
 * members without a helper, the one with the smaller key dials.
 */
void
path_punch_tick(struct peers *ps, struct peer *p)
{
	struct path *t = p->path;
	struct path_punch *k = &t->punch;
	int64_t wall;

	if (k->agreed_at > ps->now)
		return;
	if (t->route == PEERS_PATH_NONE &&
	    (t->state == PATH_CHECKING || t->state == PATH_UP)) {
		k->agreed_at = ps->now + AGREED_POSTPONE;
		return;
	}
	wall = ps->cfg.ops->wall(ps->cfg.arg);
	k->agreed_at = NEVER;
	if (--k->agreed_left > 0)
		k->agreed_at = ps->now - wall +
			       ((wall + AGREED_SILENCE) / AGREED_CYCLE + 1) *
				   AGREED_CYCLE;
	if (path_is_direct(t) || p->hold.state == HOLD_ACTIVE ||
	    send_offer(ps, p, NULL) ||
	    !may_prompt(ps, &k->agreed_until, AGREED_INTERVAL, AGREED_BURST))
		return;
	k->delay = 0;
	if (!p->want.has_paths || !peer_goes_first(ps, p)) {
		punch_for_member(ps, p);
		k->delay = SECOND_TURN_DELAY;
	}
	if (t->route == PEERS_PATH_NONE)
		path_enter(ps, p, PATH_SYNCING);
}
