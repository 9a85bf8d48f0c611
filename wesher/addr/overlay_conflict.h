#ifndef WESHER_ADDR_OVERLAY_CONFLICT_H
#define WESHER_ADDR_OVERLAY_CONFLICT_H

#include <stdbool.h>
#include <stdint.h>

#include "wesher/addr/overlay_candidates.h"
#include "wesher/peers/addr_tiebreak.h"
#include "wesher/swim/swim.h"

/* Rivals: other members that claim this host's overlay address. See
 * wesher-protocol(7), When a member changes its address. */
struct addrs;

struct overlay_conflict {
	uint32_t first_inc; /* the incarnation that this run began with */
	/* After a restart, settling does not begin before this time unless a
	 * member answers. The mesh may still list this host at its address. */
	int64_t wait_until;
	bool settled; /* members already knew this host at its address */
	bool contested; /* the members must be searched for a rival */
	bool full; /* all candidates are taken, this host's address too */
	unsigned moves; /* changes of address since settle_at */
	int64_t claimed_at; /* when this host took its address */
	int64_t settle_at; /* when this host met its first member; or NEVER */
	int64_t rival_at; /* when a rival first appeared; NEVER: none */
	/* The next search for a rival. NEVER: when a member changes. */
	int64_t check_at;
	/* A partition has healed, and this host may move until this time. */
	int64_t healed_until;
	int64_t logged_at; /* when a recurring error was last logged */
};

/* An overlay address that a member claims and may have. */
struct overlay_claim {
	struct ipaddr addr;
	struct addr_claim by; /* by.since is always 0 */
	bool is_static;
	bool is_device; /* by has only its name */
};

void overlay_conflict_init(struct overlay_conflict *c);
/* saved is true if the address is that of an earlier run. */
void overlay_conflict_start(struct addrs *addrs, int64_t now, bool saved);
/* This host has changed its overlay address. */
void overlay_conflict_moved(struct addrs *addrs, int64_t now);

/* Read the claim in a member's metadata. Returns false if the member may not
 * have that address. */
bool overlay_claim_read(const struct addrs *addrs, const char *name,
    size_t namelen, const uint8_t *meta, size_t len, struct overlay_claim *c);
enum candidate_use overlay_claim_use(const struct addrs *addrs,
    const struct overlay_claim *c, enum member_state state);
/* Mark the claims of all members. */
void overlay_claims_mark(struct addrs *addrs, struct candidates *all);

/* Check whether a new, changed or revived member is a rival. */
void overlay_conflict_check_member(
    struct addrs *addrs, int64_t now, const struct member *mb);
/* A member that had failed is back, so a partition may have healed. Two members
 * may have taken the same address in its two parts. */
void overlay_conflict_healed(struct addrs *addrs, int64_t now);
/* Check whether a member that is new to this host comes from such a part. */
void overlay_conflict_new_member(
    struct addrs *addrs, int64_t now, const struct member *mb);
/* Learn from the answer to a join whether the mesh already lists this host. */
void overlay_conflict_listed(
    struct addrs *addrs, const struct swim_join_result *res);
/* Change the address if a rival has the better claim. A callback of swim/ must
 * not call this. */
void overlay_conflict_follow_up(struct addrs *addrs, int64_t now);
/* A device has this host's address. Change it if this host is new. */
void
overlay_conflict_device(struct addrs *addrs, int64_t now, const char *name);
/* Note that no candidate is free, and log it at most once an hour. */
void overlay_conflict_full(
    struct addrs *addrs, int64_t now, const struct candidates *all);

#endif
