/* NAMESAKE starts with a copy of WEB's disk, in a mesh that requires admission. */
#include "regress/sim/admin.h"
#include "regress/unit/rig/admission.h"

static int
setup_web(void **state)
{
	setup(state);
	joins_by_ticket(WEB);
	run_for(c, 30 * SEC);
	return 0;
}

static void
start_clone(void)
{
	const struct host *web = cluster_node(c, WEB)->host;
	struct host *copy = cluster_node(c, NAMESAKE)->host;

	assert_non_null(copy->text = strndup(web->text, web->textlen));
	copy->textlen = web->textlen;
	copy->conf.invitation = web->conf.invitation;
	memcpy(copy->pubkey, web->pubkey, WG_KEY_LEN);
	start_member(c, NAMESAKE);
}

static void
assert_listed_at(unsigned host)
{
	unsigned i;

	for (i = 0; i < MEMBERS; i++)
		assert_int_equal(ipport_cmp(&member_at(i, WEB)->at,
				     &cluster_node(c, host)->addr),
		    0);
}

static void
a_clone_waits_while_its_original_runs(void **state)
{
	(void)state;
	start_clone();
	run_for(c, 280 * SEC);
	assert_listed_at(WEB);
	assert_contains(warnings[NAMESAKE], "uses the same name");
	crash_member(c, NAMESAKE);
	start_member(c, NAMESAKE);
	run_for(c, 30 * SEC);
	assert_listed_at(WEB);
	host_power_off(c, WEB);
	run_for(c, 20 * SEC);
	assert_listed_at(WEB);
	run_for(c, 90 * SEC);
	assert_listed_at(NAMESAKE);
	assert_null(name_conflict_find(&mesh_of(NAMESAKE)->join, NULL));
}

static void
a_forgotten_clone_does_not_take_over(void **state)
{
	(void)state;
	start_clone();
	run_for(c, 320 * SEC);
	assert_contains(problem_of(NAMESAKE, PROBLEM_GAVE_UP), "restarted");
	host_power_off(c, WEB);
	run_for(c, 600 * SEC);
	start_member(c, WEB);
	run_for(c, 30 * SEC);
	assert_listed_at(WEB);
	host_power_off(c, WEB);
	crash_member(c, NAMESAKE);
	start_member(c, NAMESAKE);
	run_for(c, 30 * SEC);
	assert_listed_at(NAMESAKE);
}

static void
a_host_that_has_moved_is_back_promptly(void **state)
{
	(void)state;
	host_power_off(c, WEB);
	host_move(c, WEB);
	start_member(c, WEB);
	run_for(c, 3 * SEC / 2);
	assert_listed_at(WEB);
}

int
main(void)
{
#define T(f) cmocka_unit_test_setup_teardown(f, setup_web, teardown)
	const struct CMUnitTest tests[] = {
	    T(a_clone_waits_while_its_original_runs),
	    T(a_forgotten_clone_does_not_take_over),
	    T(a_host_that_has_moved_is_back_promptly),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
