/*
 * NAT detection, in the gossip process: can other members reach this host?
 * Before a join, this host sends a dial-back request: a TCP ping without a
 * name, which every member answers. A member that understands it replies with
 * the source address that it observed. It then dials back to that address at
 * the cluster port: by TCP, and by UDP from a port to which this host has never
 * sent. A router with NAT or a firewall drops these dial-backs, and this host
 * then counts as behind NAT.
 *
 * The other side holds the key but may be hostile. It can make this host
 * believe either result. This host dials back only to the source of the TCP
 * stream, so that nobody can aim it at a third host.
 */
#include <stdlib.h>

#include "wesher/nat/nat.h"
#include "wesher/net/local_addr.h"
#include "wesher/proto/nat_message.h"

#define WAIT  (400 * US_PER_MS) /* for calls, behind the answer */
#define CALLS 2 /* by UDP */

#define PATIENCE US_PER_S
#define SETTLE	 US_PER_S /* after a change of the network */
#define RETRY	 (20 * US_PER_S)
#define LOST	 (10 * US_PER_S)
#define POOR	 3 /* health while few probes are answered */
#define SOON	 (10 * US_PER_S)
#define RECHECK	 (600 * US_PER_S) /* was a port forwarded meanwhile? */

void
nat_detect_init(struct nat *nat)
{
	struct nat_detect *r = &nat->detect;

	r->until = r->patience = r->ask_at = r->lost_at = NEVER;
	r->seqno = random_u32();
	r->fixed = nat->conf->advertise_addr.len != 0 ||
		   nat->conf->bind_addr.len != 0;
	if (r->fixed)
		r->state = REACH_REACHABLE;
}

void
nat_detect_send_request(
    struct nat *nat, uint32_t id, const struct ipport *to, uint32_t seqno)
{
	struct msg_ping p = {
	    .seqno = seqno, .src_port = nat->conf->cluster_port};
	uint8_t msg[MSG_PLAIN_MAX];
	ssize_t n = msg_put_ping(msg, sizeof(msg), &p);

	if (n != -1)
		nat->self->ops.stream(id, to, msg, (size_t)n);
}

uint32_t
nat_detect_start(struct nat *nat, int64_t now, const struct ipport *to)
{
	uint32_t id = self_stream_id(nat->self, STREAM_NAT_DETECT);

	if (!self_connects(nat->self, to))
		return 0;
	nat->detect.asked = now;
	nat_detect_send_request(nat, id, to, nat->detect.seqno);
	return id;
}

void
nat_detect_again(struct nat *nat, int64_t now)
{
	if (nat->detect.fixed || nat->self->swim == NULL)
		return;
	nat->detect.ask_at = now + SETTLE;
	nat->detect.pause = 0;
}

/* Can that member tell? */
static bool
sees_more(const struct nat *nat, const struct member *by)
{
	return by->sees && !by->inside && !by->is_self &&
	       by->state == MEMBER_ALIVE && self_reaches(nat->self, &by->at.ip);
}

/* Who asked a neighbour does not know how it looks from farther away. */
void
nat_detect_member_event(struct nat *nat, int64_t now, const struct member *by)
{
	const struct nat_detect *r = &nat->detect;

	if (r->ask_at == NEVER && r->until == NEVER && sees_more(nat, by) &&
	    (r->state == REACH_UNKNOWN ||
		(r->state == REACH_REACHABLE &&
		    ipaddr_is_private(&nat->addrs->underlay.observed) &&
		    !ipaddr_is_private(&by->at.ip))))
		nat_detect_again(nat, now);
}

/* A member that can tell, or NULL. A public one knows more. */
static const struct member *
choose(struct nat *nat)
{
	const struct member_table *t = swim_members(nat->self->swim);
	const struct member *by, *best = NULL;
	unsigned i, from = random_u32();

	for (i = 0; i < t->n; i++) {
		by = t->list[(from + i) % t->n];
		if (sees_more(nat, by) &&
		    (best == NULL || (ipaddr_is_private(&best->at.ip) &&
					 !ipaddr_is_private(&by->at.ip))))
			best = by;
	}
	return best;
}

