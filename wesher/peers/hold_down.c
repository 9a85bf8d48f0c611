/*
 * When a member that left or failed loses its tunnel. This file alone decides
 * it, in the gossip process.
 *
 * Anyone with the cluster key can say that a member is gone, and the membership
 * may believe it for a while. But what comes out of a tunnel was sealed by the
 * member itself. So these tunnels are kept, with route and hosts line:
 *
 * left: for 5 seconds, and longer while received bytes rise, unless its host is
 * there under another name;
 * failed: while received bytes rise and the last handshake is young;
 * neither for longer than --hold-down.
 *
 * A member that really is gone has removed its interface: nothing is received.
 * No other member gets the address or the key of a tunnel that is held.
 *
 * When the name is alive again, another key or endpoint is accepted only if the
 * member itself announced its leave, or announces this from the known address,
 * or WireGuard has followed it to the new one, or, with the same key, nothing
 * answers in the tunnel.
 *
 * The same holds for a living member when others say that it has another key:
 * it may be restarting and unable to refute. Go wesher is excepted. It has a
 * new key at each start and tells only the member that it joins.
 */
#include <string.h>

#include "wesher/peers/peers_int.h"

#define LEFT_WINDOW (5 * US_PER_S)
/* WireGuard answers received packets after 10 s (passive keepalive). */
#define FAILED_WINDOW (15 * US_PER_S)
#define MOVE_WINDOW   (1 * US_PER_S) /* without an answer it may have moved */
#define CHECK_EVERY   (1 * US_PER_S)
#define CHECK_RARELY  (2 * US_PER_S) /* with many peers */
#define STATS_MAX     (5 * US_PER_S)

static bool
is_gone(const struct peer *p)
{
	return p->m == NULL || p->m->state >= MEMBER_DEAD;
}

static bool
has_left(const struct peer *p)
{
	return p->m != NULL && p->m->state == MEMBER_LEFT;
}

static void
begin(struct peers *ps, struct peer *p, enum peers_news news)
{
	p->hold = (struct hold_down){.state = HOLD_ON,
	    .news = news,
	    .left = has_left(p),
	    .said = has_left(p) && news == PEERS_DIRECT,
	    .since = ps->now,
	    .rose_at = ps->now,
	    .due = ps->now};
	handshake_cancel(p);
	peer_at(ps, p, &p->hold.at, ps->now);
}

static void
end(struct peer *p, int state)
{
	p->hold.state = state;
	p->hold.at = NEVER;
	if (p->m != NULL)
		p->m->connected = false;
}

/* Do others say that a living member has another key? */
static bool
is_rekeyed(const struct peers *ps, const struct peer *p, enum peers_news news)
{
	struct tunnel want;

	return p->hold.state == HOLD_NO && p->wanted && p->applied &&
	       !p->have.is_go && p->handshake != 0 &&
	       (news == PEERS_GOSSIP || news == PEERS_JOINING) &&
	       peer_validate(&ps->cfg, p->m, &want) == PEER_PENDING &&
	       memcmp(want.key, p->have.key, WG_KEY_LEN) != 0;
}

/* The member is alive again: may it have what it announces? */
static bool
may_return(const struct peers *ps, const struct peer *p, enum peers_news news)
{
	const struct hold_down *h = &p->hold;
	struct tunnel want;

	if (peer_validate(&ps->cfg, p->m, &want) != PEER_PENDING)
		return h->said;
	if (h->said ||
	    (tunnel_eq(&want, &p->have) && !tunnel_is_lost(&want, &p->have)))
		return true;
	if ((news == PEERS_DIRECT || news == PEERS_ASKED) &&
	    ipaddr_eq(&want.endpoint.ip, &p->have.endpoint.ip))
		return true;
	if (memcmp(want.key, p->have.key, WG_KEY_LEN) != 0 || !h->counted)
		return false;
	return ipaddr_eq(&want.endpoint.ip, &p->endpoint.ip) ||
	       (h->left && !h->proven && ps->now - h->since >= MOVE_WINDOW);
}

