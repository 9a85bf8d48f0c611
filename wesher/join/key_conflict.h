#ifndef WESHER_JOIN_KEY_CONFLICT_H
#define WESHER_JOIN_KEY_CONFLICT_H

#include <stdbool.h>
#include <stdint.h>

#include "common/privmsg.h"

struct join;

struct key_conflict {
	int64_t next_leave_at; /* the earliest next leave for a former name */
	bool detected; /* a member has had this host's WireGuard key */
	bool rekey_requested; /* this happens at most once in a run */
};

/* The members have changed: look for one with this host's WireGuard key. */
void key_conflict_members_changed(struct join *join, int64_t now);
/* wesher-priv has answered the request for a new WireGuard key. */
void key_conflict_result(
    struct join *join, int64_t now, const struct priv_result *r);

#endif
