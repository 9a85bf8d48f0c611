#ifndef WESHER_JOIN_NAME_CONFLICTS_H
#define WESHER_JOIN_NAME_CONFLICTS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/addr.h"

/* Names that two hosts claim: wesher-protocol(7), ADDRESS CHANGES. */
struct join;
struct member;

#define NAME_CONFLICTS 16

struct name_conflict {
	uint32_t id; /* of the member; 0: this host */
	struct ipport at; /* the other host; ip.len 0: a free entry */
	int64_t first, seen;
	bool shown; /* false: it may be the member itself, after a restart */
};

struct name_conflicts {
	struct name_conflict c[NAME_CONFLICTS];
	int64_t logged[2]; /* about this host's name, about others */
};

void name_conflicts_init(struct name_conflicts *n);
/* Log and keep that another host claims the name of a member, or of this host
 * (mb is NULL). joining: it kept this host from joining. */
void name_conflict_seen(struct join *join, const struct member *mb,
    const struct ipport *other, bool joining);
/* The same for a claim with the member's WireGuard key. It counts only when it
 * lasts: the member may have restarted at that address. */
void name_conflict_doubt(
    struct join *join, const struct member *mb, const struct ipport *other);
/* The last claim within ten minutes, or NULL. */
const struct name_conflict *
name_conflict_find(const struct join *join, const struct member *mb);
/* The member, or this host (NULL), has joined; or the member is about to be
 * freed. */
void name_conflict_forget(struct join *join, const struct member *mb);

#endif
