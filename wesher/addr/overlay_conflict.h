#ifndef WESHER_ADDR_OVERLAY_CONFLICT_H
#define WESHER_ADDR_OVERLAY_CONFLICT_H

#include <stdbool.h>
#include <stdint.h>

#include "wesher/addr/overlay_candidates.h"
#include "wesher/peers/addr_tiebreak.h"
#include "wesher/swim/swim.h"

/* Other members that claim this host's overlay address: wesher-protocol(7), When
 * a member changes its address. */
struct addrs;

struct overlay_conflict {
	uint32_t first_inc; /* the incarnation that this run began with */
	int64_t ask_until; /* wait for a mesh that may list this host */
	bool settled; /* members knew this host at its address before */
	bool contested; /* look for a rival */
	bool full; /* all candidates are taken, this host's address too */
	unsigned moves; /* since settle_at */
	int64_t claimed_at; /* this host has its address since then */
	int64_t settle_at; /* the first other member; NEVER: none yet */
	int64_t rival_at; /* the first sight of a rival; NEVER: there is none */
	int64_t check_at; /* look for a rival; NEVER: at the next news */
	int64_t healed_until; /* a member that had failed is back */
	int64_t logged; /* the last line that can repeat for ever */
};

/* An overlay address that a member claims and may have. */
struct overlay_claim {
	struct ipaddr addr;
	struct addr_claim by; /* since: 0 */
	bool is_static;
};

void overlay_conflict_init(struct overlay_conflict *c);
/* saved: the address is that of an earlier run. */
void overlay_conflict_start(struct addrs *addrs, int64_t now, bool saved);
/* This host has another address. */
void overlay_conflict_moved(struct addrs *addrs, int64_t now);

/* Read the claim in a member's metadata. False: it may not have the address. */
bool overlay_claim_read(const struct addrs *addrs, const char *name,
    size_t namelen, const uint8_t *meta, size_t len, struct overlay_claim *c);
enum candidate_use overlay_claim_use(const struct addrs *addrs,
    const struct overlay_claim *c, enum member_state state);
/* Mark the claims of all members. */
void overlay_claims_mark(struct addrs *addrs, struct candidates *all);

/* A member came, changed, or is alive again. */
void overlay_conflict_news(
    struct addrs *addrs, int64_t now, const struct member *mb);
/* A member that had failed is back: two parts of the mesh may have met, in which
 * two members took the same address. */
void overlay_conflict_healed(struct addrs *addrs, int64_t now);
/* The member is new to this host: it may be of such a part. */
void overlay_conflict_new_member(
    struct addrs *addrs, int64_t now, const struct member *mb);
/* A mesh answered: does it list this host? */
void overlay_conflict_listed(
    struct addrs *addrs, const struct swim_join_result *res);
/* Change the address if a rival has the better claim. Not reentrant for swim. */
void overlay_conflict_follow_up(struct addrs *addrs, int64_t now);
/* Log now and then that no candidate is free. */
void overlay_conflict_full(
    struct addrs *addrs, int64_t now, const struct candidates *all);

#endif
