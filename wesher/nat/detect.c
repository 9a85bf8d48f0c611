/*
 * Can other members reach this host? Before it joins, it asks the member there by
 * a TCP ping without a name, which every member answers. One that understands
 * the question tells the address that it came from, and calls that address at the
 * cluster port: by TCP, and by UDP from a port to which this host has never sent.
 * A router with NAT or a firewall drops such calls. Then this host is inside.
 *
 * The other side holds the key but may be hostile. It can make this host believe
 * either. It calls only the address that the TCP stream came from, so that nobody
 * can use it against others.
 */
#include <stdlib.h>
#include <string.h>

#include "common/log.h"
#include "wesher/mesh/mesh_int.h"
#include "wesher/proto/message.h"
#include "wesher/net/local_addr.h"

#define ID    0x80000000u /* streams of swim/ have lower numbers */
#define CALL  0x40000000u /* with ID: a call, not a question */
#define CHECK 0x20000000u /* with ID, without CALL: of check.c */
#define WAIT  (400 * US_PER_MS) /* for calls, behind the answer */
#define CALLS 2 /* by UDP */

#define PATIENCE US_PER_S
#define SETTLE	 US_PER_S /* after a change of the network */
#define RETRY	 (20 * US_PER_S)
#define LOST	 (10 * US_PER_S)
#define POOR	 3 /* health while few probes are answered */
#define SOON	 (10 * US_PER_S)
#define RECHECK	 (600 * US_PER_S) /* was a port forwarded meanwhile? */

/* The payload of the answer: "wR", flags, the address that asked. */
#define FLAG_INSIDE 0x01 /* the answering member is inside itself */
#define HEAD	    3

void
reach_init(struct mesh *m)
{
	struct reach *r = &m->reach;

	r->until = r->patience = r->ask_at = r->lost_at = NEVER;
	r->seqno = mesh_random(m);
	r->fixed = m->conf->advertise_addr.len != 0 ||
		   m->conf->bind_addr.len != 0;
	if (r->fixed)
		r->state = REACH_OPEN;
}

void
reach_question(
    struct mesh *m, uint32_t id, const struct ipport *to, uint32_t seqno)
{
	struct msg_ping p = {.seqno = seqno, .src_port = m->conf->cluster_port};
	uint8_t msg[MSG_PLAIN_MAX];
	ssize_t n = msg_put_ping(msg, sizeof(msg), &p);

	if (n != -1)
		m->ops.stream(id, to, msg, (size_t)n);
}

uint32_t
reach_ask(struct mesh *m, int64_t now, const struct ipport *to)
{
	uint32_t id = ID | (++m->reach.last_id & ~(ID | CALL | CHECK));

	if (!mesh_connects(m, to))
		return 0;
	m->reach.asked = now;
	reach_question(m, id, to, m->reach.seqno);
	return id;
}

void
reach_again(struct mesh *m, int64_t now)
{
	if (m->reach.fixed || m->swim == NULL)
		return;
	m->reach.ask_at = now + SETTLE;
	m->reach.pause = 0;
}

/* Can that member tell? */
static bool
sees_more(const struct mesh *m, const struct member *by)
{
	return by->sees && !by->inside && !by->is_self &&
	       by->state == MEMBER_ALIVE && host_addr_reaches(m, &by->at.ip);
}

/* Who asked a neighbour does not know how it looks from farther away. */
void
reach_met(struct mesh *m, int64_t now, const struct member *by)
{
	const struct reach *r = &m->reach;

	if (r->ask_at == NEVER && r->until == NEVER && sees_more(m, by) &&
	    (r->state == REACH_UNKNOWN ||
		(r->state == REACH_OPEN && ipaddr_is_private(&r->seen) &&
		    !ipaddr_is_private(&by->at.ip))))
		reach_again(m, now);
}