/* All calls may have been lost, so an inside host asks again soon, then less and
 * less often. */
static int64_t
next_pause(struct nat_detect *r)
{
	r->pause = r->pause == 0 ? SOON : r->pause * 2;
	if (r->pause > RECHECK)
		r->pause = RECHECK;
	return r->pause;
}

static void
ask_any(struct nat *nat, int64_t now)
{
	const struct member *by = choose(nat);
	struct nat_detect *r = &nat->detect;
	struct ipport to;

	r->ask_at = r->state == REACH_BEHIND_NAT ? now + next_pause(r) : NEVER;
	if (by == NULL)
		return;
	r->seqno = random_u32();
	r->udp = r->tcp = false;
	member_ipport(by, &to);
	r->again = nat_detect_start(nat, now, &to);
}

enum dial_back_answer
nat_detect_read_ack(const struct msg_ack *a, struct ipaddr *seen)
{
	struct dial_back d;

	if (!dial_back_get(a->payload.p, a->payload.len, &d))
		return DIAL_BACK_UNSUPPORTED;
	*seen = d.observed;
	return d.behind_nat ? DIAL_BACK_BEHIND_NAT : DIAL_BACK_SENT;
}

static enum dial_back_answer
read_answer(struct nat *nat, int64_t now, const uint8_t *body, size_t len)
{
	enum dial_back_answer how = DIAL_BACK_UNSUPPORTED;
	struct nat_detect *r = &nat->detect;
	struct ipaddr seen;
	struct msg_ack a;

	if (msg_get_ack(body, len, &a) == 0)
		how = nat_detect_read_ack(&a, &seen);
	if (r->patience == NEVER)
		r->patience = now + PATIENCE;
	if (how != DIAL_BACK_SENT)
		return how;
	nat->addrs->underlay.observed = seen;
	if (r->until == NEVER && (r->state == REACH_UNKNOWN || r->again != 0))
		r->until = now + WAIT + now - r->asked;
	return DIAL_BACK_SENT;
}

enum dial_back_answer
nat_detect_reply(struct nat *nat, int64_t now, uint32_t id, const uint8_t *body,
    size_t len, const char *why)
{
	enum dial_back_answer answer = DIAL_BACK_NO_ANSWER;

	if (why == NULL)
		answer = read_answer(nat, now, body, len);
	if (id == nat->detect.again && answer != DIAL_BACK_SENT)
		nat->detect.ask_at = now + RETRY;
	return answer;
}

/*
 * Without NAT one kind of calls is enough: such members always worked, by TCP or
 * by UDP alone. A router with NAT may let in UDP for a port that was used before.
 */
static bool
is_reached(const struct nat *nat)
{
	const struct nat_detect *r = &nat->detect;

	return local_addr_is_own(
		   &nat->addrs->underlay.net, &nat->addrs->underlay.observed)
		   ? r->udp || r->tcp
		   : r->udp && r->tcp;
}

static void
decide(struct nat *nat, int64_t now)
{
	struct nat_detect *r = &nat->detect;
	enum reach_state was = r->state;

	r->until = NEVER;
	r->again = 0;
	if (is_reached(nat)) {
		r->state = REACH_REACHABLE;
		r->doubts = 0;
		r->pause = 0;
	} else if (was == REACH_REACHABLE && r->doubts++ == 0) {
		r->ask_at = now + SETTLE; /* packets get lost */
		return;
	} else {
		r->state = REACH_BEHIND_NAT;
		r->ask_at = now + next_pause(r);
		r->lost_at = now + LOST;
	}
	if (r->state != was)
		underlay_set_behind_nat(
		    nat->addrs, now, r->state == REACH_BEHIND_NAT);
	else
		underlay_announce(nat->addrs, now);
	kept_addr_tested(nat->addrs, now, r->state == REACH_REACHABLE);
}

