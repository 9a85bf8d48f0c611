/*
 * How a tunnel finds, keeps and changes its path. The tests read what is sent,
 * requested and shown. Their times are generous, since the timers are tuned.
 */
#include <errno.h>

#include "regress/unit/rig/paths.h"

#define HELPER META_PATHS
#define RELAY  (META_PATHS | META_RELAYS)
#define OLDER  0
/* This host's key lies between these two. */
#define SMALLER 0x70
#define GREATER 0x90

static void
test_dials_a_reachable_member_at_once(void **state)
{
	struct remote *r = open_remote(2, HELPER);

	(void)state;
	publish(r, PEERS_JOIN_REPLY);
	assert_true(works_within(S / 2, r, PEERS_PATH_DIRECT));
	assert_true(r->k.keepalive);
	assert_int_equal(net.punches, 0);
	assert_true(ipaddr_eq(peers_gossip_addr(r->m), &r->meta.overlay));
}

static void
test_reachable_hosts_exchange_no_message(void **state)
{
	struct remote *r;

	(void)state;
	start_host(false, false);
	r = joined_remote(2, HELPER);
	run(300 * S);
	assert_int_equal(r->last.kind, 0);
	assert_int_equal(r->sets, 1);
	assert_false(r->k.keepalive);
	assert_null(peers_gossip_addr(r->m));
}

/* Each end would answer the other's reply with a check, for ever. */
static void
test_a_late_reply_begins_no_check(void **state)
{
	struct path_message m;
	struct remote *r;

	(void)state;
	start_host(false, false);
	r = joined_remote(2, HELPER);
	run(10 * S);
	m = message_of(r, PATH_ECHO_REPLY);
	deliver(&r->meta.overlay, &m);
	run(10 * S);
	assert_int_equal(r->received[PATH_ECHO], 0);
}

/* Behind a firewall without NAT, the member lists no other address. Its packet
 * would take the port of a router that this host has not opened. */
static void
test_punches_towards_a_routed_private_address(void **state)
{
	struct path_message m;
	struct remote *r;

	(void)state;
	(void)joined_remote(2, RELAY);
	r = connected_remote(GREATER, META_PATHS, PEERS_PATH_RELAYED);
	run(10 * S);
	m = message_of(r, PATH_OFFER);
	m.endpoints = (struct endpoints){
	    1, {{{{4, {172, 31, 0, 2}}, 5000}, false}}};
	deliver(&r->meta.overlay, &m);
	net.punches = 0;
	m.kind = PATH_SYNC;
	deliver(&r->meta.overlay, &m);
	assert_int_equal(net.punches, 2); /* The best one goes twice. */
}

static void
test_a_relay_that_restarts_names_a_different_port(void **state)
{
	struct remote *relay = joined_remote(2, RELAY);
	struct remote *r =
	    connected_remote(GREATER, META_PATHS, PEERS_PATH_RELAYED);
	struct path_message m = message_of(relay, PATH_RELAY_NOTICE);

	(void)state;
	run(10 * S);
	memcpy(m.about, r->meta.pubkey, WG_KEY_LEN);
	m.number = RELAY_PORT + 1;
	m.flags = PATH_F_RENEW;
	deliver(&relay->at.ip, &m);
	assert_int_equal(route(r), PEERS_PATH_RELAYED);
	deliver(&relay->meta.overlay, &m);
	assert_int_equal(route(r), PEERS_PATH_NONE);
}

/* The private address of a home server leads nowhere from outside. */
static void
test_dials_where_the_join_worked(void **state)
{
	struct remote *r = open_remote(2, HELPER);

	(void)state;
	r->m->at.ip = (struct ipaddr){4, {192, 168, 7, 7}};
	r->m->answered = false;
	publish(r, PEERS_JOIN_REPLY);
	peers_joined_at(w.peers, w.now, r->m, &(struct ipport){r->at.ip, 7946});
	assert_true(works_within(S, r, PEERS_PATH_DIRECT));
	assert_true(peers_gossip_needs_tunnel(r->m));
}

static void
test_punches_through_a_helper(void **state)
{
	struct remote *r = behind_nat_remote(GREATER, META_PATHS);
	struct peer_candidate c[PEERS_CANDIDATES_MAX];

	(void)state;
	(void)joined_remote(2, HELPER);
	r->punches = true;
	publish(r, PEERS_JOIN_REPLY);
	assert_true(works_within(S, r, PEERS_PATH_DIRECT));
	assert_int_equal(r->received[PATH_OFFER], 1);
	assert_int_equal(r->received[PATH_SYNC], 2);
	assert_true(peers_candidates(r->m, c) > 0);
	assert_true(is_same(&c[0].at, &r->at));
	assert_int_equal(c[0].outcome, PEERS_OUTCOME_IN_USE);
}

/* The other end's punch must not reach this host's router first. */
static void
test_a_punch_does_not_wait_for_the_counters(void **state)
{
	struct remote *r = behind_nat_remote(GREATER, META_PATHS);
	unsigned ms;

	(void)state;
	(void)joined_remote(2, HELPER);
	publish(r, PEERS_JOIN_REPLY);
	for (ms = 0; ms < 1000 && r->received[PATH_SYNC] == 0; ms++)
		run(MS);
	assert_int_equal(net.punches, 0);
	net.withholds_counters = true;
	run(2 * RTT);
	assert_int_not_equal(net.punches, 0);
}