/* A member that can tell, or NULL. A public one knows more. */
static const struct member *
choose(struct mesh *m)
{
	const struct member_table *t = swim_members(m->swim);
	const struct member *by, *best = NULL;
	unsigned i, from = mesh_random(m);

	for (i = 0; i < t->n; i++) {
		by = t->list[(from + i) % t->n];
		if (sees_more(m, by) &&
		    (best == NULL || (ipaddr_is_private(&best->at.ip) &&
					 !ipaddr_is_private(&by->at.ip))))
			best = by;
	}
	return best;
}

/* All calls may have been lost, so an inside host asks again soon, then less and
 * less often. */
static int64_t
next_pause(struct reach *r)
{
	r->pause = r->pause == 0 ? SOON : r->pause * 2;
	if (r->pause > RECHECK)
		r->pause = RECHECK;
	return r->pause;
}

static void
ask_any(struct mesh *m, int64_t now)
{
	const struct member *by = choose(m);
	struct reach *r = &m->reach;
	struct ipport to;

	r->ask_at = r->state == REACH_INSIDE ? now + next_pause(r) : NEVER;
	if (by == NULL)
		return;
	r->seqno = mesh_random(m);
	r->udp = r->tcp = false;
	member_ipport(by, &to);
	r->again = reach_ask(m, now, &to);
}

/* Take the address from the answer to a question, or from a call. */
static bool
read_seen(const struct msg_ack *a, struct ipaddr *seen)
{
	return a->payload.len >= HEAD && memcmp(a->payload.p, "wR", 2) == 0 &&
	       ipaddr_from_bytes(
		   a->payload.p + HEAD, a->payload.len - HEAD, seen) == 0;
}

enum reach_answer
reach_read(const struct msg_ack *a, struct ipaddr *seen)
{
	if (!read_seen(a, seen))
		return REACH_OLD;
	return a->payload.p[2] & FLAG_INSIDE ? REACH_BLIND : REACH_KNOWS;
}

static enum reach_answer
read_answer(struct mesh *m, int64_t now, const uint8_t *body, size_t len)
{
	enum reach_answer how = REACH_OLD;
	struct reach *r = &m->reach;
	struct ipaddr seen;
	struct msg_ack a;

	if (msg_get_ack(body, len, &a) == 0)
		how = reach_read(&a, &seen);
	if (r->patience == NEVER)
		r->patience = now + PATIENCE;
	if (how != REACH_KNOWS)
		return how;
	r->seen = seen;
	if (r->until == NEVER && (r->state == REACH_UNKNOWN || r->again != 0))
		r->until = now + WAIT + now - r->asked;
	return REACH_KNOWS;
}

bool
reach_reply(struct mesh *m, int64_t now, uint32_t id, const uint8_t *body,
    size_t len, const char *why)
{
	enum reach_answer answer = REACH_ASKED;

	if (!(id & ID) || (id & CALL))
		return id & ID;
	if (why == NULL)
		answer = read_answer(m, now, body, len);
	if (id != m->reach.again)
		overlay_probe_asked(m, now, id, answer, why);
	else if (answer != REACH_KNOWS)
		m->reach.ask_at = now + RETRY;
	return true;
}

/*
 * Without NAT one kind of calls is enough: such members always worked, by TCP or
 * by UDP alone. A router with NAT may let in UDP for a port that was used before.
 */
static bool
is_reached(const struct mesh *m)
{
	const struct reach *r = &m->reach;

	return local_addr_is_own(&m->addr.net, &r->seen) ? r->udp || r->tcp
							 : r->udp && r->tcp;
}

static void
decide(struct mesh *m, int64_t now)
{
	struct reach *r = &m->reach;
	enum reach_state was = r->state;

	r->until = NEVER;
	r->again = 0;
	if (is_reached(m)) {
		r->state = REACH_OPEN;
		r->doubts = 0;
		r->pause = 0;
	} else if (was == REACH_OPEN && r->doubts++ == 0) {
		r->ask_at = now + SETTLE; /* packets get lost */
		return;
	} else {
		r->state = REACH_INSIDE;
		r->ask_at = now + next_pause(r);
		r->lost_at = now + LOST;
	}
	if (r->state != was)
		host_addr_reached(m, now);
	else
		host_addr_place(m, now);
	kept_addr_tested(m, now);
}

