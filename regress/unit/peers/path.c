/*
 * How two inside members find a path for their tunnel: this host is one of them,
 * and the test plays the kernel, in which the other one's packets arrive or not.
 */
#include "regress/unit/rig/peers.h"

#define S      US_PER_S
#define COUNT  (S / 4) /* until the kernel's counters are there */
#define CLOCKS (S / 25) /* the difference of synchronized clocks */

static const struct ipport relay = {{4, {192, 0, 2, 77}}, 7001};

static void
announce_at(struct member *m, const char *where, uint32_t from)
{
	struct meta meta;

	decode(m, &meta);
	assert_int_equal(ipport_parse(where, &meta.outer.at), 0);
	meta.outer.from = from;
	ipaddr_parse("192.168.1.7", &meta.lan);
	announce(m, &meta);
}

/* An inside member with that key, seen at 203.0.113.7:5000. */
static struct member *
inside_member(uint8_t k)
{
	struct member *m = member("node7", k, true);
	struct meta meta;

	decode(m, &meta);
	m->at.ip = meta.overlay;
	m->inside = m->sees = true;
	announce_at(m, "203.0.113.7:5000", 0);
	return m;
}

/* Nothing comes from the other end. */
static void
silence(int64_t us, struct member *m)
{
	answer(0);
	run_for(us, m, 0, 0);
}

static uint64_t rx;

/* The other end is heard all the time. */
static void
traffic(int64_t us, struct member *m)
{
	int64_t end = w.now + us;

	answer(0);
	while (w.now < end) {
		rx += 100;
		run_for(end - w.now < S ? end - w.now : S, m, WALL, rx);
	}
}

static const struct asked *
last(void)
{
	assert_true(w.nasked > 0);
	return &w.asked[w.nasked - 1];
}

/* Does this request let the kernel send there? */
static bool
sends_to(const struct asked *a, const char *where)
{
	struct ipport want, end;

	assert_int_equal(ipport_parse(where, &want), 0);
	return !(a->set.flags & PRIV_PEER_PASSIVE) &&
	       priv_ep_from(&end, &a->set.endpoint) &&
	       ipport_cmp(&end, &want) == 0;
}

static enum peers_path
path_of(const struct member *m)
{
	struct peer_view v;

	peers_view(w.peers, m, &v);
	return v.path;
}

/* Both ends send when all members have heard of both addresses. */
static void
test_begins_at_the_later_moment(void **state)
{
	static const struct {
		uint32_t own, its;
		int64_t at;
	} t[] = {{WALL + 3, WALL + 7, 7 * S}, {WALL + 4, WALL + 2, 4 * S},
	    {WALL - 9, WALL - 5, 0}, {WALL, WALL + 10, 10 * S},
	    /* a clock is wrong */
	    {WALL, WALL + 11, 0}};
	struct member *m;
	unsigned i;

	for (i = 0; i < sizeof(t) / sizeof(t[0]); i++) {
		restart(state);
		outer.from = t[i].own;
		m = inside_member(0x90);
		announce_at(m, "203.0.113.7:5000", t[i].its);
		update(m, PEERS_GOSSIP);
		assert_true(is_passive(last()));
		silence(t[i].at - 1, m);
		assert_int_equal(w.nasked, t[i].at == 0 ? w.nasked : 1);
		silence(1, m);
		assert_int_equal(w.nasked, 2);
		assert_true(sends_to(last(), "203.0.113.7:5000"));
		assert_true(is_reset(last()));
		assert_int_equal(path_of(m), PEERS_PATH_TRY);
		drop(m);
	}
}

static void
test_a_handshake_ends_the_try(void **state)
{
	struct member *m = inside_member(0x90);

	(void)state;
	update(m, PEERS_GOSSIP);
	silence(0, m);
	assert_int_equal(w.nasked, 2);
	traffic(300 * S, m);
	assert_int_equal(w.nasked, 2);
	assert_int_equal(path_of(m), PEERS_PATH_DIRECT);
	assert_int_equal(w.relays, 0);
	assert_int_equal(w.triggers, 1); /* data try the session */
	drop(m);
}

/* The initiations have crossed. The end with the greater key yields at once, the
 * other one begins again half a second later. */
