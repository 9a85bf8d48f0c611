/*
 * flows: marked datagrams between all hosts of a scenario. Test tool, not installed.
 *
 *	flows NAME TARGETS REPORT SECONDS
 *
 * answers at the ports 7001 to 7003. Every SECONDS it sends to these ports of each line
 * "NAME ADDR" of the file TARGETS, and replaces the file REPORT with lines
 *
 *	arrived FROM NAME PORT TIME    the last datagram of FROM that came here
 *	answered NAME TO PORT TIME     the last that TO has answered on both sockets
 *
 * TIME is when the datagram was sent, in the hundredths of a second of /proc/uptime. Routers
 * and filters remember connections, so one socket stays, and the other is always new.
 */
#include <sys/socket.h>

#include <arpa/inet.h>
#include <err.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define FIRST_PORT     7001
#define PORTS	       3
#define RENEWAL_ROUNDS 8
#define HOSTS_MAX      256
#define NAME_SIZE      16
#define MARK	       0x77

enum { LASTING = PORTS, FRESH, SOCKETS };

struct datagram {
	char mark[64];
	char from[NAME_SIZE], to[NAME_SIZE];
	long long sent;
	int port; /* from 0 */
};

static struct host {
	char name[NAME_SIZE];
	long long arrived[PORTS], answered[PORTS][2];
} hosts[HOSTS_MAX];

static struct pollfd sockets[SOCKETS];
static const char *self;

static long long
now(void)
{
	struct timespec ts;

	clock_gettime(CLOCK_BOOTTIME, &ts);
	return ts.tv_sec * 100LL + ts.tv_nsec / 10000000;
}

static struct host *
host_named(const char *name)
{
	struct host *h;

	for (h = hosts; h < hosts + HOSTS_MAX; h++) {
		if (h->name[0] == '\0')
			(void)snprintf(h->name, sizeof(h->name), "%s", name);
		if (strcmp(h->name, name) == 0)
			return h;
	}
	errx(1, "more than %d hosts", HOSTS_MAX);
}

static void
open_socket(int i)
{
	const struct sockaddr_in6 at = {.sin6_family = AF_INET6,
	    .sin6_port = htons(i < PORTS ? FIRST_PORT + i : 0)};
	const int fd = socket(AF_INET6, SOCK_DGRAM | SOCK_NONBLOCK, 0);

	if (fd == -1 ||
	    bind(fd, (const struct sockaddr *)&at, sizeof(at)) == -1)
		err(1, "cannot open a socket");
	sockets[i] = (struct pollfd){.fd = fd, .events = POLLIN};
}

static void
send_round(const char *targets, int fd)
{
	struct datagram d = {.sent = now()};
	struct sockaddr_in6 to = {.sin6_family = AF_INET6};
	FILE *in = fopen(targets, "r");
	char addr[INET6_ADDRSTRLEN], mapped[2 * INET6_ADDRSTRLEN];

	if (in == NULL)
		return;
	memset(d.mark, MARK, sizeof(d.mark));
	(void)snprintf(d.from, sizeof(d.from), "%s", self);
	while (fscanf(in, "%15s %45s", d.to, addr) == 2) {
		(void)snprintf(mapped, sizeof(mapped), "%s%s",
		    strchr(addr, ':') != NULL ? "" : "::ffff:", addr);
		if (inet_pton(AF_INET6, mapped, &to.sin6_addr) != 1)
			errx(1, "%s is no address", addr);
		for (d.port = 0; d.port < PORTS; d.port++) {
			to.sin6_port = htons(FIRST_PORT + d.port);
			(void)sendto(fd, &d, sizeof(d), 0,
			    (struct sockaddr *)&to, sizeof(to));
		}
	}
	(void)fclose(in);
}

static void
receive(int i)
{
	struct sockaddr_in6 from;
	socklen_t len = sizeof(from);
	struct datagram d;

	while (recvfrom(sockets[i].fd, &d, sizeof(d), 0,
		   (struct sockaddr *)&from, &len) == (ssize_t)sizeof(d)) {
		if (d.port < 0 || d.port >= PORTS)
			continue;
		d.from[NAME_SIZE - 1] = d.to[NAME_SIZE - 1] = '\0';
		if (i >= PORTS) {
			host_named(d.to)->answered[d.port][i - PORTS] = d.sent;
			continue;
		}
		host_named(d.from)->arrived[i] = d.sent;
		(void)sendto(sockets[i].fd, &d, sizeof(d), 0,
		    (struct sockaddr *)&from, len);
	}
}

static void
write_report(const char *report)
{
	char draft[PATH_MAX];
	const struct host *h;
	FILE *out;
	int p;

	(void)snprintf(draft, sizeof(draft), "%s.new", report);
	if ((out = fopen(draft, "w")) == NULL)
		err(1, "%s", draft);
	for (h = hosts; h < hosts + HOSTS_MAX && h->name[0] != '\0'; h++)
		for (p = 0; p < PORTS; p++) {
			const long long *a = h->answered[p];

			(void)fprintf(out,
			    "arrived %s %s %d %lld\nanswered %s %s %d %lld\n",
			    h->name, self, FIRST_PORT + p, h->arrived[p], self,
			    h->name, FIRST_PORT + p, a[0] < a[1] ? a[0] : a[1]);
		}
	if (fclose(out) == EOF || rename(draft, report) == -1)
		err(1, "%s", report);
}

/* It ends with its namespace. */
int
main(int argc, char **argv)
{
	long long interval, end, left;
	unsigned round;
	int i;

	if (argc != 5 ||
	    (interval = (long long)(strtod(argv[4], NULL) * 100)) < 1)
		errx(2, "usage: flows NAME TARGETS REPORT SECONDS");
	self = argv[1];
	for (i = 0; i < SOCKETS; i++)
		open_socket(i);
	for (round = 1;; round++) {
		if (round % RENEWAL_ROUNDS == 0) {
			close(sockets[FRESH].fd);
			open_socket(FRESH);
		}
		send_round(argv[2], sockets[round % 2 ? LASTING : FRESH].fd);
		for (end = now() + interval; (left = end - now()) > 0;) {
			if (poll(sockets, SOCKETS, (int)left * 10) <= 0)
				continue;
			for (i = 0; i < SOCKETS; i++)
				if (sockets[i].revents != 0)
					receive(i);
		}
		write_report(argv[3]);
	}
}