static void
called(struct nat *nat, int64_t now, bool tcp)
{
	struct nat_detect *r = &nat->detect;

	*(tcp ? &r->tcp : &r->udp) = true;
	if (is_reached(nat) && (r->state == REACH_UNKNOWN || r->again != 0))
		decide(nat, now);
}

bool
nat_detect_packet(
    struct nat *nat, int64_t now, const uint8_t *plain, size_t len)
{
	struct ipaddr seen;
	struct msg_ack a;

	if (len == 0 || plain[0] != MSG_ACK ||
	    msg_get_ack(plain + 1, len - 1, &a) == -1 ||
	    a.seqno != nat->detect.seqno ||
	    nat_detect_read_ack(&a, &seen) == DIAL_BACK_UNSUPPORTED)
		return false;
	nat->addrs->underlay.observed = seen;
	called(nat, now, false);
	return true;
}

static void
call(struct nat *nat, const struct ipport *to, uint32_t seqno,
    const uint8_t *ack, size_t len)
{
	struct msg_ping p = {.seqno = seqno};
	uint8_t msg[MSG_PLAIN_MAX];
	ssize_t n = msg_put_ping(msg, sizeof(msg), &p);
	uint32_t id = self_stream_id(nat->self, STREAM_DIAL_BACK);
	unsigned i;

	for (i = 0; i < CALLS; i++)
		nat->self->ops.dial_back(to, ack, len);
	if (n != -1 && self_connects(nat->self, to))
		nat->self->ops.stream(id, to, msg, (size_t)n);
}

bool
nat_detect_request(struct nat *nat, int64_t now, const struct ipport *from,
    uint8_t type, const uint8_t *body, size_t len, uint8_t **reply,
    size_t *replylen)
{
	const struct dial_back d = {nat->self->behind_nat, from->ip};
	uint8_t payload[DIAL_BACK_MAX];
	struct msg_ack a = {.payload = {payload, dial_back_put(&d, payload)}};
	struct ipport to = {.ip = from->ip};
	struct msg_ping p;
	ssize_t n;

	if (type != MSG_PING || msg_get_ping(body, len, &p) == -1 ||
	    p.node.len != 0)
		return false;
	if (p.src_port == 0) {
		if (p.seqno == nat->detect.seqno)
			called(nat, now, true);
		return false; /* swim/ answers */
	}
	if ((*reply = malloc(MSG_PLAIN_MAX)) == NULL)
		return false;
	a.seqno = p.seqno;
	n = msg_put_ack(*reply, MSG_PLAIN_MAX, &a);
	*replylen = n == -1 ? 0 : (size_t)n;
	to.port = p.src_port;
	if (n != -1 && !nat->self->behind_nat)
		call(nat, &to, p.seqno, *reply, *replylen);
	return true;
}

/* Others cannot call an inside host back that lost them all. */
static void
check_lost(struct nat *nat, int64_t now)
{
	const struct member_table *t = swim_members(nat->self->swim);
	unsigned i, from = random_u32();
	struct ipport to;

	nat->detect.lost_at = nat->self->behind_nat ? now + LOST : NEVER;
	if (swim_health(nat->self->swim) < POOR)
		return;
	for (i = 0; i < t->n; i++) {
		const struct member *by = t->list[(from + i) % t->n];

		if (by->inside || by->is_self || by->state == MEMBER_LEFT ||
		    !by->sees)
			continue;
		member_ipport(by, &to);
		(void)swim_join(nat->self->swim, now, &to, 0);
		return;
	}
}

void
nat_detect_tick(struct nat *nat, int64_t now)
{
	if (nat->detect.until <= now)
		decide(nat, now);
	if (nat->detect.ask_at <= now)
		ask_any(nat, now);
	if (nat->detect.lost_at <= now)
		check_lost(nat, now);
}

int64_t
nat_detect_deadline(const struct nat *nat)
{
	const struct nat_detect *r = &nat->detect;
	int64_t d = earlier(r->until, r->ask_at);

	d = earlier(r->lost_at, d);
	return r->patience > nat->self->now && r->patience < d ? r->patience
							       : d;
}
