/* The handshakes of a host behind NAT with publicly reachable members, which
 * cannot begin them, and those with a member that returns with saved tunnels. */
#include "regress/unit/rig/peers.h"

#define MS US_PER_MS

/* An open member that has not answered this host yet. */
static struct member *
new_member(void)
{
	struct member *m = member("node2", 2, true);

	m->supports_nat = true;
	m->answered = false;
	update(m, PEERS_JOIN_REPLY);
	answer(0);
	return m;
}

/* The member sets its own end when it hears of this host. */
static void
test_announces_itself_first(void **state)
{
	struct member *m = new_member();

	(void)state;
	assert_int_equal(w.nasked, 1);
	assert_true(is_passive(&w.asked[0]));
	assert_true(w.asked[0].set.flags & POLICY_PEER_KEEPALIVE);
	run_for(40 * MS, m, 0, 0);
	assert_int_equal(w.announced, 1);
	run_for(600 * US_PER_S, m, 0, 0);
	assert_in_range(w.announced, 2, 4);
	assert_int_equal(w.nasked, 1);
	assert_int_equal(w.triggers, 0);
	drop(m);
}

/* WireGuard's own retries take 5 s. */
static void
test_begins_when_the_member_has_answered(void **state)
{
	struct member *m = new_member();
	unsigned i;

	(void)state;
	run_for(100 * MS, m, 0, 0);
	m->answered = true;
	peers_member_answered(w.peers, w.now, m);
	run_for(100 * MS, m, 0, 0);
	assert_int_equal(w.nasked, 2);
	run_for(4 * US_PER_S, m, 0, 0);
	assert_in_range(w.nasked, 3, 5);
	run_for(60 * US_PER_S, m, 0, 0);
	assert_in_range(w.nasked, 5, 15);
	for (i = 1; i < w.nasked; i++) {
		assert_false(is_passive(&w.asked[i]));
		assert_true(is_reset(&w.asked[i]));
	}
	drop(m);
}

/* How often does it announce itself to a member whose tunnel works? */
static unsigned
announced_after_handshake(void)
{
	struct member *m = new_member();
	unsigned before;

	run_for(100 * MS, m, 0, 0);
	m->answered = true;
	peers_member_answered(w.peers, w.now, m);
	run_for(100 * MS, m, 0, 0);
	before = w.announced;
	w.seen = (struct ipport){m->at.ip, 51820};
	run_for(60 * US_PER_S, m, WALL, 100);
	assert_int_equal(w.nasked, 2);
	drop(m);
	return w.announced - before;
}

/* With each answer the member tells where it sees this host. */
static void
test_asks_where_it_is_seen(void **state)
{
	(void)state;
	assert_in_range(announced_after_handshake(), 3, 10);
}

static void
test_knows_where_it_is_seen(void **state)
{
	(void)state;
	peers_set_endpoints(w.peers, w.now,
	    &(struct endpoints){1, {{outer.at, true}}}, true, &outer);
	assert_int_equal(announced_after_handshake(), 0);
}

/* wesher-policy has not set the member's new port yet. */
static void
test_waits_for_the_tunnel(void **state)
{
	struct member *m = new_member();
	struct meta meta;

	(void)state;
	m->answered = true;
	decode(m, &meta);
	meta.has_wgport = true;
	meta.wgport = 7;
	announce(m, &meta);
	update(m, PEERS_GOSSIP);
	assert_int_equal(w.nasked, 2);
	while (w.now < 60 * US_PER_S) {
		w.now += 100 * MS;
		peers_tick(w.peers, w.now);
		stat_of(m, 0, 0);
	}
	assert_int_equal(w.nasked, 2);
	answer(0);
	run_for(60 * US_PER_S, m, 0, 0);
	assert_true(w.nasked > 2);
	assert_false(is_passive(&w.asked[2]));
	assert_int_equal(w.asked[2].set.endpoint.port, 7);
	drop(m);
}

