/*
 * A hostile member announces a victim's address as its own, or relays tunnels:
 * what do the hosts send there, and what does wesher-priv get? See
 * man/security.md.
 */
#include "regress/unit/rig/peers.h"

#define S	US_PER_S
#define REKEY	(5 * S) /* WireGuard repeats an initiation */
#define MINUTES (300 * S)

static const struct ipport victim = {{4, {203, 0, 113, 7}}, 53};

/* It announces the victim as the place where others see it, or as its address
 * behind this host's own router. */
static void
announce_victim(struct member *m, bool lan, uint16_t port)
{
	struct meta meta;

	decode(m, &meta);
	meta.outer.at = lan ? outer.at : victim;
	meta.outer.at.port = port;
	meta.lan = victim.ip;
	meta.has_wgport = true;
	meta.wgport = port;
	announce(m, &meta);
}

static struct member *
hostile(bool lan)
{
	struct member *m = member("bad", 0x90, true);
	struct meta meta;

	decode(m, &meta);
	m->at.ip = meta.overlay;
	m->inside = m->sees = true;
	announce_victim(m, lan, victim.port);
	return m;
}

/* The packets that WireGuard sends to the victim: an initiation when a request
 * starts a session there, and again every 5 s until it is another endpoint's. */
static unsigned
packets(void)
{
	const struct priv_peer_set *s;
	unsigned i, n = 0;
	struct ipport end;
	int64_t until;

	for (i = 0; i < w.nasked; i++) {
		s = &w.asked[i].set;
		until = i + 1 < w.nasked ? w.asked[i + 1].at : w.now;
		if (w.asked[i].what == SET && !is_passive(&w.asked[i]) &&
		    priv_ep_from(&end, &s->endpoint) &&
		    ipaddr_eq(&end.ip, &victim.ip))
			n += 1 + (unsigned)((until - w.asked[i].at) / REKEY);
	}
	return n;
}

static void
test_a_victim_gets_few_packets(void **state)
{
	struct member *m;
	unsigned n, lan;

	for (lan = 0; lan < 2; lan++) {
		restart(state);
		m = hostile(lan);
		update(m, PEERS_GOSSIP);
		answer(0);
		run_for(MINUTES, m, 0, 0);
		n = packets();
		print_message("# %s: %u packets of 148 bytes in 5 minutes\n",
		    lan ? "behind the router" : "outside", n);
		assert_in_range(n, 1, 30);
		n = w.nasked;
		run_for(3600 * S, m, 0, 0);
		assert_in_range(w.nasked, n, n + 10);
		drop(m);
	}
}

static void
test_public_hosts_send_nothing_to_a_victim(void **state)
{
	struct member *m = hostile(false);

	(void)state;
	peers_set_behind_nat(w.peers, w.now, false);
	update(m, PEERS_GOSSIP);
	answer(0);
	run_for(MINUTES, m, 0, 0);
	announce_victim(m, true, victim.port);
	update(m, PEERS_GOSSIP);
	answer(0);
	run_for(MINUTES, m, 0, 0);
	assert_int_equal(packets(), 0);
	assert_int_equal(w.triggers, 0);
	drop(m);
}

/* A relay sees ciphertext. All that it can choose is where this host sends that. */
static void
test_a_relay_changes_no_key_and_no_address(void **state)
{
	struct ipport end = {{4, {192, 0, 2, 66}}, 0};
	struct member *m = hostile(false);
	const struct priv_peer_set *s, *first = &w.asked[0].set;
	unsigned i;

	(void)state;
	update(m, PEERS_GOSSIP);
	answer(0);
	run_for(10 * S, m, 0, 0);
	for (i = 0; i < 200; i++) {
		end.port = (uint16_t)(i * 7919);
		end.ip.b[3] = (uint8_t)i;
		peers_relay_answered(w.peers, w.now, m, &end);
		answer(0);
		run_for(S, m, 0, 0);
	}
	assert_true(w.nasked > 3);
	for (i = 0; i < w.nasked; i++) {
		s = &w.asked[i].set;
		assert_int_equal(w.asked[i].what, SET);
		assert_memory_equal(s->key, first->key, WG_KEY_LEN);
		assert_memory_equal(&s->addr, &first->addr, sizeof(s->addr));
		assert_int_equal(s->attempt, first->attempt);
		assert_int_equal(s->namelen, 3);
		assert_memory_equal(s->name, "bad", 3);
		assert_true(is_zero(s->oldkey) || is_reset(&w.asked[i]));
	}
	drop(m);
}

/* It announces another port of the victim each second. */
static void
test_a_victim_gets_few_packets_by_many_announcements(void **state)
{
	struct member *m = hostile(false);
	unsigned i, n;

	(void)state;
	for (i = 0; i < 300; i++) {
		announce_victim(m, false, (uint16_t)(1000 + i));
		update(m, PEERS_GOSSIP);
		answer(0);
		run_for(S, m, 0, 0);
	}
	n = packets();
	print_message("# 300 announcements: %u packets\n", n);
	assert_in_range(n, 1, 30);
	drop(m);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup_inside, teardown)

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    TEST(test_a_victim_gets_few_packets),
	    TEST(test_public_hosts_send_nothing_to_a_victim),
	    TEST(test_a_relay_changes_no_key_and_no_address),
	    TEST(test_a_victim_gets_few_packets_by_many_announcements),
	};

	return cmocka_run_group_tests_name("hostile_inside", tests, NULL, NULL);
}
