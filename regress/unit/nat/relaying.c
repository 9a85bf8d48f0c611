/*
 * Relays: which members get a port of this host for their tunnel, and which
 * member this host asks for one. The test plays the members, the kernel and the
 * relay process.
 */
#include "regress/unit/rig/nat.h"
#include "wesher/relay/relay.h"

#define PAIR_LIFETIME (65 * US_PER_S)

static const struct node ends[] = {{"node4", 4, 1, 1, MSG_S_ALIVE},
    {"node5", 5, 1, 1, MSG_S_ALIVE}, {"node6", 6, 1, 1, MSG_S_ALIVE}};

/* This host relays at ports 7001 to `last`. The kernel sees three inside members. */
static int
setup_ports(void **state, uint16_t last)
{
	struct ipport end = at("203.0.113.0", 40000);
	unsigned i;

	(void)setup(state);
	w.conf.relay.first = 7001;
	w.conf.relay.last = last;
	be_open();
	for (i = 0; i < 3; i++) {
		w.caps[ends[i].k] = SEES;
		alive_inside(&ends[i]);
		run_for(US_PER_S, true);
		end.ip.b[3] = (uint8_t)(10 - i);
		stat_at(ends[i].k, &end);
	}
	w.nusers = 0;
	return 0;
}

static int
setup_relay(void **state)
{
	return setup_ports(state, 7002);
}

static int
setup_four(void **state)
{
	return setup_ports(state, 7004);
}

static size_t
message(uint8_t b[37], char kind, uint8_t k, uint16_t port)
{
	b[0] = MSG_USER;
	b[1] = 'w';
	b[2] = (uint8_t)kind;
	b[3] = (uint8_t)(port >> 8);
	b[4] = (uint8_t)port;
	memset(b + 5, k, WG_KEY_LEN);
	return 37;
}

#define NONE (-1) /* no answer */

/* The host at `from` asks for a relay to the member with key k. Returns the port
 * in the answer. */
static int
ask_from(const struct ipport *from, uint8_t k)
{
	unsigned n = w.nusers;
	uint8_t b[37];

	assert_int_equal(
	    mesh_packet(w.mesh, w.now, from, b, message(b, 'Y', k, 0)), 0);
	if (w.nusers == n)
		return NONE;
	assert_int_equal(w.nusers, n + 1);
	assert_int_equal(ipport_cmp(&w.user.to, from), 0);
	assert_int_equal(w.user.len, 36);
	assert_int_equal(w.user.msg[1], 'y');
	assert_int_equal(w.user.msg[4], k);
	return w.user.msg[2] << 8 | w.user.msg[3];
}

static int
asks(unsigned end, uint8_t k)
{
	struct ipport from = {.ip = overlay_of(ends[end].name), .port = 7946};

	return ask_from(&from, k);
}

static void
test_both_ends_get_the_same_port(void **state)
{
	struct ipaddr want[2];

	(void)state;
	assert_int_equal(asks(0, 5), 7001);
	assert_int_equal(w.nrelayed, 1);
	assert_int_equal(w.relayed.port, 7001);
	ipaddr_parse("203.0.113.9", &want[0]);
	ipaddr_parse("203.0.113.10", &want[1]);
	assert_true(ipaddr_eq(&w.relayed.side[0], &want[0]));
	assert_true(ipaddr_eq(&w.relayed.side[1], &want[1]));
	assert_int_equal(asks(1, 4), 7001);
	assert_int_equal(w.nrelayed, 1);
	assert_int_equal(asks(2, 5), 7002);
	assert_int_equal(w.nrelayed, 2);
}

/* A hostile one could ask for the pairs of itself and all others. */
static void
test_one_member_gets_half_of_the_ports(void **state)
{
	struct ipport end = at("192.0.2.2", 51820);

	(void)state;
	stat_at(2, &end);
	assert_int_equal(asks(0, 5), 7001);
	assert_int_equal(asks(0, 6), 7002);
	assert_int_equal(asks(0, 2), 0);
	assert_int_equal(asks(0, 5), 7001);
	assert_int_equal(asks(1, 6), 7003);
	run_for(PAIR_LIFETIME, true);
	assert_int_equal(asks(0, 2), 7001);
}

