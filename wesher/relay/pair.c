/*
 * The rules of the relay. Anybody can send to its ports, from forged addresses
 * too. The relay has no key, so it cannot authenticate a message. But a
 * handshake shows the index that each side chose for the session, and each
 * later message carries the receiver's index. An attacker who cannot read the
 * traffic does not know it.
 *
 * A side's port is the source port of its last message. A message from a
 * different port of the side's address changes that port if
 * - it carries an index of the other side: a NAT has changed its mapping; or
 * - the side has been idle for a while: it has restarted. If both sides have
 *   that address and both are idle, the one that was idle for longer moves.
 *
 * A pair always gets an equal share of the total rate. Up to its own limit it
 * also gets what other pairs do not use. Busy pairs slow each other down, but
 * no pair is starved.
 */
#include <string.h>

#include "common/clock.h"
#include "wesher/relay/pair.h"

/* WireGuard answers data within 10 s, so a side in use is idle for less. */
#define IDLE_TIMEOUT (15 * US_PER_S)
/* A token bucket holds what its rate allows in this time. */
#define BURST_DURATION (US_PER_S / 10)

#define TUNNEL_MTU_MIN 576

enum { WG_INITIATION = 1, WG_RESPONSE, WG_COOKIE, WG_DATA };

/*
 * Does msg look like a WireGuard message? One starts with a type and three
 * zeros. Handshake messages have fixed lengths. Data is padded to a multiple of
 * 16, but not beyond the tunnel's MTU.
 */
static bool
is_wireguard(const uint8_t *msg, size_t len)
{
	static const uint8_t zeros[3];

	if (len < 32 || memcmp(msg + 1, zeros, sizeof(zeros)) != 0)
		return false;
	switch (msg[0]) {
	case WG_INITIATION:
		return len == 148;
	case WG_RESPONSE:
		return len == 92;
	case WG_COOKIE:
		return len == 64;
	default:
		return msg[0] == WG_DATA &&
		       (len % 16 == 0 || len >= TUNNEL_MTU_MIN);
	}
}

static bool
has_receiver_index(const uint8_t *msg, const struct relay_side *receiver)
{
	uint32_t n;

	memcpy(&n, msg + (msg[0] == WG_RESPONSE ? 8 : 4), sizeof(n));
	return msg[0] != WG_INITIATION && n != 0 &&
	       (n == receiver->index[0] || n == receiver->index[1]);
}

/* The side that sent the message, or -1. */
static int
find_sender(const struct relay_pair *p, const struct ipport *from,
    const uint8_t *msg, int64_t now)
{
	const struct relay_side *s = p->side;
	int i, silent = -1;

	for (i = 0; i < 2; i++)
		if (s[i].port == from->port && ipaddr_eq(&s[i].ip, &from->ip))
			return i;
	for (i = 0; i < 2; i++) {
		if (!ipaddr_eq(&s[i].ip, &from->ip))
			continue;
		if (has_receiver_index(msg, &s[!i]))
			return i;
		if ((s[i].port == 0 || now - s[i].heard_at > IDLE_TIMEOUT) &&
		    (silent == -1 || s[i].heard_at < s[silent].heard_at))
			silent = i;
	}
	return silent;
}

static void
update_side(
    struct relay_side *s, uint16_t port, const uint8_t *msg, int64_t now)
{
	s->port = port;
	s->heard_at = now;
	if (msg[0] == WG_INITIATION || msg[0] == WG_RESPONSE) {
		s->index[1] = s->index[0];
		memcpy(&s->index[0], msg + 4, sizeof(s->index[0]));
	}
}

/*
 * Refill the bucket and return whether it has tokens. A message may overdraw
 * it, since at a low rate no message would pass otherwise.
 */
static bool
refill_bucket(struct relay_bucket *b, uint32_t rate, int64_t now)
{
	const int64_t us = now - b->at < 1000 * US_PER_S ? now - b->at
							 : 1000 * US_PER_S;

	b->tokens += us * rate;
	if (b->tokens > BURST_DURATION * rate)
		b->tokens = BURST_DURATION * rate;
	b->at = now;
	return b->tokens > 0;
}

bool
relay_within_limits(
    struct relay_limits *l, struct relay_pair *p, size_t len, int64_t now)
{
	const int64_t cost = (int64_t)len * US_PER_S;
	const bool own = refill_bucket(&p->own, l->pair_rate, now);
	const bool total = refill_bucket(&l->total, l->total_rate, now);
	const bool share = refill_bucket(
	    &p->share, l->total_rate / l->pairs, now);

	if (!own || !(share || total))
		return false;
	p->own.tokens -= cost;
	l->total.tokens -= cost;
	if (share)
		p->share.tokens -= cost;
	return true;
}

void
relay_pair_init(struct relay_pair *p, const struct ipaddr *a,
    const struct ipaddr *b, int64_t now)
{
	*p = (struct relay_pair){
	    .side = {{.ip = *a, .heard_at = now}, {.ip = *b, .heard_at = now}}};
}

int
relay_sender(struct relay_pair *p, const struct ipport *from,
    const uint8_t *msg, size_t len, int64_t now)
{
	int i = -1;

	if (from->port != 0 && is_wireguard(msg, len))
		i = find_sender(p, from, msg, now);
	if (i != -1)
		update_side(&p->side[i], from->port, msg, now);
	return i;
}
