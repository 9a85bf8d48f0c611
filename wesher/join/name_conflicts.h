#ifndef WESHER_JOIN_NAME_CONFLICTS_H
#define WESHER_JOIN_NAME_CONFLICTS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/addr.h"

/* Names that two hosts claim: wesher-protocol(7), ADDRESS CHANGES. */
struct join;
struct member;

#define NAME_CONFLICTS_MAX 16

struct name_conflict {
	uint32_t id; /* of the member; 0: this host */
	struct ipport at; /* the other host; ip.len 0: a free entry */
	int64_t first_at, last_at;
	bool confirmed; /* false: the member itself may have restarted there */
};

struct name_conflicts {
	struct name_conflict c[NAME_CONFLICTS_MAX];
	int64_t logged_at[2]; /* for this host's name, and for other names */
};

void name_conflicts_init(struct name_conflicts *n);
/* Log and record that a different host claims the name of a member, or of this
 * host if mb is NULL. joining is true if that kept this host from joining. */
void name_conflict_record(struct join *join, const struct member *mb,
    const struct ipport *other, bool joining);
/* Record a claim that has the member's WireGuard key. It counts only if it
 * lasts, because the member may have restarted at that address. */
void name_conflict_suspect(
    struct join *join, const struct member *mb, const struct ipport *other);
/* Returns the last confirmed claim within ten minutes, or NULL. */
const struct name_conflict *
name_conflict_find(const struct join *join, const struct member *mb);
/* Forget the claim, because the member has joined or is about to be freed. mb
 * is NULL if this host has joined. */
void name_conflict_forget(struct join *join, const struct member *mb);

#endif
