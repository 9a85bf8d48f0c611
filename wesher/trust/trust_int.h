#ifndef WESHER_TRUST_TRUST_INT_H
#define WESHER_TRUST_TRUST_INT_H

#include "wesher/trust/trust.h"

/* admission_status.c */

void claim_of_meta(const char *name, size_t namelen, const uint8_t *meta,
    size_t len, struct record *claim);
void claim_of_member(const struct member *mb, struct record *claim);
void claim_of_self(const struct trust *trust, struct record *claim);

/* The same for a host that wants to become a member: a ticket takes no name that is in
 * use. */
enum admission_status
admission_status_of_announcer(const struct trust *trust, struct record *claim);
/* The same in an exchange of records, where a host without the cluster key also gets no
 * name that is in use in a different letter case. */
enum admission_status
admission_status_of_newcomer(const struct trust *trust, struct record *claim);

/* admit.c */

/* Take this host's signing key from the state, or make one if it needs one. */
void admit_init(struct trust *trust);
/* Replace the signing key, for an admission that has the new one. */
void admit_use_seed(struct trust *trust, const uint8_t *seed);
/* Remove the members and the tunnels of the last run that may not stay. */
void admit_prune(struct trust *trust, int64_t now);
/* Remove the tunnel that the host of an expulsion has kept from the last run. */
void admit_drop_expelled(const struct trust *trust, const struct record *r);
/* wesher-priv grants rights by the signatures that came with a tunnel. Request the
 * tunnel again if these have changed. */
void admit_follow_chain(struct trust *trust, struct member *mb);

/* Does this host have an admission to announce, valid or not? */
bool admit_self_signs(const struct trust *trust);
/* At the start: warn if this host is neither admitted nor invited. */
void admit_prepare(struct trust *trust);
/* Take this host's admission from the records, and log how it stands. */
void admit_follow_records(struct trust *trust, int64_t now);
/* Only the latter. */
void admit_follow_status(struct trust *trust, int64_t now);
/* A member has said how this host stands. */
void admit_recv_status(struct trust *trust, const struct sync_message *reply);
/* Save and announce this host's admission in the old format. */
void
admit_accept_v1(struct trust *trust, int64_t now, const struct admission *a);
/* Read "TIME SIGNATURE" and a blank, if there is one. Returns the rest of the
 * text, or NULL if it is malformed. */
const char *admission_read(const char *text, struct admission *a);
/* Returns false, with the reason in reply, if an admission of this host would replace a
 * living member. */
bool admit_name_is_free(struct trust *trust, char *reply, size_t len);

/* enrolment.c */

void enrolment_init(struct trust *trust);
void enrolment_start(struct trust *trust, int64_t now);
/* Exchange records with the host at this address, unless that is under way. */
void enrolment_begin(
    struct trust *trust, const struct ipport *to, bool uses_enrolment_key);
/* The same with the host that has answered last. */
void enrolment_ask_again(struct trust *trust);

void enrolment_tick(struct trust *trust, int64_t now);
int64_t enrolment_deadline(const struct enrolment *d);

/* exchange.c */

void exchange_init(struct exchange *x);

/* Take what the reply has. Returns a second request if its sender lacks something. */
uint8_t *exchange_continue(struct trust *trust, int64_t now,
    const struct sync_message *reply, size_t *len);

/* invite.c */

/* Does this host ask any member for its admission, by a stream? */
bool invite_uses_enrolment(const struct trust *trust);
size_t invite_invitee_request(
    const struct trust *trust, uint8_t b[INVITEE_REQUEST_MAX]);
/* If this is the identity that this host asks with, use its signing key. */
bool invite_take_identity(struct trust *trust, const struct identity *id);

/* key_rotation.c */

