/*
 * Members to WireGuard peers, in the gossip process: what is wanted for each
 * member, what wesher-priv was asked for, and what it confirmed. A changed
 * member causes one small request; the peers are never replaced as a whole.
 *
 * News about a member pass these steps, a file each:
 *
 * hold_down.c: does a member that is gone lose its tunnel already?
 * peer_validate.c: may it have a tunnel with what it announces?
 * addr_owner.c: does another member own its address or key?
 * peer_request.c: ask wesher-priv for what is wanted.
 * handshake.c: trigger a handshake in the new tunnel.
 * path.c: between two inside members, find a path for it.
 */
#include <stdlib.h>
#include <string.h>

#include "common/log.h"
#include "wesher/peers/peers_int.h"

/* wesher-priv keeps an address for its old key while a session can live. */
#define GHOST_TIME   (PEER_SESSION * US_PER_S)
#define GHOSTS_MAX   1024
#define BLOCKED_MANY 64
#define HANDOVER     (250 * US_PER_MS) /* for a request of a peer that lost */
#define TICK_GAP     (50 * US_PER_MS) /* between two ticks with many peers */

struct peers *
peers_new(const struct peers_config *cfg)
{
	struct peers *ps = calloc(1, sizeof(*ps));

	if (ps == NULL)
		return NULL;
	ps->cfg = *cfg;
	ps->unblock_at = ps->watch.at = NEVER;
	ps->unblocked_at = ps->ticked_at = INT64_MIN / 2;
	TAILQ_INIT(&ps->all);
	TAILQ_INIT(&ps->ghosts);
	TAILQ_INIT(&ps->blocked);
	peer_requests_init(&ps->req);
	return ps;
}

void
peers_free(struct peers *ps)
{
	struct peer *p;

	if (ps == NULL)
		return;
	while ((p = TAILQ_FIRST(&ps->all)) != NULL) {
		if (p->m != NULL)
			p->m->udata = NULL;
		peer_free(ps, p);
	}
	saved_owners_free(ps->saved);
	free(ps);
}

/* The member's peer. A ghost of that name becomes its peer again. */
static struct peer *
peer_of(struct peers *ps, struct member *m)
{
	struct peer *p;

	if (m->udata != NULL)
		return m->udata;
	TAILQ_FOREACH (p, &ps->ghosts, part)
		if (strcmp(p->name, m->name) == 0)
			break;
	if (p == NULL)
		return peer_new(ps, m);
	TAILQ_REMOVE(&ps->ghosts, p, part);
	ps->nghosts--;
	p->ghost_until = NEVER;
	p->for_good = false;
	p->m = m;
	m->udata = p;
	return p;
}

/* Does another peer own its address or key? */
static bool
is_blocked(const struct peer *p)
{
	return p->why == PEER_ADDR_TAKEN || p->why == PEER_KEY_TAKEN;
}

/* A changed tunnel is asked for at once, a refused one when it is time. */
static void
check_retry(struct peer *p, const struct peer *old)
{
	struct peer_request *r = &p->req;

	if (p->wanted != old->wanted ||
	    (p->wanted && !tunnel_eq(&old->want, &p->want))) {
		r->retry_at = NEVER;
		r->handover = false;
	} else if (p->wanted && r->retry_at != NEVER && !r->handover) {
		p->why = PEER_REFUSED;
	}
}

/* Might a blocked peer get an address or key after this change? */
static bool
is_released(const struct peer *old, const struct peer *p)
{
	const struct tunnel *a = &old->want, *b = &p->want;

	if (old->owner.owns_addr &&
	    (!p->owner.owns_addr || !ipaddr_eq(&a->addr, &b->addr) ||
		a->is_go != b->is_go || a->is_static != b->is_static))
		return true;
	return old->owner.owns_key &&
	       (!p->owner.owns_key || memcmp(a->key, b->key, WG_KEY_LEN) != 0);
}

static bool check(struct peers *ps, struct peer *p, enum peers_news news);