static void
test_one_end_yields(void **state)
{
	struct member *m = inside_member(0x70);
	int64_t yielded;

	update(m, PEERS_GOSSIP);
	silence(5 * S, m);
	assert_int_equal(w.nasked, 3);
	yielded = last()->at;
	assert_in_range(yielded, S, S + COUNT);
	assert_true(is_passive(last()));
	drop(m);

	restart(state);
	m = inside_member(0x90);
	update(m, PEERS_GOSSIP);
	silence(5 * S, m);
	assert_int_equal(w.nasked, 3);
	assert_in_range(last()->at - yielded, S / 2, S / 2 + COUNT);
	assert_true(sends_to(last(), "203.0.113.7:5000"));
	assert_true(is_reset(last()));
	drop(m);
}

/* Nobody but itself knows the port from which it sends. */
static void
test_an_end_without_a_fixed_port_never_yields(void **state)
{
	struct member *m = inside_member(0x70);

	(void)state;
	outer.at.port = 0;
	update(m, PEERS_GOSSIP);
	silence(5 * S, m);
	assert_int_equal(w.nasked, 3);
	assert_true(sends_to(last(), "203.0.113.7:5000"));
	drop(m);
}

static void
test_waits_for_an_end_without_a_fixed_port(void **state)
{
	struct member *m = inside_member(0x90);

	(void)state;
	announce_at(m, "203.0.113.7:0", 0);
	update(m, PEERS_GOSSIP);
	silence(5 * S, m);
	assert_int_equal(w.nasked, 1);
	assert_true(is_passive(last()));
	assert_int_equal(path_of(m), PEERS_PATH_TRY);
	traffic(2 * S, m);
	assert_int_equal(path_of(m), PEERS_PATH_DIRECT);
	drop(m);
}

/* Behind one router they use their addresses there. */
static void
test_neighbours_meet_at_home(void **state)
{
	struct member *m = inside_member(0x90);
	struct peer_view v;

	(void)state;
	announce_at(m, "198.51.100.1:5000", 0);
	update(m, PEERS_GOSSIP);
	ipport_parse("192.168.1.7:51820", &w.seen);
	traffic(2 * S, m);
	assert_true(sends_to(&w.asked[1], "192.168.1.7:51820"));
	peers_view(w.peers, m, &v);
	assert_int_equal(v.path, PEERS_PATH_DIRECT);
	assert_true(v.lan);
	drop(m);
}

/* The times of all tries in half an hour. Between them nothing is sent. */
static unsigned
tries(struct member *m, int64_t at[32])
{
	unsigned i, n = 0;
	bool trying = false;

	update(m, PEERS_GOSSIP);
	silence(1800 * S, m);
	for (i = 1; i < w.nasked; i++) {
		const struct asked *a = &w.asked[i];

		if (!trying && !is_passive(a)) {
			assert_true(n < 32);
			at[n++] = a->at;
			trying = true;
		} else if (trying && a->at >= at[n - 1] + 6 * S) {
			/* both routers forget the last packet in 30 s */
			assert_true(is_passive(a));
			assert_true(a->at <= at[n - 1] + 7 * S);
			trying = false;
		}
	}
	return n;
}

/* Two ends with clocks in step begin at the same moments, or one of them 2 s
 * later, each in its turn. */
static void
test_both_ends_try_in_step(void **state)
{
	int64_t a[32], b[32];
	struct member *m = inside_member(0x70);
	unsigned i, n = tries(m, a), later[3] = {0};

	assert_int_equal(n, 7);
	drop(m);
	restart(state);
	m = inside_member(0x90);
	assert_int_equal(tries(m, b), n);
	drop(m);
	for (i = 0; i < n; i++) {
		later[0] += llabs(a[i] - b[i]) < CLOCKS;
		later[1] += llabs(a[i] - b[i] - 2 * S) < CLOCKS;
		later[2] += llabs(b[i] - a[i] - 2 * S) < CLOCKS;
		assert_true(i == 0 || a[i] - a[i - 1] >= 6 * S + 32 * S);
	}
	assert_int_equal(later[0] + later[1] + later[2], n);
	assert_in_range(later[0], 3, 5);
	assert_in_range(later[1], 1, 2);
	assert_in_range(later[2], 1, 2);
}

/* Both ends begin with a turn of 50 s by the clock, or one of them 2 s later. */
static void
assert_in_turn(int64_t at)
{
	int64_t behind = (WALL * S + at) % (50 * S);

	assert_in_range(behind < CLOCKS ? behind : behind - 2 * S, 0, CLOCKS);
}