void key_rotation_init(struct key_rotation *r);
void key_rotation_start(struct trust *trust, int64_t now);
/* Send the key in use to a member that lacks it. */
void key_rotation_send(struct trust *trust, const struct member *mb);
/* Get the key for an admitted host in an exchange. Returns false if there is none. */
bool key_rotation_offer(struct trust *trust, struct key_message *k);
/* Would this host offer something else than k, which may be NULL? */
bool key_rotation_differs(struct trust *trust, const struct key_message *k);
/* An admitted host has offered its key. */
void key_rotation_recv_exchanged(struct trust *trust, int64_t now,
    const char *by, const struct key_message *k);

/* Could a host that this host knows to be expelled have the key in use? */
bool key_rotation_is_exposed(struct trust *trust);
/* Plan to replace such a key, unless a different member does so first. */
void key_rotation_follow_records(struct trust *trust, int64_t now);
/* Replace such a key at once. Returns false, with the reason in reply, if it stays. */
bool key_rotation_after_removal(
    struct trust *trust, int64_t now, char *reply, size_t len);

/* keyring.c */

/* Returns the id of this host's key number i. Key 0 is the one in use. */
uint32_t keyring_id(const struct trust *trust, unsigned i);
/* Decode a member's metadata. Returns false if they list no keys, as with Go
 * wesher or an older release. */
bool keyring_read_meta(const struct member *mb, struct meta *meta);
bool keyring_meta_has(const struct meta *meta, uint32_t id);

/* names.c */

/* The same for a host that has no cluster key yet, and an admission by a ticket. */
bool names_refuse_ticket(const struct trust *trust, const struct record *claim);
/* The same for the name of an admission that is not published yet. */
const char *
names_refuse_admission(const struct trust *trust, const struct record *r);

/* At the first start after an upgrade, note the name under which this host is a member. */
void names_prepare(struct trust *trust);
/* Make swim/ ask about each name that is new to it. */
void names_start(struct trust *trust);
/* A member is new, or a record may have taken its name. */
void names_follow_records(struct trust *trust, struct member *mb);
/* Give names back to members whose namesakes are forgotten. */
void names_members_changed(struct trust *trust);

/* records.c */

void records_init(struct trust *trust);
/* Pass the saved records to wesher-priv. */
void records_tell_root(struct trust *trust);
/* A member with the cluster key has that id and pass, and no records either. */
void records_agree_on_id(struct trust *trust, const uint8_t id[MESH_ID_LEN],
    const uint8_t pass[MESH_PASS_LEN]);
/* What two members compare: their ids and their sets. */
void records_digest(struct trust *trust, uint8_t digest[RECORDS_DIGEST_LEN]);

/* Keep a valid admission from a member's announcement, which spreads by itself. */
void records_keep_announced(struct trust *trust, const struct record *r);

/* The basis that a cluster key must have, so that no expelled host has it. */
const struct key_basis *records_basis(struct trust *trust);

/* publish.c */

void publish_free(struct publish *p);
/* Skip the word "replace" at the start of a command's operand. Returns false if it is
 * not there. */
bool publish_take_replace(const char **text);

/* confirm.c: answer the commands whose records the members have, or whose time is up. */
void publish_follow_up(struct trust *trust, int64_t now);
int64_t publish_deadline(const struct publish *p);
/* Does this record end memberships, so that the cluster key is replaced? */
bool publish_removes(const struct record *r);

/* summaries.c */

void spread_init(struct spread *s);
/* Does this member keep records? */
bool spread_reaches(const struct member *mb);

/* This host has new records. r is the only one, or NULL. */
void spread_news(struct trust *trust, int64_t now, const struct record *r);
/* Send the last news to this member. With asks, it answers with its announcement. */
void spread_to(struct trust *trust, const struct member *mb, bool asks);
/* Tell a member that is about to be removed why. */
void spread_farewell(struct trust *trust, const struct member *mb);
/* Exchange records with this member soon. wanted may be NULL. */
void spread_differs(struct trust *trust, int64_t now, const struct member *mb,
    const uint8_t *wanted);

/* v1_expulsions.c */

void expel_init(struct trust *trust);
void expel_tell_root(const struct trust *trust);
/* Check and keep a RECORD_V1_EXPULSION. */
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
