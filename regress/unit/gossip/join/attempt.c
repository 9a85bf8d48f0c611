/* The steps of a join: which run side by side, and which does a host wait for? */
#include "regress/unit/rig/nat.h"

/* A new host has sent its dial-back request and its query for the members. */
static void
start_newcomer(void)
{
	w.newcomer = true;
	w.caps[2] = w.caps[3] = SEES;
	ask();
	assert_int_equal(w.streams, 1);
	assert_true(w.looking);
}

static bool
has_shown_itself(void)
{
	run_for(US_PER_S / 2, true);
	return w.streams > 0 && w.joining && !w.looking;
}

static void
test_a_newcomer_waits_for_the_test(void **state)
{
	(void)state;
	start_newcomer();
	join_answer(two, 2);
	assert_false(has_shown_itself());
	reach("192.0.2.1");
	assert_true(has_shown_itself());
	assert_int_equal(w.streams, 2);
}

static void
test_a_newcomer_waits_for_the_query(void **state)
{
	(void)state;
	start_newcomer();
	tell(question(0), 0, "198.51.100.1");
	assert_false(has_shown_itself());
	join_answer(two, 2);
	assert_true(has_shown_itself());
	assert_true(is_behind_nat());
}

static void
assert_tries_again(void)
{
	assert_false(has_shown_itself());
	w.resolves = 0;
	run_for(30 * US_PER_S, true);
	assert_int_equal(w.resolves, 1);
	resolved("192.0.2.2");
	assert_int_equal(w.nquestions, 2);
}

static void
test_both_streams_fail(void **state)
{
	(void)state;
	start_newcomer();
	mesh_failed(w.mesh, w.now, question(0)->id, 0, "refused");
	mesh_failed(w.mesh, w.now, w.stream_id, 0, "refused");
	assert_tries_again();
}

static void
test_only_the_test_fails(void **state)
{
	(void)state;
	start_newcomer();
	mesh_failed(w.mesh, w.now, question(0)->id, 0, "reset");
	join_answer(two, 2);
	assert_tries_again();
}

static void
restart(enum saved_reach reach, uint32_t caps)
{
	w.caps[2] = SEES;
	w.caps[3] = caps;
	saved_run(reach, "192.168.1.1", "198.51.100.1");
	up_at("192.168.1.1", 0);
	resolve_both();
}

static void
test_an_open_host_returns_without_waiting(void **state)
{
	(void)state;
	restart(SAVED_REACH_OPEN, 0);
	assert_true(w.joining);
}

static void
test_a_host_behind_nat_returns_without_waiting(void **state)
{
	(void)state;
	restart(SAVED_REACH_BEHIND_NAT, SEES);
	assert_true(w.joining);
}

static void
test_a_host_without_a_saved_result_waits(void **state)
{
	(void)state;
	restart(SAVED_REACH_UNKNOWN, SEES);
	assert_false(has_shown_itself());
}

/* The older member would call it dead. */
static void
test_a_host_behind_nat_waits_if_it_knew_an_older_member(void **state)
{
	const struct sent *q;
	unsigned i;

	(void)state;
	restart(SAVED_REACH_BEHIND_NAT, 0);
	assert_false(has_shown_itself());
	for (i = 0; i < 2; i++)
		if ((q = question(i))->to.ip.b[3] == 3)
			tell_nothing(q);
		else
			tell(q, 0, "198.51.100.1");
	assert_true(has_shown_itself());
	assert_int_equal(w.streams, 1);
	assert_int_equal(w.to2, 1);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    TEST(test_a_newcomer_waits_for_the_test),
	    TEST(test_a_newcomer_waits_for_the_query),
	    TEST(test_both_streams_fail),
	    TEST(test_only_the_test_fails),
	    TEST(test_an_open_host_returns_without_waiting),
	    TEST(test_a_host_behind_nat_returns_without_waiting),
	    TEST(test_a_host_without_a_saved_result_waits),
	    TEST(test_a_host_behind_nat_waits_if_it_knew_an_older_member),
	};

	return cmocka_run_group_tests_name("attempt", tests, NULL, NULL);
}