static void
test_neighbours_meet_in_their_lan(void **state)
{
	struct remote *r = behind_nat_remote(GREATER, META_PATHS);

	(void)state;
	(void)joined_remote(2, HELPER);
	r->meta.outer.at.ip = r->at.ip = outer.at.ip;
	r->lan = (struct ipport){{4, {192, 168, 1, 7}}, 61007};
	publish(r, PEERS_JOIN_REPLY);
	assert_true(works_within(S, r, PEERS_PATH_LAN));
}

static void
test_a_home_server_is_in_the_lan_too(void **state)
{
	struct remote *r = open_remote(2, HELPER);

	(void)state;
	r->m->at.ip = r->at.ip = (struct ipaddr){4, {192, 168, 1, 7}};
	publish(r, PEERS_JOIN_REPLY);
	assert_true(works_within(S, r, PEERS_PATH_LAN));
}

/* The end that is asked opens its router, and leaves the initiation to the other. */
static void
test_answers_an_offer_and_follows(void **state)
{
	struct remote *helper = joined_remote(2, HELPER);
	struct remote *r = behind_nat_remote(SMALLER, META_PATHS);
	struct path_message m = message_of(r, PATH_OFFER);

	(void)state;
	publish(r, PEERS_GOSSIP);
	run(100 * MS);
	m.nonce = 77;
	deliver(&helper->meta.overlay, &m);
	assert_int_equal(r->last.kind, PATH_ANSWER);
	assert_int_equal(r->last.nonce, 77);
	assert_true(is_same(&r->last.endpoints.e[0].at, &outer.at));
	m.kind = PATH_SYNC;
	m.nonce = 78;
	deliver(&helper->meta.overlay, &m);
	assert_int_equal(net.punches, 0);
	m.nonce = 77;
	deliver(&helper->meta.overlay, &m);
	assert_in_range(net.punches, 2, 3);
	run(RTT);
	r->open = true;
	complete_handshake(r, &r->at);
	m.kind = PATH_ECHO;
	deliver(&r->meta.overlay, &m);
	assert_int_equal(r->last.kind, PATH_ECHO_REPLY);
	assert_true(works_within(S, r, PEERS_PATH_DIRECT));
	run(300 * S);
	assert_int_equal(r->moves + r->resets, 0);
}

/* Both routers have to forget a failed punch, which takes them 30 s. */
static void
test_is_silent_between_punches(void **state)
{
	struct remote *r = behind_nat_remote(GREATER, META_PATHS);
	int64_t used_at = 0;
	unsigned rounds = 0;

	(void)state;
	(void)joined_remote(2, HELPER);
	publish(r, PEERS_JOIN_REPLY);
	while (w.now < 1800 * S) {
		run(100 * MS);
		if (r->k.endpoint.ip.len == 0)
			continue;
		if (w.now - used_at > S)
			assert_true(rounds++ == 0 || w.now - used_at > 30 * S);
		used_at = w.now;
	}
	assert_in_range(rounds, 30, 1800 / 30);
	assert_int_equal(route(r), PEERS_PATH_NONE);
	assert_int_equal(peers_cause(w.peers, r->m), PEERS_CAUSE_NO_RELAY);
	r->punches = true;
	assert_true(works_within(60 * S, r, PEERS_PATH_DIRECT));
}

static void
test_takes_a_relay_first_and_leaves_it(void **state)
{
	struct remote *relay = joined_remote(2, RELAY);
	struct remote *r = behind_nat_remote(GREATER, META_PATHS);
	struct peer_view v;

	(void)state;
	publish(r, PEERS_JOIN_REPLY);
	assert_true(works_within(S, r, PEERS_PATH_RELAYED));
	peers_view(w.peers, r->m, &v);
	assert_ptr_equal(v.relay, relay->m);
	r->resets = 0;
	run(10 * S);
	r->punches = true;
	assert_true(works_within(120 * S, r, PEERS_PATH_DIRECT));
	assert_int_equal(relay->received[PATH_RELAY_PAUSE], 1);
	assert_int_equal(r->resets, 0);
}

static void
test_the_second_to_ask_a_relay_initiates_later(void **state)
{
	struct remote *relay = joined_remote(2, RELAY);
	struct remote *r = behind_nat_remote(GREATER, META_PATHS);
	struct path_message m = message_of(relay, PATH_RELAY_NOTICE);

	(void)state;
	publish(r, PEERS_JOIN_REPLY);
	run(RTT / 2);
	memcpy(m.about, r->meta.pubkey, WG_KEY_LEN);
	m.number = RELAY_PORT;
	deliver(&relay->meta.overlay, &m);
	run(4 * RTT);
	assert_int_equal(r->k.tx, 0);
	assert_true(works_within(S, r, PEERS_PATH_RELAYED));
}

static void
test_a_relay_gets_time_to_meet_a_new_member(void **state)
{
	struct remote *relay = joined_remote(2, RELAY);
	struct remote *r = behind_nat_remote(GREATER, META_PATHS);

	(void)state;
	relay->refuses = true;
	r->m->since = w.now;
	publish(r, PEERS_JOIN_REPLY);
	run(2 * RTT);
	relay->refuses = false;
	assert_true(works_within(500 * MS, r, PEERS_PATH_RELAYED));
}

