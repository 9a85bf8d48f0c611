#ifndef WESHER_JOIN_KEY_CONFLICT_H
#define WESHER_JOIN_KEY_CONFLICT_H

#include <stdbool.h>
#include <stdint.h>

#include "common/privmsg.h"

struct join;

struct key_conflict {
	int64_t former_at; /* no leave of a former name is sent before then */
	bool seen; /* a member has had this host's WireGuard key */
	bool asked; /* for a new WireGuard key, which happens once in a run */
};

/* The members have changed: look for one with this host's WireGuard key. */
void key_conflict_members_changed(struct join *join, int64_t now);
/* wesher-priv has made another key, or not. */
void key_conflict_result(
    struct join *join, int64_t now, const struct priv_result *r);

#endif
