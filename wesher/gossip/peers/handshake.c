/*
 * Which end initiates the handshake of a new tunnel, in the gossip process:
 * wesher-protocol(7), HANDSHAKES. If both ends initiate, their messages cross,
 * and WireGuard needs 5 s or more to recover. So one end is passive: its kernel
 * gets no endpoint and cannot initiate, not even when a program sends. Once its
 * peer is set, the passive end announces itself to the other end. That end
 * triggers the handshake: it sends one datagram into the tunnel.
 *
 * A host that joins is passive, and announces itself to all members. Two
 * members that learn of each other by gossip are both passive at first.
 *
 * A forged announcement must not direct the handshakes of all members at a
 * victim. So this host sends nothing to an address before an authenticated
 * packet has come from it.
 */

#include "common/log.h"
#include "wesher/gossip/peers/peers_int.h"

/* The longest time that an answer through a tunnel is expected to take. */
#define ANSWER_TIMEOUT	   (1 * US_PER_S)
#define ANSWER_TIMEOUT_MIN (250 * US_PER_MS)
/* Tunnels to Go members are checked this long after a change of the membership. */
#define GO_CHECK_DURATION (4 * US_PER_S)

/* The other end has this long to initiate or answer before this end acts. */
#define TURN_TIMEOUT (2 * US_PER_S)
#define TURN_JITTER  (1 * US_PER_S)
/* A passive end waits this long, since the other may announce itself first. */
#define ANNOUNCE_DELAY (40 * US_PER_MS)
/* Above LARGE_MESH_THRESHOLD, handshakes are spread and their times are
 * rounded. */
#define SPREAD_PER_PEER	  (2 * US_PER_MS)
#define TIMER_GRANULARITY (50 * US_PER_MS)
#define STATS_AGE_MAX	  (1 * US_PER_S)
#define ATTEMPTS_MAX	  4
#define TRIGGER_DELAY_MIN (10 * US_PER_S) /* times 4 with each attempt */
/* Without a handshake, path.c takes over after this delay, which gives both
 * ends time to initiate. */
#define PATH_SEARCH_DELAY (4 * US_PER_S)
/* WireGuard answers received packets after 10 s (passive keepalive). */
#define KEEPALIVE_TIMEOUT (12 * US_PER_S)

static int64_t
jitter(const struct peers *ps, int64_t span)
{
	return (int64_t)(ps->cfg.ops->random(ps->cfg.arg) % 1024) * span / 1024;
}

/* Make WireGuard initiate, by sending one datagram into the tunnel. */
static void
handshake_trigger(const struct peers *ps, const struct peer *p)
{
	log_debug("triggering a handshake with %s", p->name);
	ps->cfg.ops->trigger(ps->cfg.arg, &p->have.addr);
}

static bool
news_is_direct(const struct peer *p)
{
	return p->hs.news == PEERS_DIRECT;
}

/*
 * Return the time until the next step, in which this host initiates, announces
 * itself, or stops being passive.
 */
static int64_t
next_step_delay(const struct peers *ps, const struct peer *p)
{
	int64_t spread = 0;

	if (peer_is_passive(p) ? p->hs.announced
			       : p->have.is_go && !news_is_direct(p))
		return TURN_TIMEOUT + jitter(ps, TURN_JITTER);
	/* All members hear of a new member at the same time. */
	if (ps->n > LARGE_MESH_THRESHOLD)
		spread = jitter(ps, (int64_t)ps->n * SPREAD_PER_PEER);
	if (!peer_is_passive(p))
		return spread;
	return spread + (peer_goes_first(ps, p) ? 2 : 1) * ANNOUNCE_DELAY;
}

static void
schedule_handshake(struct peers *ps, struct peer *p)
{
	int64_t at = ps->now + next_step_delay(ps, p);

	/* With many peers, rounded times let one wake-up serve several. */
	if (ps->n > LARGE_MESH_THRESHOLD && at > ps->now)
		at += TIMER_GRANULARITY - at % TIMER_GRANULARITY;
	p->hs.attempts = 0;
	peer_schedule(ps, p, &p->hs.step_at, at);
}

