/*
 * The timers of the peers, in the gossip process. A tick visits only the peers
 * that are due, however large the mesh is. Timers with equal times expire in
 * the order in which they were set, so that a simulation can be repeated
 * exactly.
 */
#include "wesher/peers/peers_int.h"

static int
timer_cmp(const struct peer *pa, const struct peer *pb)
{
	const struct peer_timer *a = &pa->timer, *b = &pb->timer;

	if (a->at != b->at)
		return a->at < b->at ? -1 : 1;
	return a->serial < b->serial ? -1 : a->serial > b->serial;
}

RB_PROTOTYPE(timer_tree, peer, timer.entry, timer_cmp)
RB_GENERATE(timer_tree, peer, timer.entry, timer_cmp)

void
peer_timer_set(struct peer_timers *t, struct peer *p, int64_t at)
{
	if (at >= (p->timer.serial == 0 ? NEVER : p->timer.at))
		return;
	peer_timer_stop(t, p);
	p->timer.at = at;
	p->timer.serial = ++t->last_serial;
	RB_INSERT(timer_tree, &t->tree, p);
	t->n++;
}

void
peer_timer_stop(struct peer_timers *t, struct peer *p)
{
	if (p->timer.serial == 0)
		return;
	RB_REMOVE(timer_tree, &t->tree, p);
	p->timer.serial = 0;
	t->n--;
}

int64_t
peer_timers_first(const struct peer_timers *t)
{
	struct timer_tree tree = t->tree; /* RB_MIN takes no const head */
	const struct peer *p = RB_MIN(timer_tree, &tree);

	return p == NULL ? NEVER : p->timer.at;
}

struct peer *
peer_timers_take(struct peer_timers *t, int64_t now)
{
	struct peer *p = RB_MIN(timer_tree, &t->tree);

	if (p == NULL || p->timer.at > now)
		return NULL;
	peer_timer_stop(t, p);
	return p;
}
