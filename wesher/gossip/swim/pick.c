/*
 * Random members, in the gossip process: to gossip with, to probe through, to
 * exchange states with.
 */
#include "wesher/gossip/swim/swim_int.h"

#define EXACT_PICK_MAX 64 /* larger tables are sampled, not scanned */

bool
pick_is_alive(const struct swim *s, const struct member *m)
{
	return m->state == MEMBER_ALIVE && !s->ops->is_on_demand(m);
}

bool
pick_is_heard(const struct swim *s, const struct member *m)
{
	return pick_is_alive(s, m) && m->heard && m->misses == 0;
}

/* Reservoir sampling over the whole of a small table. */
static unsigned
pick_exact(struct swim *s, unsigned k,
    bool (*want)(const struct swim *, const struct member *),
    const struct member *except, struct member **out)
{
	unsigned i, j, seen = 0;

	for (i = 0; i < s->t.n; i++) {
		struct member *m = s->t.list[i];

		if (m->is_self || m == except || !want(s, m))
			continue;
		if (seen++ < k)
			out[seen - 1] = m;
		else if ((j = swim_random(s, seen)) < k)
			out[j] = m;
	}
	return seen < k ? seen : k;
}

unsigned
pick_members(struct swim *s, unsigned k,
    bool (*want)(const struct swim *, const struct member *),
    const struct member *except, struct member **out)
{
	unsigned i, n = 0, tries;

	if (k == 0)
		return 0;
	if (s->t.n <= EXACT_PICK_MAX)
		return pick_exact(s, k, want, except, out);
	for (tries = 3 * s->t.n; tries > 0 && n < k; tries--) {
		struct member *m = s->t.list[swim_random(s, s->t.n)];

		if (m->is_self || m == except || !want(s, m))
			continue;
		for (i = 0; i < n && out[i] != m; i++)
			;
		if (i == n)
			out[n++] = m;
	}
	return n;
}

static bool
is_public_and_heard(const struct swim *s, const struct member *m)
{
	return pick_is_heard(s, m) && !m->tunnel_only;
}

/*
 * Prefer publicly reachable members, because tunnel-only members often cannot
 * reach each other.
 */
unsigned
pick_alive(struct swim *s, unsigned k, const struct member *except,
    struct member **out)
{
	unsigned n = pick_members(s, k, is_public_and_heard, except, out);

	if (n == 0)
		n = pick_members(s, k, pick_is_heard, except, out);
	return n > 0 ? n : pick_members(s, 1, pick_is_alive, except, out);
}