/* The other end has asked the relay. */
static void
test_follows_the_notice_of_a_relay(void **state)
{
	struct remote *relay = joined_remote(2, RELAY);
	struct remote *r = behind_nat_remote(SMALLER, META_PATHS);
	struct path_message m = message_of(relay, PATH_RELAY_NOTICE);

	(void)state;
	publish(r, PEERS_GOSSIP);
	run(100 * MS);
	memcpy(m.about, r->meta.pubkey, WG_KEY_LEN);
	m.number = RELAY_PORT;
	deliver(&relay->meta.overlay, &m);
	assert_int_equal(net.punches, 1);
	run(RTT);
	complete_handshake(r, &(struct ipport){relay->at.ip, RELAY_PORT});
	m = message_of(r, PATH_ECHO);
	deliver(&r->meta.overlay, &m);
	assert_true(works_within(2 * S, r, PEERS_PATH_RELAYED));
	assert_int_equal(r->resets + r->moves, 0);
	run(30 * S);
	assert_true(relay->received[PATH_RELAY_REQUEST] > 0);
}

/* The other end offers, since the relay did not know this host a moment ago. */
static void
test_an_offer_does_not_cancel_a_request(void **state)
{
	struct remote *relay = joined_remote(2, RELAY);
	struct remote *r = behind_nat_remote(GREATER, META_PATHS);
	const struct path_message m = message_of(r, PATH_OFFER);

	(void)state;
	publish(r, PEERS_JOIN_REPLY);
	run(RTT / 2);
	deliver(&relay->meta.overlay, &m);
	assert_true(works_within(S, r, PEERS_PATH_RELAYED));
}

static void
test_a_lost_notice_is_replaced(void **state)
{
	struct remote *relay = joined_remote(2, RELAY);
	struct remote *r = behind_nat_remote(SMALLER, META_PATHS);
	struct path_message m = message_of(r, PATH_ECHO);

	(void)state;
	publish(r, PEERS_GOSSIP);
	run(100 * MS);
	complete_handshake(r, &(struct ipport){relay->at.ip, RELAY_PORT});
	deliver(&r->meta.overlay, &m);
	run(S);
	m = message_of(relay, PATH_RELAY_NOTICE);
	memcpy(m.about, r->meta.pubkey, WG_KEY_LEN);
	m.number = RELAY_PORT;
	m.flags = PATH_F_RENEW;
	deliver(&relay->meta.overlay, &m);
	assert_int_equal(net.punches, 0);
	assert_true(works_within(10 * S, r, PEERS_PATH_RELAYED));
}

static void
test_probes_that_a_firewall_drops_are_no_failure(void **state)
{
	struct remote *r = open_remote(2, HELPER);
	int i;

	(void)state;
	r->filters = true;
	publish(r, PEERS_JOIN_REPLY);
	run(30 * S);
	for (i = 0; i < 600; i++) {
		if (i % 50 == 0)
			peers_member_silent(w.peers, w.now, r->m);
		run(100 * MS);
		assert_true(works(r, PEERS_PATH_DIRECT));
	}
}

/* A relay keeps a port for 65 s. */
static void
test_a_relayed_tunnel_keeps_its_port_and_session(void **state)
{
	struct remote *relay = joined_remote(2, RELAY);
	struct remote *r =
	    connected_remote(GREATER, META_PATHS, PEERS_PATH_RELAYED);
	unsigned i, away = 0, requests = 0;

	(void)state;
	for (i = 1; i <= 60000; i++) {
		run(10 * MS);
		away += !works(r, PEERS_PATH_RELAYED);
		if (i % 3000 != 0)
			continue;
		assert_true(relay->received[PATH_RELAY_REQUEST] > requests);
		requests = relay->received[PATH_RELAY_REQUEST];
	}
	assert_in_range(away, 1, 60);
	assert_int_equal(r->resets, 0);
}

static void
test_asks_the_next_relay(void **state)
{
	struct remote *relay[2], *r;
	unsigned i;

	for (i = 0; i < 4; i++) {
		start_again(state);
		relay[0] = joined_remote(2, RELAY);
		relay[1] = joined_remote(3, RELAY);
		relay[i % 2]->refuses = i < 2;
		relay[i % 2]->down = i >= 2;
		r = connected_remote(GREATER, META_PATHS, PEERS_PATH_RELAYED);
		assert_true(ipaddr_eq(&r->k.endpoint.ip,
		    &relay[!(i % 2)]->at.ip));
	}
}

static void
test_shows_that_relays_refuse(void **state)
{
	struct remote *relay = joined_remote(2, RELAY);
	struct remote *r = behind_nat_remote(GREATER, META_PATHS);

	(void)state;
	relay->refuses = true;
	publish(r, PEERS_JOIN_REPLY);
	run(60 * S);
	assert_int_equal(peers_cause(w.peers, r->m), PEERS_CAUSE_RELAY_REFUSED);
	assert_in_range(relay->received[PATH_RELAY_REQUEST], 2, 20);
	relay->refuses = false;
	assert_true(works_within(30 * S, r, PEERS_PATH_RELAYED));
}

static void
test_leaves_a_relay_that_dies(void **state)
{
	struct remote *r;

	(void)state;
	(void)joined_remote(2, RELAY);
	(void)joined_remote(3, RELAY);
	r = connected_remote(GREATER, META_PATHS, PEERS_PATH_RELAYED);
	r->uploads = r->downloads = true;
	run(10 * S);
	remote_at(&r->via.ip)->down = true;
	assert_true(works_within(6 * S, r, PEERS_PATH_RELAYED));
}

