/*
 * wesher-priv's command line: nothing that is not exactly an option is taken.
 * test_exec_priv.c has what wesher writes.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "common/log.h"
#include "priv/args.h"

static char err[256];

static void
test_default(void **state)
{
	char name[] = "wesher-priv", *argv[] = {name, NULL};
	struct policy p;

	(void)state;
	assert_int_equal(args_decode(argv, &p, err, sizeof(err)), 0);
	assert_string_equal(p.interface, "wgoverlay");
	assert_int_equal(p.overlay.bits, 8);
	assert_int_equal(p.cluster_port, 7946);
	assert_int_equal(p.log_level, LOG_L_WARN);
	assert_int_equal(p.conf_fd, -1);
	assert_string_equal(p.etcdir, "/etc");
}

static void
test_forms(void **state)
{
	char *argv[] = {"wesher-priv", "--mtu=1300", "--bind-iface", "e=0",
	    "--init", "--mtu", "1301", NULL};
	struct policy p;

	(void)state;
	assert_int_equal(args_decode(argv, &p, err, sizeof(err)), 0);
	assert_int_equal(p.mtu, 1301);
	assert_string_equal(p.bind_iface, "e=0");
	assert_true(p.init);
}

#define STATIC "--overlay-addr: not a host address of --overlay-net"

static void
test_refused(void **state)
{
	static const struct {
		char *argv[6];
		const char *why;
	} t[] = {
	    {{"--hosts-domain", "a,"}, "--hosts-domain: invalid value \"a,\""},
	    {{"--overlay-addr", "10.0.0.1/8"},
		"--overlay-addr: invalid value \"10.0.0.1/8\""},
	    {{"--overlay-addr", "fd00::1"}, STATIC},
	    {{"--overlay-addr=10.1.2.3", "--overlay-net=10.2.0.0/16"}, STATIC},
	    {{"--overlay-addr=10.2.0.0", "--overlay-net=10.2.0.0/16"}, STATIC},
	    {{"--overlay-addr=10.2.255.255", "--overlay-net=10.2.0.0/16"},
		STATIC},
	    {{"--mtu", "575"}, "--mtu: invalid value \"575\""},
	    {{"--mtu=65536"}, "--mtu: invalid value \"65536\""},
	    {{"--mtu", ""}, "--mtu: invalid value \"\""},
	    {{"--mtu", "+1300"}, "--mtu: invalid value \"+1300\""},
	    {{"--mtu", " 1300"}, "--mtu: invalid value \" 1300\""},
	    {{"--mtu"}, "--mtu: invalid value \"\""},
	    {{"--cluster-port", "0"}, "--cluster-port: invalid value \"0\""},
	    {{"--wireguard-port", "65536"},
		"--wireguard-port: invalid value \"65536\""},
	    {{"--keepalive", "-1"}, "--keepalive: invalid value \"-1\""},
	    {{"--conf-fd", "2"}, "--conf-fd: invalid value \"2\""},
	    {{"--gossip-fd", "-1"}, "--gossip-fd: invalid value \"-1\""},
	    {{"--interface", "sixteen-bytes-xx"},
		"--interface: invalid value \"sixteen-bytes-xx\""},
	    {{"--interface", "../x"}, "--interface: invalid value \"../x\""},
	    {{"--interface="}, "--interface: invalid value \"\""},
	    {{"--bind-iface", "a b"}, "--bind-iface: invalid value \"a b\""},
	    {{"--overlay-net", "10.0.0.0/31"},
		"--overlay-net: invalid value \"10.0.0.0/31\""},
	    {{"--overlay-net", "10.0.0.0"},
		"--overlay-net: invalid value \"10.0.0.0\""},
	    {{"--bind-addr", "host"}, "--bind-addr: invalid value \"host\""},
	    {{"--log-level", "loud"}, "--log-level: invalid value \"loud\""},
	    {{"--user", ""}, "--user: invalid value \"\""},
	    {{"--init=1"},
		"--init=1: no such option; wesher(8) starts this program"},
	    {{"--ini"}, "--ini: no such option; wesher(8) starts this program"},
	    {{"--initx"},
		"--initx: no such option; wesher(8) starts this program"},
	    {{"-d"}, "-d: no such option; wesher(8) starts this program"},
	    {{"--"}, "--: no such option; wesher(8) starts this program"},
	    {{"x"}, "x: no such option; wesher(8) starts this program"},
	    {{""}, ": no such option; wesher(8) starts this program"},
	};
	char *argv[8] = {"wesher-priv"};
	struct policy p;
	size_t i;

	(void)state;
	for (i = 0; i < sizeof(t) / sizeof(t[0]); i++) {
		memcpy(argv + 1, t[i].argv, sizeof(t[i].argv));
		assert_int_equal(args_decode(argv, &p, err, sizeof(err)), -1);
		assert_string_equal(err, t[i].why);
	}
}

static void
test_too_long_a_user(void **state)
{
	char user[65], *argv[] = {"wesher-priv", "--user", user, NULL};
	struct policy p;

	(void)state;
	memset(user, 'u', sizeof(user));
	user[64] = '\0';
	assert_int_equal(args_decode(argv, &p, err, sizeof(err)), -1);
	user[63] = '\0';
	assert_int_equal(args_decode(argv, &p, err, sizeof(err)), 0);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_default),
	    cmocka_unit_test(test_forms),
	    cmocka_unit_test(test_refused),
	    cmocka_unit_test(test_too_long_a_user),
	};

	return cmocka_run_group_tests_name("args", tests, NULL, NULL);
}
