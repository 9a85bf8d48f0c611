/* Time-outs of suspicions, confirmations, the heap, and the health score. */
#include "regress/unit/rig/swim.h"

static void
minimum_by_size(void **state)
{
	(void)state;
	/* mult * max(1, log10 n) * interval */
	assert_int_equal(suspect_min(6, 3, 5 * SEC), 30 * SEC);
	assert_int_equal(suspect_min(6, 10, 5 * SEC), 30 * SEC);
	assert_int_equal(suspect_min(6, 100, 5 * SEC), 60 * SEC);
	assert_int_equal(suspect_min(4, 1000, SEC), 12 * SEC);
}

static void
timeout_by_confirmations(void **state)
{
	(void)state;
	assert_int_equal(suspect_timeout(0, 4, 30, 180), 180);
	/* 180 - 150 * log(2) / log(5) = 115.4, log(3): 77.6, log(4): 50.8 */
	assert_in_range(suspect_timeout(1, 4, 30, 180), 115, 116);
	assert_in_range(suspect_timeout(2, 4, 30, 180), 77, 78);
	assert_in_range(suspect_timeout(3, 4, 30, 180), 50, 51);
	assert_int_equal(suspect_timeout(4, 4, 30, 180), 30);
	assert_int_equal(suspect_timeout(0, 0, 30, 180), 30);
}

static void
an_accuser_counts_once(void **state)
{
	struct suspicions h = {0};
	struct member m = {0};

	(void)state;
	assert_int_equal(suspect_start(&h, &m, 1, 2, 30, 180, 1000), 0);
	assert_int_equal(suspect_deadline(&h), 1180);
	assert_false(suspect_confirm(&h, m.suspicion, 1));
	assert_true(suspect_confirm(&h, m.suspicion, 2));
	assert_false(suspect_confirm(&h, m.suspicion, 2));
	assert_int_not_equal(suspect_deadline(&h), 1180);
	assert_true(suspect_confirm(&h, m.suspicion, 3));
	assert_int_equal(suspect_deadline(&h), 1030);
	/* k confirmations are enough: further ones are not passed on. */
	assert_false(suspect_confirm(&h, m.suspicion, 4));
	suspect_free(&h);
	assert_null(m.suspicion);
}

/* Compare with a simple search, over random numbers. */
static void
the_heap_agrees_with_a_search(void **state)
{
	struct suspicions h = {0};
	static struct member m[64];
	uint32_t x = 1;
	unsigned i, k, step;

	(void)state;
	memset(m, 0, sizeof(m));
	for (step = 0; step < 20000; step++) {
		int64_t first = INT64_MAX;

		x = x * 1664525u + 1013904223u;
		i = x >> 26;
		if (m[i].suspicion != NULL)
			suspect_stop(&h, &m[i]);
		else
			assert_int_equal(suspect_start(&h, &m[i], 0, 0,
					     (x >> 8) % 1000, 5000, step),
			    0);
		for (k = 0; k < 64; k++)
			if (m[k].suspicion != NULL &&
			    m[k].suspicion->deadline < first)
				first = m[k].suspicion->deadline;
		assert_true(suspect_deadline(&h) == first);
	}
	suspect_free(&h);
}

static void
health_stays_in_range(void **state)
{
	struct aware a = {.max = 8}, off = {0};

	(void)state;
	health_adjust(&a, -1);
	assert_int_equal(a.score, 0);
	health_adjust(&a, 3);
	assert_int_equal(health_scale_interval(&a, 5), 20);
	health_adjust(&a, 100);
	assert_int_equal(a.score, 7);
	assert_int_equal(health_scale_interval(&a, 5), 40);
	health_adjust(&off, 5);
	assert_int_equal(off.score, 0);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(minimum_by_size),
	    cmocka_unit_test(timeout_by_confirmations),
	    cmocka_unit_test(an_accuser_counts_once),
	    cmocka_unit_test(the_heap_agrees_with_a_search),
	    cmocka_unit_test(health_stays_in_range),
	};

	return cmocka_run_group_tests_name("suspect", tests, NULL, NULL);
}