/* These lost their address or key to p. Their tunnels go before p's comes. */
static void
check_losers(struct peers *ps, struct peer *p, struct peer *const lost[2])
{
	unsigned i;

	for (i = 0; i < 2; i++) {
		if (lost[i] == NULL)
			continue;
		(void)check(ps, lost[i], PEERS_DIRECT);
		peer_enqueue(ps, lost[i]);
		if (lost[i]->req.state != REQ_SET)
			continue;
		p->req.handover = true;
		peer_at(ps, p, &p->req.retry_at, ps->now + HANDOVER);
	}
}

/* Decide what is wanted for p. True: check the blocked peers, too. */
static bool
check(struct peers *ps, struct peer *p, enum peers_news news)
{
	enum peer_why why = hold_down_check(ps, p, news);
	const struct peer old = *p;
	struct peer *lost[2];

	if (why == PEER_OK)
		return false;
	if (is_blocked(p)) {
		ps->nblocked--;
		TAILQ_REMOVE(&ps->blocked, p, part);
	}
	peer_release_addr(ps, p);
	peer_release_key(ps, p);
	if (why != PEER_GONE)
		why = peer_validate(&ps->cfg, p->m, &p->want);
	if (ps->cfg.inside && p->want.inside)
		path_choose(ps, p);
	addr_owner_claim(ps, p, &old, why);
	p->why = addr_owner_decide(ps, p, why, lost);
	p->wanted = p->why == PEER_PENDING;
	if (p->wanted && p->applied && tunnel_eq(&p->want, &p->have))
		p->why = PEER_OK;
	if (p->path != NULL) /* it may have ended */
		peer_timer_set(&ps->timers, p, ps->now);
	check_retry(p, &old);
	if (is_blocked(p)) {
		ps->nblocked++;
		TAILQ_INSERT_TAIL(&ps->blocked, p, part);
	}
	if (p->why != old.why && p->why > PEER_NO_META &&
	    p->why != PEER_REFUSED)
		tunnel_refused(ps, p);
	check_losers(ps, p, lost);
	return lost[0] != NULL || lost[1] != NULL || is_released(&old, p);
}

/*
 * An address or key was released: blocked peers may get it. Many of them are an
 * attack, and the attacker can release as often: then check once a second.
 */
static void
check_blocked(struct peers *ps)
{
	unsigned n = ps->nblocked;
	struct peer *p;

	if (n > BLOCKED_MANY && ps->now - ps->unblocked_at < US_PER_S) {
		ps->unblock_at = ps->unblocked_at + US_PER_S;
		return;
	}
	ps->unblocked_at = ps->now;
	ps->unblock_at = NEVER;
	/* Those that stay go to the end. */
	while (n-- > 0 && (p = TAILQ_FIRST(&ps->blocked)) != NULL) {
		(void)check(ps, p, PEERS_GOSSIP);
		peer_enqueue(ps, p);
	}
}

/*
 * Check p by news about itself. `last` decides which end triggers: the last
 * news, which may have come while the tunnel was held. True as for check().
 */
static bool
renew(struct peers *ps, struct peer *p, enum peers_news news,
    enum peers_news last)
{
	bool held = p->hold.state == HOLD_ON, released = check(ps, p, news);

	if (p->hold.state == HOLD_ON) {
		p->hold.news = last;
		return released;
	}
	handshake_news(ps, p, last);
	if (held && p->hold.state == HOLD_NO) {
		hold_down_resumed(ps, p, last);
		released = true; /* it can lose its address again */
	}
	peer_enqueue(ps, p);
	return released;
}

void
peers_update(
    struct peers *ps, int64_t now, struct member *m, enum peers_news news)
{
	struct peer *p;

	ps->now = now;
	ps->had_go = ps->had_go || !m->has_ext;
	if ((p = peer_of(ps, m)) == NULL)
		return;
	if (renew(ps, p, news, news))
		check_blocked(ps);
	peer_pump(ps);
}

void
peers_set_self(struct peers *ps, int64_t now, const struct ipaddr *self)
{
	ps->cfg.self_addr = *self;
	peers_recheck(ps, now);
}