/* The tunnel that the kernel has once the request in flight is done. */
static const struct tunnel *
latest_tunnel(const struct peer *p)
{
	return p->req.state == REQ_SET ? p->req.sent : &p->have;
}

static bool
keeps_session(const struct peer *p)
{
	const struct tunnel *t = latest_tunnel(p);

	return memcmp(t->key, p->want.key, WG_KEY_LEN) == 0 &&
	       !tunnel_lost_session(&p->want, t);
}

static bool
keeps_endpoint(const struct peer *p)
{
	return (p->applied || p->req.state == REQ_SET) && keeps_session(p) &&
	       ipport_cmp(&latest_tunnel(p)->endpoint, &p->want.endpoint) == 0;
}

/* Make this passive end initiate. */
static void
become_initiator(struct peers *ps, struct peer *p)
{
	(void)tunnel_transition(p, ON_OWN_TURN, "the member is ready");
	/* WireGuard drops an initiation within 20 ms of the last one. */
	peer_schedule(ps, p, &p->hs.step_at,
	    ps->now + (p->hs.was_saved ? ANNOUNCE_DELAY : 0));
}

/*
 * The other end has announced itself. If both ends have, the one with the
 * smaller key initiates. The end with the greater key repeats its announcement,
 * which may have been missed.
 */
static void
on_peer_ready(struct peers *ps, struct peer *p)
{
	struct handshake *h = &p->hs;

	if (!h->announced || peer_goes_first(ps, p)) {
		become_initiator(ps, p);
	} else if (p->applied) {
		h->announced = false;
		peer_schedule(ps, p, &h->step_at, ps->now);
	}
}

void
handshake_news(struct peers *ps, struct peer *p, enum peers_news news)
{
	struct handshake *h = &p->hs;

	if (!p->wanted || path_is_active(p)) {
		handshake_cancel(p);
		return;
	}
	/* Gossip about a known member does not change which end initiates. */
	if (news == PEERS_GOSSIP && keeps_endpoint(p))
		return;
	h->news = news;
	if (news == PEERS_JOIN_REPLY)
		h->announced = true;
	if (p->applied ? !keeps_session(p) : news != PEERS_DIRECT) {
		handshake_restart(p, news);
		return;
	}
	if (peer_is_passive(p) && news == PEERS_DIRECT) {
		on_peer_ready(ps, p);
		return;
	}
	if (!p->applied || news != PEERS_DIRECT)
		return;
	/*
	 * The member may have lost its session. It cannot start a new one if
	 * its clock is behind, because its initiations look like replays. When
	 * this host sends data and gets no answer, WireGuard initiates from
	 * here.
	 */
	h->retrigger = p->handshake != 0;
	if (h->retrigger || h->attempts == 0 ||
	    ps->now - h->sent_at > TURN_TIMEOUT)
		schedule_handshake(ps, p);
}

void
handshake_applied(struct peers *ps, struct peer *p, bool fresh, bool moved)
{
	if (fresh)
		p->hs.created_at = ps->now;
	if (fresh && p->want.supports_paths && p->hs.path_search_at == NEVER)
		peer_schedule(ps, p, &p->hs.path_search_at,
		    ps->now + PATH_SEARCH_DELAY + 2 * ps->n * SPREAD_PER_PEER);
	if (moved && !fresh)
		handshake_verify(ps, p, true);
	else if (fresh && !p->have.is_go)
		p->hs.check_at = NEVER;
	else if (fresh)
		p->hs.check = CHECK_SEND;
	if (p->state == PATH_INITIATING) {
		become_initiator(ps, p);
		return;
	}
	if (fresh || moved) {
		p->hs.retrigger = false;
		schedule_handshake(ps, p);
	}
}