static void
test_an_idle_tunnel_leaves_a_silent_relay(void **state)
{
	struct remote *r, *relay;

	(void)state;
	(void)joined_remote(2, RELAY);
	(void)joined_remote(3, RELAY);
	r = connected_remote(GREATER, META_PATHS, PEERS_PATH_RELAYED);
	relay = remote_at(&r->via.ip);
	relay->uploads = relay->downloads = true;
	run(10 * S);
	relay->down = true;
	assert_true(works_within(15 * S, r, PEERS_PATH_RELAYED));
}

static void
test_takes_tcp_while_no_udp_passes(void **state)
{
	struct remote *r = open_remote(2, RELAY | META_ACCEPTS_TCP);

	(void)state;
	net.no_udp = true;
	publish(r, PEERS_JOIN_REPLY);
	assert_true(works_within(10 * S, r, PEERS_PATH_TCP));
	r->resets = 0;
	run(100 * S);
	net.no_udp = false;
	assert_true(works_within(60 * S, r, PEERS_PATH_DIRECT));
	/* The packet that has moved the endpoint may have passed only one way. */
	assert_true(r->connected);
	run(10 * S);
	assert_false(r->connected);
	/* Only the handshake that proves UDP has ended a session. */
	assert_int_equal(r->resets, 1);
}

static void
test_relayed_tunnels_leave_tcp_with_their_relay(void **state)
{
	struct remote *relay = open_remote(2, RELAY | META_ACCEPTS_TCP);
	struct remote *r = behind_nat_remote(GREATER, META_PATHS);

	(void)state;
	net.no_udp = true;
	publish(relay, PEERS_JOIN_REPLY);
	assert_true(works_within(10 * S, relay, PEERS_PATH_TCP));
	net.no_udp = false;
	assert_true(works_within(60 * S, relay, PEERS_PATH_DIRECT));
	publish(r, PEERS_JOIN_REPLY);
	assert_true(works_within(S, r, PEERS_PATH_RELAYED));
	assert_true(ipaddr_eq(&r->k.endpoint.ip, &relay->at.ip));
}

static void
test_goes_on_to_tcp_without_an_offer(void **state)
{
	struct remote *r = open_remote(2, RELAY | META_ACCEPTS_TCP);

	(void)state;
	net.no_udp = true;
	publish(r, PEERS_JOIN_REPLY);
	assert_true(works_within(1200 * MS, r, PEERS_PATH_TCP));
}

/* A relay that has not answered by UDP. */
static struct remote *
silent_relay(uint8_t k)
{
	struct remote *r = open_remote(k, RELAY | META_ACCEPTS_TCP);

	r->m->answered = false;
	w.peers->paths.was_observed = false;
	publish(r, PEERS_JOIN_REPLY);
	return r;
}

static void
test_tcp_races_to_few_relays(void **state)
{
	struct remote *a = silent_relay(2), *b = silent_relay(3);

	(void)state;
	net.no_udp = true;
	run(250 * MS);
	assert_int_equal(a->connected + b->connected, 1);
	assert_true(works_within(250 * MS, a->connected ? a : b,
	    PEERS_PATH_TCP));
}

static void
test_udp_wins_the_race(void **state)
{
	struct remote *r = silent_relay(2);

	(void)state;
	peers_joined_at(w.peers, w.now, r->m, &r->m->at);
	run(RTT + 10 * MS);
	assert_true(r->connected);
	assert_true(works_within(300 * MS, r, PEERS_PATH_DIRECT));
	assert_false(r->connected);
}

static void
test_reconnects_when_the_relay_is_back(void **state)
{
	struct remote *r = silent_relay(2);

	(void)state;
	net.no_udp = true;
	run(5 * S);
	r->connected = false;
	r->down = true;
	peers_tcp_changed(w.peers, w.now, r->m);
	run(200 * MS);
	r->down = false;
	run(250 * MS);
	assert_true(r->connected);
	assert_true(works_within(250 * MS, r, PEERS_PATH_TCP));
}

/* The echo of a trial waits for a handshake, which then comes by the relay. */
static void
test_an_echo_from_before_the_session_proves_nothing(void **state)
{
	struct remote *relay = joined_remote(2, RELAY);
	struct remote *r = behind_nat_remote(GREATER, META_PATHS);
	struct path_message m = message_of(r, PATH_ECHO);
	struct path_message notice = message_of(relay, PATH_RELAY_NOTICE);
	int i;

	(void)state;
	relay->refuses = true;
	publish(r, PEERS_JOIN_REPLY);
	for (i = 0; i < 1000 && !r->k.has_staged; i++)
		run(10 * MS);
	assert_int_not_equal(r->k.staged.number, 0);
	relay->refuses = false;
	memcpy(notice.about, r->meta.pubkey, WG_KEY_LEN);
	notice.number = RELAY_PORT;
	deliver(&relay->meta.overlay, &notice);
	r->k.has_staged = false;
	complete_handshake(r, &(struct ipport){relay->at.ip, RELAY_PORT});
	deliver(&r->meta.overlay, &m);
	assert_true(works_within(S, r, PEERS_PATH_RELAYED));
	r->punches = false;
	m = message_of(r, PATH_ECHO_REPLY);
	m.nonce = r->k.staged.nonce;
	m.number = r->k.staged.number;
	for (i = 0; i < 500; i++) {
		deliver(&r->meta.overlay, &m);
		run(10 * MS);
	}
	assert_int_equal(relay->received[PATH_RELAY_PAUSE], 0);
}

