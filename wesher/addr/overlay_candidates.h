#ifndef WESHER_ADDR_OVERLAY_CANDIDATES_H
#define WESHER_ADDR_OVERLAY_CANDIDATES_H

#include <stdint.h>

#include "common/addr.h"

/* The candidate addresses of one name (wesher-protocol(7), Candidates), and
 * which of them members claim. */
/* There is one candidate for each attempt. */
#define CANDIDATES_MAX 256

/* If several members claim one address, the highest value counts. */
enum candidate_use {
	CANDIDATE_FREE,
	CANDIDATE_GONE, /* claimed by a member that failed and may return */
	CANDIDATE_WEAK, /* claimed, but this host's claim is better */
	CANDIDATE_STRONG, /* claimed, and the member's claim is better */
	CANDIDATE_NEVER /* wesher-priv refused it, or no host may have it */
};

struct candidates {
	struct ipaddr at[CANDIDATES_MAX];
	uint8_t use[CANDIDATES_MAX]; /* enum candidate_use */
};

void candidates_init(
    struct candidates *c, const struct ipnet *net, const char *name);
/* Record a claim. An address that is not a candidate is ignored. */
void candidates_mark(
    struct candidates *c, const struct ipaddr *addr, enum candidate_use use);
/*
 * Returns the first free attempt, searching from `from` and wrapping around. If
 * none is free, it returns the first one whose member has failed. It returns -1
 * if all are taken.
 */
int candidates_pick(const struct candidates *c, unsigned from);
/* Returns the first attempt with that use, or -1. */
int candidates_find(const struct candidates *c, enum candidate_use use);
/* Returns the number of distinct candidates that a host may have. */
unsigned candidates_count(const struct candidates *c);

/* Returns the first attempt from `from` to 255 with a usable address, or -1. */
int overlay_first(const struct ipnet *net, const char *name, size_t namelen,
    unsigned from, struct ipaddr *out);

#endif
