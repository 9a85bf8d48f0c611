/*
 * Does a different host answer to this host's name? The probe runs in the gossip process; see
 * wesher-protocol(7), Copies of a host.
 *
 * An ack does not say who sent it, and the ping may well arrive at this host: at a second
 * address, by hairpinning, or from a member that passes it on. So this host asks
 * copy_probe_may_answer() before each answer for its name. It never answers a probe's own
 * number. A member pings with a number of its own, so any other answer ends the probes that
 * go through members. An ack that counts is therefore never this host's.
 */
#include "wesher/gossip/swim/swim_int.h"

void
copy_probe_start(struct swim *s, struct copy_probe *p, const struct ipport *at)
{
	*p = (struct copy_probe){
	    .state = COPY_SILENT, .at = *at, .seqno = s->ops->random(s->arg)};
}

/* No ping carries gossip, so nobody learns this host's announcement from it. */
void
copy_probe_ping(struct swim *s, const struct copy_probe *p, bool by_udp_too)
{
	struct member copy = *s->self;

	copy.at = p->at;
	if (by_udp_too) {
		s->count.pings++;
		probe_send_ping(s, &copy, p->seqno, false);
	}
	stream_ping(s, &copy, p->seqno);
}

/* The request names no source, so the answer returns through this host's NAT. */
void
copy_probe_ask(struct swim *s, struct copy_probe *p, unsigned helper,
    const struct ipport *via)
{
	const struct msg_indirect r = {.seqno = p->seqno + helper,
	    .target = {p->at.ip.b, p->at.ip.len},
	    .port = p->at.port,
	    .node = swim_str(s->self->name),
	    .nack = true};
	uint8_t msg[MESSAGE_MAX];
	const ssize_t n = msg_put_indirect(msg, sizeof(msg), &r);

	if (n == -1)
		return;
	p->asked |= 1U << helper;
	s->count.indirect++;
	gossip_send(s, via, msg, (size_t)n);
}

/* Returns the bit of the helper that was given this number, or 0. */
static unsigned
helper_bit(const struct copy_probe *p, uint32_t seqno)
{
	const uint32_t helper = seqno - p->seqno;

	return helper < SWIM_COPY_HELPERS_MAX ? p->asked & 1U << helper : 0;
}

static bool
has_seqno(const struct copy_probe *p, uint32_t seqno)
{
	return p->state != COPY_NOT_PROBED &&
	       (seqno == p->seqno || helper_bit(p, seqno) != 0);
}

bool
copy_probe_may_answer(struct swim *s, uint32_t seqno)
{
	struct copy_probe *p, *const end = s->copy_probes + COPY_PROBES;

	for (p = s->copy_probes; p < end; p++) {
		if (!has_seqno(p, seqno))
			continue;
		/* If this host has only a helper's address, the others may still find a copy. */
		if (p->state == COPY_SILENT && p->asked == 0)
			p->state = COPY_IS_SELF;
		return false;
	}
	for (p = s->copy_probes; p < end; p++)
		if (p->state == COPY_SILENT && p->asked != 0)
			p->state = COPY_IS_SELF;
	return true;
}

void
copy_probe_ack(struct swim *s, uint32_t seqno)
{
	struct copy_probe *p;

	for (p = s->copy_probes; p < s->copy_probes + COPY_PROBES; p++) {
		if (p->state != COPY_SILENT || !has_seqno(p, seqno))
			continue;
		p->state = COPY_FOUND;
		if (p == &s->copy_probes[PROBE_FOR_DUPLICATE])
			duplicate_name_found(s);
		else
			earlier_run_taken(s, &p->at);
	}
}

void
copy_probe_nack(struct swim *s, uint32_t seqno)
{
	struct copy_probe *p;

	for (p = s->copy_probes; p < s->copy_probes + COPY_PROBES; p++)
		p->nacked |= helper_bit(p, seqno);
}

void
swim_copy_probe_start(struct swim *s, int64_t now, const struct ipport *at,
    bool is_direct)
{
	struct copy_probe *p = &s->copy_probes[PROBE_FOR_CLONE];

	swim_set_now(s, now);
	earlier_run_forget_taken(s, at);
	copy_probe_start(s, p, at);
	if (is_direct)
		copy_probe_ping(s, p, false);
}

void
swim_copy_probe_repeat(struct swim *s, int64_t now)
{
	swim_set_now(s, now);
	copy_probe_ping(s, &s->copy_probes[PROBE_FOR_CLONE], false);
}

void
swim_copy_probe_ask(struct swim *s, unsigned helper, const struct ipport *via,
    bool by_tcp_too)
{
	struct copy_probe *p = &s->copy_probes[PROBE_FOR_CLONE];
	struct member own_name = *s->self;

	copy_probe_ask(s, p, helper, via);
	own_name.at = *via;
	if (by_tcp_too)
		stream_ping(s, &own_name, p->seqno + helper);
}

bool
swim_copy_has_answered(const struct swim *s, const struct ipport *at)
{
	const struct copy_probe *p = &s->copy_probes[PROBE_FOR_CLONE];

	return p->state == COPY_FOUND && ipport_cmp(&p->at, at) == 0;
}

bool
swim_copy_helpers_are_done(const struct swim *s)
{
	const struct copy_probe *p = &s->copy_probes[PROBE_FOR_CLONE];

	return p->nacked == p->asked;
}
