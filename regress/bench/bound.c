/*
 * bound: the work that the protocol demands of any member, and nothing else. It
 * stands in for the peer of merge.c and mesh.c. It has no table, no event loop, no
 * sandbox, and checks nothing; seal and codecs are wesher's.
 *
 *	bound merge	receives a state, opens and inflates it, reads each entry
 *			once and keeps a copy of it
 *	bound mesh NAME ADDR INDEX SEEN
 *			pings one of $BOUND_MEMBERS every 5 s, answers pings, and
 *			exchanges an uncompressed state with one every 5 minutes
 */
#include <fcntl.h>
#include <poll.h>

#include "common/clock.h"
#include "common/conf.h"

#define TARGET 0x7f000001u /* as in merge.c */
#define SENDER 0x7f400000u
#define NET    0xac100000u /* as in mesh.c */
#define PROBE  (5 * US_PER_S)
#define PROBES 60 /* for each push/pull, with 257 to 512 members */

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
		if (i == nkept)
			keep(entry, (size_t)(r.in.p - entry));
	}
	received_free(&r);
}

static void
write_state(int fd, const struct block *state)
{
	const uint32_t len = (uint32_t)state->len + SEAL_OVERHEAD,
		       be = htobe32(len);
	static uint8_t b[ANSWER_MAX];

	b[0] = MSG_ENCRYPT;
	memcpy(b + 1, &be, sizeof(be));
	(void)seal_close(
	    seal, state->p, state->len, b, FRAME_HEAD, b + FRAME_HEAD, len);
	all(writes, fd, b, FRAME_HEAD + len);
}

static int
listener(uint32_t ip)
{
	int fd = bound(ip, PORT, SOCK_STREAM);

	if (listen(fd, 16) == -1)
		err(1, "listen");
	return fd;
}

static void
answer(int tcp, const struct block *state)
{
	int fd = accept(tcp, NULL, NULL);

	read_state(fd);
	write_state(fd, state);
	close(fd);
}

static int
merge(void)
{
	const struct block self = state_make(1);
	int tcp = listener(TARGET);

	dprintf(STDOUT_FILENO, "ready\n");
	answer(tcp, &self);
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

/* state: exchange it, too; or NULL. */
static void
probe(int udp, uint32_t ip, const struct block *state)
{
	const struct ipport at = address(ip);
	struct sockaddr_storage to;
	socklen_t len = ipport_to_sockaddr(&at, &to);
	int fd;

	say(udp, MSG_PING, &to);
	if (state == NULL)
		return;
	fd = socket(AF_INET, SOCK_STREAM, 0);
	if (connect(fd, (struct sockaddr *)&to, len) == 0) {
		write_state(fd, state);
		read_state(fd);
	}
	close(fd);
}

static _Noreturn void
mesh(unsigned self, uint32_t n, const char *seen)
{
	struct pollfd p[] = {{bound(member(self), PORT, SOCK_DGRAM), POLLIN, 0},
	    {listener(member(self)), POLLIN, 0}};
	int64_t now, next = clock_now() + randombytes_uniform(PROBE);
	const struct block state = state_make(n);
	unsigned turn = self;

	if (pwrite(open(seen, O_WRONLY), &n, sizeof(n), self * sizeof(n)) == -1)
		err(1, "%s", seen);
	for (;;) {
		if ((now = clock_now()) >= next) {
			turn++;
			probe(p[0].fd, member((self + 1 + turn % (n - 1)) % n),
			    turn % PROBES == 0 ? &state : NULL);
			next = now + PROBE;
		}
		(void)poll(p, 2, (int)((next - now) / US_PER_MS) + 1);
		if (p[0].revents != 0)
			hear(p[0].fd);
		if (p[1].revents != 0)
			answer(p[1].fd, &state);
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