/* Whenever the first try was: both routers forget its last packet in 30 s. */
static void
test_silence_before_the_next_try(void **state)
{
	struct member *m;
	unsigned phase, n;
	int64_t silent;

	for (phase = 0; phase < 50; phase++) {
		restart(state);
		w.now = phase * S;
		m = inside_member(0x90);
		update(m, PEERS_GOSSIP);
		silence(7 * S, m);
		assert_true(is_passive(last()));
		silent = last()->at;
		n = w.nasked;
		while (w.nasked == n && w.now < 200 * S)
			silence(S, m);
		assert_true(w.nasked > n);
		assert_true(w.asked[n].at - silent >= 32 * S);
		assert_in_turn(w.asked[n].at);
		drop(m);
	}
}

/* A member that has no tunnel yet, and asks for a relay. */
static struct member *
unreached(void)
{
	struct member *m = inside_member(0x90);

	update(m, PEERS_GOSSIP);
	silence(6 * S, m);
	assert_int_equal(w.relays, 0);
	silence(S, m);
	assert_int_equal(w.relays, 1);
	assert_int_equal(path_of(m), PEERS_PATH_SILENT);
	assert_true(is_passive(last()));
	return m;
}

static void
test_the_other_end_may_begin_in_the_silence(void **state)
{
	struct member *m = unreached();
	unsigned n = w.nasked;

	(void)state;
	traffic(300 * S, m);
	assert_int_equal(path_of(m), PEERS_PATH_DIRECT);
	assert_int_equal(w.nasked, n);
	drop(m);
}

static void
test_asks_until_a_relay_answers(void **state)
{
	struct member *m = unreached();

	(void)state;
	silence(16 * S, m);
	assert_int_equal(w.relays, 4);
	assert_int_equal(w.refused, 0);
	peers_relay_answered(w.peers, w.now, m, &relay);
	answer(0);
	assert_true(sends_to(last(), "192.0.2.77:7001"));
	assert_true(is_reset(last()));
	assert_int_equal(path_of(m), PEERS_PATH_RELAYED);
	drop(m);
}

/* Three others are asked in turn. The next question begins with the first. */
static void
test_relays_that_refuse(void **state)
{
	static const struct ipport none = {{4, {192, 0, 2, 77}}, 0};
	struct member *m = unreached();
	unsigned i, n = w.nasked;

	(void)state;
	for (i = 1; i <= 3; i++) {
		peers_relay_answered(w.peers, w.now, m, &none);
		assert_int_equal(w.relays, 1 + i);
		assert_int_equal(w.refused, i);
	}
	peers_relay_answered(w.peers, w.now, m, &none);
	assert_int_equal(w.relays, 4);
	assert_int_equal(w.nasked, n);
	silence(60 * S, m);
	assert_int_equal(w.refused, 0);
	drop(m);
}

/* No relay changes the tunnel to these. */
static void
test_relays_that_nobody_asked(void **state)
{
	struct member *open = member("node8", 8, true), *m = inside_member(9);
	struct member *gone = member("node10", 10, true);
	unsigned n;

	(void)state;
	open->sees = true;
	update(open, PEERS_DIRECT);
	update(m, PEERS_GOSSIP);
	answer(0);
	silence(S / 2, m);
	n = w.nasked;
	assert_int_equal(path_of(m), PEERS_PATH_TRY);
	peers_relay_answered(w.peers, w.now, open, &relay);
	peers_relay_answered(w.peers, w.now, gone, &relay);
	peers_relay_answered(w.peers, w.now, m, &relay);
	assert_int_equal(w.nasked, n);
	assert_int_equal(path_of(m), PEERS_PATH_TRY);
	drop(open);
	drop(gone);
	drop(m);
}

/* A member whose tunnel a member relays. */
static struct member *
relayed(void)
{
	struct member *m = unreached();

	peers_relay_answered(w.peers, w.now, m, &relay);
	w.seen = relay;
	answer(0);
	return m;
}

/* The session goes on while its packets go to the direct end for 2.5 s. */
static void
test_looks_for_a_direct_path_while_relayed(void **state)
{
	struct member *m = relayed();
	unsigned i, probes = 0, n = w.nasked;
	struct peer_view v;

	(void)state;
	traffic(600 * S, m);
	for (i = n; i < w.nasked; i++) {
		assert_false(is_reset(&w.asked[i]));
		if ((i - n) % 2 == 1) {
			assert_true(sends_to(&w.asked[i], "192.0.2.77:7001"));
			assert_in_range(w.asked[i].at - w.asked[i - 1].at,
			    5 * S / 2, 3 * S);
			continue;
		}
		assert_true(sends_to(&w.asked[i], "203.0.113.7:5000"));
		assert_in_turn(w.asked[i].at);
		probes++;
	}
	assert_int_equal(probes, 2); /* with the first try */
	assert_int_equal(w.triggers, 2 * probes);
	/* The relay forgets pairs that are silent for a minute. */
	assert_in_range(w.relays, 28, 31);
	peers_view(w.peers, m, &v);
	assert_int_equal(v.path, PEERS_PATH_RELAYED);
	assert_int_equal(ipport_cmp(&v.relay, &relay), 0);
	drop(m);
}

