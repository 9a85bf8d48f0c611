/*
 * Probes on behalf of other members, in the gossip process. This host pings
 * only members, at the addresses that it knows, so that it cannot be
 * pointed at a stranger. The number of these probes is bounded (ratelimit.c).
 */
#include <stdlib.h>

#include "wesher/gossip/swim/swim_int.h"

/* A host that has just started may not have met a running member again. */
#define MEETING_DURATION  (3 * SEC)
#define RTT_GUESS	  (SEC / 5)
#define EARLY_NACK_MARGIN (SEC / 10)

void
indirect_init(struct swim *s)
{
	TAILQ_INIT(&s->indirect.list);
	RB_INIT(&s->indirect.by_seqno);
	s->indirect.started_at = s->now;
}

static int
indirect_cmp(const struct indirect_probe *a, const struct indirect_probe *b)
{
	return a->seqno < b->seqno ? -1 : a->seqno > b->seqno;
}

RB_PROTOTYPE(indirect_tree, indirect_probe, entry, indirect_cmp);
RB_GENERATE(indirect_tree, indirect_probe, entry, indirect_cmp);

static void
indirect_end(struct swim *s, struct indirect_probe *r)
{
	if (s->indirect.next_nack == r)
		s->indirect.next_nack = TAILQ_NEXT(r, fifo);
	TAILQ_REMOVE(&s->indirect.list, r, fifo);
	RB_REMOVE(indirect_tree, &s->indirect.by_seqno, r);
	s->indirect.n--;
	free(r);
}

void
indirect_free(struct swim *s)
{
	struct indirect_probe *r;

	while ((r = TAILQ_FIRST(&s->indirect.list)) != NULL)
		indirect_end(s, r);
}

/* The probes from next_nack on stay in the order of their nacks. */
static void
queue_probe(struct swim *s, struct indirect_probe *r)
{
	struct indirect *all = &s->indirect;
	struct indirect_probe *later = TAILQ_LAST(&all->list, indirect_fifo);

	if (all->next_nack == NULL || later->nack_at <= r->nack_at) {
		later = NULL;
		TAILQ_INSERT_TAIL(&all->list, r, fifo);
	} else {
		later = all->next_nack;
		while (later->nack_at <= r->nack_at)
			later = TAILQ_NEXT(later, fifo);
		TAILQ_INSERT_BEFORE(later, r, fifo);
	}
	if (all->next_nack == later)
		all->next_nack = r;
}

/*
 * A host behind NAT that boots after a power cut waits for this nack. A missed keepalive and
 * an unanswered ping show that no copy of it runs.
 */
static int64_t
nack_delay(const struct swim *s, const struct member *m)
{
	const int64_t rtt = member_rtt(m) != -1 ? member_rtt(m) : RTT_GUESS;

	if (!m->tunnel_only || !s->ops->is_tunnel_silent(m, s->now))
		return s->prof->nack_delay;
	return earlier(2 * rtt + EARLY_NACK_MARGIN, s->prof->nack_delay);
}

/*
 * A probe is remembered for as long as the least healthy member may wait for
 * it.
 */
static struct indirect_probe *
indirect_new(struct swim *s, const struct member *m)
{
	struct indirect_probe *r;

	if (s->indirect.n >= INDIRECT_MAX)
		indirect_end(s, TAILQ_FIRST(&s->indirect.list));
	if ((r = calloc(1, sizeof(*r))) == NULL)
		return NULL;
	do
		r->seqno = s->ops->random(s->arg);
	while (RB_FIND(indirect_tree, &s->indirect.by_seqno, r) != NULL);
	r->nack_at = s->now + nack_delay(s, m);
	r->end = s->now +
		 s->prof->probe_interval *
		     (s->prof->awareness_max > 0 ? s->prof->awareness_max : 1);
	RB_INSERT(indirect_tree, &s->indirect.by_seqno, r);
	queue_probe(s, r);
	s->indirect.n++;
	return r;
}