/* A port is free 65 s after the last question. */
static void
test_all_ports_are_taken(void **state)
{
	(void)state;
	assert_int_equal(asks(0, 5), 7001);
	assert_int_equal(asks(2, 4), 7002);
	assert_int_equal(asks(1, 6), 0);
	run_for(PAIR_LIFETIME - 1, true);
	assert_int_equal(asks(1, 6), 0);
	assert_int_equal(asks(2, 4), 7002);
	run_for(1, true);
	assert_int_equal(w.nrelayed, 2);
	assert_int_equal(asks(1, 6), 7001);
	assert_int_equal(w.nrelayed, 3);
	assert_int_equal(asks(0, 5), 0);
}

static void
test_an_end_has_moved(void **state)
{
	static const char *const to[] = {"203.0.113.8", "198.51.100.44"};
	const uint8_t k[] = {5, 4};
	struct ipport end;
	unsigned i;

	(void)state;
	assert_int_equal(asks(0, 5), 7001);
	for (i = 0; i < 2; i++) {
		end = at(to[i], 40000);
		stat_at(k[i], &end);
		assert_int_equal(asks(1, 4), 7001);
		assert_int_equal(w.nrelayed, 2 + i);
		assert_int_equal(w.relayed.port, 7001);
		assert_true(ipaddr_eq(&w.relayed.side[0], &end.ip));
	}
	end = at("203.0.113.7", 40000);
	stat_at(5, &end);
	assert_int_equal(asks(1, 4), 7001);
	assert_int_equal(w.nrelayed, 4);
	assert_true(ipaddr_eq(&w.relayed.side[1], &end.ip));
}

static void
test_the_relay_process_is_busy(void **state)
{
	(void)state;
	w.relay_error = -1;
	assert_int_equal(asks(0, 5), 0);
	w.relay_error = 0;
	assert_int_equal(asks(0, 5), 7001);
	assert_int_equal(w.nrelayed, 2);
}

/* Only two members that the kernel sees get a port. */
static void
test_who_gets_none(void **state)
{
	static const struct node far = {"node7", 7, 1, 1, MSG_S_ALIVE};
	struct ipport stranger = at("198.51.100.44", 7946);
	struct ipport end = {.ip = overlay_of("node4"), .port = 7946};
	uint8_t b[37];
	size_t len;

	(void)state;
	assert_int_equal(ask_from(&stranger, 5), NONE);
	assert_int_equal(asks(0, 99), NONE);
	assert_int_equal(asks(0, 4), NONE);
	assert_int_equal(asks(0, 0x80), NONE);
	w.caps[7] = SEES;
	alive_inside(&far);
	run_for(US_PER_S, true);
	assert_int_equal(asks(0, 7), 0);
	assert_int_equal(w.nrelayed, 0);
	for (len = 0; len < 37; len++) {
		(void)message(b, 'Y', 5, 0);
		(void)mesh_packet(w.mesh, w.now, &end, b, len);
	}
	assert_int_equal(asks(0, 5), 7001);
	assert_int_equal(w.nusers, 2);
}

static void
test_a_host_without_ports_is_silent(void **state)
{
	static const uint8_t a[4] = {192, 0, 2, 2};
	uint8_t b[37];

	(void)state;
	be_open();
	hear(a, b, (ssize_t)message(b, 'Y', 3, 0));
	assert_int_equal(w.nusers, 0);
}

static bool
offers_to_relay(void)
{
	struct meta meta;

	own_meta(&meta);
	return meta.caps & META_RELAYS;
}

static void
test_the_relay_process_ends(void **state)
{
	struct relay_counters c = {
	    .bytes = 5, .packets = 4, .dropped = 3, .refused = 2};

	(void)state;
	assert_true(offers_to_relay());
	mesh_relayed(w.mesh, w.now, &c);
	assert_true(offers_to_relay());
	assert_int_equal(w.mesh->nat.relaying.bytes, 5);
	assert_int_equal(w.mesh->nat.relaying.refused, 2);
	mesh_relayed(w.mesh, w.now, NULL);
	assert_false(offers_to_relay());
	assert_int_equal(asks(0, 5), NONE);
}

