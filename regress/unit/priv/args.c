/*
 * wesher-priv's command line, and the struct that it gets at a start: only exact
 * options and valid fields are taken. cli/exec_priv.c has what wesher writes.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <sys/mman.h>

#include <string.h>
#include <unistd.h>

#include "priv/args.h"
#include "wesher/launch/launch.h"

static char err[256];

static void
test_tasks(void **state)
{
	char *key[] = {"wesher-priv", "--new-key", NULL};
	char *remove[] = {"wesher-priv", "--remove", "--interface=a=b",
	    "--no-etc-hosts", NULL};
	char *start[] = {"wesher-priv", "--interface", "wg1", "--start", NULL};
	struct policy p;

	(void)state;
	assert_int_equal(args_decode(key, &p, err, sizeof(err)), ARGS_NEW_KEY);
	assert_string_equal(p.interface, "wgoverlay");
	assert_int_equal(
	    args_decode(remove, &p, err, sizeof(err)), ARGS_REMOVE);
	assert_string_equal(p.interface, "a=b");
	assert_true(p.no_etc_hosts);
	assert_int_equal(args_decode(start, &p, err, sizeof(err)), ARGS_START);
	assert_string_equal(p.interface, "wg1");
	assert_false(p.no_etc_hosts);
}

#define UNKNOWN(word)                                                     \
	{                                                                 \
		{"--remove", word}, word ": no such option; " ARGS_ADVICE \
	}

static void
test_refused(void **state)
{
	static const struct {
		char *argv[3];
		const char *why;
	} t[] = {
	    {{"--interface", "sixteen-bytes-xx"},
		"--interface: invalid value \"sixteen-bytes-xx\""},
	    {{"--interface", "../x"}, "--interface: invalid value \"../x\""},
	    {{"--interface="}, "--interface: invalid value \"\""},
	    {{"--remove", "--interface"}, "--interface: invalid value \"\""},
	    {{"--remove", "--new-key"},
		"expected --remove or --new-key; " ARGS_ADVICE},
	    {{NULL}, "expected --remove or --new-key; " ARGS_ADVICE},
	    UNKNOWN("--overlay-net"), /* from the command of version 0.1.1 */
	    UNKNOWN("--remove=1"),
	    UNKNOWN("--remov"),
	    UNKNOWN("--removex"),
	    UNKNOWN("-d"),
	    UNKNOWN("--"),
	    UNKNOWN("x"),
	    UNKNOWN(""),
	};
	char *argv[4] = {"wesher-priv"};
	struct policy p;
	size_t i;

	(void)state;
	for (i = 0; i < sizeof(t) / sizeof(t[0]); i++) {
		memcpy(argv + 1, t[i].argv, sizeof(t[i].argv));
		assert_int_equal(
		    args_decode(argv, &p, err, sizeof(err)), ARGS_NONE);
		assert_string_equal(err, t[i].why);
	}
}

static const struct handover valid = {.version = HANDOVER_VERSION,
    .size = sizeof(valid),
    .pol = {.interface = "wg0",
	.overlay = {{4, {10, 2}}, 16},
	.cluster_port = 7946,
	.wireguard_port = 51820,
	.connect = {1, {7946}}},
    .child = 2,
    .user = 1,
    .hosts_name = "hosts"};
static struct handover h;

/* What either program says about the first len bytes of h, which then becomes valid. */
static const char *
verdict(size_t len)
{
	static struct handover got;
	const int fd = memfd_create("handover", MFD_CLOEXEC);
	const char *bad;

	assert_int_equal(write(fd, &h, len), len);
	if ((bad = args_handover(fd, &got)) == NULL)
		bad = launch_policy_error(&got.pol);
	close(fd);
	h = valid;
	return bad == NULL ? "valid" : bad;
}

#define AFTER(change, want) \
	assert_string_equal(((void)(change), verdict(sizeof(h))), want)
#define FILL(field) memset(field, 'a', sizeof(field))

static void
test_handover(void **state)
{
	(void)state;
	AFTER(h = valid, "valid");
	assert_string_equal(verdict(sizeof(h) - 1), "version");
	assert_string_equal(args_handover(-1, &h), "version");
	AFTER(h.version++, "version");
	AFTER(h.size++, "version");
	AFTER(h.child = 1, "gossip process");
	AFTER(h.child = -1, "gossip process");
	AFTER(h.user = 0, "gossip process");
	AFTER(FILL(h.hosts_name), "file");
	AFTER(strcpy(h.hosts_name, "../x"), "file");
	AFTER(FILL(h.watched[HANDOVER_WATCHED - 1].path), "file");
	AFTER(h.sandbox.nfilter = HANDOVER_FILTER_MAX + 1, "filter");
}

static void
test_policy(void **state)
{
	struct policy *p = &h.pol;

	(void)state;
	h = valid;
	AFTER(FILL(p->interface), "interface");
	AFTER(strcpy(p->interface, "../x"), "interface");
	AFTER(FILL(p->bind_iface), "interface");
	AFTER(strcpy(p->bind_iface, "a b"), "interface");
	AFTER(p->overlay.bits = 30, "valid");
	AFTER(p->overlay.bits = 31, "overlay network");
	AFTER(p->overlay.ip.len = 17, "overlay network");
	AFTER(p->bind_addr.len = 5, "address");
	AFTER(p->advertise_addr.b[15] = 1, "address");
	AFTER(ipaddr_parse("10.2.0.1", &p->overlay_addr), "valid");
	AFTER(ipaddr_parse("fd00::1", &p->overlay_addr), "address");
	AFTER(ipaddr_parse("10.1.2.3", &p->overlay_addr), "address");
	AFTER(ipaddr_parse("10.2.0.0", &p->overlay_addr), "address");
	AFTER(ipaddr_parse("10.2.255.255", &p->overlay_addr), "address");
	AFTER(p->cluster_port = 0, "port");
	AFTER(p->wireguard_port = 0, "port");
	AFTER(p->relay.first = 1, "port");
	AFTER(p->connect.n = 2, "port");
	FILL(p->connect.port);
	AFTER(p->connect.n = CONF_PORTS + 1, "port");
	AFTER(p->mtu = 576, "valid");
	AFTER(p->mtu = 575, "number");
	AFTER(p->mtu = 65536, "number");
	AFTER(p->keepalive = 65536, "number");
	AFTER(p->forget_after = 30 * 86400 + 1, "number");
	AFTER(p->admins.n = ADMIN_KEYS + 1, "number");
	AFTER(p->log_level = -1, "number");
	AFTER(FILL(p->hosts_domains), "domain");
	AFTER(strcpy(p->hosts_domains, "a,"), "domain");
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_tasks),
	    cmocka_unit_test(test_refused),
	    cmocka_unit_test(test_handover),
	    cmocka_unit_test(test_policy),
	};

	return cmocka_run_group_tests_name("args", tests, NULL, NULL);
}
