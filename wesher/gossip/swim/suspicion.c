/*
 * Suspicions, in the gossip process: Lifeguard's time-out that shrinks as
 * independent accusers confirm. Accusers may lie: the caller admits only known
 * members, and each counts once.
 */
#include <math.h>
#include <stdlib.h>

#include "wesher/gossip/swim/swim_int.h"

static int
suspicion_cmp(const struct suspicion *a, const struct suspicion *b)
{
	if (a->deadline != b->deadline)
		return a->deadline < b->deadline ? -1 : 1;
	return a->id < b->id ? -1 : a->id > b->id;
}

RB_PROTOTYPE(suspicion_tree, suspicion, entry, suspicion_cmp);
RB_GENERATE(suspicion_tree, suspicion, entry, suspicion_cmp);

static void
insert_suspicion(struct suspicions *s, struct suspicion *sp)
{
	RB_INSERT(suspicion_tree, &s->tree, sp);
	if (s->first == NULL || suspicion_cmp(sp, s->first) < 0)
		s->first = sp;
}

static void
remove_suspicion(struct suspicions *s, struct suspicion *sp)
{
	if (s->first == sp)
		s->first = RB_NEXT(suspicion_tree, &s->tree, sp);
	RB_REMOVE(suspicion_tree, &s->tree, sp);
}

int64_t
suspect_min(unsigned mult, unsigned n, int64_t interval)
{
	double scale = n > 10 ? log10(n) : 1.0;

	return (int64_t)(mult * scale * (double)interval);
}

int64_t
suspect_timeout(unsigned c, unsigned k, int64_t min, int64_t max)
{
	double frac;
	int64_t t;

	if (c >= k)
		return min;
	frac = log(c + 1.0) / log(k + 1.0);
	t = max - (int64_t)(frac * (double)(max - min));
	return t < min ? min : t;
}

int
suspect_start(struct suspicions *s, struct member *m, uint64_t from, unsigned k,
    int64_t min, int64_t max, int64_t now)
{
	struct suspicion *sp;

	sp = calloc(1, sizeof(*sp) + (k + 1) * sizeof(sp->from[0]));
	if (sp == NULL)
		return -1;
	/* An earlier suspicion ends only here, so that a suspect always has one. */
	suspect_stop(s, m);
	sp->id = s->next_id++;
	sp->m = m;
	sp->start = now;
	sp->min = min;
	sp->max = max;
	sp->k = k;
	sp->from[0] = from;
	sp->deadline = now + suspect_timeout(0, k, min, max);
	insert_suspicion(s, sp);
	s->n++;
	m->suspicion = sp;
	return 0;
}

bool
suspect_confirm(struct suspicions *s, struct suspicion *sp, uint64_t from)
{
	unsigned i;

	if (sp->c >= sp->k)
		return false;
	for (i = 0; i <= sp->c; i++)
		if (sp->from[i] == from)
			return false;
	sp->from[++sp->c] = from;
	remove_suspicion(s, sp);
	sp->deadline = sp->start +
		       suspect_timeout(sp->c, sp->k, sp->min, sp->max);
	insert_suspicion(s, sp);
	return true;
}

void
suspect_shorten(struct suspicions *s, struct suspicion *sp)
{
	remove_suspicion(s, sp);
	sp->max = sp->min;
	sp->deadline = sp->start + sp->min;
	insert_suspicion(s, sp);
}

void
suspect_extend(struct suspicions *s, struct suspicion *sp, int64_t until)
{
	remove_suspicion(s, sp);
	sp->is_extended = true;
	sp->deadline = until;
	sp->min = sp->max = until - sp->start;
	insert_suspicion(s, sp);
}

void
suspect_stop(struct suspicions *s, struct member *m)
{
	struct suspicion *sp = m->suspicion;

	if (sp == NULL)
		return;
	m->suspicion = NULL;
	remove_suspicion(s, sp);
	s->n--;
	free(sp);
}

int64_t
suspect_deadline(const struct suspicions *s)
{
	const struct suspicion *sp = s->first;

	return sp == NULL ? INT64_MAX : sp->deadline;
}

struct member *
suspect_due(const struct suspicions *s, int64_t now)
{
	return suspect_deadline(s) <= now ? s->first->m : NULL;
}

void
suspect_free(struct suspicions *s)
{
	while (s->n > 0)
		suspect_stop(s, s->first->m);
}
