/* Which lines of resolv.conf the forwarder uses. */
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

int
main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(test_lines)};

	return cmocka_run_group_tests_name("nameservers", tests, NULL, NULL);
}
