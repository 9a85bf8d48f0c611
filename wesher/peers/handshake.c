/*
 * Which end begins the handshake of a new tunnel, in the gossip process. When
 * both begin, their initiations cross, and WireGuard needs 5 s or more to mend
 * that. So one end is passive: its kernel gets no endpoint and cannot begin, not
 * even when a program sends. It announces itself to the other end when its peer
 * is set, and the other end begins: it sends one datagram into the tunnel.
 *
 * A host that joins is passive, and announces itself to all members. Of two that
 * hear of each other by gossip, both are passive at first.
 *
 * A forged announcement must not direct the handshakes of all members at a
 * victim. So nothing is sent before an authenticated packet came from there.
 */
#include <string.h>

#include "common/log.h"
#include "wesher/peers/peers_int.h"

#define LATER	    (2 * US_PER_S) /* the other end had its chance */
#define JITTER	    (1 * US_PER_S)
#define TELL_WAIT   (40 * US_PER_MS) /* its own alive may still come */
#define SPREAD	    (2 * US_PER_MS) /* for each of many peers */
#define STATS_OLD   (1 * US_PER_S)
#define GRAIN	    (50 * US_PER_MS) /* of the times with many peers */
#define SENT_MAX    4
#define ASK_GAP	    (200 * US_PER_MS)
#define ASKED_MAX   8
#define BEGIN_AGAIN (500 * US_PER_MS) /* and twice that, and so on */
/* WireGuard answers received packets after 10 s (passive keepalive). */
#define KEEPALIVE_WAIT (12 * US_PER_S)

static int64_t
jitter(const struct peers *ps, int64_t span)
{
	return (int64_t)(ps->cfg.ops->random(ps->cfg.arg) % 1024) * span / 1024;
}

void
handshake_trigger(const struct peers *ps, const struct peer *p)
{
	log_debug("triggering a handshake with %s", p->name);
	ps->cfg.ops->trigger(ps->cfg.arg, &p->have.addr);
}

static bool
is_direct(const struct peer *p)
{
	return p->hs.news == PEERS_DIRECT;
}

/* Until the next step: this host begins, announces itself, or waits no longer. */
static int64_t
turn(const struct peers *ps, const struct peer *p)
{
	int64_t spread = 0;

	if (p->hs.passive ? p->hs.told : p->have.is_go && !is_direct(p))
		return LATER + jitter(ps, JITTER);
	if (ps->n > SPREAD_FROM) /* many members hear a newcomer */
		spread = jitter(ps, (int64_t)ps->n * SPREAD);
	if (!p->hs.passive)
		return spread;
	return spread + (peer_goes_first(ps, p) ? 2 : 1) * TELL_WAIT;
}

static void
plan(struct peers *ps, struct peer *p)
{
	int64_t at = ps->now + turn(ps, p);

	/* Few wake-ups for many peers. */
	if (ps->n > SPREAD_FROM && at > ps->now)
		at += GRAIN - at % GRAIN;
	p->hs.sent = 0;
	peer_at(ps, p, &p->hs.at, at);
}

/* What the kernel has, or gets. */
static const struct tunnel *
latest(const struct peer *p)
{
	return p->req.state == REQ_SET ? p->req.sent : &p->have;
}

static bool
keeps_session(const struct peer *p)
{
	const struct tunnel *t = latest(p);

	return memcmp(t->key, p->want.key, WG_KEY_LEN) == 0 &&
	       !tunnel_is_lost(&p->want, t);
}

static bool
is_same_end(const struct peer *p)
{
	return (p->applied || p->req.state == REQ_SET) && keeps_session(p) &&
	       ipport_cmp(&latest(p)->endpoint, &p->want.endpoint) == 0;
}

/* This end is to begin after all. */
static void
begin_soon(struct peers *ps, struct peer *p)
{
	p->hs.turned = true;
	peer_at(ps, p, &p->hs.at, ps->now);
}

/* The other end announced itself. If this one did so as well, the smaller key
 * decides; the other end may have missed it. */
static void
its_end_is_ready(struct peers *ps, struct peer *p)
{
	struct handshake *h = &p->hs;

	if (!h->told || peer_goes_first(ps, p)) {
		begin_soon(ps, p);
	} else if (p->applied) {
		h->told = false;
		peer_at(ps, p, &h->at, ps->now);
	}
}