void
peers_recheck(struct peers *ps, int64_t now)
{
	bool was, released = false;
	struct peer *p;

	ps->now = now;
	TAILQ_FOREACH (p, &ps->all, all) {
		was = p->wanted;
		released = check(ps, p, PEERS_GOSSIP) || released;
		/* This host has another overlay address: the others trigger. */
		if (p->wanted && !was)
			p->hs.news = PEERS_JOINING;
		peer_enqueue(ps, p);
	}
	if (released)
		check_blocked(ps);
	peer_pump(ps);
}

void
peers_set_inside(struct peers *ps, int64_t now, bool inside)
{
	bool was = ps->cfg.inside;

	ps->cfg.inside = inside;
	if (inside != was)
		peers_recheck(ps, now);
}

void
peers_rekeyed(struct peers *ps, int64_t now, const uint8_t key[WG_KEY_LEN])
{
	memcpy(ps->cfg.self_key, key, WG_KEY_LEN);
	peers_recheck(ps, now);
}

void
peers_retry(struct peers *ps, int64_t now)
{
	struct peer *p;

	ps->now = now;
	TAILQ_FOREACH (p, &ps->all, all)
		if (p->req.retry_at != NEVER)
			peer_retry(ps, p);
	peer_pump(ps);
}

void
peer_ghost_expire(struct peers *ps, struct peer *p)
{
	if (p->m != NULL || p->owner.owns_addr || p->owner.owns_key ||
	    p->applied || p->req.state != REQ_NONE ||
	    (p->had && ps->now < p->ghost_until))
		return;
	TAILQ_REMOVE(&ps->ghosts, p, part);
	ps->nghosts--;
	peer_free(ps, p);
}

void
peers_forget(struct peers *ps, int64_t now, struct member *m, bool for_good)
{
	struct peer *p = m->udata;

	ps->now = now;
	if (p == NULL)
		return;
	m->udata = NULL;
	p->m = NULL;
	p->for_good = for_good;
	if (check(ps, p, PEERS_GOSSIP))
		check_blocked(ps);
	handshake_cancel(p);
	peer_enqueue(ps, p);
	TAILQ_INSERT_HEAD(&ps->ghosts, p, part);
	ps->nghosts++;
	p->ghost_until = now;
	if (ps->nghosts <= GHOSTS_MAX)
		peer_at(ps, p, &p->ghost_until, now + GHOST_TIME);
	peer_ghost_expire(ps, p);
	peer_pump(ps);
}

static int64_t
next_time(const struct peers *ps, const struct peer *p)
{
	int64_t at = earlier(earlier(p->hold.at, p->req.retry_at),
	    earlier(p->hs.at, p->hs.check_at));

	if (p->path != NULL)
		at = earlier(at, p->path->at);
	return p->ghost_until > ps->now ? earlier(at, p->ghost_until) : at;
}

/* Do what is due for p, and note its next time. True as for check(). */
static bool
tick(struct peers *ps, struct peer *p)
{
	bool released = false;

	if (p->req.retry_at <= ps->now)
		peer_retry(ps, p);
	if (hold_down_tick(ps, p))
		released = renew(ps, p, PEERS_GOSSIP, p->hold.news);
	handshake_tick(ps, p);
	path_tick(ps, p);
	peer_timer_set(&ps->timers, p, next_time(ps, p));
	peer_ghost_expire(ps, p);
	return released;
}

void
peers_tick(struct peers *ps, int64_t now)
{
	unsigned left = ps->timers.n; /* some are due again at once */
	struct peer *p;
	bool released;

	if (now < peers_deadline(ps))
		return;
	ps->now = ps->ticked_at = now;
	released = ps->unblock_at <= now;
	tunnel_events_tick(ps);
	while (left-- > 0 && (p = peer_timers_take(&ps->timers, now)) != NULL)
		released = tick(ps, p) || released;
	if (released)
		check_blocked(ps);
	peer_pump(ps);
}

int64_t
peers_deadline(const struct peers *ps)
{
	const int64_t next = earlier(peer_timers_first(&ps->timers),
	    earlier(ps->unblock_at, ps->watch.at));

	/* With many peers one tick serves all that is due by then. */
	if (ps->n > SPREAD_FROM && next < ps->ticked_at + TICK_GAP)
		return ps->ticked_at + TICK_GAP;
	return next;
}