/* Returns when the kernel sends to the direct end, and sees the other one there. */
static void
begin_probe(struct member *m)
{
	unsigned n = w.nasked;

	while (w.nasked == n && w.now < 600 * S)
		traffic(S / 10, m);
	assert_int_equal(w.nasked, n + 1);
	assert_int_equal(path_of(m), PEERS_PATH_PROBE);
	assert_int_equal(ipport_parse("203.0.113.7:5000", &w.seen), 0);
}

static void
test_finds_a_direct_path_while_relayed(void **state)
{
	struct member *m = relayed();
	unsigned n = w.nasked;

	(void)state;
	begin_probe(m);
	traffic(300 * S, m);
	assert_int_equal(path_of(m), PEERS_PATH_DIRECT);
	assert_int_equal(w.nasked, n + 1);
	drop(m);
}

/* The relay had sent some packets before. */
static void
test_packets_on_their_way_are_no_path(void **state)
{
	struct member *m = relayed();

	(void)state;
	begin_probe(m);
	run_for(5 * S, m, WALL, rx + 100);
	assert_int_equal(path_of(m), PEERS_PATH_RELAYED);
	assert_true(sends_to(last(), "192.0.2.77:7001"));
	drop(m);
}

/* Both ends send every 25 s. */
static void
test_silent_for_a_minute(void **state)
{
	struct member *m = inside_member(0x90);
	unsigned n;

	(void)state;
	update(m, PEERS_GOSSIP);
	traffic(100 * S, m);
	n = w.nasked;
	run_for(45 * S, m, WALL, rx);
	assert_int_equal(w.nasked, n);
	run_for(40 * S, m, WALL, rx);
	assert_true(w.nasked > n);
	assert_true(is_reset(&w.asked[n]));
	assert_true(sends_to(&w.asked[n], "203.0.113.7:5000"));
	drop(m);
}

/* Nothing comes from the relay for a minute, until this end tries a direct path. */
static struct member *
relay_is_silent(void)
{
	struct member *m = relayed();
	unsigned n;

	traffic(300 * S, m);
	n = w.nasked;
	while (w.nasked == n)
		run_for(S, m, WALL, rx);
	assert_true(sends_to(last(), "203.0.113.7:5000"));
	return m;
}

static void
test_a_relay_that_is_gone(void **state)
{
	struct member *m = relay_is_silent();
	unsigned i, n = w.nasked;

	(void)state;
	silence(30 * S, m);
	for (i = n; i < w.nasked; i++)
		assert_false(sends_to(&w.asked[i], "192.0.2.77:7001"));
	assert_int_equal(path_of(m), PEERS_PATH_SILENT);
	drop(m);
}

/* The other end did not notice, and begins a session there. */
static void
test_a_relay_that_is_back(void **state)
{
	struct member *m = relay_is_silent();

	(void)state;
	traffic(5 * S, m);
	assert_int_equal(path_of(m), PEERS_PATH_RELAYED);
	assert_true(sends_to(last(), "192.0.2.77:7001"));
	drop(m);
}

/* Another relay takes over if the first one's port is another pair's. */
static void
test_the_relay_changes(void **state)
{
	struct ipport other = relay;
	struct member *m = relayed();
	unsigned n = w.nasked;

	(void)state;
	traffic(20 * S, m);
	peers_relay_answered(w.peers, w.now, m, &relay);
	assert_int_equal(w.nasked, n);
	other.port++;
	peers_relay_answered(w.peers, w.now, m, &other);
	assert_int_equal(w.nasked, n); /* nobody has asked again */
	traffic(20 * S, m);
	peers_relay_answered(w.peers, w.now, m, &other);
	assert_int_equal(w.nasked, n + 1);
	assert_true(sends_to(last(), "192.0.2.77:7002"));
	answer(0);
	drop(m);
}

