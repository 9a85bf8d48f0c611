/* What a tunnel that works must not lose to a late answer, or to an attempt at a better path. */
#include "regress/unit/rig/paths.h"

#define RELAY  (META_PATHS | META_RELAYS | META_ACCEPTS_TCP)
#define MEMBER 200

static struct remote *
member_beside_relay(enum peers_path path)
{
	(void)joined_remote(2, RELAY);
	return connected_remote(MEMBER, META_PATHS, path);
}

static void
test_a_full_queue_changes_no_path(void **state)
{
	static const enum peers_path paths[] = {
	    PEERS_PATH_DIRECT, PEERS_PATH_RELAYED};
	struct remote *r;
	unsigned i;

	for (i = 0; i < 2; i++) {
		start_again(state);
		r = member_beside_relay(paths[i]);
		r->uploads = true;
		run(6 * S);
		r->sent_at = w.now;
		net.stalled_until = w.now + 6 * S;
		while (w.now < net.stalled_until + 2 * S) {
			run(100 * MS);
			assert_true(works(r, paths[i]));
		}
		assert_int_equal(r->resets + r->moves, 0);
	}
}

static void
test_an_answer_outside_of_the_tunnel_ends_the_wait(void **state)
{
	struct remote *r = member_beside_relay(PEERS_PATH_DIRECT);

	(void)state;
	r->uploads = r->downloads = true;
	run(10 * S);
	r->open = r->punches = false;
	assert_true(works_within(3 * S, r, PEERS_PATH_RELAYED));
}

static void
test_a_path_without_any_answer_is_lost_in_the_end(void **state)
{
	struct remote *r = member_beside_relay(PEERS_PATH_DIRECT);

	(void)state;
	r->uploads = r->downloads = true;
	run(10 * S);
	r->down = true;
	run(10 * S);
	assert_int_equal(route(r), PEERS_PATH_NONE);
}

static void
test_a_busy_tunnel_on_tcp_tries_udp_only_once_it_passes(void **state)
{
	struct remote *r = open_remote(2, RELAY);

	(void)state;
	net.no_udp = true;
	publish(r, PEERS_JOIN_REPLY);
	assert_true(works_within(10 * S, r, PEERS_PATH_TCP));
	r->uploads = r->downloads = true;
	r->moves = 0;
	run(3600 * S);
	assert_int_equal(r->moves, 0);
	net.no_udp = false;
	assert_true(works_within(20 * S, r, PEERS_PATH_DIRECT));
}

/* The stall begins at each moment of the move from TCP to UDP. */
static void
test_a_stall_is_not_taken_for_a_filter(void **state)
{
	struct remote *r;
	int64_t delay;

	for (delay = 0; delay < 600 * MS; delay += RTT / 2) {
		start_again(state);
		r = open_remote(2, RELAY);
		net.no_udp = true;
		publish(r, PEERS_JOIN_REPLY);
		assert_true(works_within(10 * S, r, PEERS_PATH_TCP));
		net.no_udp = false;
		while (!is_same(&r->k.endpoint, &r->at)) {
			assert_true(w.now < 60 * S);
			run(10 * MS);
		}
		run(delay);
		net.stalled_until = w.now + 1400 * MS;
		while (w.now < net.stalled_until) {
			w.now += 70 * MS; /* This host waits for a processor. */
			step(w.now);
		}
		run(40 * S);
		assert_true(works(r, PEERS_PATH_DIRECT));
	}
}

static struct remote *
member_that_has_left_tcp(void)
{
	struct remote *r = open_remote(2, RELAY);

	net.no_udp = true;
	publish(r, PEERS_JOIN_REPLY);
	assert_true(works_within(10 * S, r, PEERS_PATH_TCP));
	net.no_udp = false;
	assert_true(works_within(60 * S, r, PEERS_PATH_DIRECT));
	run(5 * S);
	return r;
}

static void
return_to_tcp(struct remote *r)
{
	r->open = false;
	r->uploads = true;
	assert_true(works_within(20 * S, r, PEERS_PATH_TCP));
	r->open = true;
	r->uploads = false;
}