/* wesher-policy lists the counters for one request at a time. */
static void
test_asks_again_for_counters_that_were_refused(void **state)
{
	struct policy_stat other = {.flags = POLICY_STAT_LAST};
	struct policy_result busy = {.error = EBUSY};
	unsigned asked;

	(void)state;
	(void)joined_remote(2, HELPER);
	for (asked = w.stats; asked == w.stats;)
		step(NEVER);
	busy.h.seq = w.stats_seq;
	peers_result(w.peers, w.now, &busy);
	peers_stat(w.peers, w.now, &other);
	assert_int_equal(w.stats, asked + 2);
}

/* Returns a member with a direct tunnel, for which a relay stands by. */
static struct remote *
direct_despite_relay(void)
{
	struct remote *r;

	(void)joined_remote(2, HELPER);
	r = connected_remote(GREATER, META_PATHS, PEERS_PATH_DIRECT);
	(void)joined_remote(3, RELAY);
	return r;
}

static void
assert_undisturbed(struct remote *r, int64_t us)
{
	const enum peers_path path = route(r);
	const int64_t end = w.now + us;

	r->resets = r->moves = 0;
	while (w.now < end) {
		run(100 * MS);
		assert_true(works(r, path));
	}
	assert_int_equal(r->resets + r->moves, 0);
}

static void
test_an_idle_tunnel_costs_little(void **state)
{
	struct remote *r = direct_despite_relay();

	(void)state;
	net.ticks = r->received[PATH_ECHO] = 0;
	assert_undisturbed(r, 600 * S);
	assert_in_range(r->received[PATH_ECHO], 0, 10);
	assert_in_range(net.ticks, 1, 600);
}

static void
test_a_host_without_a_route_does_not_search(void **state)
{
	struct remote *r = direct_despite_relay();

	(void)state;
	net.remote[0].down = r->down = true;
	peers_set_offline(w.peers, w.now, true);
	run(5 * S);
	net.ticks = 0;
	run(120 * S);
	assert_in_range(net.ticks, 0, 30);
	net.remote[0].down = r->down = false;
	peers_set_offline(w.peers, w.now, false);
	assert_true(works_within(10 * S, r, PEERS_PATH_DIRECT));
}

static void
test_a_reading_before_an_answer_starts_no_check(void **state)
{
	struct remote *r = direct_despite_relay();

	(void)state;
	run(30 * S);
	(void)receive(r, &r->via, KEEPALIVE_LEN);
	peers_read_counters(w.peers, w.now);
	run(S);
	r->received[PATH_ECHO] = 0;
	assert_true(transmit(r, DATA_LEN));
	(void)expect(r, A_DATA, &r->via);
	peers_read_counters(w.peers, w.now);
	run(2 * S);
	assert_int_equal(r->received[PATH_ECHO], 0);
	/* One ping shows whether the traffic has ended, or the path. */
	run(20 * S);
	assert_int_equal(r->received[PATH_ECHO], 1);
}

/* The doctor would send full-sized probes to a host that may pay for them. */
static void
test_a_member_behind_nat_is_not_left_to_the_doctor(void **state)
{
	struct remote *r;

	(void)state;
	start_host(false, false);
	r = behind_nat_remote(GREATER, META_PATHS);
	r->open = true;
	publish(r, PEERS_JOIN_REQUEST);
	run(S);
	complete_handshake(r, &r->at);
	run(30 * S);
	assert_true(transmit(r, DATA_LEN));
	peers_read_counters(w.peers, w.now);
	run(MS);
	assert_false(peers_is_unanswered(r->m, w.now - S));
}

static void
test_one_way_traffic_is_no_failure(void **state)
{
	struct remote *r = direct_despite_relay();

	(void)state;
	r->uploads = true;
	assert_undisturbed(r, 300 * S);
	r->uploads = false;
	r->downloads = true;
	assert_undisturbed(r, 300 * S);
	r->downloads = false;
	assert_undisturbed(r, 60 * S);
}

/* Only WireGuard's own keepalive answers. */
static void
test_a_filtered_overlay_is_no_failure(void **state)
{
	struct remote *r = open_remote(2, HELPER);

	(void)state;
	(void)joined_remote(3, RELAY);
	r->filters = true;
	publish(r, PEERS_JOIN_REPLY);
	assert_true(works_within(5 * S, r, PEERS_PATH_DIRECT));
	r->uploads = true;
	assert_undisturbed(r, 300 * S);
}

static void
test_silence_leads_to_the_relay(void **state)
{
	struct remote *r;
	unsigned busy;

	for (busy = 0; busy < 2; busy++) {
		start_again(state);
		r = direct_despite_relay();
		r->uploads = r->downloads = busy;
		run(10 * S);
		r->open = r->punches = false;
		assert_true(works_within(busy ? 5 * S : 60 * S, r,
		    PEERS_PATH_RELAYED));
		assert_int_equal(r->resets, 0);
	}
}

static struct remote *
streaming_remote(void)
{
	struct remote *r = direct_despite_relay();

	r->uploads = r->downloads = true;
	run(20 * S);
	return r;
}

static void
report_new_address(void)
{
	const struct endpoints own = {
	    1, {{{{4, {203, 0, 113, 250}}, 61000}, true}}};

	peers_set_endpoints(w.peers, w.now, &own, true, &outer);
}

