#ifndef WESHER_TRUST_EXPEL_H
#define WESHER_TRUST_EXPEL_H

#include "wesher/trust/records.h"

/*
 * Expulsions of the old format, until the mesh ends it. Members pass them on to members
 * whose list differs: wesher-protocol(7), The old format. state/expelled_list.h has the
 * list.
 */
struct trust;
struct member;

struct expel {
	uint32_t announced; /* the sum in this host's metadata */
	int64_t since; /* since when a member's list differs */
	int64_t send_at; /* when to send expulsions next; or NEVER */
};

void expel_init(struct trust *trust);
void expel_tell_root(const struct trust *trust);
/* Check and keep a RECORD_OLD_EXPULSION. */
enum learned expel_learn(struct trust *trust, const struct record *r);
/* Keep the valid twin of an expulsion. Returns as expelled_put(). */
int expel_keep(struct trust *trust, const struct record *r);
/* Announce the list, if it has changed. */
void expel_follow_records(struct trust *trust, int64_t now);
void expel_members_changed(struct trust *trust, int64_t now);
void expel_tick(struct trust *trust, int64_t now);
/* Send some expulsions to this member if its list differs. */
void expel_send_missing(struct trust *trust, const struct member *mb);

#endif
