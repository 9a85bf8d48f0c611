#ifndef WESHER_PEERS_ADDR_TIEBREAK_H
#define WESHER_PEERS_ADDR_TIEBREAK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/clock.h"

/*
 * An owner can lose its overlay address for this long after its claim arrived.
 * A member changes its own address only during that time.
 */
#define CLAIM_CONTEST_WINDOW (30 * US_PER_S)

/* A member's claim to an overlay address. */
struct addr_claim {
	const char *name; /* need not be terminated */
	size_t namelen;
	bool movable; /* it has the extension and no static address */
	int64_t since; /* s since 1970, from an earlier run; 0: unknown */
};

/*
 * Is a the better claim? The older saved time wins, then the member that cannot
 * move, then the smaller name (by memcmp; a prefix is smaller). For different
 * names the order is strict and total.
 */
bool addr_claim_wins(const struct addr_claim *a, const struct addr_claim *b);

#endif