void
handshake_restart(struct peer *p, enum peers_news news)
{
	p->hs.news = news;
	(void)tunnel_transition(p,
	    news != PEERS_DIRECT && p->m->has_ext ? ON_THEIR_TURN : ON_ADDRESS,
	    "it needs a new session");
	p->hs.retrigger = false;
	p->hs.step_at = NEVER;
}

void
handshake_cancel(struct peer *p)
{
	p->hs.step_at = p->hs.check_at = p->hs.path_search_at =
	    p->hs.return_check_at = NEVER;
	p->hs.announced = p->hs.was_saved = false;
	(void)tunnel_transition(p, ON_ADDRESS, "the wait is given up");
}

static void
trigger_new_tunnel(struct peers *ps, struct peer *p)
{
	struct handshake *h = &p->hs;

	if ((!news_is_direct(p) || h->attempts > 0) &&
	    !peer_stats_fresh(ps, ps->now - STATS_AGE_MAX)) {
		h->stats_at = h->step_at = peer_stats_due(ps);
		return;
	}
	handshake_trigger(ps, p);
	h->sent_at = ps->now;
	/* Triggers can be rare, since WireGuard itself retries for 90 s. */
	h->step_at = ps->now + (TRIGGER_DELAY_MIN << (2 * h->attempts++));
}

/*
 * The passive end has waited long enough. It first announces itself, and at the
 * next timeout it initiates. For that the peer is removed and added with its
 * endpoint. Setting the endpoint is not enough: if a program has sent data
 * meanwhile, wireguard-go believes that it has initiated and waits 5 s. An
 * adopted interface may have a session already, so its counters are read first.
 */
static void
on_passive_timeout(struct peers *ps, struct peer *p)
{
	struct handshake *h = &p->hs;
	int64_t since = MAX(h->created_at, ps->now - STATS_AGE_MAX);

	if (p->req.state == REQ_SET) {
		h->step_at = NEVER; /* handshake_applied() continues */
		return;
	}
	if (!h->announced && p->state == PATH_PASSIVE) {
		h->announced = true;
		ps->cfg.ops->announce(ps->cfg.arg, p->m);
		h->step_at = ps->now + next_step_delay(ps, p);
		return;
	}
	if ((ps->cfg.adopted || p->state == PATH_PASSIVE) &&
	    !peer_stats_fresh(ps, since)) {
		h->stats_at = h->step_at = peer_stats_due(ps);
		return;
	}
	if (p->handshake == 0 && p->state == PATH_PASSIVE &&
	    p->live.received_at > h->sent_at) {
		/* A handshake is under way on a slow path. */
		h->sent_at = ps->now;
		h->step_at = ps->now + next_step_delay(ps, p);
		return;
	}
	/* A member of 1.0 ends a saved tunnel's session, and then announces itself. */
	if (p->handshake == 0 || (h->was_saved && p->state == PATH_INITIATING))
		p->req.reset = true;
	(void)tunnel_transition(p, ON_ADDRESS, "the wait has ended");
	h->was_saved = false;
	h->step_at = NEVER;
	peer_enqueue(ps, p);
}

static void
run_next_step(struct peers *ps, struct peer *p)
{
	struct handshake *h = &p->hs;

	if (!p->applied) {
		h->step_at = NEVER;
	} else if (peer_is_passive(p)) {
		on_passive_timeout(ps, p);
	} else if (h->retrigger) {
		h->retrigger = false;
		h->step_at = NEVER;
		handshake_trigger(ps, p);
	} else if ((p->has_stat && p->handshake != 0) ||
		   h->attempts >= ATTEMPTS_MAX) {
		h->step_at = NEVER;
	} else if (!news_is_direct(p) && !p->m->answered) {
		h->step_at = ps->now + US_PER_S - ps->now % US_PER_S;
	} else {
		trigger_new_tunnel(ps, p);
	}
}

/*
 * After a move, WireGuard may still be sending from an address that is gone, as
 * userspace WireGuard does for 15 s. A firewall may drop the ICMP that answers a
 * trigger, so if the move is uncertain the check waits for WireGuard's keepalive.
 */