static void
test_a_new_public_address_leads_to_the_relay_at_once(void **state)
{
	struct remote *r = streaming_remote();
	const unsigned *asked = &net.remote[0].received[PATH_ECHO];
	const unsigned before = *asked;

	(void)state;
	r->open = r->punches = false;
	run(350 * MS);
	assert_int_equal(*asked, before + 1);
	report_new_address();
	assert_true(works_within(300 * MS, r, PEERS_PATH_RELAYED));
}

static void
test_a_pause_or_a_report_alone_leaves_the_path(void **state)
{
	struct remote *r = streaming_remote();

	(void)state;
	r->uploads = r->downloads = false;
	assert_undisturbed(r, 5 * S);
	r->uploads = r->downloads = true;
	run(10 * S);
	report_new_address();
	assert_undisturbed(r, 5 * S);
}

static void
test_a_member_that_lost_its_session(void **state)
{
	struct remote *r = direct_despite_relay();

	(void)state;
	r->has_session = false;
	r->meta.link = 7;
	publish(r, PEERS_GOSSIP);
	assert_true(works_within(10 * S, r, PEERS_PATH_DIRECT));
}

static void
test_new_metadata_leaves_a_working_tunnel(void **state)
{
	struct remote *r = direct_despite_relay();

	(void)state;
	r->meta.outer = (struct outer){victim, WALL + 40};
	r->meta.link = 7;
	publish(r, PEERS_GOSSIP);
	assert_undisturbed(r, 400 * S);
}

static void
test_follows_a_member_that_roams(void **state)
{
	struct remote *r = direct_despite_relay();
	struct ipport seen;

	(void)state;
	r->at.port++;
	r->via = r->at;
	r->downloads = true;
	run(10 * S);
	assert_true(peers_observed_endpoint(w.peers, w.now, r->m, &seen));
	assert_true(is_same(&seen, &r->at));
	assert_int_equal(r->resets + r->moves, 0);
}

/* Its name may lead elsewhere, even if each search ends with a packet from it. */
static void
test_the_first_search_reports_a_suspect(void **state)
{
	struct remote *r = direct_despite_relay();

	(void)state;
	r->open = r->punches = false;
	r->m->state = MEMBER_SUSPECT;
	w.losses = 0;
	peers_self_moved(w.peers, w.now, true);
	run(S / 10);
	assert_int_equal(w.losses, 1);
}

static void
test_this_host_moves(void **state)
{
	struct remote *r = direct_despite_relay();

	(void)state;
	r->open = r->punches = false;
	peers_self_moved(w.peers, w.now, true);
	assert_true(works_within(2 * S, r, PEERS_PATH_RELAYED));
	assert_int_equal(r->resets, 0);
}

/* The member's packets still come by the former uplink, but get no answer. */
static void
test_packets_one_way_end_no_search_after_a_move(void **state)
{
	struct path_message m;
	struct remote *r;

	(void)state;
	r = direct_despite_relay();
	m = message_of(r, PATH_ECHO);
	deliver(&r->meta.overlay, &m);
	r->down = true;
	peers_self_moved(w.peers, w.now, true);
	run(100 * MS);
	deliver(&r->meta.overlay, &m);
	assert_false(peers_connected(r->m));
}

/* The daemon starts again, and the kernel still has the sessions. */
static void
test_adopted_sessions_are_kept(void **state)
{
	struct remote *helper, *r;
	enum peers_path path;
	unsigned i;

	for (i = 0; i < 16; i++) {
		start_again(state);
		path = i & 1 ? PEERS_PATH_RELAYED : PEERS_PATH_DIRECT;
		helper = joined_remote(2, i & 1 ? RELAY : HELPER);
		r = connected_remote(i & 2 ? SMALLER : GREATER, META_PATHS,
		    path);
		if (i & 4)
			r->meta.caps &= ~META_PATHS;
		helper->resets = 0;
		helper->m->answered = i & 8;
		start_host(true, true);
		publish(r, PEERS_JOIN_REPLY);
		publish(helper, PEERS_JOIN_REPLY);
		run(100 * S);
		assert_true(works_within(S, r, path));
		assert_true(works(helper, PEERS_PATH_DIRECT));
		assert_int_equal(r->resets + helper->resets, 0);
	}
}

static void
test_a_restart_returns_to_tcp_at_once(void **state)
{
	struct remote *r = silent_relay(2);

	(void)state;
	net.no_udp = true;
	run(5 * S);
	r->connected = false;
	r->resets = 0;
	start_host(true, true);
	publish(r, PEERS_JOIN_REPLY);
	assert_true(works_within(500 * MS, r, PEERS_PATH_TCP));
	assert_int_equal(r->resets, 0);
}

static void
test_a_dead_adopted_session_is_replaced(void **state)
{
	struct remote *r = joined_remote(2, HELPER);

	(void)state;
	r->has_session = false;
	start_host(true, true);
	publish(r, PEERS_JOIN_REPLY);
	assert_true(works_within(5 * S, r, PEERS_PATH_DIRECT));
}