static void
send_nack(struct swim *s, const struct ipport *to, uint32_t seqno)
{
	uint8_t msg[MESSAGE_MAX];
	ssize_t n = msg_put_nack(msg, sizeof(msg), seqno);

	if (n != -1)
		gossip_answer(s, to, msg, (size_t)n);
}

/*
 * Returns the member to probe, or NULL if it is not known at the requested
 * address. An ack from its new address would make the requester keep the
 * outdated address.
 */
static struct member *
find_target(struct swim *s, const struct msg_indirect *r)
{
	struct ipport a = {.port = swim_port(s, r->port)};
	struct member *m;

	if (ipaddr_from_bytes(r->target.p, r->target.len, &a.ip) == -1)
		return NULL;
	if (r->node.len == 0)
		return member_find_addr(&s->t, &a);
	m = member_find(&s->t, (const char *)r->node.p, r->node.len);
	if (m == NULL || m->is_self)
		return m;
	return ipport_cmp(&m->at, &a) == 0 ? m : NULL;
}

bool
indirect_is_gone(const struct swim *s, const struct member *m)
{
	if (m == NULL)
		return s->now - s->indirect.started_at >= MEETING_DURATION;
	return m->tunnel_only && m->state >= MEMBER_DEAD &&
	       (m->state == MEMBER_LEFT || !m->connected);
}

void
indirect_request(struct swim *s, const struct ipport *from,
    const struct msg_indirect *req)
{
	struct member *m = find_target(s, req);
	struct indirect_probe *r;
	struct ipport to;

	if (!limit_indirect(s, from))
		return;
	probe_reply_to(s, &req->src_addr, req->src_port, from, &to);
	if (m != NULL && m->is_self) {
		if (copy_probe_may_answer(s, req->seqno))
			probe_send_ack(s, &to, req->seqno);
		return;
	}
	/* A host behind NAT names no source. It would take this nack for proof that no copy runs. */
	if (m == NULL && req->src_addr.len == 0 && !indirect_is_gone(s, NULL))
		return;
	if (s->mode != SWIM_RUN || m == NULL ||
	    (r = indirect_new(s, m)) == NULL) {
		if (req->nack)
			send_nack(s, &to, req->seqno);
		return;
	}
	r->request_seqno = req->seqno;
	r->to = to;
	r->nack = req->nack;
	/* A host behind NAT that returns asks about its own name, and waits for the answer. */
	if (r->nack && indirect_is_gone(s, m)) {
		send_nack(s, &to, req->seqno);
		r->nack = false;
	}
	s->count.relayed++;
	probe_send_ping(s, m, r->seqno, true);
}

void
indirect_ack(struct swim *s, uint32_t seqno)
{
	struct indirect_probe key = {.seqno = seqno}, *r;

	r = RB_FIND(indirect_tree, &s->indirect.by_seqno, &key);
	if (r == NULL)
		return;
	probe_send_ack(s, &r->to, r->request_seqno);
	indirect_end(s, r);
}

/* The oldest probe whose nack is still to be sent. */
static struct indirect_probe *
next_pending_nack(const struct swim *s)
{
	struct indirect_probe *r = s->indirect.next_nack;

	while (r != NULL && !r->nack)
		r = TAILQ_NEXT(r, fifo);
	return r;
}

void
indirect_probe_run_timers(struct swim *s)
{
	struct indirect_probe *r;

	while ((r = s->indirect.next_nack = next_pending_nack(s)) != NULL &&
	       r->nack_at <= s->now) {
		r->nack = false;
		send_nack(s, &r->to, r->request_seqno);
	}
	while ((r = TAILQ_FIRST(&s->indirect.list)) != NULL && r->end <= s->now)
		indirect_end(s, r);
}

int64_t
indirect_deadline(const struct swim *s)
{
	const struct indirect_probe *r = next_pending_nack(s);

	/*
	 * A probe that owes no nack needs no timer: it is freed at the next
	 * tick.
	 */
	return r == NULL ? NEVER : r->nack_at;
}
