/* Which nameservers the forwarder asks, by which way, and whether they answer. */
#include <netinet/in.h>

#include <errno.h>
#include <unistd.h>

#include "wesher/subprocesses/dns/dns_int.h"
#include "wesher/shared/lib/lib.h"

#define RESOLV_CONF_LIFETIME US_PER_S
#define TICK_INTERVAL	     (DNS_READY_TIMEOUT_MS / 3 * US_PER_MS)
#define PROBE_INTERVAL	     (15 * US_PER_S)
#define LOST_PROBES_MAX	     6
#define FAILURES_MAX	     5
#define TEST_POLL_INTERVAL   (100 * US_PER_MS)
#define TEST_POLLS	     45
#define TEST_POLLS_PER_QUERY 10

/* Probes ask for a name that is reserved for private use. */
static const char query[] = "\0\0\1\0\0\1\0\0\0\0\0\0\10internal\0\0\1\0\1";

bool
dns_is_service(const struct dns_server *s)
{
	const struct ipaddr service = dns_service_addr(s->addr.len);

	return ipaddr_eq(&s->addr, &service);
}

static struct dns_server
service(const struct dns_upstream *u)
{
	return (struct dns_server){
	    .addr = dns_service_addr(u->shared->conf.addrlen)};
}

static bool
expects_service(const struct dns_upstream *u)
{
	return u->shared->conf.nameserver.len == 0 &&
	       u->shared->view->exit_node == DNS_EXIT_WITH_SERVICE;
}

static bool
service_is_silent(const struct dns_upstream *u)
{
	return u->lost_probes >= LOST_PROBES_MAX;
}

/* This process cannot open files, so it asks the monitor. */
static void
refresh_host_servers(struct dns_upstream *u, int64_t now)
{
	if (now < u->host_expires)
		return;
	u->host_expires = now + RESOLV_CONF_LIFETIME;
	if (send(SUBPROCESS_PARENT_FD, "", 1, MSG_NOSIGNAL) != 1 ||
	    recv(SUBPROCESS_PARENT_FD, &u->host, sizeof(u->host), 0) !=
		sizeof(u->host))
		_exit(1);
}

void
dns_upstream_list(struct dns_upstream *u, int64_t now, struct dns_servers *out)
{
	const struct dns_config *c = &u->shared->conf;
	unsigned i, first = 0;

	*out = (struct dns_servers){0};
	if (c->nameserver.len != 0) {
		out->v[out->n++].addr = c->nameserver;
		return;
	}
	refresh_host_servers(u, now);
	/* After a restart, the tunnel works before the exit node's offer is known. */
	if (c->uses_exit_node &&
	    u->shared->view->exit_node != DNS_EXIT_WITHOUT_SERVICE &&
	    (!service_is_silent(u) || u->host.n == 0))
		out->v[out->n++] = service(u);
	for (i = 0; i < u->host.n; i++)
		if (ipaddr_eq(&u->host.v[i].addr, &u->last_good))
			first = i;
	for (i = 0; i < u->host.n && out->n < DNS_SERVERS_MAX; i++)
		out->v[out->n++] = u->host.v[(first + i) % u->host.n];
}

/* Connect after setting a socket option, unless its length is 0. */
static int
connect_with(const struct dns_server *s, int type, int option,
    const void *value, socklen_t size)
{
	struct sockaddr_storage ss;
	const socklen_t len = ipport_to_sockaddr(
	    &(struct ipport){s->addr, DNS_PORT}, &ss);
	const int fd = socket(ss.ss_family, type | SOCK_NONBLOCK, 0);

	if (fd == -1)
		return -1;
	if (s->addr.len == 16)
		((struct sockaddr_in6 *)&ss)->sin6_scope_id = s->scope;
	if ((size > 0 &&
		setsockopt(fd, SOL_SOCKET, option, value, size) == -1) ||
	    (connect(fd, (struct sockaddr *)&ss, len) == -1 &&
		errno != EINPROGRESS))
		return sockets_fail(fd);
	return fd;
}

/*
 * The kill switch lets this user pass, so the socket itself must keep the query in the
 * tunnel. A private --dns may also be on a directly connected network.
 */