/* It dials at the later time of both announcements. */
static void
test_punches_for_an_older_member(void **state)
{
	struct remote *r = behind_nat_remote(GREATER, OLDER);

	(void)state;
	r->meta.outer.from = WALL + 6;
	publish(r, PEERS_GOSSIP);
	run(6 * S - w.now - 50 * MS);
	assert_int_equal(net.punches + r->moves, 0);
	run(100 * MS);
	assert_int_equal(net.punches, 1);
	assert_int_equal(r->moves, 0);
	r->open = true;
	assert_true(works_within(10 * S, r, PEERS_PATH_DIRECT));
	assert_undisturbed(r, 400 * S);
}

static void
own_bind_iface_blames_no_older_release(void **state)
{
	struct remote *r;

	(void)state;
	w.peers->cfg.supports_paths = false;
	r = behind_nat_remote(GREATER, META_PATHS | META_DIGEST);
	publish(r, PEERS_JOIN_REPLY);
	run(120 * S);
	assert_int_equal(peers_cause(w.peers, r->m), PEERS_CAUSE_BINDS_IFACE);
}

static void
test_older_members_and_relays(void **state)
{
	struct remote *relay, *r;
	unsigned i;

	for (i = 1; i < 4; i++) {
		start_again(state);
		relay = joined_remote(2, i & 1 ? META_RELAYS : RELAY);
		r = connected_remote(GREATER, i & 2 ? OLDER : META_PATHS,
		    PEERS_PATH_RELAYED);
		run(300 * S);
		assert_true(works_within(S, r, PEERS_PATH_RELAYED));
		assert_int_equal(r->resets, 0);
		assert_in_range(i & 1 ? relay->old_requests
				      : relay->received[PATH_RELAY_REQUEST],
		    10, 30);
	}
}

static void
test_forwards_only_what_punching_needs(void **state)
{
	struct remote *a, *b;
	struct path_message m;
	unsigned kind;

	(void)state;
	start_host(false, false);
	a = joined_remote(2, META_PATHS);
	b = joined_remote(3, META_PATHS);
	b->punches = true;
	for (kind = PATH_ECHO; kind <= PATH_RELAY_PAUSED; kind++) {
		m = message_of(a, kind);
		memcpy(m.to, b->meta.pubkey, WG_KEY_LEN);
		deliver(&a->at.ip, &m);
		m.flags = PATH_F_FORWARDED;
		deliver(&a->at.ip, &m);
		/* One copy takes the tunnel. */
		assert_int_equal(b->received[kind],
		    kind >= PATH_OFFER && kind <= PATH_SYNC ? 2 : 0);
	}
	assert_true(b->last.flags & PATH_F_FORWARDED);
}

/* wesher-policy refuses an endpoint that is routed into the overlay. */
static void
test_a_refused_candidate_leaves_the_session(void **state)
{
	struct peer_candidate c[PEERS_CANDIDATES_MAX];
	unsigned n, refused = 0;
	struct remote *r;

	(void)state;
	(void)joined_remote(2, RELAY);
	r = connected_remote(GREATER, META_PATHS, PEERS_PATH_RELAYED);
	r->lan = (struct ipport){{4, {192, 168, 1, 7}}, 61007};
	net.in_overlay = r->lan.ip;
	run(300 * S);
	assert_true(works_within(S, r, PEERS_PATH_RELAYED));
	assert_int_equal(r->resets, 0);
	for (n = peers_candidates(r->m, c); n-- > 0;)
		refused += c[n].outcome == PEERS_OUTCOME_REFUSED;
	assert_int_equal(refused, 1);
}

/* The network changes while wesher-policy sets the endpoint of a trial. */
static void
test_a_change_during_a_request(void **state)
{
	struct remote *r = joined_remote(2, HELPER);

	(void)state;
	r->down = true;
	peers_member_silent(w.peers, w.now, r->m);
	while (w.nasked == 0)
		step(NEVER);
	peers_self_moved(w.peers, w.now, false);
	run(S);
	(void)joined_remote(3, RELAY);
	r->down = r->open = false;
	assert_true(works_within(60 * S, r, PEERS_PATH_RELAYED));
}

static void
random_event(struct remote *r)
{
	struct path_message m = message_of(r, PATH_OFFER);

	switch (net_random(NULL) % 14) {
	case 0:
		peers_self_moved(w.peers, w.now, net_random(NULL) & 1);
		break;
	case 1:
		peers_woke(w.peers, w.now);
		break;
	case 2:
		peers_member_silent(w.peers, w.now, r->m);
		break;
	case 3:
		peers_member_reached_indirectly(w.peers, w.now, r->m);
		break;
	case 4:
		r->down = !r->down;
		break;
	case 5:
		r->m->state = r->m->state == MEMBER_ALIVE ? MEMBER_DEAD
							  : MEMBER_ALIVE;
		publish(r, PEERS_GOSSIP);
		break;
	case 6: /* it restarts, perhaps with a new key */
		r->has_session = false;
		r->meta.link++;
		r->meta.pubkey[1] += net_random(NULL) & 1;
		publish(r, PEERS_GOSSIP);
		break;
	case 7:
		peers_forget(w.peers, w.now, r->m, false);
		publish(r, PEERS_GOSSIP);
		break;
	case 8:
		net.error = EBUSY;
		break;
	case 9:
		net.no_udp = !net.no_udp;
		break;
	case 10:
		m.flags = net_random(NULL) & PATH_F_NO_SESSION;
		deliver(&victim.ip, &m);
		break;
	case 11:
		m.kind = PATH_SYNC;
		deliver(&victim.ip, &m);
		break;
	case 12:
		m = message_of(&net.remote[0], PATH_RELAY_NOTICE);
		memcpy(m.about, r->meta.pubkey, WG_KEY_LEN);
		m.number = RELAY_PORT;
		deliver(&victim.ip, &m);
		break;
	default:
		r->uploads = !r->uploads;
	}
}