void
handshake_news(struct peers *ps, struct peer *p, enum peers_news news)
{
	struct handshake *h = &p->hs;

	if (!p->wanted || p->want.inside) {
		handshake_cancel(p);
		return;
	}
	/* Gossip about a known member does not change whose turn it is. */
	if (news == PEERS_GOSSIP && is_same_end(p))
		return;
	h->news = news;
	if (news == PEERS_JOINING)
		h->told = true;
	if (p->applied ? !keeps_session(p) : news != PEERS_DIRECT) {
		handshake_anew(p, news);
		return;
	}
	if (h->passive && news == PEERS_DIRECT) {
		its_end_is_ready(ps, p);
		return;
	}
	if (!p->applied || news != PEERS_DIRECT || h->moved != MOVED_NO)
		return;
	/*
	 * The member may have lost its session. It cannot start another one if
	 * its clock is behind: its initiations look like replays. WireGuard
	 * notices when this host sends, and starts one from here.
	 */
	h->again = p->handshake != 0;
	if (h->again || h->sent == 0 || ps->now - h->sent_at > LATER)
		plan(ps, p);
}

/*
 * Nobody else can begin a handshake with a host that is inside. It waits until the
 * member has answered its announcement, and so has set its own end.
 */
static void
begin_inside(struct peers *ps, struct peer *p)
{
	struct handshake *h = &p->hs;

	h->at = NEVER;
	if (p->req.state == REQ_SET)
		return;
	if (!p->m->answered) {
		if (h->sent < SENT_MAX) {
			ps->cfg.ops->announce(ps->cfg.arg, p->m);
			h->at = ps->now + (BEGIN_AGAIN << h->sent++);
		}
		return;
	}
	if (!h->passive && !peer_stats_fresh(ps, h->sent_at)) {
		h->stats_at = h->at = peer_stats_due(ps);
		return;
	}
	if (!h->passive && p->handshake != 0) {
		/* Its answer tells where it sees this host. */
		if (ps->cfg.outer->at.ip.len == 0 && h->sent++ < ASKED_MAX) {
			ps->cfg.ops->announce(ps->cfg.arg, p->m);
			h->at = ps->now + ASK_GAP;
		}
		return;
	}
	if (h->sent >= SENT_MAX)
		return;
	h->passive = false;
	peer_reset(ps, p);
	h->sent_at = ps->now + (BEGIN_AGAIN << h->sent++);
}

void
peers_answered(struct peers *ps, int64_t now, const struct member *m)
{
	struct peer *p = m->udata;

	ps->now = now;
	if (ps->cfg.inside && p != NULL && p->applied && p->hs.passive) {
		p->hs.sent = 0;
		peer_at(ps, p, &p->hs.at, now + TELL_WAIT);
	}
}

void
handshake_applied(struct peers *ps, struct peer *p, bool fresh, bool moved)
{
	if (p->want.inside) {
		path_applied(ps, p);
		return;
	}
	if (ps->cfg.inside && fresh) {
		if (p->hs.passive)
			p->hs.sent = 0;
		peer_at(ps, p, &p->hs.at,
		    p->hs.passive ? ps->now + TELL_WAIT : p->hs.sent_at);
		return;
	}
	p->hs.moved = moved && !fresh ? MOVED_SEND : MOVED_NO;
	p->hs.patient = p->hs.checking = false;
	if (p->hs.passive && p->hs.turned) {
		begin_soon(ps, p);
		return;
	}
	if (fresh || moved) {
		p->hs.again = false;
		plan(ps, p);
	}
}

void
handshake_anew(struct peer *p, enum peers_news news)
{
	p->hs.news = news;
	p->hs.passive = news != PEERS_DIRECT && p->m->has_ext;
	p->hs.again = p->hs.turned = false;
	p->hs.rx = 0;
	p->hs.at = NEVER;
}

void
handshake_verify(struct peers *ps, struct peer *p)
{
	p->hs.patient = true;
	p->hs.moved = MOVED_SEND;
	p->hs.sent = 0;
	peer_at(ps, p, &p->hs.at, ps->now);
}

void
handshake_cancel(struct peer *p)
{
	p->hs.at = p->hs.check_at = NEVER;
	p->hs.moved = MOVED_NO;
	p->hs.passive = p->hs.told = p->hs.turned = false;
}

void
handshake_counted(struct peers *ps)
{
	struct peer *p;

	TAILQ_FOREACH (p, &ps->all, all)
		if (p->hs.at == p->hs.stats_at)
			peer_at(ps, p, &p->hs.at, ps->now);
}

void
peers_moved(struct peers *ps, int64_t now, bool surely)
{
	struct handshake *h;
	struct peer *p;

	ps->now = now;
	TAILQ_FOREACH (p, &ps->all, all) {
		if (!p->applied || !p->wanted)
			continue;
		h = &p->hs;
		h->patient = !surely && (h->patient || h->moved == MOVED_NO);
		h->moved = MOVED_SEND;
		h->sent = 0;
		peer_at(ps, p, &h->at, now);
		if (ps->n > SPREAD_FROM)
			h->at += jitter(ps, (int64_t)ps->n * US_PER_MS / 2);
	}
}

