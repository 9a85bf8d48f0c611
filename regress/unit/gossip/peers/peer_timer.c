/* The peers' timers against a list, and the pace of their counters. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "wesher/gossip/peers/peers_int.h"

#define PEERS 50

static void
the_earliest_comes_first(void **state)
{
	struct peer_timers t = {0};
	struct peer *p[PEERS], *taken;
	int64_t at[PEERS], first, when;
	unsigned seed = 1, step, i;

	(void)state;
	for (i = 0; i < PEERS; i++) {
		p[i] = calloc(1, sizeof(*p[i]));
		p[i]->rx = i;
		at[i] = NEVER;
	}
	for (step = 0; step < 100000; step++) {
		i = (unsigned)rand_r(&seed) % PEERS;
		when = rand_r(&seed) % 1000;
		at[i] = step % 5 == 0 ? NEVER : earlier(at[i], when);
		if (at[i] == NEVER)
			peer_timer_stop(&t, p[i]);
		else
			peer_timer_set(&t, p[i], when);
		for (i = 0, first = NEVER; i < PEERS; i++)
			first = earlier(first, at[i]);
		assert_int_equal(peer_timers_first(&t), first);
		taken = peer_timers_take(&t, when / 2);
		assert_int_equal(taken != NULL, first <= when / 2);
		if (taken != NULL) {
			assert_int_equal(at[taken->rx], first);
			at[taken->rx] = NEVER;
		}
	}
	for (i = 0; i < PEERS; i++)
		free(p[i]);
}

static void
equal_times_expire_in_the_order_set(void **state)
{
	struct peer_timers t = {0};
	struct peer *p[PEERS];
	unsigned i;

	(void)state;
	for (i = 0; i < PEERS; i++)
		p[i] = calloc(1, sizeof(*p[i]));
	/* Steps of 7 visit all peers, but not in the order of allocation. */
	for (i = 0; i < PEERS; i++)
		peer_timer_set(&t, p[i * 7 % PEERS], 5);
	peer_timer_set(&t, p[0], 5); /* it keeps its place */
	assert_int_equal(t.n, PEERS);
	for (i = 0; i < PEERS; i++)
		assert_ptr_equal(peer_timers_take(&t, 5), p[i * 7 % PEERS]);
	assert_int_equal(t.n, 0);
	for (i = 0; i < PEERS; i++)
		free(p[i]);
}

static uint32_t
on_stats(void *asked)
{
	return ++*(uint32_t *)asked;
}

/* Requests in a minute, if some peer needs new counters every 250 ms. */
static uint32_t
requests_with(unsigned n)
{
	static const struct peers_ops ops = {.stats = on_stats};
	uint32_t asked = 0;
	struct peers ps = {.n = n, .cfg = {.ops = &ops, .arg = &asked}};

	peer_requests_init(&ps.req);
	for (; ps.now < 60 * US_PER_S; ps.now += US_PER_S / 4) {
		assert_false(peer_stats_fresh(&ps, ps.now));
		assert_in_range(peer_stats_due(&ps) - ps.now, 1, 4 * US_PER_S);
		ps.req.stats_done_at = ps.now;
	}
	return asked;
}

static void
many_counters_are_read_less_often(void **state)
{
	(void)state;
	assert_int_equal(requests_with(500), 240);
	assert_int_equal(requests_with(1000), 60);
	assert_int_equal(requests_with(MAX_PEERS), 15);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(the_earliest_comes_first),
	    cmocka_unit_test(equal_times_expire_in_the_order_set),
	    cmocka_unit_test(many_counters_are_read_less_often),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