/* It knows no members behind NAT, and would call this host dead. */
static void
test_no_tunnel_to_an_old_member(void **state)
{
	struct member *m = member("node2", 2, true);

	(void)state;
	update(m, PEERS_DIRECT);
	assert_int_equal(w.nasked, 0);
	assert_int_equal(why(m), PEER_NO_NAT_SUPPORT);
	m->supports_nat = true;
	update(m, PEERS_DIRECT);
	assert_int_equal(w.nasked, 1);
	answer(0);
	assert_int_equal(why(m), PEER_OK);
	drop(m);
}

/* No upgrade would help there. */
static void
bind_iface_is_no_older_release(void **state)
{
	struct member *m = member("node2", 2, true);
	struct meta meta;

	(void)state;
	decode(m, &meta);
	meta.caps = META_DIGEST | META_RECORDS | META_QUESTIONS;
	announce(m, &meta);
	update(m, PEERS_DIRECT);
	assert_int_equal(w.nasked, 0);
	assert_int_equal(refusal_code(why(m)), PROBLEM_MEMBER_REFUSED);
	drop(m);
}

/* This host was taken for one behind NAT: nothing else has to happen. */
static void
test_an_old_member_gets_a_tunnel_when_this_host_is_open(void **state)
{
	struct member *m = member("node2", 2, false);

	(void)state;
	update(m, PEERS_DIRECT);
	assert_int_equal(why(m), PEER_NO_NAT_SUPPORT);
	peers_set_behind_nat(w.peers, w.now, false, false);
	assert_int_equal(w.nasked, 1);
	answer(0);
	assert_int_equal(why(m), PEER_OK);
	drop(m);
}

static void
announce_link(struct member *m, uint32_t link)
{
	struct meta meta;

	decode(m, &meta);
	meta.link = link;
	meta.caps |= META_RESTORES;
	announce(m, &meta);
	update(m, PEERS_DIRECT);
	answer(0);
}

/* A member with an old session has just announced a new interface. */
static struct member *
returned_member(void)
{
	struct member *m = member("node2", 2, true);

	announce_link(m, 1);
	run_for(60 * US_PER_S, m, WALL, 100);
	announce_link(m, 2);
	assert_int_equal(w.nasked, 1);
	return m;
}

/* On a busy host, WireGuard may initiate long after the announcement. */
static void
test_waits_for_a_late_initiation(void **state)
{
	struct member *m = returned_member();

	(void)state;
	run_for(800 * MS, m, WALL, 100);
	run_for(US_PER_S, m, on_wall(NULL) / US_PER_S, 280);
	assert_int_equal(w.nasked, 1);
	drop(m);
}

static void
test_keeps_the_session_after_a_slow_join(void **state)
{
	struct member *m = returned_member();

	(void)state;
	run_for(2 * US_PER_S, m, on_wall(NULL) / US_PER_S - 2, 280);
	assert_int_equal(w.nasked, 1);
	drop(m);
}

/* After 2 s the member may initiate again, so this host must be earlier. */
static void
test_begins_if_no_initiation_comes(void **state)
{
	struct member *m = returned_member();

	(void)state;
	run_for(1500 * MS, m, WALL, 100);
	assert_int_equal(w.nasked, 2);
	assert_true(is_reset(&w.asked[1]));
	assert_false(is_passive(&w.asked[1]));
	drop(m);
}

#define TEST(f)	     cmocka_unit_test_setup_teardown(f, setup_behind_nat, teardown)
#define TEST_OPEN(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    TEST(test_announces_itself_first),
	    TEST(test_begins_when_the_member_has_answered),
	    TEST(test_asks_where_it_is_seen),
	    TEST(test_knows_where_it_is_seen),
	    TEST(test_waits_for_the_tunnel),
	    TEST(test_no_tunnel_to_an_old_member),
	    TEST(bind_iface_is_no_older_release),
	    TEST(test_an_old_member_gets_a_tunnel_when_this_host_is_open),
	    TEST_OPEN(test_waits_for_a_late_initiation),
	    TEST_OPEN(test_keeps_the_session_after_a_slow_join),
	    TEST_OPEN(test_begins_if_no_initiation_comes),
	};

	return cmocka_run_group_tests_name("handshake", tests, NULL, NULL);
}