static bool
works_anyhow(const struct remote *r)
{
	return route(r) != PEERS_PATH_NONE && works(r, route(r));
}

/* Events also come while wesher-policy has not answered. No search may get stuck. */
static void
test_recovers_after_random_events(void **state)
{
	unsigned seed, i, n;
	struct remote *r;

	for (seed = 0; seed < 300; seed++) {
		start_again(state);
		net.random = seed;
		(void)joined_remote(2, RELAY | META_ACCEPTS_TCP);
		r = connected_remote(seed & 1 ? SMALLER : GREATER, META_PATHS,
		    PEERS_PATH_RELAYED);
		r->punches = seed & 2;
		for (i = 0; i < 40; i++) {
			random_event(&net.remote[net_random(NULL) % 2]);
			for (n = net_random(NULL) % 40; n > 0; n--) {
				step(NEVER);
				if (w.nasked > 0 && net_random(NULL) % 2 == 0)
					break;
			}
		}
		net.no_udp = false;
		for (r = net.remote; r < net.remote + 2; r++) {
			r->down = false;
			r->m->state = MEMBER_ALIVE;
			publish(r, PEERS_GOSSIP);
		}
		for (r = net.remote; r < net.remote + 2; r++) {
			r->uploads = true;
			for (i = 0; i < 300 && !works_anyhow(r); i++)
				run(S);
			if (i == 300)
				fail_msg("seed %u: %s has no tunnel", seed,
				    r->m->name);
		}
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    TEST(test_dials_a_reachable_member_at_once),
	    TEST(test_reachable_hosts_exchange_no_message),
	    TEST(test_a_late_reply_begins_no_check),
	    TEST(test_punches_towards_a_routed_private_address),
	    TEST(test_a_relay_that_restarts_names_a_different_port),
	    TEST(test_dials_where_the_join_worked),
	    TEST(test_punches_through_a_helper),
	    TEST(test_a_punch_does_not_wait_for_the_counters),
	    TEST(test_neighbours_meet_in_their_lan),
	    TEST(test_a_home_server_is_in_the_lan_too),
	    TEST(test_answers_an_offer_and_follows),
	    TEST(test_is_silent_between_punches),
	    TEST(test_takes_a_relay_first_and_leaves_it),
	    TEST(test_the_second_to_ask_a_relay_initiates_later),
	    TEST(test_a_relay_gets_time_to_meet_a_new_member),
	    TEST(test_follows_the_notice_of_a_relay),
	    TEST(test_a_lost_notice_is_replaced),
	    TEST(test_probes_that_a_firewall_drops_are_no_failure),
	    TEST(test_an_offer_does_not_cancel_a_request),
	    TEST(test_a_relayed_tunnel_keeps_its_port_and_session),
	    TEST(test_asks_the_next_relay),
	    TEST(test_shows_that_relays_refuse),
	    TEST(test_leaves_a_relay_that_dies),
	    TEST(test_an_idle_tunnel_leaves_a_silent_relay),
	    TEST(test_takes_tcp_while_no_udp_passes),
	    TEST(test_tcp_races_to_few_relays),
	    TEST(test_udp_wins_the_race),
	    TEST(test_reconnects_when_the_relay_is_back),
	    TEST(test_relayed_tunnels_leave_tcp_with_their_relay),
	    TEST(test_goes_on_to_tcp_without_an_offer),
	    TEST(test_an_echo_from_before_the_session_proves_nothing),
	    TEST(test_asks_again_for_counters_that_were_refused),
	    TEST(test_an_idle_tunnel_costs_little),
	    TEST(test_a_host_without_a_route_does_not_search),
	    TEST(test_a_reading_before_an_answer_starts_no_check),
	    TEST(test_a_member_behind_nat_is_not_left_to_the_doctor),
	    TEST(test_one_way_traffic_is_no_failure),
	    TEST(test_a_filtered_overlay_is_no_failure),
	    TEST(test_silence_leads_to_the_relay),
	    TEST(test_a_new_public_address_leads_to_the_relay_at_once),
	    TEST(test_a_pause_or_a_report_alone_leaves_the_path),
	    TEST(test_a_member_that_lost_its_session),
	    TEST(test_new_metadata_leaves_a_working_tunnel),
	    TEST(test_follows_a_member_that_roams),
	    TEST(test_the_first_search_reports_a_suspect),
	    TEST(test_this_host_moves),
	    TEST(test_packets_one_way_end_no_search_after_a_move),
	    TEST(test_adopted_sessions_are_kept),
	    TEST(test_a_restart_returns_to_tcp_at_once),
	    TEST(test_a_dead_adopted_session_is_replaced),
	    TEST(test_punches_for_an_older_member),
	    TEST(test_older_members_and_relays),
	    TEST(own_bind_iface_blames_no_older_release),
	    TEST(test_forwards_only_what_punching_needs),
	    TEST(test_a_refused_candidate_leaves_the_session),
	    TEST(test_a_change_during_a_request),
	    TEST(test_recovers_after_random_events),
	};

	return cmocka_run_group_tests_name("path", tests, NULL, NULL);
}
