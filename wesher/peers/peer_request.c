/*
 * Requests to wesher-priv about tunnels, and its answers, in the gossip
 * process. An answer is about what was sent, which may no longer be wanted.
 * A refused request is sent again later.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "common/log.h"
#include "wesher/peers/peers_int.h"

#define IN_FLIGHT_MAX 256
#define RETRY_MAX     (60 * US_PER_S)
#define STATS_SOON    (250 * US_PER_MS) /* an answer is there by then */
#define STATS_FEW     500 /* peers */
#define STATS_EACH    (2 * US_PER_MS) /* for each further one, between requests */
#define STATS_GAP     (4 * US_PER_S) /* at most: hold_down.c waits 5 s */
#define STATS_WAIT    (1 * US_PER_S) /* for an answer, before asking again */

void
peer_requests_init(struct peer_requests *r)
{
	TAILQ_INIT(&r->queue);
	TAILQ_INIT(&r->flight);
	r->stats_at = r->stats_got = INT64_MIN / 2;
}

static bool
in_step(const struct peer *p)
{
	if (!p->wanted)
		return !p->applied;
	return p->applied && !p->req.reset && tunnel_eq(&p->want, &p->have) &&
	       !tunnel_is_lost(&p->want, &p->have);
}

/* Does the kernel have, or get, p's old key for another peer? Then the key is
 * neither to be deleted nor to be named as replaced. */
static bool
key_moved(struct peers *ps, const struct peer *p)
{
	const struct peer *q = peer_by_key(ps, p->have.key);

	if (q == NULL || q == p)
		return false;
	return (q->applied &&
		   memcmp(q->have.key, p->have.key, WG_KEY_LEN) == 0) ||
	       (q->req.state == REQ_SET &&
		   memcmp(q->req.sent->key, p->have.key, WG_KEY_LEN) == 0);
}

/* Returns the number of the request; 0: out of memory. */
static uint32_t
send_set(struct peers *ps, struct peer *p)
{
	struct priv_peer_set m = {0};
	struct meta meta;

	if ((p->req.sent = malloc(sizeof(*p->req.sent))) == NULL)
		return 0;
	m.namelen = p->namelen;
	memcpy(m.name, p->name, p->namelen);
	m.attempt = p->want.attempt;
	if (ps->cfg.hosts && peer_no_hosts_line(&ps->cfg, p) == NULL)
		m.flags |= PRIV_PEER_HOSTS;
	if (p->want.inside ? !path_sends(p) : p->hs.passive)
		m.flags |= PRIV_PEER_PASSIVE;
	if (ps->cfg.inside)
		m.flags |= PRIV_PEER_KEEPALIVE;
	if (p->want.is_static)
		priv_ip_to(&m.addr, &p->want.addr);
	memcpy(m.key, p->want.key, WG_KEY_LEN);
	if (p->applied && tunnel_is_lost(&p->want, &p->have))
		p->req.reset = true;
	/* The same key twice asks for a reset of its session. */
	if (p->had && !key_moved(ps, p) &&
	    (p->req.reset || memcmp(p->have.key, p->want.key, WG_KEY_LEN) != 0))
		memcpy(m.oldkey, p->have.key, WG_KEY_LEN);
	priv_ep_to(&m.endpoint, &p->want.endpoint);
	if (p->m != NULL &&
	    meta_decode(member_meta(p->m), p->m->metalen, &meta) == 0) {
		m.admission = meta.admission;
		memcpy(m.signing_key, meta.signing_key, SIGNING_KEY_LEN);
	}
	*p->req.sent = p->want;
	p->req.state = REQ_SET;
	return ps->cfg.ops->set(ps->cfg.arg, &m);
}

static void
postpone(struct peers *ps, struct peer *p)
{
	struct peer_request *r = &p->req;

	peer_at(ps, p, &r->retry_at, ps->now + r->backoff);
	r->backoff = r->backoff * 2 > RETRY_MAX ? RETRY_MAX : r->backoff * 2;
}

