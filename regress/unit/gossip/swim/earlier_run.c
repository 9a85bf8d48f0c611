/*
 * Members list this host's name at a different address
 * (wesher/gossip/swim/earlier_run.c). This host sends the leave of that entry only if it
 * is its own.
 */
#include "regress/unit/rig/each.h"

#define OLD   "10.0.0.2"
#define LOCAL "10.0.0.3" /* a second address of this host */

static struct ipport seed, old;

/* In these tests the metadata are the WireGuard key. */
static bool
same_key(void *arg, const struct member *m, const struct slice *meta)
{
	(void)arg;
	return merge_same_meta(m, meta);
}

static bool
is_local(void *arg, const struct ipaddr *a)
{
	const struct ipport local = ip(LOCAL, PORT);

	(void)arg;
	return ipaddr_eq(a, &local.ip);
}

static int
setup(void **state)
{
	static struct swim_ops with;

	(void)state;
	with = rig_ops;
	with.same_key = same_key;
	with.is_local = is_local;
	r = rig_start(&swim_wan, &with, "10.0.0.1", "Xme", 100);
	seed = ip("10.1.0.1", PORT);
	old = ip(OLD, PORT);
	return 0;
}

/* Join a member that has this entry with the name of this host. */
static void
join(const char *addr, uint32_t inc, const char *key)
{
	struct state_buf b = {0};

	rig_clear(r);
	swim_join(r->s, r->now, &seed, 0);
	state_add(&b, "me", addr, inc, MSG_S_ALIVE, key);
	state_add(&b, "seed", "10.1.0.1", 3, MSG_S_ALIVE, "X");
	rig_answer(r, 0, &b);
	assert_false(r->join.ok);
	assert_int_equal(r->join.former, !r->join.refused_name);
}

static void
assert_leave(uint32_t inc)
{
	assert_int_equal(rig_count_to(r, MSG_DEAD, &seed), 1);
	assert_int_equal(accuse_in(rig_msg(r, MSG_DEAD, 0)).incarnation, inc);
	assert_true(inc < swim_incarnation(r->s));
	assert_int_equal(rig_evs(r, SWIM_EV_SELF_CONFLICT), 0);
}

static void
assert_refused_for_good(uint32_t inc)
{
	unsigned i;

	for (i = 0; i < 3; i++) {
		join(OLD, inc, "Xme");
		assert_true(r->join.refused_name);
		rig_run(r, FORMER_ADDR_TTL);
		assert_int_equal(r->nmsgs, 0);
	}
}

static void
a_silent_address_is_left(void **state)
{
	(void)state;
	join(OLD, 50, "Xme");
	assert_true(r->join.former);
	assert_int_equal(rig_count_to(r, MSG_PING, &old), 1);
	assert_int_equal(r->streams[1].kind, SWIM_STREAM_PING);
	rig_run(r, swim_wan.probe_timeout - 1);
	assert_int_equal(rig_count(r, MSG_DEAD), 0);
	rig_run(r, 1);
	assert_leave(50);
}

/* Go wesher has a new key at each start. */
static void
a_probe_that_comes_back_ends_the_wait(void **state)
{
	struct rig_msg ping;
	uint8_t msg[MESSAGE_MAX] = {MSG_PING};

	(void)state;
	join(LOCAL, 50, "Go");
	ping = *rig_msg(r, MSG_PING, 0);
	memcpy(msg + 1, ping.body, ping.len);
	feed(r, &ping.to, msg, (ssize_t)ping.len + 1);
	assert_int_equal(rig_count(r, MSG_ACK), 0);
	rig_run(r, 0);
	assert_leave(50);
}

static void
the_clock_was_set_back(void **state)
{
	(void)state;
	join(OLD, 90000, "Xme");
	rig_run(r, swim_wan.probe_timeout);
	assert_leave(90000);
}

static void
a_namesake_sends_nothing(void **state)
{
	(void)state;
	join(OLD, 50, "Xother");
	assert_true(r->join.refused_name);
	rig_run(r, 60 * SEC);
	assert_int_equal(r->nmsgs, 0);
}

static void
a_clone_gives_way_to_an_answer(void **state)
{
	(void)state;
	join(OLD, 50, "Xme");
	feed_ack(r, &old, ping_of(rig_msg(r, MSG_PING, 0), NULL));
	assert_int_equal(rig_evs(r, SWIM_EV_SELF_CONFLICT), 1);
	assert_refused_for_good(50);
}

/* The original is out of the clone's reach, but the members ask it. */
static void
a_clone_gives_way_to_refutations(void **state)
{
	(void)state;
	join(OLD, 50, "Xme");
	rig_run(r, 5 * SEC);
	join(OLD, 51, "Xme");
	assert_leave(51);
	rig_run(r, 5 * SEC);
	join(OLD, 52, "Xme");
	assert_int_equal(rig_count(r, MSG_DEAD), 0);
	assert_int_equal(rig_evs(r, SWIM_EV_SELF_CONFLICT), 1);
	assert_refused_for_good(52);
}

static void
claim(const char *name, const char *addr, uint32_t inc, const char *key)
{
	const struct ipport at = ip(addr, PORT);
	const struct msg_alive a = alive_of(name, &at, inc, key);

	feed_alive_w(r, &seed, &a);
}

static void
the_original_reports_a_clone(void **state)
{
	(void)state;
	claim("me", OLD, 5000, "Xme");
	assert_int_equal(rig_evs(r, SWIM_EV_SELF_CONFLICT), 1);
	rig_run(r, 60 * SEC);
	assert_int_equal(r->nmsgs, 0);
	assert_int_equal(swim_incarnation(r->s), 100);
}

static void
invented_entries_cause_few_probes(void **state)
{
	char addr[24];
	unsigned i;

	(void)state;
	for (i = 0; i < 200; i++) {
		snprintf(addr, sizeof(addr), "10.7.0.%u", i + 1);
		claim("me", addr, 50, "Xme");
		rig_run(r, SEC);
	}
	assert_int_equal(rig_count(r, MSG_PING), EARLIER_PROBES_MAX);
	assert_int_equal(r->nstreams, EARLIER_PROBES_MAX);
}

/* Two hosts have swapped their addresses. */
static void
a_member_at_the_address_of_this_host_may_move(void **state)
{
	(void)state;
	claim("m", "10.0.0.1", 5, "Xm");
	claim("n", "10.0.0.9", 5, "Xn");
	rig_clear(r);
	claim("m", OLD, 5, "Xm");
	claim("m", OLD, 6, "Xthief");
	claim("n", OLD, 6, "Xn");
	assert_int_equal(rig_evs(r, SWIM_EV_CONFLICT), 3);
	assert_null(member_find_addr(&r->s->t, &old));
	claim("m", OLD, 6, "Xm");
	assert_ptr_equal(member_find_addr(&r->s->t, &old), rig_member(r, "m"));
	assert_int_equal(rig_evs(r, SWIM_EV_UPDATE), 1);
}

#define TEST(t) cmocka_unit_test_setup_teardown(t, setup, teardown)

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    TEST(a_silent_address_is_left),
	    TEST(a_probe_that_comes_back_ends_the_wait),
	    TEST(the_clock_was_set_back),
	    TEST(a_namesake_sends_nothing),
	    TEST(a_clone_gives_way_to_an_answer),
	    TEST(a_clone_gives_way_to_refutations),
	    TEST(the_original_reports_a_clone),
	    TEST(invented_entries_cause_few_probes),
	    TEST(a_member_at_the_address_of_this_host_may_move),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