int
dns_upstream_connect(
    const struct dns_config *c, const struct dns_server *s, int type)
{
	const int on = 1;
	int fd;

	if (!c->uses_exit_node)
		return connect_with(s, type, 0, NULL, 0);
	if (s->addr.len == 4 && in_private_nets(&s->addr) &&
	    (fd = connect_with(s, type, SO_DONTROUTE, &on, sizeof(on))) != -1)
		return fd;
	return connect_with(
	    s, type, SO_BINDTODEVICE, c->interface, sizeof(c->interface));
}

void
dns_upstream_answered(struct dns_upstream *u, const struct dns_server *s)
{
	u->failures = 0;
	u->has_loop = false;
	if (dns_is_service(s))
		u->lost_probes = 0;
	else
		u->last_good = s->addr;
}

void
dns_upstream_failed(struct dns_upstream *u)
{
	u->failures += u->failures < FAILURES_MAX;
	u->probe_at = 0;
}

/* Containers ask the exit node directly, so only probes can tell whether it answers. */
static void
probe_service(struct dns_upstream *u, int64_t now)
{
	const struct dns_server s = service(u);
	char byte;

	if (u->probe != -1) {
		if (recv(u->probe, &byte, 1, 0) == 1) {
			u->lost_probes = 0;
			u->probe_at = now + PROBE_INTERVAL;
		} else if (!service_is_silent(u))
			u->lost_probes++;
		close(u->probe);
		u->probe = -1;
	}
	if (!expects_service(u))
		u->probe_at = u->lost_probes = 0;
	else if (now >= u->probe_at &&
		 (u->probe = dns_upstream_connect(
		      &u->shared->conf, &s, SOCK_DGRAM)) != -1)
		(void)send(u->probe, query, sizeof(query) - 1, 0);
}

/* An exit node need not have a nameserver, so one from resolv.conf is tested only to end an
 * earlier fault. Returns false if no answer is to be awaited. */
static bool
begin_test(struct dns_upstream *u, int64_t now)
{
	const struct dns_config *c = &u->shared->conf;
	struct dns_servers servers;

	u->probe_at = u->test_poll_at = u->test_polls = 0;
	if (c->nameserver.len == 0 && u->failures < FAILURES_MAX)
		return false;
	dns_upstream_list(u, now, &servers);
	if (servers.n > 0)
		u->test = dns_upstream_connect(c, &servers.v[0], SOCK_DGRAM);
	if (u->test == -1)
		u->failures = FAILURES_MAX;
	return u->test != -1;
}

/* Any reply shows that the nameserver is alive. Returns false once the test is over. */
static bool
continue_test(struct dns_upstream *u, int64_t now)
{
	bool is_answered;
	char byte;

	if (u->test == -1 && !begin_test(u, now))
		return false;
	if (now < u->test_poll_at)
		return true;
	is_answered = recv(u->test, &byte, 1, 0) == 1;
	if (is_answered || u->test_polls == TEST_POLLS) {
		u->failures = is_answered ? 0 : FAILURES_MAX;
		close(u->test);
		u->test = -1;
		return false;
	}
	if (u->test_polls++ % TEST_POLLS_PER_QUERY == 0)
		(void)send(u->test, query, sizeof(query) - 1, 0);
	u->test_poll_at = now + TEST_POLL_INTERVAL;
	return true;
}

int64_t
dns_upstream_tick(struct dns_upstream *u, int64_t now)
{
	const struct dns_config *c = &u->shared->conf;
	const unsigned wanted = u->shared->view->tests_wanted;
	const bool is_testing = wanted != *u->shared->tests_done &&
				continue_test(u, now);

	if (!c->uses_exit_node && c->nameserver.len == 0)
		u->tick_at = NEVER;
	if (c->uses_exit_node && u->shared->view->exit_node == DNS_NO_EXIT)
		u->failures = 0;
	if (now >= u->tick_at) {
		u->tick_at = now + TICK_INTERVAL;
		probe_service(u, now);
		dns_signal_ready(
		    c, c->nameserver.len != 0 ||
			   (expects_service(u) && !service_is_silent(u)));
	}
	*u->shared->faults =
	    (service_is_silent(u) ? DNS_SERVICE_SILENT : 0) |
	    (u->has_loop ? DNS_LOOP : 0) |
	    (u->failures == FAILURES_MAX ? DNS_UPSTREAM_SILENT : 0);
	if (is_testing)
		return earlier(u->tick_at, u->test_poll_at);
	*u->shared->tests_done = wanted;
	return u->tick_at;
}