/* False: no answer will come. */
static bool
send_request(struct peers *ps, struct peer *p)
{
	if (p->wanted) {
		p->req.seq = send_set(ps, p);
	} else if (key_moved(ps, p)) {
		p->applied = p->had = p->req.reset = false;
		return false;
	} else {
		p->req.state = REQ_DEL;
		p->req.seq = ps->cfg.ops->del(ps->cfg.arg, p->have.key);
	}
	if (p->req.seq != 0)
		return true;
	free(p->req.sent);
	p->req.sent = NULL;
	p->req.state = REQ_NONE; /* out of memory */
	postpone(ps, p);
	return false;
}

/* Requests are answered in order. */
static void
answered(struct peer_requests *r)
{
	if (r->marked > 0)
		r->marked--;
}

void
peer_pump(struct peers *ps)
{
	struct peer_requests *r = &ps->req;
	struct peer *p;

	while (r->nflight < IN_FLIGHT_MAX &&
	       (p = TAILQ_FIRST(&r->queue)) != NULL) {
		TAILQ_REMOVE(&r->queue, p, req.entry);
		r->nqueued--;
		p->req.state = REQ_NONE;
		if (in_step(p) || !send_request(ps, p)) {
			answered(r);
			if (p->m == NULL) /* a ghost, which may be over */
				peer_timer_set(&ps->timers, p, ps->now);
			continue;
		}
		TAILQ_INSERT_TAIL(&r->flight, p, req.entry);
		r->nflight++;
	}
}

void
peer_enqueue(struct peers *ps, struct peer *p)
{
	if (p->req.state != REQ_NONE || p->req.retry_at != NEVER || in_step(p))
		return;
	p->req.state = REQ_QUEUED;
	TAILQ_INSERT_TAIL(&ps->req.queue, p, req.entry);
	ps->req.nqueued++;
}

void
peer_retry(struct peers *ps, struct peer *p)
{
	p->req.retry_at = NEVER;
	p->req.handover = false;
	peer_enqueue(ps, p);
}

void
peer_reset(struct peers *ps, struct peer *p)
{
	p->req.reset = true;
	peer_enqueue(ps, p);
	peer_pump(ps);
}

static void
set_failed(
    struct peers *ps, struct peer *p, const struct tunnel *sent, int error)
{
	bool news = p->why != PEER_REFUSED || p->req.refused != error;

	p->req.reset = false;
	if (error == ESTALE)
		p->had = false; /* the old key is another name's by now */
	if (!p->wanted || in_step(p) || !tunnel_eq(sent, &p->want))
		return;
	p->why = PEER_REFUSED;
	p->req.refused = (int16_t)error;
	if (news)
		tunnel_refused(ps, p);
	postpone(ps, p);
}

static void
del_done(struct peers *ps, struct peer *p, int error)
{
	struct peer *owner;

	/* ENOENT: the kernel does not have it, as wanted. */
	if (error != 0 && error != ENOENT) {
		log_debug("the tunnel of %s cannot be removed: %s", p->name,
		    strerror(error));
		if (!p->wanted)
			postpone(ps, p);
		return;
	}
	p->applied = p->req.reset = false;
	p->req.backoff = RETRY_MIN;
	owner = peer_by_addr(ps, &p->have.addr);
	if (owner != NULL && owner->wanted && owner->req.retry_at != NEVER)
		peer_retry(ps, owner);
	ps->cfg.ops->addr(ps->cfg.arg, p->name, &p->have.addr,
	    p->for_good ? PEERS_ADDR_FREE : PEERS_ADDR_VACANT);
}

/* The tunnel is new: it has no counters, and its address is in use. */
static void
set_fresh(struct peers *ps, struct peer *p)
{
	const char *why = peer_no_hosts_line(&ps->cfg, p);

	ps->cfg.ops->addr(ps->cfg.arg, p->name, &p->have.addr, PEERS_ADDR_USED);
	p->has_stat = false;
	p->handshake = 0;
	p->rx = p->tx = 0;
	if (why == NULL || p->line_told)
		return;
	p->line_told = true;
	log_warnx("%s gets no line in /etc/hosts: %s"
		  "\tevent=no-hosts-line member=%s",
	    p->name, why, p->name);
}