/* The other end announces another address. Returns how many requests there were. */
static unsigned
change(struct member *m, uint32_t from)
{
	unsigned n = w.nasked;

	announce_at(m, "203.0.113.8:5000", from);
	update(m, PEERS_GOSSIP);
	return n;
}

/* WireGuard roams: if the other end is still heard its tunnel stays. */
static void
test_a_changed_address(void **state)
{
	struct member *m = inside_member(0x90);
	unsigned n;

	(void)state;
	update(m, PEERS_GOSSIP);
	traffic(75 * S, m);
	run_for(25 * S, m, WALL, rx);
	n = change(m, WALL + 105);
	run_for(4 * S, m, WALL, rx);
	assert_int_equal(w.nasked, n);
	run_for(30 * S, m, WALL, rx);
	assert_true(w.nasked > n);
	assert_true(sends_to(&w.asked[n], "203.0.113.8:5000"));
	assert_in_range(w.asked[n].at, 105 * S, 105 * S + COUNT);
	drop(m);
}

static void
test_a_changed_address_while_it_is_heard(void **state)
{
	struct member *m = inside_member(0x90);
	unsigned n;

	(void)state;
	update(m, PEERS_GOSSIP);
	traffic(100 * S, m);
	n = change(m, WALL + 105);
	traffic(300 * S, m);
	assert_int_equal(w.nasked, n);
	assert_int_equal(path_of(m), PEERS_PATH_DIRECT);
	drop(m);
}

/* It may be reached directly there. */
static void
test_a_changed_address_while_relayed(void **state)
{
	struct member *m = relayed();
	unsigned n;

	(void)state;
	traffic(5 * S, m);
	n = change(m, 0);
	traffic(25 * S, m);
	assert_true(w.nasked > n);
	assert_true(sends_to(&w.asked[n], "203.0.113.8:5000"));
	assert_false(is_reset(&w.asked[n]));
	drop(m);
}

static void
test_a_changed_address_in_the_silence(void **state)
{
	struct member *m = unreached();
	unsigned n = change(m, WALL + 12);

	(void)state;
	silence(6 * S, m);
	assert_in_range(w.nasked, n + 1, n + 3);
	assert_true(sends_to(&w.asked[n], "203.0.113.8:5000"));
	assert_int_equal(w.asked[n].at, 12 * S);
	drop(m);
}

static void
assert_no_reset(void)
{
	unsigned i;

	for (i = 0; i < w.nasked; i++)
		assert_false(is_reset(&w.asked[i]));
}

/* The kernel still has the session of an earlier run. This host does not know at
 * first where others see it. */
static void
test_an_adopted_tunnel_stays(void **state)
{
	const struct ipport at = outer.at;
	struct member *m = inside_member(0x90);

	(void)state;
	peers_free(w.peers);
	w.cfg.adopted = true;
	w.peers = peers_new(&w.cfg);
	outer.at.ip.len = 0;
	update(m, PEERS_GOSSIP);
	traffic(3 * S, m);
	outer.at = at;
	outer.from = WALL + 3 + 5;
	peers_recheck(w.peers, w.now);
	traffic(100 * S, m);
	assert_no_reset();
	assert_int_equal(path_of(m), PEERS_PATH_DIRECT);
	drop(m);
}

/* wesher-priv answers late: no try begins before. */
static void
test_waits_for_the_tunnel(void **state)
{
	struct member *m = inside_member(0x90);

	(void)state;
	update(m, PEERS_GOSSIP);
	answer(0);
	peers_tick(w.peers, w.now);
	assert_int_equal(w.nasked, 2);
	while (w.now < 10 * S) {
		w.now = peers_deadline(w.peers);
		peers_tick(w.peers, w.now);
		stat_of(m, 0, 0);
	}
	assert_int_equal(w.nasked, 2);
	assert_int_equal(path_of(m), PEERS_PATH_TRY);
	answer(0);
	drop(m);
}

/* Only the two routers of inside members need this. */
static void
test_an_open_host_waits(void **state)
{
	struct member *m = inside_member(0x90);

	(void)state;
	peers_set_behind_nat(w.peers, w.now, false);
	update(m, PEERS_GOSSIP);
	silence(600 * S, m);
	assert_int_equal(w.nasked, 1);
	assert_true(is_passive(last()));
	assert_int_equal(w.relays, 0);
	assert_int_equal(path_of(m), PEERS_PATH_NONE);
	drop(m);
}

