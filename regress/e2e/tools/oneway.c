/*
 * oneway: traffic in one direction, so that nothing but the packets themselves
 * keeps a tunnel alive. Test tool, not installed.
 *
 *	oneway ADDR PORT   send 100 numbered datagrams a second until SIGTERM,
 *	                   then print "sent N, E refused by the kernel"
 *	oneway -l PORT     receive until SIGTERM, read the sender's line from
 *	                   standard input, wait for late packets, then print
 *	                   "sent N lost M hole H duplicates D gap G ms"
 *
 * The count does not travel with the packets, because it would be lost with a
 * flow that dies for good. The gap is the longest time between two arrivals,
 * the hole the most packets that were lost in a row.
 */
#include <sys/socket.h>
#include <sys/types.h>

#include <arpa/inet.h>
#include <err.h>
#include <netdb.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define PERIOD_NS   10000000L /* 100 a second */
#define POLL_MS	    100 /* a signal just before poll() is seen this late */
#define LATE_MS	    2000 /* of silence, until missing packets count as lost */
#define MAX_PACKETS (1u << 20)

/* A packet is its number, from 0, in network order. */
static struct {
	bool seen[MAX_PACKETS];
	uint32_t count, duplicates;
	int64_t last, gap; /* ms */
} got;

static volatile sig_atomic_t quit;

static void
on_term(int sig)
{
	(void)sig;
	quit = 1;
}

static int
open_socket(const char *host, const char *port, struct addrinfo **ai)
{
	struct addrinfo hints = {.ai_socktype = SOCK_DGRAM};
	int error, s, room = 1 << 22;

	hints.ai_flags = host == NULL ? AI_PASSIVE : AI_NUMERICHOST;
	hints.ai_family = host == NULL ? AF_INET6 : AF_UNSPEC;
	if ((error = getaddrinfo(host, port, &hints, ai)) != 0)
		errx(1, "%s: %s", port, gai_strerror(error));
	if ((s = socket((*ai)->ai_family, SOCK_DGRAM, 0)) == -1)
		err(1, "socket");
	/* Nobody loses a packet because the receiver had to wait. */
	if (setsockopt(s, SOL_SOCKET, SO_RCVBUFFORCE, &room, sizeof(room)) ==
	    -1)
		(void)setsockopt(s, SOL_SOCKET, SO_RCVBUF, &room, sizeof(room));
	return s;
}

/*
 * The next tick of a grid, so that a late tick does not move the others: but
 * for one that is so late that a burst of hundreds would have to catch up.
 */
static void
tick(struct timespec *next)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	if (now.tv_sec - next->tv_sec > 1)
		*next = now;
	next->tv_nsec += PERIOD_NS;
	if (next->tv_nsec >= 1000000000L) {
		next->tv_nsec -= 1000000000L;
		next->tv_sec++;
	}
	clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, next, NULL);
}

static int
send_all(const char *host, const char *port)
{
	struct addrinfo *ai;
	struct timespec next;
	uint32_t n, p, errors = 0;
	int s;

	s = open_socket(host, port, &ai);
	clock_gettime(CLOCK_MONOTONIC, &next);
	for (n = 0; !quit && n < MAX_PACKETS; n++) {
		p = htonl(n);
		if (sendto(s, &p, sizeof(p), 0, ai->ai_addr, ai->ai_addrlen) ==
		    -1)
			errors++;
		tick(&next);
	}
	freeaddrinfo(ai);
	printf("sent %u, %u refused by the kernel\n", n, errors);
	return 0;
}

static int64_t
now_ms(void)
{
	struct timespec ts;

	clock_gettime(CLOCK_MONOTONIC, &ts);
	return ts.tv_sec * 1000LL + ts.tv_nsec / 1000000;
}

/* Count the next packet. Returns false if none came in time. */
static bool
receive_one(int s, int timeout_ms)
{
	struct pollfd pfd = {.fd = s, .events = POLLIN};
	uint32_t seq;
	int64_t t;

	if (poll(&pfd, 1, timeout_ms) <= 0)
		return false;
	if (recv(s, &seq, sizeof(seq), 0) != (ssize_t)sizeof(seq) ||
	    (seq = ntohl(seq)) >= MAX_PACKETS)
		return true;
	t = now_ms();
	if (got.last != 0 && t - got.last > got.gap)
		got.gap = t - got.last;
	got.last = t;
	got.duplicates += got.seen[seq];
	got.count += !got.seen[seq];
	got.seen[seq] = true;
	return true;
}

static uint32_t
read_sent(void)
{
	char line[128];
	unsigned long n = 0;

	if (fgets(line, sizeof(line), stdin) != NULL &&
	    strncmp(line, "sent ", 5) == 0)
		n = strtoul(line + 5, NULL, 10);
	if (n == 0 || n > MAX_PACKETS)
		errx(1, "the sender has reported no packets");
	return (uint32_t)n;
}

static int
receive_all(const char *port)
{
	struct addrinfo *ai;
	uint32_t sent, seq, lost = 0, row = 0, hole = 0;
	int s = open_socket(NULL, port, &ai);

	if (bind(s, ai->ai_addr, ai->ai_addrlen) == -1)
		err(1, "bind");
	freeaddrinfo(ai);
	while (!quit)
		receive_one(s, POLL_MS);
	sent = read_sent();
	while (got.count < sent && receive_one(s, LATE_MS))
		continue;
	for (seq = 0; seq < sent; seq++) {
		lost += !got.seen[seq];
		row = got.seen[seq] ? 0 : row + 1;
		hole = row > hole ? row : hole;
	}
	printf("sent %u lost %u hole %u duplicates %u gap %lld ms\n", sent,
	    lost, hole, got.duplicates, (long long)got.gap);
	return 0;
}

int
main(int argc, char **argv)
{
	struct sigaction sa = {.sa_handler = on_term};

	if (argc != 3)
		errx(2, "usage: oneway ADDR PORT | oneway -l PORT");
	sigaction(SIGTERM, &sa, NULL);
	if (strcmp(argv[1], "-l") == 0)
		return receive_all(argv[2]);
	return send_all(argv[1], argv[2]);
}
