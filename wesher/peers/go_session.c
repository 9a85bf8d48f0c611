/*
 * Sessions with Go members, in the gossip process. Go wesher replaces all its
 * peers shortly after any change of the membership, which ends the sessions at
 * its end only. So after each change this host sends into these tunnels, and
 * resets those that do not answer.
 */
#include "wesher/peers/peers_int.h"

#define ANSWER_TIMEOUT_MIN (250 * US_PER_MS)
/* The tunnels are checked for this long after a change of the membership. */
#define CHECK_DURATION (4 * US_PER_S)

/* How long an answer from the member may take. */
static int64_t
answer_timeout(const struct peer *p)
{
	int64_t rtt = member_rtt(p->m);

	if (rtt == -1 || 4 * rtt > ANSWER_TIMEOUT)
		return ANSWER_TIMEOUT;
	return 4 * rtt > ANSWER_TIMEOUT_MIN ? 4 * rtt : ANSWER_TIMEOUT_MIN;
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
		p->hs.check_until = now + CHECK_DURATION;
		if (p->hs.check_at != NEVER)
			continue;
		p->hs.checking = false;
		p->hs.check_due = now + answer_timeout(p);
		peer_schedule(ps, p, &p->hs.check_at, p->hs.check_due);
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
		h->check_at = h->check_due = ps->now + ANSWER_TIMEOUT;
		h->check_until = ps->now + CHECK_DURATION;
		return;
	}
	if (h->checking)
		handshake_reset_if_silent(ps, p);
	h->checking = ps->now < h->check_until;
	if (!h->checking)
		return;
	/* A peer that is reset gets its trigger from handshake.c. */
	h->rx = p->req.reset ? 0 : p->rx;
	if (!p->req.reset)
		handshake_trigger(ps, p);
	h->check_at = h->check_due = ps->now + answer_timeout(p);
}
