/* The check for a copy of a host behind NAT, which members answer for it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "regress/sim/admin.h"
#include "regress/sim/places.h"
#include "wesher/gossip/peers/peers.h"
#include "wesher/gossip/swim/swim_int.h"

enum { SERVER, DESKTOP, LAPTOP, COPY, HOSTS };

static struct cluster *c;
static int copy_router;

static int
setup(void **state)
{
	static const char *const names[HOSTS] = {
	    "server", "desktop", "laptop", "laptop"};
	const struct hosts_config cfg = {.seed = 1,
	    .names = names,
	    .network = &network_even,
	    .admission = true,
	    .has_unadmitted = true};
	unsigned i;

	(void)state;
	c = hosts_new(HOSTS, &cfg);
	host_dns(c, "seed", SERVER);
	place_host(c, SERVER, AT_PUBLIC);
	for (i = DESKTOP; i < HOSTS; i++) {
		host_join(c, i, "seed");
		copy_router = place_host(c, i, AT_RESTRICTED);
	}
	host_relays(c, SERVER);
	start_member(c, SERVER);
	run_for(c, SEC);
	assert_true(host_admit(c, SERVER));
	assert_true(host_invite(c, SERVER, DESKTOP));
	assert_true(host_invite(c, SERVER, LAPTOP));
	run_for(c, 90 * SEC);
	host_saves(c, LAPTOP);
	host_copy_disk(c, LAPTOP, COPY);
	return 0;
}

static int
teardown(void **state)
{
	(void)state;
	cluster_free(c);
	return 0;
}

static void
assert_copy_waits(void)
{
	run_for(c, 20 * SEC);
	assert_false(host_has(c, COPY, SERVER));
	assert_true(host_reaches(c, LAPTOP, SERVER));
}

static void
a_server_that_has_just_restarted_denies_no_name(void **state)
{
	(void)state;
	start_member(c, COPY);
	run_for(c, SEC / 50);
	restart_member(c, SERVER);
	assert_copy_waits();
}

static void
an_original_on_a_stalled_link_is_found(void **state)
{
	(void)state;
	pause_member(c, LAPTOP);
	start_member(c, COPY);
	run_for(c, 3 * SEC / 2);
	wake_member(c, LAPTOP);
	assert_copy_waits();
}

/* An idle tunnel can be silent for 35 s. */
static void
an_idle_original_is_not_taken_for_silent(void **state)
{
	const struct member *laptop;
	unsigned i;

	(void)state;
	laptop = member_find(&cluster_node(c, SERVER)->s->t, "laptop", 6);
	for (i = 0; i < 7200; i++) {
		run_for(c, SEC);
		assert_false(peers_is_silent(laptop,
		    cluster_node(c, SERVER)->s->now));
	}
}

static void
an_original_that_has_missed_keepalives_is_found(void **state)
{
	(void)state;
	host_loses(c, LAPTOP, 100);
	run_for(c, 38 * SEC);
	host_loses(c, LAPTOP, 0);
	start_member(c, COPY);
	assert_copy_waits();
}

static void
a_server_denies_no_running_host_by_tcp(void **state)
{
	(void)state;
	router_config(c, copy_router)->no_udp = true;
	start_member(c, COPY);
	run_for(c, 3 * SEC / 2);
	assert_false(host_has(c, COPY, SERVER));
}

int
main(void)
{
#define T(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
	const struct CMUnitTest tests[] = {
	    T(a_server_that_has_just_restarted_denies_no_name),
	    T(an_original_on_a_stalled_link_is_found),
	    T(an_idle_original_is_not_taken_for_silent),
	    T(an_original_that_has_missed_keepalives_is_found),
	    T(a_server_denies_no_running_host_by_tcp),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