void
handshake_verify(struct peers *ps, struct peer *p, bool move_is_certain)
{
	struct handshake *h = &p->hs;
	int64_t at = ps->now;

	if (move_is_certain || h->check_at == NEVER)
		h->check_timeout =
		    (move_is_certain ? TURN_TIMEOUT : KEEPALIVE_TIMEOUT) +
		    (peer_goes_first(ps, p) ? 0 : TURN_TIMEOUT);
	if (ps->n > LARGE_MESH_THRESHOLD)
		at += jitter(ps, (int64_t)ps->n * US_PER_MS / 2);
	h->check = CHECK_ROAM;
	peer_schedule(ps, p, &h->check_at, at);
}

/* How long an answer from the member may take. */
static int64_t
answer_timeout(const struct peer *p)
{
	int64_t rtt = member_rtt(p->m);

	if (rtt == -1 || 4 * rtt > ANSWER_TIMEOUT)
		return ANSWER_TIMEOUT;
	return MAX(4 * rtt, ANSWER_TIMEOUT_MIN);
}

void
peers_members_changed(struct peers *ps, int64_t now)
{
	struct peer *p;

	ps->now = now;
	if (!ps->seen_go_member)
		return;
	TAILQ_FOREACH (p, &ps->all, all) {
		if (!p->applied || !p->wanted || !p->have.is_go ||
		    p->hold.state == HOLD_ACTIVE)
			continue;
		p->hs.check_until = now + GO_CHECK_DURATION;
		p->hs.check_timeout = (int32_t)answer_timeout(p);
		if (p->hs.check_at <= now + ANSWER_TIMEOUT)
			continue;
		p->hs.check = CHECK_SEND;
		p->hs.check_due = now + p->hs.check_timeout;
		peer_schedule(ps, p, &p->hs.check_at, p->hs.check_due);
	}
}

/*
 * Send a trigger, and reset the peer if nothing comes back. After a move, an
 * earlier trigger shows the other end where this host is. Returns the time of
 * the next step.
 */
static int64_t
check_session(struct peers *ps, struct peer *p)
{
	struct handshake *h = &p->hs;

	if (h->check != CHECK_AWAIT && !p->m->answered &&
	    (h->check == CHECK_ROAM ? !news_is_direct(p)
				    : p->have.is_go && p->handshake == 0)) {
		if (p->have.is_go)
			h->check_until = ps->now + GO_CHECK_DURATION;
		return ps->now + ANSWER_TIMEOUT;
	}
	if (h->check == CHECK_ROAM) {
		handshake_trigger(ps, p);
		h->check = CHECK_SEND;
		return ps->now + ANSWER_TIMEOUT;
	}
	if (h->check == CHECK_AWAIT &&
	    p->live.received_at <= h->check_sent_at) {
		log_debug("no answer in the tunnel to %s: re-adding the peer",
		    p->name);
		h->news = PEERS_DIRECT;
		peer_reset(ps, p);
	}
	if ((h->check == CHECK_AWAIT || p->handshake == 0) &&
	    ps->now >= h->check_until)
		return NEVER;
	/* handshake_applied() schedules the handshake of a reset peer. */
	if (!p->req.reset)
		handshake_trigger(ps, p);
	h->check = CHECK_AWAIT;
	h->check_sent_at = ps->now;
	return ps->now + h->check_timeout;
}

void
handshake_tick(struct peers *ps, struct peer *p)
{
	struct handshake *h = &p->hs;

	if (h->step_at <= ps->now)
		run_next_step(ps, p);
	if (h->check_at > ps->now)
		return;
	if (!p->applied)
		h->check_at = NEVER;
	else if (h->check != CHECK_ROAM && !peer_stats_fresh(ps, h->check_due))
		h->check_at = peer_stats_due(ps);
	else
		h->check_at = h->check_due = check_session(ps, p);
}