static void
set_done(struct peers *ps, struct peer *p, const struct tunnel *sent)
{
	const struct tunnel old = p->have;
	bool same_addr = p->applied && ipaddr_eq(&old.addr, &sent->addr);
	bool fresh = !same_addr || p->req.reset ||
		     memcmp(old.key, sent->key, WG_KEY_LEN) != 0;

	if (p->applied && !same_addr)
		ps->cfg.ops->addr(
		    ps->cfg.arg, p->name, &old.addr, PEERS_ADDR_VACANT);
	p->applied = p->had = true;
	p->have = *sent;
	if (p->have.link == 0)
		p->have.link = old.link;
	p->req.reset = false;
	p->req.backoff = RETRY_MIN;
	if (p->wanted && tunnel_eq(&p->have, &p->want))
		p->why = PEER_OK;
	if (fresh)
		set_fresh(ps, p);
	handshake_applied(
	    ps, p, fresh, ipport_cmp(&old.endpoint, &p->have.endpoint) != 0);
}

void
peers_result(struct peers *ps, int64_t now, const struct priv_result *r)
{
	struct peer *p;
	struct tunnel *sent;

	ps->now = now;
	TAILQ_FOREACH (p, &ps->req.flight, req.entry)
		if (p->req.seq == r->h.seq)
			break;
	if (p == NULL)
		return;
	TAILQ_REMOVE(&ps->req.flight, p, req.entry);
	ps->req.nflight--;
	answered(&ps->req);
	sent = p->req.sent;
	p->req.sent = NULL;
	p->req.state = REQ_NONE;
	p->req.retry_at = NEVER;
	if (sent == NULL)
		del_done(ps, p, r->error);
	else if (r->error == 0)
		set_done(ps, p, sent);
	else
		set_failed(ps, p, sent, r->error);
	free(sent);
	peer_enqueue(ps, p);
	peer_ghost_expire(ps, p);
	peer_pump(ps);
}

bool
peers_settled(const struct peers *ps)
{
	return ps->req.nqueued == 0 && ps->req.nflight == 0;
}

void
peers_mark(struct peers *ps)
{
	ps->req.marked = ps->req.nqueued + ps->req.nflight;
}

bool
peers_reached(const struct peers *ps)
{
	return ps->req.marked == 0;
}

/* The kernel reports all peers or none, so many are asked for less often. */
static int64_t
stats_next(const struct peers *ps)
{
	int64_t gap = ps->n > STATS_FEW ? (ps->n - STATS_FEW) * STATS_EACH : 0;

	return ps->req.stats_at + (gap < STATS_GAP ? gap : STATS_GAP);
}

int64_t
peer_stats_due(const struct peers *ps)
{
	const bool answered = ps->req.stats_got >= ps->req.stats_at;

	return answered && stats_next(ps) > ps->now ? stats_next(ps)
						    : ps->now + STATS_SOON;
}

bool
peer_stats_fresh(struct peers *ps, int64_t since)
{
	struct peer_requests *r = &ps->req;
	bool answered = r->stats_got >= r->stats_at;

	if (answered && r->stats_at >= since)
		return true;
	if (ps->now >= (answered ? stats_next(ps) : r->stats_at + STATS_WAIT)) {
		r->stats_at = ps->now;
		r->stats_got = INT64_MIN;
		r->stats_seq = ps->cfg.ops->stats(ps->cfg.arg);
	}
	return false;
}

void
peers_stat(struct peers *ps, int64_t now, const struct priv_stat *s)
{
	bool last = (s->flags & PRIV_STAT_LAST) &&
		    s->h.seq == ps->req.stats_seq;
	struct peer *p = peer_by_key(ps, s->key);

	ps->now = now;
	if (p != NULL && p->applied &&
	    memcmp(p->have.key, s->key, WG_KEY_LEN) == 0) {
		tunnel_events_stat(ps, p, s);
		p->has_stat = priv_ep_from(&p->endpoint, &s->endpoint);
		p->handshake = s->handshake;
		p->rx = s->rx;
		p->tx = s->tx;
	}
	if (!last)
		return;
	ps->req.stats_got = now;
	handshake_counted(ps);
	tunnel_events_counted(ps);
}
