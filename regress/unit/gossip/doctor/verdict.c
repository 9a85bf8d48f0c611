/* The evidence that must not raise an alarm, and how long a finding lasts. */
#include "regress/unit/rig/mesh.h"

#define T(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

static const struct member *member;

/* The member answers outside its tunnel, and nothing passes inside. */
static struct evidence
closed_port(void)
{
	struct mesh_view v;

	up(0);
	alive(&two[0]);
	answer(0);
	counted(self_wall(&w.mesh->self), 0);
	mesh_view(w.mesh, &v);
	member = member_find(
	    swim_members(v.swim), two[0].name, strlen(two[0].name));
	return (struct evidence){.is_probed = true,
	    .sent = PROBE_SENT,
	    .sent_back = PROBE_SENT,
	    .search = {.mtu = 1420, .rounds = 50},
	    .backs_sent = 25,
	    .outside_acks = 25,
	    .rounds_heard = 25,
	    .is_heard_directly = true,
	    .heard_at = w.now};
}

/* Returns the code that reaches the list of problems, or "". */
static const char *
listed(const struct evidence *e)
{
	const struct tunnel_verdict v = tunnel_verdict_of(
	    &w.mesh->self, member, e);

	findings_set(&w.mesh->probes.findings, &w.mesh->self, member, &v);
	mesh_review_problems(w.mesh, w.now);
	return w.mesh->problems.n == 0
		   ? ""
		   : problem_kinds[w.mesh->problems.v[0].code].name;
}

static void
test_silence_has_other_explanations(void **state)
{
	const struct evidence closed = closed_port();
	struct evidence stalled = closed, asleep = closed, refused = closed,
			unknown = closed;

	(void)state;
	stalled.rounds_heard = 2;
	asleep.heard_at -= 3 * US_PER_S;
	refused.refusal = REFUSES_UNADMITTED;
	unknown.is_unknown_there = true;
	assert_string_equal(listed(&stalled), "");
	assert_string_equal(listed(&asleep), "");
	assert_string_equal(listed(&refused), "");
	assert_string_equal(listed(&unknown), "");
	assert_string_equal(listed(&closed), "filtered");
	/* Nor does silence prove a recovery. */
	assert_string_equal(listed(&stalled), "filtered");
	assert_string_equal(listed(&refused), "");
}

static void
test_packet_loss_is_no_size_limit(void **state)
{
	struct evidence e = closed_port();

	(void)state;
	e.search.largest = 1200;
	e.search.repeats = e.small_backs = 5;
	assert_string_equal(listed(&e), "");
	e.search.repeats = 30;
	assert_string_equal(listed(&e), "mtu");
}

static void
test_finding_ends(void **state)
{
	struct evidence e = closed_port();

	(void)state;
	assert_string_equal(listed(&e), "filtered");
	counted(self_wall(&w.mesh->self) + 1, 0);
	mesh_review_problems(w.mesh, w.now);
	assert_int_equal(w.mesh->problems.n, 0);

	e.far_rx.increase = 50000;
	assert_string_equal(listed(&e), "host_firewall");
	counted(self_wall(&w.mesh->self) + 2, 0);
	mesh_review_problems(w.mesh, w.now + 299 * US_PER_S);
	assert_int_equal(w.mesh->problems.n, 1);
	mesh_review_problems(w.mesh, w.now + 300 * US_PER_S);
	assert_int_equal(w.mesh->problems.n, 0);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    T(test_silence_has_other_explanations),
	    T(test_packet_loss_is_no_size_limit), T(test_finding_ends)};

	return cmocka_run_group_tests_name("verdict", tests, NULL, NULL);
}
