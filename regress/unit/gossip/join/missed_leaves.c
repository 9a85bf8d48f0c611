/* What a host lists about the members that went away while it was stopped or offline. */
#include "regress/sim/admin.h"
#include "regress/unit/rig/admission.h"

static void
restart(unsigned i)
{
	crash_member(c, i);
	start_member(c, i);
	run_for(c, 90 * SEC);
}

static int
setup_whole(void **state)
{
	unsigned i;

	(void)state;
	make_hosts(1, 0);
	for (i = 0; i < HOSTS; i++)
		conf_of(i)->forget_after = 86400;
	admit_members();
	run_for(c, 90 * SEC);
	return 0;
}

static int
setup_left(void **state)
{
	setup_whole(state);
	self_save(&mesh_of(DB)->self, SAVE_NOW);
	crash_member(c, DB);
	leave(c, APP);
	run_for(c, 600 * SEC);
	return 0;
}

static unsigned
failed_at_db(void)
{
	unsigned by_state[MEMBER_LEFT + 1] = {0};

	(void)absent_count(&mesh_of(DB)->join, by_state);
	return by_state[MEMBER_DEAD];
}

static void
a_member_that_left_is_not_listed(void **state)
{
	(void)state;
	restart(ADMIN);
	start_member(c, DB);
	run_for(c, 90 * SEC);
	assert_int_equal(failed_at_db(), 0);
	restart(DB);
	assert_int_equal(failed_at_db(), 0);
}

static void
a_member_that_returned_and_failed_is_listed(void **state)
{
	(void)state;
	start_member(c, APP);
	run_for(c, 30 * SEC);
	host_power_off(c, APP);
	run_for(c, 600 * SEC);
	start_member(c, DB);
	run_for(c, 90 * SEC);
	assert_int_equal(failed_at_db(), 1);
}

static bool
lists_app_as_failed(unsigned i)
{
	const struct join *j = &mesh_of(i)->join;
	const struct member *mb = member_find(swim_members(j->self->swim),
	    names[APP], strlen(names[APP]));
	struct absent_member a = {0};

	while (absent_next(j, &a))
		if (a.state == MEMBER_DEAD &&
		    strcmp(a.node->name, names[APP]) == 0)
			return true;
	return mb != NULL && mb->state == MEMBER_DEAD;
}

static void
leave_during_sleep(void)
{
	set_partition(c, DB, DB + 1, 1);
	pause_member(c, DB);
	leave(c, APP);
	run_for(c, 600 * SEC);
}

static void
wake_db(void)
{
	heal(c);
	wake_member(c, DB);
}

static void
a_leave_during_sleep_is_no_failure(void **state)
{
	unsigned i;

	(void)state;
	leave_during_sleep();
	wake_db();
	run_for(c, 180 * SEC);
	for (i = 0; i < 600; i++) {
		run_for(c, SEC);
		assert_false(lists_app_as_failed(DB));
		assert_false(lists_app_as_failed(ADMIN));
	}
}

static void
a_newer_member_asks_about_the_leave(void **state)
{
	(void)state;
	leave_during_sleep();
	assert_true(host_invite(c, ADMIN, WEB));
	run_for(c, 90 * SEC);
	wake_db();
	run_for(c, 300 * SEC);
	assert_false(lists_app_as_failed(WEB));
}

static void
a_leave_during_an_outage_is_no_failure(void **state)
{
	(void)state;
	set_partition(c, DB, DB + 1, 1);
	run_for(c, 300 * SEC);
	leave(c, APP);
	run_for(c, 600 * SEC);
	assert_true(lists_app_as_failed(DB));
	heal(c);
	run_for(c, 120 * SEC);
	assert_false(lists_app_as_failed(DB));
}

static void
a_failure_after_a_return_is_listed(void **state)
{
	(void)state;
	leave_during_sleep();
	start_member(c, APP);
	run_for(c, 30 * SEC);
	wake_db();
	host_power_off(c, APP);
	run_for(c, 600 * SEC);
	assert_true(lists_app_as_failed(DB));
	assert_true(lists_app_as_failed(ADMIN));
}

/* DB has not heard of the return, and is asked by a host that has only just woken. */
static void
an_outdated_leave_does_not_hide_a_failure(void **state)
{
	const struct join *j = &mesh_of(ADMIN)->join;

	(void)state;
	leave(c, APP);
	run_for(c, 20 * SEC);
	set_partition(c, DB, DB + 1, 1);
	start_member(c, APP);
	run_for(c, 10 * SEC);
	mesh_woke(mesh_of(ADMIN), j->self->now, 600 * SEC);
	run_for(c, 12 * SEC);
	host_power_off(c, APP);
	heal(c);
	run_for(c, 600 * SEC);
	assert_true(lists_app_as_failed(ADMIN));
}

static void
a_message_with_a_wrong_count_is_refused(void **state)
{
	struct leaves_message m = {.n = LEAVES_NAMES_MAX};
	uint8_t b[LEAVES_MESSAGE_MAX + sizeof(struct fingerprint)] = {0};
	const size_t len = leaves_message_put(&m, b);

	(void)state;
	assert_true(leaves_message_get(b, len, &m));
	assert_false(leaves_message_get(b, len - 1, &m));
	b[USER_HEADER_LEN + 1]++;
	assert_false(leaves_message_get(b, sizeof(b), &m));
}

int
main(void)
{
#define T(f) cmocka_unit_test_setup_teardown(f, setup_left, teardown)
#define W(f) cmocka_unit_test_setup_teardown(f, setup_whole, teardown)
	const struct CMUnitTest tests[] = {
	    T(a_member_that_left_is_not_listed),
	    T(a_member_that_returned_and_failed_is_listed),
	    W(a_leave_during_sleep_is_no_failure),
	    W(a_newer_member_asks_about_the_leave),
	    W(a_leave_during_an_outage_is_no_failure),
	    W(a_failure_after_a_return_is_listed),
	    W(an_outdated_leave_does_not_hide_a_failure),
	    cmocka_unit_test(a_message_with_a_wrong_count_is_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