/* splitmix64 */
static void
random_key(uint64_t *seed, uint8_t key[WG_KEY_LEN])
{
	uint64_t z;
	unsigned i;

	for (i = 0; i < WG_KEY_LEN; i += 8) {
		z = *seed += 0x9e3779b97f4a7c15u;
		z = (z ^ z >> 30) * 0xbf58476d1ce4e5b9u;
		z = (z ^ z >> 27) * 0x94d049bb133111ebu;
		z ^= z >> 31;
		memcpy(key + i, &z, 8);
	}
}

/* Encode what the member with this key announces. */
static size_t
meta_with(const char *name, const uint8_t key[WG_KEY_LEN], uint32_t caps,
    uint8_t buf[META_MAX])
{
	struct meta m = {.has_pubkey = true, .has_ext = true, .caps = caps};

	m.overlay = overlay_of(name);
	memcpy(m.pubkey, key, WG_KEY_LEN);
	return (size_t)meta_encode(&m, buf, META_MAX);
}

/* Eight relays with random keys. */
static void
add_relays(uint64_t *seed)
{
	uint8_t addr[4] = {192, 0, 2, 0}, key[WG_KEY_LEN], meta[META_MAX];
	char name[8];
	size_t len;

	for (addr[3] = 10; addr[3] < 18; addr[3]++) {
		snprintf(name, sizeof(name), "r%u", addr[3]);
		random_key(seed, key);
		len = meta_with(name, key, SEES | META_RELAYS, meta);
		say(name, addr, 1, meta, len, addr);
	}
}

/* The host with key `own` asks for a relay to that with key `its`, after so many
 * refusals. Returns the last byte of the relay's address, or 0. */
static uint8_t
relay_between(const uint8_t own[WG_KEY_LEN], const uint8_t its[WG_KEY_LEN],
    unsigned refused)
{
	uint8_t buf[sizeof(struct member) + 1 + META_MAX] = {0};
	struct member *to = calloc(1, sizeof(buf));
	unsigned n = w.nusers;

	assert_non_null(to);
	to->name = (char *)(to + 1);
	to->metalen = (uint16_t)meta_with(
	    "x", its, SEES, (uint8_t *)to->name + 1);
	memcpy(w.mesh->self.id.wireguard, own, WG_KEY_LEN);
	relay_client_request(&w.mesh->nat, to, refused);
	free(to);
	if (w.nusers == n)
		return 0;
	assert_int_equal(w.user.msg[1], 'Y');
	assert_memory_equal(w.user.msg + 4, its, WG_KEY_LEN);
	return w.user.to.ip.b[3];
}

/* Else they would wait for each other at two relays. All relays get their share. */
static void
test_both_ends_choose_the_same_relay(void **state)
{
	uint8_t a[WG_KEY_LEN], b[WG_KEY_LEN], relay;
	unsigned i, refused, share[256] = {0};
	bool seen[256];
	uint64_t seed = 1;

	(void)state;
	be_inside();
	add_relays(&seed);
	for (i = 0; i < 200; i++) {
		random_key(&seed, a);
		random_key(&seed, b);
		memset(seen, 0, sizeof(seen));
		for (refused = 0; refused < 8; refused++) {
			relay = relay_between(a, b, refused);
			assert_in_range(relay, 10, 17);
			assert_int_equal(relay_between(b, a, refused), relay);
			assert_false(seen[relay]);
			seen[relay] = true;
			share[relay] += refused == 0;
		}
		assert_int_equal(relay_between(a, b, 8), 0);
	}
	for (i = 10; i < 18; i++)
		assert_in_range(share[i], 5, 60);
}

static enum peers_path
path_to(const char *name, struct ipport *relay)
{
	struct mesh_view mv;
	struct peer_view v;

	mesh_view(w.mesh, &mv);
	peers_view(mv.peers, member_named(name), &v);
	*relay = v.relay;
	return v.path;
}

/* This host and node4 are inside and find no direct path. It has asked node3,
 * the only relay. */
static void
be_apart(void)
{
	w.stats = true;
	be_inside();
	w.caps[3] = SEES | META_RELAYS;
	w.caps[4] = SEES;
	alive(&(struct node){"node3", 3, 1, 9, MSG_S_ALIVE});
	w.mesh->nat.mapping.mapped.at = at("198.51.100.1", 40001);
	w.outer[4].at = at("203.0.113.4", 40004);
	alive_inside(&ends[0]);
	while (w.nusers == 0 && w.now < 1100 * US_PER_S)
		live_for(US_PER_S);
	assert_int_equal(w.nusers, 1);
	assert_int_equal(w.user.to.ip.b[3], 3);
	assert_int_equal(w.user.msg[1], 'Y');
	assert_int_equal(w.user.msg[4], 4);
}

