/*
 * The membership code when memory runs out. A mesh of four goes through joins,
 * a crash, a return and a leave, while each allocation fails in turn, alone and
 * with the next ones. It must not crash, and once there is memory again the
 * mesh must be complete. ASan finds leaks in the same program.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "regress/lib/swim_lan.h"
#include "regress/sim/sim.h"
#include "regress/unit/rig/oom.h"

#include "regress/unit/rig/swim.h"

#define MEMBERS 4
#define ROW	40 /* allocations that fail in a row */

/* Joins, a crash that is noticed, and a leave. */
static void
live(struct cluster *c)
{
	unsigned i;

	for (i = 1; i < MEMBERS; i++)
		join(c, i, 0);
	run_for(c, 5 * SEC);
	crash_member(c, 3);
	run_for(c, 20 * SEC);
	leave(c, 2);
	run_for(c, 5 * SEC);
}

/* Join again, as wesher/gossip/join/seeds.c does after a failure. */
static void
join_again(struct cluster *c)
{
	unsigned i;

	for (i = 1; i < 3; i++)
		if (cluster_node(c, i)->s != NULL)
			join(c, i, 0);
}

/* Returns true if there was no such allocation. */
static bool
one_life(unsigned n, unsigned row)
{
	struct cluster_config cfg = {
	    .profile = &swim_lan, .seed = 7, .metalen = 1};
	struct cluster *c = cluster_new(MEMBERS, &cfg);
	bool none;

	oom_arm(n, row);
	live(c);
	none = oom_disarm();
	/* The member that left ends and starts again. */
	crash_member(c, 2);
	start_member(c, 2);
	join_again(c);
	run_for(c, 10 * SEC);
	if (wait_fullmesh(c, 300 * SEC) == -1)
		fail_msg("allocation %u, %u: somebody is not known, or a crash "
			 "is not noticed",
		    n, row);
	/* All members work normally afterwards. */
	start_member(c, 3);
	join(c, 3, 1);
	if (wait_fullmesh(c, 120 * SEC) == -1)
		fail_msg("allocation %u, %u: it does not return", n, row);
	cluster_free(c);
	return none;
}

static void
test_core(void **state)
{
	unsigned n = 0;

	(void)state;
	while (!one_life(++n, 1))
		;
	print_message("# %u allocations\n", n - 1);
	assert_true(n > 50);
}

static void
test_core_for_a_while(void **state)
{
	unsigned n;

	(void)state;
	for (n = 1; !one_life(n, ROW); n += ROW / 4)
		;
}

static void
test_new(void **state)
{
	static struct rig rig;
	struct swim_config cfg = {.profile = &swim_lan,
	    .ops = &rig_ops,
	    .arg = &rig,
	    .name = "node",
	    .addr = ip("10.0.0.1", PORT).ip,
	    .port = PORT,
	    .meta = (const uint8_t *)"X",
	    .metalen = 1,
	    .max_members = 100,
	    SWIM_DEFAULT_CONFIG};
	struct swim *s;
	unsigned n;

	(void)state;
	for (n = 1;; n++) {
		oom_arm(n, 1);
		s = swim_new(&cfg, SEC);
		if (oom_disarm())
			break;
		assert_null(s);
	}
	assert_true(n > 3);
	swim_free(s);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(test_core),
	    cmocka_unit_test(test_core_for_a_while),
	    cmocka_unit_test(test_new)};

	return cmocka_run_group_tests_name("oom", tests, NULL, NULL);
}
