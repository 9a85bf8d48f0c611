/* What the state file keeps of a member's tunnel. */
#include "regress/unit/rig/nat.h"

static uint16_t
saved_port(const char *name)
{
	struct state_node n;

	tunnel_to_node(&w.mesh->self, member_named(name), &w.seen, &n);
	return n.endpoint.ip.len == 0 ? 0 : n.endpoint.port;
}

static void
test_only_direct_endpoints_that_are_not_announced(void **state)
{
	const struct ipport router = at("198.51.100.4", 40000),
			    local = at("127.0.0.1", 40001);

	(void)state;
	be_open();
	w.caps[4] = SEES;
	alive_behind_nat(&(struct node){"node4", 4, 1, 5, MSG_S_ALIVE});
	live_for(US_PER_S);
	assert_int_equal(saved_port("node4"), 0);
	tunnel_works(4, router);
	assert_int_equal(saved_port("node4"), 40000);
	tunnel_works(4, local);
	assert_int_equal(saved_port("node4"), 0);
	tunnel_works(2, router);
	assert_int_equal(saved_port("node2"), 40000);
	tunnel_works(2, (struct ipport){member_named("node2")->at.ip, 51820});
	assert_int_equal(saved_port("node2"), 0);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test_setup_teardown(
		test_only_direct_endpoints_that_are_not_announced, setup,
		teardown),
	};

	return cmocka_run_group_tests_name("tunnel info", tests, NULL, NULL);
}
