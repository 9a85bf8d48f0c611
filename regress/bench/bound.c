/*
 * bound: the work that the protocol demands of any member, and nothing else. It
 * stands in for the peer of merge.c and mesh.c. It has no table, no event loop, no
 * sandbox, and checks nothing; seal and codecs are wesher's.
 *
 *	bound merge	receives a state, opens and inflates it, reads each entry
 *			once and keeps a copy of it
 *	bound mesh NAME ADDR INDEX SEEN
 *			pings one of $BOUND_MEMBERS every 5 s and answers pings:
 *			the rest between two push/pulls
 */
#include <fcntl.h>
#include <poll.h>

#include "common/clock.h"
#include "common/conf.h"

#define TARGET 0x7f000001u /* as in merge.c */
#define SENDER 0x7f400000u
#define NET    0xac100000u /* as in mesh.c */
#define PROBE  (5 * US_PER_S)

static const uint8_t key[1][CLUSTER_KEY_LEN] = {
    "a key for the benchmark, public"};

#include "regress/bench/exchange.h"

static void *kept[MAX_PEERS];
static unsigned nkept;

static void
keep(const uint8_t *entry, size_t len)
{
	if (nkept == MAX_PEERS || (kept[nkept] = malloc(len)) == NULL)
		errx(1, "no room");
	memcpy(kept[nkept++], entry, len);
}

static void
read_state(int fd)
{
	struct received r = receive(fd);
	struct msg_node node;
	const uint8_t *entry;
	uint32_t i, nodes = open_state(&r);

	for (i = 0; i < nodes; i++) {
		entry = r.in.p;
		if (msg_get_node(&r.in, &node) == -1)
			errx(1, "a bad entry");
		keep(entry, (size_t)(r.in.p - entry));
	}
	received_free(&r);
}

static int
merge(void)
{
	const struct block self = state_make(1, false);
	int fd, tcp = bound(TARGET, PORT, SOCK_STREAM);
	size_t len;
	uint8_t *answer = frame_seal(seal, &lzw, self.p, self.len, &len);

	if (answer == NULL || listen(tcp, 1) == -1)
		err(1, "listen");
	dprintf(STDOUT_FILENO, "ready\n");
	fd = accept(tcp, NULL, NULL);
	read_state(fd);
	all(writes, fd, answer, len);
	close(fd);
	free(answer);
	dprintf(STDOUT_FILENO, "%u\n", nkept + 1);
	free(self.p);
	while (getchar() != EOF)
		;
	return 0;
}

static uint32_t
member(unsigned i)
{
	return NET + 256 * (i / 250) + i % 250 + 1;
}

static void
say(int udp, uint8_t type, const struct sockaddr_storage *to)
{
	uint8_t plain[64] = {type}, b[sizeof(plain) + SEAL_OVERHEAD];

	(void)seal_close(seal, plain, sizeof(plain), NULL, 0, b, sizeof(b));
	(void)sendto(
	    udp, b, sizeof(b), 0, (const struct sockaddr *)to, sizeof(*to));
}

static void
hear(int udp)
{
	uint8_t b[MSG_PACKET_MAX], plain[MSG_PACKET_MAX];
	struct sockaddr_storage from;
	socklen_t len = sizeof(from);
	ssize_t n = recvfrom(
	    udp, b, sizeof(b), 0, (struct sockaddr *)&from, &len);

	if (n > 0 &&
	    seal_open(seal, b, (size_t)n, NULL, 0, plain, sizeof(plain)) > 0 &&
	    plain[0] == MSG_PING)
		say(udp, MSG_ACK, &from);
}

static void
probe(int udp, uint32_t ip)
{
	const struct ipport at = address(ip);
	struct sockaddr_storage to;

	(void)ipport_to_sockaddr(&at, &to);
	say(udp, MSG_PING, &to);
}

static _Noreturn void
mesh(unsigned self, uint32_t n, const char *seen)
{
	struct pollfd p = {bound(member(self), PORT, SOCK_DGRAM), POLLIN, 0};
	int64_t now, next = clock_now() + randombytes_uniform(PROBE);
	unsigned turn = self;

	if (pwrite(open(seen, O_WRONLY), &n, sizeof(n), self * sizeof(n)) == -1)
		err(1, "%s", seen);
	for (;;) {
		if ((now = clock_now()) >= next) {
			probe(p.fd, member((self + 1 + turn++ % (n - 1)) % n));
			next = now + PROBE;
		}
		if (poll(&p, 1, (int)((next - now) / US_PER_MS) + 1) == 1)
			hear(p.fd);
	}
}

int
main(int argc, char **argv)
{
	const char *n = getenv("BOUND_MEMBERS");

	seal = seal_make();
	if (argc == 2)
		return merge();
	if (argc < 6 || n == NULL || atoi(n) < 2)
		errx(1, "usage: bound merge | mesh NAME ADDR INDEX SEEN");
	mesh((unsigned)atoi(argv[4]), (uint32_t)atoi(n), argv[5]);
}
