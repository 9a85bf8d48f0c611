#ifndef WESHER_TRUST_ADMIT_H
#define WESHER_TRUST_ADMIT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "wesher/proto/announcement.h"
#include "wesher/proto/sync_message.h"

/* With --admission, a host is a member only if an administrator has signed its
 * name and identity: wesher-protocol(7), ADMISSION. */
struct trust;
struct member;
struct slice;
struct state_node;

struct admit {
	enum standing standing; /* of this host, as it was last logged */
	/* Why a member has refused this host for a reason that only members see. */
	enum standing refused;
	/* Since the start, a member has answered that this host is admitted. */
	bool was_accepted;
	/* The last member that was asked has a different living host of this name. */
	bool name_alive;
	bool has_refused; /* an announcement that a later record may admit */
};

/* Take this host's signing key from the state, or make one if it needs one. */
void admit_init(struct trust *trust);
/* Replace the signing key, for an admission that has the new one. */
void admit_use_seed(struct trust *trust, const uint8_t *seed);
/* These three implement admits, order and sign of struct swim_ops, through
 * mesh/member_events.c. */
bool admit_announcement(struct trust *trust, const struct slice *name,
    const struct ipport *at, const struct slice *meta);
int admit_order(
    struct trust *trust, const struct member *mb, const struct slice *meta);
void admit_sign(
    struct trust *trust, const struct ipport *at, uint8_t *meta, size_t len);
/* Remove the members and the tunnels of the last run that may not stay. */
void admit_prune(struct trust *trust, int64_t now);
/* Remove the tunnel that the host of an expulsion has kept from the last run. */
void admit_drop_expelled(const struct trust *trust, const struct record *r);
/* wesher-priv grants rights by the signatures that came with a tunnel. Request the
 * tunnel again if these have changed. */
void admit_follow_chain(struct trust *trust, struct member *mb);
/* Is the member admitted? Without --admin-key, every member is. */
bool admit_is_signed(const struct trust *trust, const struct member *mb);
/* Do signed access rules know the member by its name? */
bool admit_proves_name(const struct trust *trust, const struct member *mb);
/* May a member of the last run have a tunnel? */
bool
admit_saved_may_stay(const struct trust *trust, const struct state_node *n);

/* The rest is in admit_self.c. */

/* Without --admin-key this host is always admitted. */
enum standing admit_own_standing(const struct trust *trust);
bool admit_self_is_signed(const struct trust *trust);
/* Does this host have an admission to announce, valid or not? */
bool admit_self_signs(const struct trust *trust);
/* At the start: warn if this host is neither admitted nor invited. */
void admit_prepare(struct trust *trust);
/* Take this host's admission from the records, and log how it stands. */
void admit_follow_records(struct trust *trust, int64_t now);
/* Only the latter. */
void admit_follow_standing(struct trust *trust, int64_t now);
/* A member has said how this host stands. */
void admit_recv_standing(struct trust *trust, const struct sync_message *reply);
/* Save and announce this host's admission in the old format. */
void
admit_accept_old(struct trust *trust, int64_t now, const struct admission *a);
/* Read "TIME SIGNATURE" and a blank, if there is one. Returns the rest of the
 * text, or NULL if it is malformed. */
const char *admission_read(const char *text, struct admission *a);
/* Returns false, with the reason in reply, if an admission of this host would replace a
 * living member. */
bool admit_name_is_free(struct trust *trust, char *reply, size_t len);
/* As mesh_admitted(). */
bool admit_command(struct trust *trust, int64_t now, const char *text,
    char *reply, size_t len);

#endif
