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
 * One pair gets 55% of the total rate. That leaves half of the total for the
 * payload of TCP, after the headers of WireGuard, IP and TCP, and the ACKs.
 */
static inline uint32_t
relay_pair_rate(uint32_t total_rate)
{
	return total_rate / 100 * 55;
}

/*
 * Start the relay process and wait until it has bound all ports. Call this
 * before the calling process holds any secret. Returns the socket to the relay,
 * or -1 with the reason in why.
 */
int relay_fork(const struct relay_config *c, char *why, size_t whylen);

/*
 * Counters since the start of the relay. A packet is refused if it is no
 * WireGuard message, comes from neither side, the other side has not sent
 * anything yet, or the pair is paused.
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

enum relay_verb {
	/* A new pair replaces the former one. Empty addresses free the port. */
	RELAY_NEW,
	/*
	 * The same pair has these addresses, in the same order. A side whose
	 * address has changed gets its port from its next packet.
	 */
	RELAY_MOVE,
	/*
	 * As RELAY_MOVE, and each side may change its port once without proof.
	 * It ends a pause.
	 */
	RELAY_REOPEN,
	/* Forward nothing for pause_ms. The addresses are ignored. */
	RELAY_PAUSE,
	/*
	 * As RELAY_NEW, for two members that both initiate. No initiation is
	 * held, since crossing initiations make both handshakes fail.
	 */
	RELAY_NEW_NO_HOLD
};

#define RELAY_PAUSE_MAX_MS 1000

/* The two addresses may be equal, and may be of different families. */
struct relay_request {
	uint16_t port;
	enum relay_verb verb;
	struct ipaddr side[2];
	uint16_t pause_ms;
	/* An empty datagram to this port of a side with IPv6 opens a firewall
	 * before the relay for it. 0: none is sent. */
	uint16_t knock[2];
};

/* Returns 0, or -1 and sets errno if the relay process is busy or has ended. */
int relay_send_request(const struct relay_request *r);

#endif
