/*
 * Claims to a member's name that have its WireGuard key: a clone is reported,
 * and a member that restarts at other addresses is not.
 */
#include "regress/unit/rig/mesh.h"

#define ADDR(last) ((const uint8_t[]){192, 0, 2, last})
#define HOME	   2 /* node2's first address ends in this byte */
#define NEIGHBOUR  3 /* and that of node3, which passes gossip on */

static void
start_mesh(void)
{
	up(0);
	alive(&two[0]);
	alive(&two[1]);
	answer(0);
	w.match = "hostname(1)";
}

/* The host at `from` says that node2, with its own key, is at `at`. */
static void
announce(uint8_t at, uint32_t inc, uint8_t from)
{
	uint8_t meta[META_MAX];

	say("node2", ADDR(at), inc, meta, node_meta(&two[0], meta), ADDR(from));
	answer(0);
}

/* node2 is running at HOME, and refutes the leave that a claim implies. */
static void
claim_and_refute(uint8_t at, uint32_t refuting_inc)
{
	announce(at, 1000, at);
	announce(HOME, refuting_inc, HOME);
}

static uint8_t
known_addr(void)
{
	struct mesh_view v;

	mesh_view(w.mesh, &v);
	return member_find(swim_members(v.swim), "node2", 5)->at.ip.b[3];
}

static void
test_clone(void **state)
{
	(void)state;
	start_mesh();
	claim_and_refute(20, 6);
	w.now += 9 * US_PER_S;
	claim_and_refute(20, 7);
	assert_int_equal(w.matches, 0);
	w.now += US_PER_S;
	claim_and_refute(20, 8);
	assert_int_equal(w.matches, 1);
}

/* Each of them repeats its join once a minute. */
static void
test_two_clones_in_turns(void **state)
{
	uint32_t i;

	(void)state;
	start_mesh();
	for (i = 0; i < 3; i++) {
		claim_and_refute(20 + i % 2, 6 + i);
		w.now += 30 * US_PER_S;
	}
	assert_int_equal(w.matches, 1);
}

static void
test_clone_that_started_earlier(void **state)
{
	(void)state;
	start_mesh();
	announce(20, 1, 20);
	w.now += 10 * US_PER_S;
	announce(20, 1, 20);
	assert_int_equal(w.matches, 1);
}

/* The member still has its old address, and announces each move from there, so
 * it moves without a leave. */
static void
test_restarts_without_a_leave(void **state)
{
	(void)state;
	start_mesh();
	announce(20, 10, 20);
	announce(HOME, 6, HOME);
	announce(20, 10, HOME);
	assert_int_equal(known_addr(), 20);
	announce(HOME, 20, 20);
	assert_int_equal(known_addr(), HOME);
	w.now += 15 * US_PER_S;
	announce(20, 30, 20);
	assert_int_equal(w.matches, 0);
}

/* A slow member still gossips where node2 was two moves ago. */
static void
test_outdated_gossip(void **state)
{
	(void)state;
	start_mesh();
	announce(20, 10, HOME);
	announce(21, 20, 20);
	assert_int_equal(known_addr(), 21);
	announce(HOME, 5, NEIGHBOUR);
	w.now += 15 * US_PER_S;
	announce(HOME, 5, NEIGHBOUR);
	assert_int_equal(w.matches, 0);
}

/* Each run elsewhere is over before its address is accepted. */
static void
test_short_runs_at_two_addresses(void **state)
{
	(void)state;
	start_mesh();
	claim_and_refute(20, 6);
	w.now += 15 * US_PER_S;
	claim_and_refute(21, 7);
	assert_int_equal(w.matches, 0);
}

static void
test_short_runs_minutes_apart(void **state)
{
	(void)state;
	start_mesh();
	claim_and_refute(20, 6);
	w.now += 300 * US_PER_S;
	claim_and_refute(20, 7);
	assert_int_equal(w.matches, 0);
}

/* The host was installed anew, and will get its name by itself. */
static void
test_successor_of_a_failed_member(void **state)
{
	uint8_t meta[META_MAX];

	(void)state;
	start_mesh();
	fails(&two[0]);
	w.match = "gets the name";
	say("node2", ADDR(20), 1, meta, node_meta(&two[1], meta), ADDR(20));
	assert_int_equal(w.matches, 1);
}

int
main(void)
{
#define T(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
	const struct CMUnitTest tests[] = {
	    T(test_clone),
	    T(test_two_clones_in_turns),
	    T(test_clone_that_started_earlier),
	    T(test_restarts_without_a_leave),
	    T(test_outdated_gossip),
	    T(test_short_runs_at_two_addresses),
	    T(test_short_runs_minutes_apart),
	    T(test_successor_of_a_failed_member),
	};

	return cmocka_run_group_tests_name("name_conflicts", tests, NULL, NULL);
}