static void
announce_new_interface(struct remote *r)
{
	r->meta.link++;
	publish(r, PEERS_DIRECT);
}

static void
test_a_quick_return_to_tcp_is_taken_for_a_filter(void **state)
{
	struct remote *r = member_that_has_left_tcp();

	(void)state;
	return_to_tcp(r);
	assert_false(works_within(100 * S, r, PEERS_PATH_DIRECT));
	announce_new_interface(r); /* It is too late to be the cause. */
	assert_false(works_within(400 * S, r, PEERS_PATH_DIRECT));
}

/* The news of the reboot can arrive before or after the tunnel has returned to TCP. */
static void
test_a_reboot_of_the_member_is_not_taken_for_a_filter(void **state)
{
	struct remote *r = member_that_has_left_tcp();

	announce_new_interface(r);
	return_to_tcp(r);
	assert_true(works_within(60 * S, r, PEERS_PATH_DIRECT));

	start_again(state);
	r = member_that_has_left_tcp();
	return_to_tcp(r);
	announce_new_interface(r);
	assert_true(works_within(60 * S, r, PEERS_PATH_DIRECT));
}

/* Run until a punch has been answered, and this host sets that endpoint to confirm it. */
static void
run_until_confirmation(const struct remote *r)
{
	const struct peer *p = r->m->udata;
	const int64_t deadline = w.now + 10 * S;

	while (p->state != PATH_SETTLING) {
		assert_true(w.now < deadline);
		run(MS);
	}
}

static struct remote *
member_that_answers_a_punch(void)
{
	struct remote *r;

	(void)joined_remote(2, RELAY);
	r = behind_nat_remote(MEMBER, META_PATHS);
	r->punches = true;
	publish(r, PEERS_JOIN_REPLY);
	run_until_confirmation(r);
	return r;
}

/* The packets are lost at each moment of the move from the relay to the direct path. */
static void
test_a_lost_confirmation_does_not_cost_a_round(void **state)
{
	struct remote *r;
	int64_t delay;

	for (delay = 0; delay < 300 * MS; delay += RTT / 2) {
		start_again(state);
		r = member_that_answers_a_punch();
		run(delay);
		r->open = false;
		run(100 * MS);
		r->open = true;
		run(8 * S);
		assert_true(works(r, PEERS_PATH_DIRECT));
	}
}

static void
test_a_failed_switch_is_repeated_soon(void **state)
{
	struct remote *r = member_that_answers_a_punch();

	(void)state;
	r->open = false;
	run(8 * S);
	assert_true(works(r, PEERS_PATH_DIRECT));
}

static void
test_a_path_that_is_never_confirmed_is_tried_twice(void **state)
{
	struct remote *r = member_that_answers_a_punch();

	(void)state;
	r->open = r->punches = false;
	run(S);
	r->moves = 0;
	run(6 * S);
	assert_int_not_equal(r->moves, 0); /* A loss may have been brief. */
	r->moves = 0;
	run(35 * S);
	assert_int_equal(r->moves, 0);
	assert_true(works(r, PEERS_PATH_RELAYED));
}

static enum why_relayed
why_relayed(const struct remote *r)
{
	struct peer_view v;

	peers_view(w.peers, r->m, &v);
	return v.why_relayed;
}

static void
test_a_skipped_punch_leaves_the_last_result(void **state)
{
	struct remote *r = member_beside_relay(PEERS_PATH_RELAYED);
	struct peer *p = r->m->udata;

	(void)state;
	run(10 * S);
	assert_int_equal(why_relayed(r), RELAYED_PUNCH_FAILED);
	r->received[PATH_OFFER] = 0;
	path_event(w.peers, p, ON_DONE, "a search before the punch is due");
	run(S);
	assert_int_equal(r->received[PATH_OFFER], 0);
	assert_true(works(r, PEERS_PATH_RELAYED));
	assert_int_equal(why_relayed(r), RELAYED_PUNCH_FAILED);
}

