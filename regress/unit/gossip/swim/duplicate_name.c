/*
 * A member lists this host's name as a tunnel-only member (wesher/gossip/swim/duplicate_name.c). With
 * a different key that is a duplicate if it lives, and otherwise an earlier run.
 */
#include "regress/unit/rig/each.h"

#define OVERLAY "100.64.0.1"
#define LAN	"192.168.1.2"

static struct ipport seed;

/* In these tests the metadata are the WireGuard key. */
static bool
same_key(void *arg, const struct member *m, const struct slice *meta)
{
	(void)arg;
	return merge_same_meta(m, meta);
}

static unsigned
traits(void *arg, const uint8_t *meta, size_t len, const struct ipaddr *at)
{
	return rig_traits(arg, meta, len, at) | SWIM_SUPPORTS_NAT |
	       (at->b[0] == 100 ? SWIM_TUNNEL_ONLY : 0);
}

static int
setup(void **state)
{
	static struct swim_ops with;

	with = rig_ops;
	with.same_key = same_key;
	with.traits = traits;
	r = rig_start(&swim_wan, &with, *state, "Xme", 100);
	seed = ip("10.1.0.1", PORT);
	return 0;
}

/* The seed answers with this entry for the name of this host. */
static void
exchange(unsigned flags, uint32_t inc, enum msg_state state, const char *key)
{
	struct state_buf b = {0};

	rig_clear(r);
	swim_join(r->s, r->now, &seed, flags);
	state_add(&b, "me", OVERLAY, inc, state, key);
	state_add(&b, "seed", "10.1.0.1", 3, MSG_S_ALIVE, "X");
	rig_answer(r, 0, &b);
}

static void
join(uint32_t inc, const char *key)
{
	exchange(0, inc, MSG_S_ALIVE, key);
}

static unsigned
entries_sent(void)
{
	static struct state_view v;

	state_read(r->streams[0].msg, r->streams[0].len, &v);
	return v.head.nodes;
}

/* Returns the sequence number of the indirect ping. */
static uint32_t
assert_asks(void)
{
	const struct rig_msg *m = rig_msg(r, MSG_INDIRECT_PING, 0);
	struct msg_indirect req;

	assert_true(!r->join.ok && r->join.former && !r->join.refused_name);
	assert_null(rig_member(r, "seed"));
	assert_int_equal(rig_count_to(r, MSG_INDIRECT_PING, &seed), 1);
	assert_int_equal(msg_get_indirect(m->body, m->len, &req), 0);
	assert_true(is_name(req.node, "me"));
	assert_memory_equal(req.target.p, r->s->self->at.ip.b, 4);
	assert_int_equal(req.src_port, 0);
	return req.seqno;
}

static void
assert_refused(void)
{
	assert_true(!r->join.ok && !r->join.former && r->join.refused_name);
	assert_null(rig_member(r, "seed"));
	assert_int_equal(r->nmsgs, 0);
}

static void
assert_joined(void)
{
	assert_true(r->join.ok);
	assert_non_null(rig_member(r, "seed"));
	assert_int_equal(entries_sent(), 1);
	assert_int_equal(rig_count(r, MSG_INDIRECT_PING), 0);
}

static void
an_ack_is_a_conflict_until_the_duplicate_is_gone(void **state)
{
	(void)state;
	join(50, "Xtwin");
	feed_ack(r, &seed, assert_asks());
	rig_run(r, 60 * SEC);
	exchange(0, 50, MSG_S_SUSPECT, "Xtwin");
	assert_refused();
	assert_int_equal(entries_sent(), 0);
	exchange(0, 50, MSG_S_LEFT, "Xtwin");
	assert_true(r->join.former);
	exchange(0, 50, MSG_S_LEFT, "Xtwin");
	assert_joined();
}

static void
a_refutation_is_a_conflict(void **state)
{
	(void)state;
	join(50, "Xtwin");
	/* This may be late news of an earlier run. */
	join(51, "Xtwin");
	(void)assert_asks();
	join(101, "Xtwin");
	assert_refused();
}

/* The next join must make the duplicate refute, or replace the entry. */
static void
a_newer_entry_is_outbid(void **state)
{
	(void)state;
	join(500, "Xtwin");
	(void)assert_asks();
	assert_int_equal(swim_incarnation(r->s), 501);
	join(500, "Xtwin");
	(void)assert_asks();
	join(502, "Xtwin");
	assert_refused();
}

static void
silence_is_an_earlier_run(void **state)
{
	(void)state;
	join(50, "Xlost");
	feed_ack(r, &seed, assert_asks() + 1);
	rig_run(r, swim_wan.probe_timeout - 1);
	join(50, "Xlost");
	(void)assert_asks();
	rig_run(r, 1);
	join(50, "Xlost");
	assert_joined();
}

static void
a_replaced_entry_ends_the_wait(void **state)
{
	(void)state;
	join(50, "Xlost");
	join(100, "Xme");
	assert_joined();
}

static void
the_own_ack_is_no_conflict(void **state)
{
	const struct msg_ping p = {.seqno = 7, .node = swim_str("me")};
	uint8_t msg[MESSAGE_MAX];
	uint32_t seqno;

	(void)state;
	join(50, "Xformer");
	seqno = assert_asks();
	feed(r, &seed, msg, msg_put_ping(msg, sizeof(msg), &p));
	feed_ack(r, &seed, seqno);
	join(50, "Xformer");
	assert_joined();
}

static void
a_failed_entry_delays_nothing(void **state)
{
	(void)state;
	exchange(0, 50, MSG_S_DEAD, "Xtwin");
	assert_joined();
}

/* The query succeeds without effects. Then this host is inside, and joins. */
static void
query_and_join(const char *key)
{
	const struct ipport overlay = ip(OVERLAY, PORT);

	exchange(SWIM_JOIN_QUERY, 50, MSG_S_ALIVE, key);
	assert_true(r->join.ok);
	assert_int_equal(r->nseen, 1);
	rig_run(r, SEC);
	assert_int_equal(r->nmsgs, 0);
	swim_set_addr(r->s, r->now, &overlay.ip, PORT);
	join(50, key);
}

static void
a_duplicate_is_found_after_a_query(void **state)
{
	(void)state;
	query_and_join("Xtwin");
	feed_ack(r, &seed, assert_asks());
	join(50, "Xtwin");
	assert_refused();
}

static void
the_own_key_delays_nothing(void **state)
{
	(void)state;
	query_and_join("Xme");
	assert_joined();
}

static void
a_public_host_is_refused_at_once(void **state)
{
	(void)state;
	join(50, "Xtwin");
	assert_refused();
}

#define TEST(t, addr) \
	cmocka_unit_test_prestate_setup_teardown(t, setup, teardown, addr)

int
main(void)
{
	static char overlay[] = OVERLAY, lan[] = LAN;
	const struct CMUnitTest tests[] = {
	    TEST(an_ack_is_a_conflict_until_the_duplicate_is_gone, overlay),
	    TEST(a_refutation_is_a_conflict, overlay),
	    TEST(a_newer_entry_is_outbid, overlay),
	    TEST(silence_is_an_earlier_run, overlay),
	    TEST(a_replaced_entry_ends_the_wait, overlay),
	    TEST(the_own_ack_is_no_conflict, overlay),
	    TEST(a_failed_entry_delays_nothing, overlay),
	    TEST(a_duplicate_is_found_after_a_query, overlay),
	    TEST(a_duplicate_is_found_after_a_query, lan),
	    TEST(the_own_key_delays_nothing, overlay),
	    TEST(the_own_key_delays_nothing, lan),
	    TEST(a_public_host_is_refused_at_once, lan),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
