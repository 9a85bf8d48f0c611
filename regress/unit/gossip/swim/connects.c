/*
 * The sandbox blocks streams to some members' port. They are probed by packets
 * only, and push/pulls go to the others.
 */
#include "regress/unit/rig/each.h"

#define OTHER_PORT 7950

static bool
connects(void *arg, const struct ipport *to)
{
	assert_ptr_equal(arg, r);
	return to->port == PORT;
}

static int
setup(void **state)
{
	(void)state;
	r = rig_new();
	r->s->connects = connects;
	return 0;
}

/* Add n members o1.. at 10.9.0.y with the other port. */
static void
others(unsigned n)
{
	struct ipport from = ip("192.0.2.9", 1234), at;
	char name[16], addr[24];
	struct msg_alive w;
	unsigned i;

	for (i = 1; i <= n; i++) {
		snprintf(name, sizeof(name), "o%u", i);
		snprintf(addr, sizeof(addr), "10.9.0.%u", i);
		at = ip(addr, OTHER_PORT);
		w = alive_of(name, &at, 1, "X");
		feed_alive_w(r, &from, &w);
	}
	rig_clear(r);
}

static unsigned
streams_to(uint16_t port)
{
	unsigned i, n = 0;

	for (i = 0; i < r->nstreams; i++)
		n += r->streams[i].to.port == port;
	return n;
}

/* In the same hour without the sandbox there are such streams, so this test can
 * fail. */
static void
run_an_hour(void)
{
	unsigned i;

	for (i = 0; i < 60; i++) {
		rig_run(r, 60 * SEC);
		r->nmsgs = r->nevents = 0;
	}
}

static void
blocked_members_are_probed_by_packets_only(void **state)
{
	const struct rig_msg *m;
	struct msg_indirect w;
	unsigned i;

	(void)state;
	rig_populate(r, 3);
	others(1);
	for (i = 0; i < 600 && rig_msg(r, MSG_INDIRECT_PING, i) == NULL; i++)
		rig_run(r, SEC);
	rig_run(r, 20 * SEC);
	for (i = 0; (m = rig_msg(r, MSG_INDIRECT_PING, i)) != NULL; i++) {
		assert_int_equal(msg_get_indirect(m->body, m->len, &w), 0);
		if (w.port == OTHER_PORT)
			break;
	}
	assert_non_null(m);
	assert_true(streams_to(PORT) > 0);
	assert_int_equal(streams_to(OTHER_PORT), 0);
}

static void
exchanges_go_to_reachable_members(void **state)
{
	(void)state;
	r->s->prof = &swim_wan;
	rig_populate(r, 1);
	others(20);
	rig_member(r, "m1")->has_ext = true;
	pushpull_run(r->s);
	rig_clear(r);
	r->s->pushpull.next_at = r->now;
	pushpull_run(r->s);
	assert_int_equal(r->nstreams, 1);
	assert_int_equal(r->streams[0].to.port, PORT);
}

static void
without_reachable_members_there_is_no_exchange(void **state)
{
	struct ipport to = ip("10.9.0.1", OTHER_PORT);

	(void)state;
	others(3);
	run_an_hour();
	assert_int_equal(r->nstreams, 0);
	rig_exchange(r, &to);
	feed_add(r->s, &to, 0);
	run_an_hour();
	assert_int_equal(r->nstreams, 0);
	assert_int_equal(r->s->feeds.n, 0);
	r->s->connects = default_allowed;
	others(3);
	rig_exchange(r, &to);
	assert_int_equal(r->nstreams, 1);
}

/* The operator asked for this join, so it is tried, and the error is
 * reported. */
static void
a_join_is_tried(void **state)
{
	struct ipport to = ip("10.9.0.1", OTHER_PORT);

	(void)state;
	assert_int_not_equal(swim_join(r->s, r->now, &to, 0), 0);
	assert_int_equal(r->nstreams, 1);
}

int
main(void)
{
#define T(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
	const struct CMUnitTest tests[] = {
	    T(blocked_members_are_probed_by_packets_only),
	    T(exchanges_go_to_reachable_members),
	    T(without_reachable_members_there_is_no_exchange),
	    T(a_join_is_tried),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
