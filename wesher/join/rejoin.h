#ifndef WESHER_JOIN_REJOIN_H
#define WESHER_JOIN_REJOIN_H

#include <stdint.h>

#include "common/addr.h"

/* Joins after a change of this host's address: wesher-protocol(7), ADDRESS
 * CHANGES. */
struct join;

struct rejoin {
	int64_t at; /* the next join; NEVER: none is needed */
	struct ipport stale; /* the member that lists a former address */
	unsigned joins; /* since the last change of address */
};

/* Schedule a join without back-off, since a change of address delayed the
 * last. */
void rejoin_schedule(struct join *join, int64_t at);
/* This host has returned at its new address. */
void rejoin_returned(struct join *join);
void rejoin_tick(struct join *join, int64_t now);

#endif
