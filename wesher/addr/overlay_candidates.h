#ifndef WESHER_ADDR_OVERLAY_CANDIDATES_H
#define WESHER_ADDR_OVERLAY_CANDIDATES_H

#include <stdint.h>

#include "common/addr.h"

/*
 * The candidate addresses of one name (wesher-protocol(7), Candidates), and
 * which of them members claim. Pure.
 */
#define CANDIDATES 256 /* by attempt */

/* If members claim one address differently, the later use here counts. */
enum candidate_use {
	CANDIDATE_FREE,
	CANDIDATE_GONE, /* claimed by a member that failed and may return */
	CANDIDATE_WEAK, /* claimed, but this host's claim is better */
	CANDIDATE_STRONG, /* claimed, and the claim is better */
	CANDIDATE_NEVER /* wesher-priv refused it, or no host may have it */
};

struct candidates {
	struct ipaddr at[CANDIDATES];
	uint8_t use[CANDIDATES]; /* enum candidate_use */
};

void candidates_init(
    struct candidates *c, const struct ipnet *net, const char *name);
/* Ignores an address that is no candidate. */
void candidates_mark(
    struct candidates *c, const struct ipaddr *addr, enum candidate_use use);
/*
 * The first free attempt at or after `from`, then below it; else the first in
 * that order whose member is gone. -1: all are taken.
 */
int candidates_pick(const struct candidates *c, unsigned from);
/* The first attempt with that use, or -1. */
int candidates_find(const struct candidates *c, enum candidate_use use);
/* The number of different addresses that a host may have. */
unsigned candidates_count(const struct candidates *c);

/* The first attempt from `from` to 255 with a usable address, or -1. */
int overlay_first(const struct ipnet *net, const char *name, size_t namelen,
    unsigned from, struct ipaddr *out);

#endif
