#ifndef WESHER_RELAY_RELAY_INT_H
#define WESHER_RELAY_RELAY_INT_H

#include "wesher/relay/relay.h"

/* batch.c */

/*
 * Bind a socket for both families, or for IPv4 if the host has no IPv6. Returns
 * the socket, or -1 and sets errno.
 */
int batch_socket(uint16_t port);

/* pair.c */

/*
 * In pair.c, `now` is CLOCK_MONOTONIC in us and rates are in bytes per second.
 *
 * A token bucket. A byte costs US_PER_S tokens; `at` is the time of the last
 * refill.
 */
struct relay_bucket {
	int64_t tokens, at;
};

#define RELAY_INITIATION_LEN 148
#define RELAY_ANSWERED_MAX   2
#define RELAY_INITIATED_MAX  4

struct relay_side {
	struct ipaddr ip;
	/* The side's last address of the other family; len 0: none. */
	struct ipaddr other;
	uint16_t port; /* source port of the last message; 0: none yet */
	bool moved; /* the last message has set or changed the port */
	bool reopened; /* RELAY_REOPEN lets the side change its port */
	bool guessed; /* the port may belong to the other host */
	int64_t heard_at; /* time of the last message or new address */
	/*
	 * The side's session indexes in the last answered handshakes and in its
	 * last initiations, newest first. They are kept apart because an
	 * initiation that only punches a hole into a NAT is never answered.
	 */
	uint32_t answered[RELAY_ANSWERED_MAX], initiated[RELAY_INITIATED_MAX];
	uint8_t held[RELAY_INITIATION_LEN]; /* the last initiation */
	int64_t held_until;
};

/* A port without a pair is all zeros. */
struct relay_pair {
	struct relay_side side[2];
	/* Keep an initiation until the other side appears. */
	bool holds_initiations;
	int64_t reopened_at, paused_until;
	/* The pair's own rate limit, and its guaranteed share of the total
	 * rate. */
	struct relay_bucket own, share;
};

/* The rate limits, and the bucket that all pairs share. */
struct relay_limits {
	uint32_t pair_rate, total_rate;
	unsigned pairs;
	struct relay_bucket total;
};

void relay_pair_apply(
    struct relay_pair *p, const struct relay_request *r, int64_t now);

/*
 * Return the side (0 or 1) that sent this message, and record its source port.
 * Returns -1 if the message is not WireGuard's or comes from neither side.
 */
int relay_sender(struct relay_pair *p, const struct ipport *from,
    const uint8_t *msg, size_t len, int64_t now);

/* Is the port of side `to` known, and the pair not paused? */
bool relay_can_forward(const struct relay_pair *p, int to, int64_t now);

/*
 * Call this after relay_sender() has returned `sender`. Returns the initiation
 * of the other side that is to be sent to the sender's new port, or NULL.
 */
const uint8_t *
relay_held_initiation(const struct relay_pair *p, int sender, int64_t now);

/* May the pair send len more bytes? If so, they are charged to the buckets. */
bool relay_within_limits(
    struct relay_limits *l, struct relay_pair *p, size_t len, int64_t now);

/* relay_process.c */

/* Enter the sandbox of the relay process. Returns 0, or -1. */
int relay_confine(void);

#endif
