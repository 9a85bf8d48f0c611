#ifndef WESHER_RELAY_PAIR_H
#define WESHER_RELAY_PAIR_H

#include "common/addr.h"

/*
 * Decides which packets a port of the relay forwards, without sockets or a
 * clock. `now` is CLOCK_MONOTONIC in us, rates are in bytes per second.
 */

/* A token bucket. A byte costs US_PER_S tokens; `at` is the last refill. */
struct relay_bucket {
	int64_t tokens, at;
};

struct relay_side {
	struct ipaddr ip;
	uint16_t port; /* of its last message; 0: none came */
	int64_t heard_at; /* its last message, or the start of the pair */
	uint32_t index[2]; /* its sender indexes in the last two handshakes */
};

/* A port without a pair is all zeros. */
struct relay_pair {
	struct relay_side side[2];
	struct relay_bucket own, share;
};

/* What all pairs have in common. */
struct relay_limits {
	uint32_t pair_rate, total_rate;
	unsigned pairs;
	struct relay_bucket total;
};

void relay_pair_init(struct relay_pair *p, const struct ipaddr *a,
    const struct ipaddr *b, int64_t now);

/*
 * Return the side (0 or 1) that sent this message, and record its source port.
 * Returns -1 if the message is not WireGuard's or comes from neither side.
 */
int relay_sender(struct relay_pair *p, const struct ipport *from,
    const uint8_t *msg, size_t len, int64_t now);

/* May the pair send len more bytes? If so, they are charged to the buckets. */
bool relay_within_limits(
    struct relay_limits *l, struct relay_pair *p, size_t len, int64_t now);

#endif
