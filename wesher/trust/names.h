#ifndef WESHER_TRUST_NAMES_H
#define WESHER_TRUST_NAMES_H

#include "wesher/proto/sync_message.h"
#include "wesher/swim/swim.h"

/* Names that differ only in letter case: wesher-protocol(7), Letter case. */
struct trust;

/* Returns the name that makes this one taken for a newcomer, or NULL. It is NULL too if
 * this host knows the name in this very spelling. */
const char *names_taken_by(const struct trust *trust, const char *name);
/* The same for a host that has no cluster key yet, and an admission by a ticket. */
bool names_refuse_ticket(const struct trust *trust, const struct record *claim);
/* The same for the name of an admission that is not published yet. */
const char *
names_refuse_admission(const struct trust *trust, const struct record *r);

/* At the first start after an upgrade, note the name under which this host is a member. */
void names_prepare(struct trust *trust);
/* Make swim/ ask about each name that is new to it. */
void names_start(struct trust *trust);
/* Does wesher-priv refuse the member all rights by name? */
bool names_lacks_rights(const struct trust *trust, const struct member *mb);
/* A member is new, or a record may have taken its name. */
void names_follow_records(struct trust *trust, struct member *mb);
/* Give names back to members whose namesakes are forgotten. */
void names_members_changed(struct trust *trust);

#endif
