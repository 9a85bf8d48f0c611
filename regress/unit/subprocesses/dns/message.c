/* Which queries the forwarder accepts, and which it answers itself. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "wesher/subprocesses/dns/dns_int.h"

enum { A = 1, PTR = 12, AAAA = 28, DS = 43, AXFR = 252, FORWARDED = -1 };

static struct dns_hosts hosts;
static const char *domain = "";
static struct dns_question q;
static uint8_t b[DNS_QUERY_MAX];

static size_t
write_query(const char *name, uint8_t type)
{
	uint8_t *p = mempcpy(b, "id\1\0\0\1\0\0\0\0\0\0", DNS_HEADER_LEN);
	size_t n;

	for (; *name != '\0'; name += n + (name[n] == '.')) {
		*p++ = (uint8_t)(n = strcspn(name, "."));
		p = mempcpy(p, name, n);
	}
	memcpy(p, (uint8_t[]){0, 0, type, 0, 1}, 5);
	return (size_t)(p + 5 - b);
}

/* Returns the number of records in the answer. */
static int
ask(const char *name, uint8_t type)
{
	assert_true(dns_parse_query(b, write_query(name, type), &q));
	return dns_answer(b, &q, &hosts, domain) == 0 ? FORWARDED : b[7];
}

static void
test_names(void **state)
{
	(void)state;
	assert_int_equal(ask("dEV", A), 1);
	assert_memory_equal(b,
	    "id\x85\x80\0\1\0\1\0\0\0\0\3dEV\0\0\1\0\1"
	    "\xc0\14\0\1\0\1\0\0\0\12\0\4\12\1\2\3",
	    37);
	assert_int_equal(ask("dev.Internal", A), 1);
	assert_int_equal(ask("six.lab.internal", AAAA), 1);
	assert_int_equal(ask("dev", AAAA), 0);
	assert_int_equal(ask("dev.internal", DS), 0);
	assert_int_equal(ask("internal", A), 0);
	assert_int_equal(ask("dev", DS), FORWARDED);
	assert_int_equal(ask("web.dev", A), FORWARDED);
	assert_int_equal(ask("de.internal", A), FORWARDED);
	assert_int_equal(ask("", A), FORWARDED);
}

static void
test_addresses(void **state)
{
	(void)state;
	assert_int_equal(ask("3.2.1.10.in-addr.arpa", PTR), 1);
	assert_string_equal((char *)b + q.end + 12, "\3Dev\10internal");
	assert_int_equal(ask("b.a.0.0.0.0.0.0.0.0.0.0.0.0.0.0."
			     "0.0.0.0.0.0.0.0.0.0.0.0.0.0.d.f.ip6.arpa",
			     PTR),
	    1);
	assert_string_equal((char *)b + q.end + 12, "\3six\3lab\10internal");
	assert_int_equal(ask("4.2.1.10.in-addr.arpa", PTR), FORWARDED);
	assert_int_equal(ask("d.f.ip6.arpa", PTR), FORWARDED);
}

static void
test_names_below_members(void **state)
{
	(void)state;
	assert_int_equal(ask("www.dev.internal", A), FORWARDED);
	domain = "mesh.example";
	assert_int_equal(ask("dev.Mesh.example", A), 1);
	assert_int_equal(ask("a.b.dev.mesh.example", A), 1);
	assert_int_equal(ask("a.six.lab.mesh.example", AAAA), 1);
	assert_int_equal(ask("dev.internal", A), 1);
	assert_int_equal(ask("_acme-challenge.dev.mesh.example", A), FORWARDED);
	assert_int_equal(ask("shop.mesh.example", A), FORWARDED);
	assert_int_equal(ask("dev.xmesh.example", A), FORWARDED);
	assert_int_equal(ask("mesh.example", A), FORWARDED);
	assert_int_equal(ask("3.2.1.10.in-addr.arpa", PTR), 1);
	assert_string_equal((char *)b + q.end + 12, "\3Dev\4mesh\7example");
	domain = "";
}

static void
test_longest_domain_wins(void **state)
{
	const struct dns_domains d = {
	    .n = 2, .v = {{.name = "corp"}, {.name = "lab.corp"}}};

	(void)state;
	assert_int_equal(dns_domain_of(&d, "corp"), 0);
	assert_int_equal(dns_domain_of(&d, "a.xlab.corp"), 0);
	assert_int_equal(dns_domain_of(&d, "a.lab.corp"), 1);
	assert_int_equal(dns_domain_of(&d, "corp.example"), DNS_OTHER_NAMES);
	assert_int_equal(dns_domain_of(&d, ""), DNS_OTHER_NAMES);
}

static void
test_zone_transfer_is_refused(void **state)
{
	(void)state;
	assert_int_equal(ask("example", AXFR), 0);
	assert_int_equal(b[3] & 0xf, DNS_REFUSED);
}

static void
test_edns_is_echoed(void **state)
{
	static const uint8_t opt[11] = {0, 0, 41, 4, 208};
	const size_t len = write_query("dev", AAAA) + sizeof(opt);

	(void)state;
	memcpy(b + len - sizeof(opt), opt, sizeof(opt));
	assert_true(dns_parse_query(b, len, &q));
	assert_int_equal(dns_answer(b, &q, &hosts, ""), len);
	assert_int_equal(b[11], 1);
	assert_memory_equal(b + q.end, opt, sizeof(opt));
}

static void
test_malformed_queries(void **state)
{
	size_t len = write_query("dev-internal", A);
	char name[256] = "";

	(void)state;
	b[DNS_HEADER_LEN + 4] = '.';
	assert_true(dns_parse_query(b, len, &q));
	assert_int_equal(dns_answer(b, &q, &hosts, ""), 0);
	while (len-- > 0)
		assert_false(dns_parse_query(b, len, &q));
	memset(name, 'a', 253);
	assert_false(dns_parse_query(b, write_query(name, A), &q));
	name[63] = name[127] = name[191] = '.';
	assert_true(dns_parse_query(b, write_query(name, A), &q));
	name[253] = 'a';
	assert_false(dns_parse_query(b, write_query(name, A), &q));
}

static void
test_replies(void **state)
{
	uint8_t reply[DNS_HEADER_LEN] = {'i', 'd', 0x81, 0x83};

	(void)state;
	assert_int_equal(dns_reply_code(b, b, write_query("a", A)), -1);
	assert_int_equal(dns_reply_code(b, reply, sizeof(reply)), 3);
	assert_int_equal(dns_reply_code(b, reply, sizeof(reply) - 1), -1);
	reply[1]++;
	assert_int_equal(dns_reply_code(b, reply, sizeof(reply)), -1);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_names),
	    cmocka_unit_test(test_addresses),
	    cmocka_unit_test(test_names_below_members),
	    cmocka_unit_test(test_longest_domain_wins),
	    cmocka_unit_test(test_zone_transfer_is_refused),
	    cmocka_unit_test(test_edns_is_echoed),
	    cmocka_unit_test(test_malformed_queries),
	    cmocka_unit_test(test_replies),
	};

	hosts.v[hosts.n++] = (struct dns_host){{4, {10, 1, 2, 3}}, "Dev"};
	hosts.v[hosts.n++] = (struct dns_host){{4, {10, 1, 2, 4}}, ""};
	hosts.v[hosts.n++] = (struct dns_host){
	    {16, {0xfd, [15] = 0xab}}, "six.lab"};
	return cmocka_run_group_tests_name("message", tests, NULL, NULL);
}
