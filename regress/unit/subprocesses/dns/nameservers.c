/* Which lines of resolv.conf the forwarder uses, and which nameservers are neighbours. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "wesher/subprocesses/dns/dns_int.h"

static struct dns_servers
parse(bool only_public)
{
	static const char *const lines[] = {"#nameserver 192.0.2.9\n",
	    "nameserver\n", "nameserver 198.19.0.53\n",
	    "nameserver 127.0.0.53\n", "nameserver\tfe80::1%7\n",
	    "nameserver 192.168.1.1\r\n", "nameserver 192.0.2.1 # ours\n",
	    "nameserver 192.0.2.1\n", "nameserver 2001:db8::1"};
	struct dns_servers s = {0};
	size_t i;

	for (i = 0; i < sizeof(lines) / sizeof(lines[0]); i++)
		dns_servers_add_line(&s, lines[i], only_public);
	return s;
}

static void
test_lines(void **state)
{
	const struct dns_servers all = parse(false), public = parse(true);
	char buf[IPADDR_STRLEN];

	(void)state;
	assert_int_equal(all.n, DNS_SERVERS_MAX);
	assert_string_equal(ipaddr_str(&all.v[0].addr, buf), "127.0.0.53");
	assert_int_equal(all.v[1].scope, 7);
	assert_int_equal(public.n, 2);
	assert_string_equal(ipaddr_str(&public.v[0].addr, buf), "192.0.2.1");
	assert_string_equal(ipaddr_str(&public.v[1].addr, buf), "2001:db8::1");
}

/* Add a line as the kernel prints it in /proc/net/route. */
static void
add_route(FILE *f, const char *link, const char *prefix, bool has_gateway)
{
	struct ipnet net;
	uint32_t to;

	assert_int_equal(ipnet_parse(prefix, &net), 0);
	memcpy(&to, net.ip.b, sizeof(to));
	fprintf(f, "%s\t%08X\t00000000\t%04X\t0\t0\t0\t%08X\t0\t0\t0\n", link,
	    to, has_gateway ? 3 : 1,
	    htonl((uint32_t)(~0ULL << (32 - net.bits))));
}

static bool
is_on_link(FILE *routes, const char *text)
{
	struct ipaddr a;

	assert_int_equal(ipaddr_parse(text, &a), 0);
	assert_int_equal(fseek(routes, 0, SEEK_SET), 0);
	return dns_is_on_link(routes, &a, "wgoverlay");
}

static void
test_on_link(void **state)
{
	FILE *f = tmpfile();

	(void)state;
	assert_non_null(f);
	fputs("Iface\tDestination\tGateway\n", f);
	add_route(f, "ppp0", "0.0.0.0/0", false);
	add_route(f, "eth0", "192.168.0.0/16", false);
	add_route(f, "eth0", "192.168.2.0/24", true);
	add_route(f, "wgoverlay", "192.168.3.0/24", false);
	assert_true(is_on_link(f, "192.168.1.53"));
	assert_false(is_on_link(f, "192.168.2.53"));
	assert_false(is_on_link(f, "192.168.3.53"));
	assert_false(is_on_link(f, "172.16.0.53"));
	assert_int_equal(fclose(f), 0);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_lines), cmocka_unit_test(test_on_link)};

	return cmocka_run_group_tests_name("nameservers", tests, NULL, NULL);
}