static void
called(struct mesh *m, int64_t now, bool tcp)
{
	struct reach *r = &m->reach;

	*(tcp ? &r->tcp : &r->udp) = true;
	if (is_reached(m) && (r->state == REACH_UNKNOWN || r->again != 0))
		decide(m, now);
}

bool
reach_packet(struct mesh *m, int64_t now, const uint8_t *plain, size_t len)
{
	struct ipaddr seen;
	struct msg_ack a;

	if (len == 0 || plain[0] != MSG_ACK ||
	    msg_get_ack(plain + 1, len - 1, &a) == -1 ||
	    a.seqno != m->reach.seqno || !read_seen(&a, &seen))
		return false;
	m->reach.seen = seen;
	called(m, now, false);
	return true;
}

static void
call(struct mesh *m, const struct ipport *to, uint32_t seqno,
    const uint8_t *ack, size_t len)
{
	struct msg_ping p = {.seqno = seqno};
	uint8_t msg[MSG_PLAIN_MAX];
	ssize_t n = msg_put_ping(msg, sizeof(msg), &p);
	uint32_t id = ++m->reach.last_id | ID | CALL;
	unsigned i;

	for (i = 0; i < CALLS; i++)
		m->ops.call(to, ack, len);
	if (n != -1 && mesh_connects(m, to))
		m->ops.stream(id, to, msg, (size_t)n);
}

bool
reach_request(struct mesh *m, int64_t now, const struct ipport *from,
    uint8_t type, const uint8_t *body, size_t len, uint8_t **reply,
    size_t *replylen)
{
	uint8_t payload[HEAD + 16] = {
	    'w', 'R', m->addr.inside ? FLAG_INSIDE : 0};
	struct msg_ack a = {.payload = {payload, HEAD + from->ip.len}};
	struct ipport to = {.ip = from->ip};
	struct msg_ping p;
	ssize_t n;

	if (type != MSG_PING || msg_get_ping(body, len, &p) == -1 ||
	    p.node.len != 0)
		return false;
	if (p.src_port == 0) {
		if (p.seqno == m->reach.seqno)
			called(m, now, true);
		return false; /* swim/ answers */
	}
	if ((*reply = malloc(MSG_PLAIN_MAX)) == NULL)
		return false;
	a.seqno = p.seqno;
	memcpy(payload + HEAD, from->ip.b, from->ip.len);
	n = msg_put_ack(*reply, MSG_PLAIN_MAX, &a);
	*replylen = n == -1 ? 0 : (size_t)n;
	to.port = p.src_port;
	if (n != -1 && !m->addr.inside)
		call(m, &to, p.seqno, *reply, *replylen);
	return true;
}

/* Others cannot call an inside host back that lost them all. */
static void
check_lost(struct mesh *m, int64_t now)
{
	const struct member_table *t = swim_members(m->swim);
	unsigned i, from = mesh_random(m);
	struct ipport to;

	m->reach.lost_at = m->addr.inside ? now + LOST : NEVER;
	if (swim_health(m->swim) < POOR)
		return;
	for (i = 0; i < t->n; i++) {
		const struct member *by = t->list[(from + i) % t->n];

		if (by->inside || by->is_self || by->state == MEMBER_LEFT ||
		    !by->sees)
			continue;
		member_ipport(by, &to);
		(void)swim_join(m->swim, now, &to, 0);
		return;
	}
}

void
reach_tick(struct mesh *m, int64_t now)
{
	if (m->reach.until <= now)
		decide(m, now);
	if (m->reach.ask_at <= now)
		ask_any(m, now);
	if (m->reach.lost_at <= now)
		check_lost(m, now);
}

int64_t
reach_deadline(const struct mesh *m)
{
	const struct reach *r = &m->reach;
	int64_t d = earlier(r->until, r->ask_at);

	d = earlier(r->lost_at, d);
	return r->patience > m->now && r->patience < d ? r->patience : d;
}