static void
test_takes_the_relay(void **state)
{
	static const uint8_t from[4] = {192, 0, 2, 3};
	struct ipport relay, want = at("192.0.2.3", 7001);
	uint8_t b[37];

	(void)state;
	be_apart();
	hear(from, b, (ssize_t)message(b, 'y', 4, 7001));
	assert_int_equal(path_to("node4", &relay), PEERS_PATH_RELAYED);
	assert_int_equal(ipport_cmp(&relay, &want), 0);
}

/* Neither from a stranger, nor from a member that relays nothing, nor about a
 * member with another key. */
static void
test_answers_that_change_nothing(void **state)
{
	static const uint8_t from[4] = {192, 0, 2, 3}, none[4] = {192, 0, 2, 2},
			     stranger[4] = {192, 0, 2, 99};
	struct ipport relay;
	uint8_t b[37];

	(void)state;
	be_apart();
	hear(stranger, b, (ssize_t)message(b, 'y', 4, 7001));
	hear(none, b, (ssize_t)message(b, 'y', 4, 7001));
	hear(from, b, (ssize_t)message(b, 'y', 99, 7001));
	hear(from, b, (ssize_t)message(b, 'y', 4, 0));
	assert_int_equal(path_to("node4", &relay), PEERS_PATH_SILENT);
}

/* Has this host no IPv6, it uses the relay's other address. */
static void
test_a_relay_of_the_other_family(void **state)
{
	static const struct node six = {"node9", 9, 1, 1, MSG_S_ALIVE};
	struct ipport from = at("2001:db8::9", 7946), relay;
	const struct ipport want = at("192.0.2.9", 7001);
	uint8_t b[37];

	(void)state;
	be_apart();
	w.caps[9] = SEES | META_RELAYS;
	w.other[9] = want.ip;
	say_at(&six, "2001:db8::9");
	(void)mesh_packet(w.mesh, w.now, &from, b, message(b, 'y', 4, 7001));
	assert_int_equal(path_to("node4", &relay), PEERS_PATH_RELAYED);
	assert_int_equal(ipport_cmp(&relay, &want), 0);
}

/* Each relay in the order in which this host asks them: the four nearest count. */
static void
test_relays_that_are_too_far(void **state)
{
	const struct member *to;
	struct ipport relay;
	uint64_t seed = 2;
	uint8_t b[37];
	unsigned i;

	(void)state;
	be_apart();
	add_relays(&seed);
	to = member_named("node4");
	for (i = 9; i-- > 0;) {
		relay_client_request(&w.mesh->nat, to, i);
		relay = w.user.to;
		(void)mesh_packet(
		    w.mesh, w.now, &relay, b, message(b, 'y', 4, 7001));
		assert_int_equal(path_to("node4", &relay),
		    i < PEERS_RELAYS_MAX ? PEERS_PATH_RELAYED
					 : PEERS_PATH_SILENT);
	}
}

#define TEST(f)	      cmocka_unit_test_setup_teardown(f, setup, teardown)
#define TEST_RELAY(f) cmocka_unit_test_setup_teardown(f, setup_relay, teardown)

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    TEST_RELAY(test_both_ends_get_the_same_port),
	    cmocka_unit_test_setup_teardown(
		test_one_member_gets_half_of_the_ports, setup_four, teardown),
	    TEST_RELAY(test_all_ports_are_taken),
	    TEST_RELAY(test_an_end_has_moved),
	    TEST_RELAY(test_the_relay_process_is_busy),
	    TEST_RELAY(test_who_gets_none),
	    TEST(test_a_host_without_ports_is_silent),
	    TEST_RELAY(test_the_relay_process_ends),
	    TEST(test_both_ends_choose_the_same_relay),
	    TEST(test_takes_the_relay),
	    TEST(test_answers_that_change_nothing),
	    TEST(test_relays_that_are_too_far),
	    TEST(test_a_relay_of_the_other_family),
	};

	return cmocka_run_group_tests_name("relaying", tests, NULL, NULL);
}
