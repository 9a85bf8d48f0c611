/*
 * Whole daemons that require admission, in the simulator. The last host is never
 * started, unless a test says so: the test plays a thief of the cluster key there.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "regress/sim/admin.h"
#include "regress/sim/host_int.h"

#define HOSTS 6
#define MOUSE (HOSTS - 2)
#define THIEF (HOSTS - 1)

static struct cluster *c;
static uint8_t copied[META_MAX]; /* what mouse announced */
static size_t ncopied;
static unsigned streams, most_listed; /* push/pulls to host 0 */

static void
on_stream(struct cluster *in, unsigned from, unsigned to, const uint8_t *msg,
    size_t len)
{
	struct msg_pushpull head;
	struct cursor body;

	(void)in;
	cursor_init(&body, msg + 1, len - 1);
	if (to != 0 || msg[0] != MSG_PUSHPULL ||
	    msg_get_pushpull(&body, &head) == -1 ||
	    !host_opens(cluster_node(c, 0),
		host_seals(cluster_node(c, from), &cluster_node(c, 0)->addr)))
		return;
	streams++;
	most_listed = head.nodes > most_listed ? head.nodes : most_listed;
}

static int
setup(void **state)
{
	const struct hosts_config cfg = {
	    .seed = 1, .admission = true, .stream = on_stream};
	const struct member *m;

	(void)state;
	c = hosts_new(HOSTS, &cfg);
	hosts_settle(c, THIEF);
	m = cluster_node(c, MOUSE)->s->self;
	memcpy(copied, member_meta(m), ncopied = m->metalen);
	return 0;
}

static int
teardown(void **state)
{
	(void)state;
	cluster_free(c);
	return 0;
}

/* The thief announces mouse at that address to everybody, each second. */
static void
replay(struct ipport at, unsigned seconds)
{
	static const uint8_t vsn[6] = {1, 5, 2, 0, 0, 0};
	struct node *thief = cluster_node(c, THIEF);
	struct msg_alive a = {.node = swim_str(cluster_node(c, MOUSE)->name),
	    .addr = {at.ip.b, at.ip.len},
	    .port = at.port,
	    .meta = {copied, ncopied},
	    .vsn = {vsn, sizeof(vsn)}};
	uint8_t b[MESSAGE_MAX];
	unsigned i;

	for (; seconds > 0; seconds--) {
		a.incarnation = (uint32_t)host_wall(thief) + 1000;
		for (i = 0; i < THIEF; i++)
			node_send(thief, &cluster_node(c, i)->addr, b,
			    (size_t)msg_put_alive(b, sizeof(b), &a));
		run_for(c, SEC);
	}
}

static void
name_of_an_absent_host(void **state)
{
	(void)state;
	leave(c, MOUSE);
	run_for(c, 10 * SEC);
	replay(cluster_node(c, THIEF)->addr, 5);
	assert_int_equal(status_count(c, MOUSE, MEMBER_ALIVE), 0);
	replay(cluster_node(c, THIEF)->addr, 600); /* the name is forgotten */
	assert_int_equal(status_count(c, MOUSE, MEMBER_ALIVE), 0);
	assert_true(swim_counters(cluster_node(c, 0)->s)->unadmitted >= 600);
}

static void
changed_metadata(void **state)
{
	size_t i;

	(void)state;
	leave(c, MOUSE);
	run_for(c, 10 * SEC);
	for (i = 0; i < ncopied; i++) {
		copied[i] ^= 1;
		replay(cluster_node(c, MOUSE)->addr, 1);
		assert_int_equal(status_count(c, MOUSE, MEMBER_ALIVE), 0);
		copied[i] ^= 1;
	}
}