void
handshake_reset_if_silent(struct peers *ps, struct peer *p)
{
	if (p->rx != p->hs.rx)
		return;
	log_debug("no answer in the tunnel to %s: re-adding the peer", p->name);
	p->hs.news = PEERS_DIRECT;
	peer_reset(ps, p);
}

/*
 * The first trigger shows the other end where this host is. The second should
 * be answered, usually by ICMP. If not, WireGuard may still send from an
 * address that is gone (userspace WireGuard does for 15 s). A firewall may drop
 * the ICMP, so a patient check waits for WireGuard's keepalive.
 */
static void
after_move(struct peers *ps, struct peer *p)
{
	struct handshake *h = &p->hs;

	if (h->moved != MOVED_SEND && !peer_stats_fresh(ps, h->sent_at)) {
		h->at = peer_stats_due(ps);
		return;
	}
	if (h->moved == MOVED_LISTEN) {
		h->moved = MOVED_NO;
		h->at = NEVER;
		handshake_reset_if_silent(ps, p);
		return;
	}
	handshake_trigger(ps, p);
	h->rx = p->rx;
	if (h->moved == MOVED_SEND) {
		h->moved = MOVED_COUNT;
		h->at = ps->now + ANSWER_WAIT;
	} else {
		h->moved = p->handshake != 0 ? MOVED_LISTEN : MOVED_NO;
		h->at = ps->now + (h->patient ? KEEPALIVE_WAIT : LATER) +
			(peer_goes_first(ps, p) ? 0 : LATER);
	}
	h->sent_at = h->at; /* the next step needs counters of then */
	h->sent = 1;
}

static void
trigger_new(struct peers *ps, struct peer *p)
{
	struct handshake *h = &p->hs;

	if ((!is_direct(p) || h->sent > 0) &&
	    !peer_stats_fresh(ps, ps->now - STATS_OLD)) {
		h->stats_at = h->at = peer_stats_due(ps);
		return;
	}
	handshake_trigger(ps, p);
	h->sent_at = ps->now;
	/* WireGuard itself retries for 90 s. */
	h->at = ps->now + (10 * US_PER_S << (2 * h->sent++));
}

/*
 * This end was passive: announce it to the other end, or begin after all. Then the
 * peer is added again with its endpoint: without one wireguard-go takes what a
 * program has sent for an initiation, and sends no other for 5 s. But an adopted
 * interface has sessions.
 */
static void
wait_is_over(struct peers *ps, struct peer *p)
{
	struct handshake *h = &p->hs;

	if (p->req.state == REQ_SET) {
		h->at = NEVER; /* handshake_applied() goes on */
		return;
	}
	if (!h->told && !h->turned) {
		h->told = true;
		ps->cfg.ops->announce(ps->cfg.arg, p->m);
		h->at = ps->now + turn(ps, p);
		return;
	}
	if ((ps->cfg.adopted || !h->turned) &&
	    !peer_stats_fresh(ps, ps->now - STATS_OLD)) {
		h->stats_at = h->at = peer_stats_due(ps);
		return;
	}
	if (p->handshake == 0 && !h->turned && p->rx != h->rx) {
		h->rx = p->rx; /* it is under way, on a long path */
		h->at = ps->now + turn(ps, p);
		return;
	}
	h->passive = h->turned = false;
	h->at = NEVER;
	if (p->handshake == 0)
		peer_reset(ps, p);
}

static void
is_due(struct peers *ps, struct peer *p)
{
	struct handshake *h = &p->hs;
	bool moved = h->moved != MOVED_NO;

	if (!p->applied) {
		h->at = NEVER;
	} else if (ps->cfg.inside && !moved) {
		begin_inside(ps, p);
	} else if (h->passive && !moved) {
		wait_is_over(ps, p);
	} else if (h->again && !moved) {
		h->again = false;
		h->at = NEVER;
		handshake_trigger(ps, p);
	} else if (!moved && ((p->has_stat && p->handshake != 0) ||
				 h->sent >= SENT_MAX)) {
		h->at = NEVER;
	} else if (!is_direct(p) && !p->m->answered) {
		h->at = ps->now + US_PER_S - ps->now % US_PER_S;
	} else if (moved) {
		after_move(ps, p);
	} else {
		trigger_new(ps, p);
	}
}

void
handshake_tick(struct peers *ps, struct peer *p)
{
	if (p->m == NULL || !p->wanted) {
		handshake_cancel(p);
		return;
	}
	if (p->want.inside) { /* only it can begin, or path.c */
		p->hs.at = NEVER;
		return;
	}
	if (p->hs.at <= ps->now)
		is_due(ps, p);
	if (p->hs.check_at <= ps->now)
		go_session_check(ps, p);
}