static struct remote *
busy_after_failed_punches(void)
{
	struct remote *r = member_beside_relay(PEERS_PATH_RELAYED);

	r->uploads = r->downloads = true;
	run(600 * S);
	r->moves = 0;
	r->punches = true;
	run(900 * S);
	assert_int_equal(r->moves, 0);
	return r;
}

static void
test_a_further_punch_waits_for_an_idle_moment(void **state)
{
	struct remote *r = busy_after_failed_punches();

	(void)state;
	r->uploads = r->downloads = false;
	assert_true(works_within(15 * S, r, PEERS_PATH_DIRECT));
}

static void
test_a_tunnel_that_is_never_idle_still_gets_its_direct_path(void **state)
{
	(void)state;
	assert_true(works_within(1200 * S, busy_after_failed_punches(),
	    PEERS_PATH_DIRECT));
}

static void
test_an_outage_of_this_host_is_not_blamed_on_the_routers(void **state)
{
	struct remote *helper = joined_remote(2, META_PATHS);
	struct remote *r =
	    connected_remote(MEMBER, META_PATHS, PEERS_PATH_DIRECT);

	(void)state;
	net.no_udp = helper->uploads = r->uploads = true;
	run(70 * S);
	assert_int_equal(peers_cause(w.peers, r->m), PEERS_CAUSE_NO_HELPER);
}

/* A relay cannot serve this host while their own tunnel is relayed. */
static void
test_a_relay_that_leaves_tcp_for_a_relay_returns(void **state)
{
	const struct remote *other = joined_remote(2, RELAY);
	const struct ipport port = {other->at.ip, RELAY_PORT};
	struct path_message notice = message_of(other, PATH_RELAY_NOTICE);
	struct remote *r = joined_remote(3, RELAY);

	(void)state;
	r->uploads = r->downloads = true;
	r->open = false;
	run(300 * S);
	assert_true(works(r, PEERS_PATH_TCP));
	memcpy(notice.about, r->meta.pubkey, WG_KEY_LEN);
	notice.number = RELAY_PORT;
	deliver(&other->meta.overlay, &notice);
	complete_handshake(r, &port);
	assert_true(works_within(2 * S, r, PEERS_PATH_RELAYED));
	assert_true(works_within(10 * S, r, PEERS_PATH_TCP));
}

static void
test_a_check_does_not_keep_a_relay_relayed(void **state)
{
	struct remote *r;

	(void)state;
	(void)joined_remote(2, RELAY);
	r = joined_remote(3, RELAY);
	r->uploads = r->downloads = true;
	r->open = false;
	assert_true(works_within(10 * S, r, PEERS_PATH_RELAYED));
	while (r->received[PATH_SYNC] == 0) {
		assert_true(w.now < 60 * S);
		run(10 * MS);
	}
	peers_member_silent(w.peers, w.now, r->m);
	assert_true(works_within(10 * S, r, PEERS_PATH_TCP));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    TEST(test_a_full_queue_changes_no_path),
	    TEST(test_an_answer_outside_of_the_tunnel_ends_the_wait),
	    TEST(test_a_path_without_any_answer_is_lost_in_the_end),
	    TEST(test_a_busy_tunnel_on_tcp_tries_udp_only_once_it_passes),
	    TEST(test_a_stall_is_not_taken_for_a_filter),
	    TEST(test_a_quick_return_to_tcp_is_taken_for_a_filter),
	    TEST(test_a_reboot_of_the_member_is_not_taken_for_a_filter),
	    TEST(test_a_lost_confirmation_does_not_cost_a_round),
	    TEST(test_a_failed_switch_is_repeated_soon),
	    TEST(test_a_path_that_is_never_confirmed_is_tried_twice),
	    TEST(test_a_skipped_punch_leaves_the_last_result),
	    TEST(test_an_outage_of_this_host_is_not_blamed_on_the_routers),
	    TEST(test_a_further_punch_waits_for_an_idle_moment),
	    TEST(test_a_tunnel_that_is_never_idle_still_gets_its_direct_path),
	    TEST(test_a_relay_that_leaves_tcp_for_a_relay_returns),
	    TEST(test_a_check_does_not_keep_a_relay_relayed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
