/*
 * A hostile member tries to make a host change its overlay address again and
 * again, or have none. The victim is a whole daemon, and the test reads the
 * address in its kernel. The tests hold the remaining effect within the bounds
 * of man/internals/threats.md.
 */
#include <limits.h>

#include "regress/unit/rig/forgery.h"
#include "regress/unit/rig/instrumented.h"

static unsigned moves;
static int64_t moved_at; /* the last time */
static struct ipaddr mine;

/* After every event: has the address changed? */
static void
watch(void)
{
	struct ipaddr now = host_overlay(b.c, SELF);

	if (ipaddr_eq(&mine, &now))
		return;
	mine = now;
	victim->addr = mine;
	moves++;
	moved_at = cluster_now(b.c);
}

static void
cast(void)
{
	setup();
	friend = actor("friend", FRIEND);
	victim = actor("self", SELF);
	forger = actor("cat", CAT);
	mine = host_overlay(b.c, SELF);
	assert_true(ipaddr_eq(&mine, &victim->addr));
	moves = 0;
	moved_at = cluster_now(b.c);
	b.watch = watch;
}

/* A host that has had its address for a minute keeps it, whatever is
 * claimed. */
static void
self_settled(void **state)
{
	static const enum channel how[] = {DIRECT, GOSSIP, STATE, ANSWER};
	int f, c, i;

	(void)state;
	for (f = 0; f < FORMS; f++)
		for (c = 0; c < 4; c++) {
			cast();
			start(friend);
			pass(120);
			dress((enum form)f);
			forger->lives = f != MASK;
			for (i = 0; i < 60; i++) {
				claim(how[c]);
				pass(2);
			}
			if (moves > 0)
				fail_msg("%s, %s: we moved", form_names[f],
				    channel_names[how[c]]);
			assert_int_equal(holder(&mine), -1);
			teardown();
		}
}

/* The forger finds a new name for each address that the host takes. */
static void
chase(int64_t seconds)
{
	int64_t end = cluster_now(b.c) + seconds * SEC;
	unsigned seen = UINT_MAX;

	while (cluster_now(b.c) < end) {
		if (moves != seen) {
			seen = moves;
			dress(SMALL);
		}
		claim(DIRECT);
		pass(1);
	}
}

/* A new host can be driven to other addresses for a minute at most; then it
 * stays. */
static void
self_young(void **state)
{
	int64_t began;

	(void)state;
	cast();
	forger->lives = true;
	dress(SMALL);
	began = cluster_now(b.c);
	start(friend);
	chase(600);
	print_message("# a new member was moved %u times in %lld s\n", moves,
	    (long long)((moved_at - began) / SEC));
	assert_in_range(moves, 1, 32);
	assert_in_range(moved_at - began, 0, 62 * SEC);
	teardown();
}

/* Day after day the forger reports an accomplice failed every two minutes, and
 * lets it return. A clock that is set back does not change the outcome. */
static void
self_healed(void **state)
{
	struct actor *rat;
	unsigned day, before, i;
	int64_t began;

	(void)state;
	cast();
	start(friend);
	rat = actor("rat", CAT);
	start(rat);
	pass(120);
	forger->lives = true;
	for (day = 0; day < repetitions(3); day++) {
		before = moves;
		began = INT64_MAX;
		for (i = 0; i < 720; i++) {
			struct msg_accuse a = {.incarnation = rat->inc,
			    .node = {(const uint8_t *)"rat", 3},
			    .from = {(const uint8_t *)"friend", 6}};
			uint8_t buf[256];

			post(CAT, buf,
			    msg_put_accuse(buf, sizeof(buf), MSG_DEAD, &a));
			pass(1);
			rat->inc++;
			speak(rat);
			chase(10);
			pass(109);
			if (moves > before && began == INT64_MAX)
				began = cluster_now(b.c) - 120 * SEC;
		}
		print_message("# day %u: %u moves\n", day, moves - before);
		assert_in_range(moves - before, 0, 4);
		if (moves > before)
			assert_in_range(moved_at - began, 0, 120 * SEC);
	}
	assert_in_range(moves, 1, 3 * 4);
	teardown();
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(self_settled),
	    cmocka_unit_test(self_young),
	    cmocka_unit_test(self_healed),
	};

	return cmocka_run_group_tests_name("hostile self", tests, NULL, NULL);
}