static void
returns_elsewhere_despite_replays(void **state)
{
	const struct ipport old = cluster_node(c, MOUSE)->addr;

	(void)state;
	crash_member(c, MOUSE);
	replay(old, 300);
	assert_true(status_count(c, MOUSE, MEMBER_ALIVE) > 0);
	host_move(c, MOUSE);
	host_clock(c, MOUSE, -86400);
	start_member(c, MOUSE);
	replay(old, 5);
	assert_true(hosts_whole(c));
	replay(old, 300);
	assert_true(hosts_whole(c));
	assert_int_equal(host_lines(c, MOUSE, LOG_L_ERROR), 0);
}

static void
moves_while_it_runs(void **state)
{
	(void)state;
	host_move(c, MOUSE);
	run_for(c, 10 * SEC);
	assert_true(hosts_whole(c));
}

static void
expelled_while_another_is_away(void **state)
{
	const uint32_t key = host_cluster_key(c, 0);

	(void)state;
	crash_member(c, 1);
	assert_true(host_expel(c, 0, MOUSE));
	run_for(c, SEC);
	assert_false(host_has(c, 0, MOUSE) || host_has(c, 2, MOUSE));
	run_for(c, 3600 * SEC);
	assert_true(host_has(c, 1, MOUSE));
	start_member(c, 1);
	run_for(c, 2 * SEC);
	assert_false(host_has(c, 1, MOUSE));
	run_for(c, 600 * SEC);
	assert_int_not_equal(host_cluster_key(c, 1), key);
	assert_int_equal(host_cluster_key(c, MOUSE), key);
}

/* The others keep trying it, since it is their --join. */
static void
expelled_seed_reads_no_table(void **state)
{
	(void)state;
	assert_true(host_expel(c, 1, 0));
	run_for(c, 20 * SEC);
	streams = most_listed = 0;
	run_for(c, 3600 * SEC);
	assert_true(streams > 0);
	assert_int_equal(most_listed, 1);
}

/* A new host learns of the old expulsion, too. */
static void
admitted_again(void **state)
{
	(void)state;
	assert_true(host_expel(c, 0, MOUSE));
	run_for(c, 600 * SEC);
	assert_true(host_admit(c, MOUSE));
	assert_true(wait_whole(c, 60 * SEC) != -1);
	host_join(c, THIEF, cluster_node(c, MOUSE)->name);
	start_member(c, THIEF);
	run_for(c, 30 * SEC);
	assert_true(hosts_whole(c));
	assert_int_equal(host_cluster_key(c, THIEF), host_cluster_key(c, 0));
}

/* No gossip reaches such a host through a tunnel. */
static void
new_key_with_bind_addr(void **state)
{
	struct node *n = cluster_node(c, MOUSE);

	(void)state;
	n->host->conf.bind_addr = n->addr.ip;
	restart_member(c, MOUSE);
	run_for(c, 10 * SEC);
	assert_true(host_rotate(c, 0, false));
	run_for(c, 10 * SEC);
	assert_int_equal(host_cluster_key(c, MOUSE), host_cluster_key(c, 0));
}

static void
behind_routers(void **state)
{
	const struct hosts_config cfg = {.seed = 1, .admission = true};
	unsigned i;

	(void)state;
	c = hosts_new(4, &cfg);
	for (i = 1; i < 4; i++)
		host_behind(c, i, (int)router_new(c, NAT_RESTRICTED, INTERNET));
	hosts_settle(c, 4);
	assert_true(host_expel(c, 1, 3));
	run_for(c, 15 * SEC);
	assert_false(host_has(c, 0, 3) || host_has(c, 2, 3));
	assert_int_equal(host_cluster_key(c, 1), host_cluster_key(c, 2));
	assert_int_not_equal(host_cluster_key(c, 1), host_cluster_key(c, 3));
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    TEST(name_of_an_absent_host),
	    TEST(changed_metadata),
	    TEST(returns_elsewhere_despite_replays),
	    TEST(moves_while_it_runs),
	    TEST(expelled_while_another_is_away),
	    TEST(expelled_seed_reads_no_table),
	    TEST(admitted_again),
	    TEST(new_key_with_bind_addr),
	    cmocka_unit_test_teardown(behind_routers, teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
