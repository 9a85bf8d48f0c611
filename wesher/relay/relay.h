#ifndef WESHER_RELAY_RELAY_H
#define WESHER_RELAY_RELAY_H

#include "common/addr.h"

/*
 * The relay forwards WireGuard traffic between pairs of members that have no
 * direct path. It runs in its own process, which has no key. Each pair gets a
 * UDP port of this host, and both members use that port as the other's
 * endpoint.
 */
struct event_base;

#define RELAY_PORTS_MAX 1000

struct relay_config {
	uint16_t first, last; /* the ports, at most RELAY_PORTS_MAX */
	/* Bytes per second of one pair and of all together. */
	uint32_t pair_rate, total_rate;
};

/*
 * Start the relay process and wait until it has bound all ports. Call this
 * before the calling process holds any secret. Returns the socket to the relay,
 * or -1 with the reason in why.
 */
int relay_fork(const struct relay_config *c, char *why, size_t whylen);

/*
 * Counters since the start of the relay. A packet is refused if it is no
 * WireGuard message, comes from neither side, or the other side has not sent
 * anything yet.
 */
struct relay_counters {
	uint64_t bytes, packets; /* forwarded */
	uint64_t dropped; /* packets above a rate limit */
	uint64_t refused;
	uint32_t npairs;
	struct {
		uint16_t port;
		uint32_t silent[2]; /* seconds without a packet of A and of B */
	} pair[RELAY_PORTS_MAX];
};

/*
 * This is called every 10 s while there are pairs or the counters change. It is
 * called once with NULL if the relay process has ended.
 */
typedef void relay_fn(const struct relay_counters *c);

/* Pass the relay's reports to fn. Returns 0, or -1 and sets errno. */
int relay_start(struct event_base *base, int sock, relay_fn *fn);
void relay_stop(void);

/*
 * Forward between two hosts on this port, in place of its former pair. Their
 * addresses may be equal. Returns 0, or -1 and sets errno if the relay process
 * is busy or has ended.
 */
int
relay_set_pair(uint16_t port, const struct ipaddr *a, const struct ipaddr *b);
/* Stop forwarding on this port. Returns as relay_set_pair() does. */
int relay_clear_pair(uint16_t port);

#endif
