/*
 * The timers of the peers, in the gossip process. A tick costs as much as there
 * are peers due, however large the mesh is.
 */
#include <stdlib.h>

#include "wesher/peers/peers_int.h"

bool
peer_timers_reserve(struct peer_timers *t, unsigned n)
{
	const unsigned cap = n + n / 4 + 8;
	struct peer_timer *heap;

	if (n < t->cap)
		return true;
	if ((heap = reallocarray(t->heap, cap, sizeof(*heap))) == NULL)
		return false;
	t->heap = heap;
	t->cap = cap;
	return true;
}

static void
put(struct peer_timers *t, unsigned i, struct peer_timer e)
{
	t->heap[i] = e;
	e.p->timer = i;
}

/* Move the gap at i to where e belongs, and fill it. */
static void
sift(struct peer_timers *t, unsigned i, struct peer_timer e)
{
	unsigned child;

	for (; i > 1 && e.at < t->heap[i / 2].at; i /= 2)
		put(t, i, t->heap[i / 2]);
	for (; (child = 2 * i) <= t->n; i = child) {
		if (child < t->n && t->heap[child + 1].at < t->heap[child].at)
			child++;
		if (t->heap[child].at >= e.at)
			break;
		put(t, i, t->heap[child]);
	}
	put(t, i, e);
}

void
peer_timer_set(struct peer_timers *t, struct peer *p, int64_t at)
{
	if (at < (p->timer == 0 ? NEVER : t->heap[p->timer].at))
		sift(t, p->timer == 0 ? ++t->n : p->timer,
		    (struct peer_timer){at, p});
}

void
peer_timer_stop(struct peer_timers *t, struct peer *p)
{
	struct peer_timer last;

	if (p->timer == 0)
		return;
	last = t->heap[t->n--];
	if (last.p != p)
		sift(t, p->timer, last);
	p->timer = 0;
}

int64_t
peer_timers_first(const struct peer_timers *t)
{
	return t->n == 0 ? NEVER : t->heap[1].at;
}

struct peer *
peer_timers_take(struct peer_timers *t, int64_t now)
{
	struct peer *p;

	if (t->n == 0 || t->heap[1].at > now)
		return NULL;
	p = t->heap[1].p;
	peer_timer_stop(t, p);
	return p;
}
