/*
 * Sessions with Go members, in the gossip process. Go wesher replaces all its peers
 * a moment after it hears of a change of the membership, which ends the sessions
 * on its side only. So this host tries these tunnels after each change.
 */
#include "wesher/peers/peers_int.h"

#define ANSWER_MIN  (250 * US_PER_MS)
#define CHECKED_FOR (4 * US_PER_S) /* after a change of the membership */

/* How long an answer from the member may take. */
static int64_t
answer_time(const struct peer *p)
{
	int64_t rtt = member_rtt(p->m);

	if (rtt == -1 || 4 * rtt > ANSWER_WAIT)
		return ANSWER_WAIT;
	return 4 * rtt > ANSWER_MIN ? 4 * rtt : ANSWER_MIN;
}

void
peers_members_changed(struct peers *ps, int64_t now)
{
	struct peer *p;

	ps->now = now;
	if (!ps->had_go)
		return;
	TAILQ_FOREACH (p, &ps->all, all) {
		if (!p->applied || !p->wanted || !p->have.is_go ||
		    p->hold.state == HOLD_ON)
			continue;
		p->hs.check_until = now + CHECKED_FOR;
		if (p->hs.check_at != NEVER)
			continue;
		p->hs.checking = false;
		p->hs.check_due = now + answer_time(p);
		peer_at(ps, p, &p->hs.check_at, p->hs.check_due);
	}
}

void
go_session_check(struct peers *ps, struct peer *p)
{
	struct handshake *h = &p->hs;

	h->check_at = NEVER;
	if (!p->applied)
		return;
	if (!peer_stats_fresh(ps, h->check_due)) {
		h->check_at = peer_stats_due(ps);
		return;
	}
	if (!h->checking && !p->m->answered && p->handshake == 0) {
		h->check_at = h->check_due = ps->now + ANSWER_WAIT;
		h->check_until = ps->now + CHECKED_FOR;
		return;
	}
	if (h->checking)
		handshake_reset_if_silent(ps, p);
	h->checking = ps->now < h->check_until;
	if (!h->checking)
		return;
	/* The peer that is added again gets a datagram, too. */
	h->rx = p->req.reset ? 0 : p->rx;
	if (!p->req.reset)
		handshake_trigger(ps, p);
	h->check_at = h->check_due = ps->now + answer_time(p);
}