enum peer_why
hold_down_check(struct peers *ps, struct peer *p, enum peers_news news)
{
	struct hold_down *h = &p->hold;

	if (!is_gone(p)) {
		if (is_rekeyed(ps, p, news))
			begin(ps, p, news);
		if (h->state == HOLD_ON && !may_return(ps, p, news))
			return PEER_OK;
		end(p, HOLD_NO);
		return PEER_PENDING;
	}
	if (h->state == HOLD_NO && p->wanted && p->applied) {
		begin(ps, p, news);
	} else if (h->state == HOLD_ON && has_left(p) && !h->left) {
		h->left = true;
		h->said = news == PEERS_DIRECT;
	}
	return h->state == HOLD_ON ? PEER_OK : PEER_GONE;
}

/* Does its host answer at the same address under another name, which waits for
 * the key? */
static bool
is_renamed(const struct peers *ps, const struct peer *p)
{
	const struct peer *q;

	TAILQ_FOREACH (q, &ps->blocked, part)
		if (q->why == PEER_KEY_TAKEN && q->m->answered &&
		    memcmp(q->want.key, p->have.key, WG_KEY_LEN) == 0 &&
		    ipport_cmp(&q->m->at, &p->m->at) == 0)
			return true;
	return false;
}

static bool
is_over(const struct peers *ps, const struct peer *p)
{
	const struct hold_down *h = &p->hold;
	int64_t window = h->left ? LEFT_WINDOW : FAILED_WINDOW;
	int64_t held = ps->now - h->since;

	if (h->said && p->m != NULL && is_renamed(ps, p))
		return true;
	if (held >= ps->cfg.hold_down && (!h->left || held >= LEFT_WINDOW))
		return true;
	if (ps->now - h->rose_at >= window)
		return true;
	return !h->left &&
	       (p->handshake == 0 ||
		   ps->cfg.ops->wall(ps->cfg.arg) / US_PER_S - p->handshake >=
		       PEER_SESSION);
}

/* Compare the received bytes with those of the last check. */
static void
count(struct peers *ps, struct peer *p)
{
	struct hold_down *h = &p->hold;

	if (!h->counted) {
		/* The other end's kernel answers, usually by ICMP. */
		if (p->handshake != 0)
			ps->cfg.ops->trigger(ps->cfg.arg, &p->have.addr);
	} else if (p->rx != h->rx) {
		h->proven = true;
		h->rose_at = ps->now;
		if (p->m != NULL)
			p->m->connected = is_gone(p);
	}
	h->counted = true;
	h->rx = p->rx;
}

bool
hold_down_tick(struct peers *ps, struct peer *p)
{
	struct hold_down *h = &p->hold;

	if (h->state != HOLD_ON || ps->now < h->at)
		return false;
	if (peer_stats_fresh(ps, h->due)) {
		count(ps, p);
	} else if (ps->now - h->due < STATS_MAX) {
		h->at = peer_stats_due(ps);
		return false;
	}
	if (is_over(ps, p)) {
		end(p, HOLD_OVER);
		return true;
	}
	h->at = h->due = ps->now +
			 (ps->n > SPREAD_FROM ? CHECK_RARELY : CHECK_EVERY);
	/* A living member waits for what was just counted. */
	return !is_gone(p);
}

void
hold_down_resumed(struct peers *ps, struct peer *p, enum peers_news news)
{
	if (!p->wanted || !p->applied || !tunnel_eq(&p->want, &p->have) ||
	    tunnel_is_lost(&p->want, &p->have))
		return;
	if (p->hold.said) {
		/* It was restarted and has no session. */
		handshake_anew(p, news);
		peer_reset(ps, p);
	} else if (!p->hold.proven) {
		handshake_verify(ps, p);
	}
}