/* This host is open now. */
static void
test_no_path_is_needed_any_more(void **state)
{
	struct member *m = relayed();

	(void)state;
	peers_set_behind_nat(w.peers, w.now, false);
	traffic(300 * S, m);
	assert_int_equal(path_of(m), PEERS_PATH_NONE);
	drop(m);
}

/* How long after the announced moment does this end begin, if the other one is
 * heard until its address changes? `quiet`: s between both. */
static int64_t
delay_of_a_change(unsigned quiet, unsigned phase)
{
	struct member *m = inside_member(0x90);
	uint32_t from;
	unsigned n;
	int64_t at;

	update(m, PEERS_GOSSIP);
	traffic((80 + phase) * S, m);
	run_for(quiet * S, m, WALL, rx);
	from = (uint32_t)(w.now / S) + 5;
	n = change(m, WALL + from);
	while (w.nasked == n && w.now < 400 * S)
		run_for(S, m, WALL, rx);
	assert_true(w.nasked > n);
	at = w.asked[n].at;
	drop(m);
	return at - from * S;
}

/* Whenever the news comes, both ends have to begin at that moment. */
static void
test_a_changed_address_is_tried_in_step(void **state)
{
	unsigned phase;

	for (phase = 0; phase < 20; phase++) {
		restart(state);
		assert_in_range(delay_of_a_change(25, phase), 0, COUNT);
	}
}

/* What came before the change does not count. */
static void
test_a_changed_address_after_traffic(void **state)
{
	unsigned phase;

	for (phase = 0; phase < 20; phase++) {
		restart(state);
		assert_in_range(delay_of_a_change(0, phase), 0, 30 * S);
	}
}

/* The same if members have told already where they see this host. */
static void
test_an_adopted_tunnel_stays_if_the_outer_address_is_known(void **state)
{
	struct member *m = inside_member(0x90);

	(void)state;
	peers_free(w.peers);
	w.cfg.adopted = true;
	w.peers = peers_new(&w.cfg);
	update(m, PEERS_GOSSIP);
	traffic(100 * S, m);
	assert_no_reset();
	assert_int_equal(path_of(m), PEERS_PATH_DIRECT);
	drop(m);
}

/* The same if the other end's clock is a minute behind. */
static void
test_a_changed_address_while_it_is_heard_by_another_clock(void **state)
{
	struct member *m = inside_member(0x90);
	unsigned n;

	(void)state;
	update(m, PEERS_GOSSIP);
	traffic(100 * S, m);
	n = change(m, WALL + 45);
	traffic(300 * S, m);
	assert_int_equal(w.nasked, n);
	assert_int_equal(path_of(m), PEERS_PATH_DIRECT);
	drop(m);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup_inside, teardown)

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    TEST(test_begins_at_the_later_moment),
	    TEST(test_a_handshake_ends_the_try),
	    TEST(test_one_end_yields),
	    TEST(test_an_end_without_a_fixed_port_never_yields),
	    TEST(test_waits_for_an_end_without_a_fixed_port),
	    TEST(test_neighbours_meet_at_home),
	    TEST(test_both_ends_try_in_step),
	    TEST(test_silence_before_the_next_try),
	    TEST(test_the_other_end_may_begin_in_the_silence),
	    TEST(test_asks_until_a_relay_answers),
	    TEST(test_relays_that_refuse),
	    TEST(test_relays_that_nobody_asked),
	    TEST(test_looks_for_a_direct_path_while_relayed),
	    TEST(test_finds_a_direct_path_while_relayed),
	    TEST(test_packets_on_their_way_are_no_path),
	    TEST(test_silent_for_a_minute),
	    TEST(test_a_relay_that_is_gone),
	    TEST(test_a_relay_that_is_back),
	    TEST(test_the_relay_changes),
	    TEST(test_a_changed_address),
	    TEST(test_a_changed_address_while_it_is_heard),
	    TEST(test_a_changed_address_while_relayed),
	    TEST(test_a_changed_address_in_the_silence),
	    TEST(test_an_adopted_tunnel_stays),
	    TEST(test_waits_for_the_tunnel),
	    TEST(test_an_open_host_waits),
	    TEST(test_no_path_is_needed_any_more),
	    TEST(test_a_changed_address_is_tried_in_step),
	    TEST(test_a_changed_address_after_traffic),
	    TEST(test_an_adopted_tunnel_stays_if_the_outer_address_is_known),
	    TEST(test_a_changed_address_while_it_is_heard_by_another_clock),
	};

	return cmocka_run_group_tests_name("path", tests, NULL, NULL);
}
