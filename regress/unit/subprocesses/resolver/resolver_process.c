/*
 * The resolver process: what a lookup may read, and the replies of
 * systemd-resolved.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <sys/socket.h>

#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/sandbox/sandbox.h"
#include "wesher/gossip/children/children.h"
#include "wesher/gossip/net/net_int.h"
#include "wesher/subprocesses/resolver/resolver_int.h"

/* Replaces that of the C library. It opens the name as a file, and reports how
 * that went. */
int
getaddrinfo(const char *restrict name, const char *restrict service,
    const struct addrinfo *restrict hints, struct addrinfo **restrict list)
{
	(void)service;
	(void)hints;
	(void)list;
	return open(name, O_RDONLY) == -1 ? EAI_SYSTEM : EAI_NONAME;
}

static void
expect(int sock, const char *path, const char *why)
{
	struct resolver_question q = {0};
	struct resolver_answer a;

	strlcpy(q.name, path, sizeof(q.name));
	assert_int_equal(send(sock, &q, sizeof(q), 0), sizeof(q));
	assert_int_equal(recv(sock, &a, sizeof(a), 0), sizeof(a));
	assert_string_equal(a.why, why);
}

static void
test_lookup_reads_only_settings(void **state)
{
	char path[] = "/tmp/wesher-state.XXXXXX";
	int sock;

	(void)state;
#ifdef SANDBOX_NO
	skip();
#endif
	if (landlock_abi() == 0)
		skip();
	assert_int_equal(close(mkstemp(path)), 0);
	assert_true((sock = resolver_fork()) != -1);
	expect(sock, "/etc/passwd", gai_strerror(EAI_NONAME));
	expect(sock, path, strerror(EACCES));
	close(sock);
	unlink(path);
}

#define REPLY(list) "{\"parameters\":{\"addresses\":[" list "],\"flags\":1}}"
#define V4	    "{\"ifindex\":2,\"family\":2,\"address\":[192,0,2,1]}"
#define V6	    "{\"address\":[32,1,13,184,0,0,0,0,0,0,0,0,0,0,0,1]}"

static void
test_replies(void **state)
{
	static const char *const useless[] = {"", "[]", "{\"parameters\":",
	    "{\"error\":\"io.systemd.Resolve.DNSError\",\"parameters\":{}}",
	    REPLY(""), REPLY("7"), REPLY("{\"address\":\"abcd\"}"),
	    REPLY("{\"address\":[1,2,3]}"), REPLY("{\"address\":[1,2,3,256]}"),
	    REPLY("{\"address\":[1,2,3,-1]}"),
	    REPLY("{\"address\":[1,2,3,\"4\"]}")};
	struct ipaddr a[2];
	char buf[IPADDR_STRLEN];
	size_t i;

	(void)state;
	assert_int_equal(resolved_parse(REPLY(V6 ",{}," V4 "," V4), a, 2), 2);
	assert_string_equal(ipaddr_str(&a[0], buf), "2001:db8::1");
	assert_string_equal(ipaddr_str(&a[1], buf), "192.0.2.1");
	for (i = 0; i < sizeof(useless) / sizeof(useless[0]); i++)
		assert_int_equal(resolved_parse(useless[i], a, 2), 0);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_lookup_reads_only_settings),
	    cmocka_unit_test(test_replies),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
