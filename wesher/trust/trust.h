#ifndef WESHER_TRUST_TRUST_H
#define WESHER_TRUST_TRUST_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/boundary/boundary.h"
#include "common/signed/signed.h"
#include "common/sys/sys.h"
#include "common/values/values.h"
#include "wesher/join/join.h"
#include "wesher/proto/proto.h"
#include "wesher/self/self.h"
#include "wesher/state/state.h"
#include "wesher/swim/swim.h"

struct trust;

/* admission_status.c */

/*
 * Whether a host is admitted, by the records of this host: wesher-protocol(7), Who is
 * admitted. A claim is a record with the name and the identity of a host, and with the
 * admission that the host shows.
 */

/* Judge a claim. This fills in its mesh and its signer. */
enum admission_status
admission_status_of(const struct trust *trust, struct record *claim);
/* May such a host be a member here, with the present --admission? */
bool admission_is_enough(const struct trust *trust, enum admission_status s);
/* A clause about "it", for the log and the status. */
const char *admission_status_reason(enum admission_status s);

/* Add the signatures that wesher-priv needs to a request with those of the metadata. */
void admission_fill_chain(const struct trust *trust, struct priv_peer_set *p);

/* A digest of those signatures and of what else wesher-priv judges them by; never 0. */
uint32_t
admission_chain_digest(const struct trust *trust, const struct record *claim);

struct known_host {
	struct record
	    claim; /* of a member that failed, only the WireGuard key */
	const struct member
	    *member; /* NULL if it is only saved, or has failed */
	bool is_self, is_alive;
	bool is_older_release; /* it has signed members, but no records */
	uint32_t caps;
};
/* Visit this host, the members, those of the last run and those that failed. */
void admission_each_host(const struct trust *trust,
    void (*visit)(void *arg, const struct known_host *h), void *arg);

/* admit.c */

/* With --admission, a host is a member only if an administrator has signed its
 * name and identity: wesher-protocol(7), ADMISSION. */

struct admit {
	enum admission_status status; /* of this host, as it was last logged */
	/* Why a member has refused this host for a reason that only members see. */
	enum admission_status refused;
	/* Since the start, a member has answered that this host is admitted. */
	bool was_accepted;
	/* The last member that was asked has a different living host of this name. */
	bool name_alive;
	bool has_refused; /* an announcement that a later record may admit */
};

/* These three implement admits, order and sign of struct swim_ops, through
 * mesh/member_events.c. */
bool admit_announcement(struct trust *trust, const struct slice *name,
    const struct ipport *at, const struct slice *meta);
int admit_order(
    struct trust *trust, const struct member *mb, const struct slice *meta);
void admit_sign(
    struct trust *trust, const struct ipport *at, uint8_t *meta, size_t len);
/* Is the member admitted? Without --admin-key, every member is. */
bool admit_is_signed(const struct trust *trust, const struct member *mb);
/* Do signed access rules know the member by its name? */
bool admit_proves_name(const struct trust *trust, const struct member *mb);
/* May a member of the last run have a tunnel? */
bool
admit_saved_may_stay(const struct trust *trust, const struct state_node *n);

/* The rest is in admit_self.c. */

/* Without --admin-key this host is always admitted. */
enum admission_status admit_own_status(const struct trust *trust);
bool admit_self_is_signed(const struct trust *trust);
/* As mesh_admitted(). */
bool admit_command(struct trust *trust, int64_t now, const char *text,
    char *reply, size_t len);

/* enrolment.c */

/*
 * When this host begins an exchange of records: wesher-protocol(7), The enrolment
 * exchange. After a join that failed it seals the exchange with the door key. So an
 * admitted host returns after any absence, and a new host needs no cluster key.
 */

#define ENROL_REQUESTS_MAX (CONF_JOIN + 16)
#define ENROL_SAVED_MAX	   16

enum enrol_step {
	ENROL_FREE,
	ENROL_INVITED, /* it asks for the admission that an invitation promises */
	ENROL_FIRST, /* the two requests of an exchange */
	ENROL_SECOND
};

struct enrol_request {
	enum enrol_step step;
	struct ipport to;
	bool uses_enrolment_key; /* sealed with the door key */
	uint32_t stream; /* that is under way; 0: none */
	uint32_t attempt; /* the id by which join/ waits for it; 0: none */
	uint32_t key; /* the cluster key in use when it began */
	unsigned tries; /* of ENROL_INVITED */
	int64_t retry_at; /* counts while no stream is under way */
};

struct enrolment {
	struct enrol_request request[ENROL_REQUESTS_MAX];
	struct ipport answered; /* the last host that has; ip.len 0: none */
	bool
	    has_invitees; /* ENROL_INVITED was used, so knocks may have timers */
	bool is_informed; /* this host has seen what format the mesh has */
	/* Members of the last run. One that is expelled may answer the first join, and
	 * list none of the others. */
	struct ipport saved[ENROL_SAVED_MAX];
	unsigned nsaved;
	int64_t saved_at; /* when to try the next of them; or NEVER */
};

/* Read the members again, since new records may admit some that were refused. */
void enrolment_rejoin(struct trust *trust, int64_t now);
void
enrolment_join_done(struct trust *trust, const struct swim_join_result *res);

/* The stream of a knock has ended: with one of these replies, or with why. */
void enrolment_recv_sync(struct trust *trust, int64_t now, uint32_t id,
    const struct sync_message *reply);
void enrolment_recv_admission(struct trust *trust, int64_t now, uint32_t id,
    const struct record *admission);
void enrolment_failed(
    struct trust *trust, int64_t now, uint32_t id, const char *why);

/* exchange.c */

/*
 * What two hosts give each other on a stream: wesher-protocol(7), Exchanging records.
 * Each gets the records that it lacks and, if it is admitted, the other's cluster key.
 * enrolment.c decides when this host begins an exchange.
 */

struct exchange {
	/* Hosts without the cluster key cannot use up the members' share. */
	struct bucket by_members, uses_enrolment_key;
};

/* May the request that is being handled be answered? */
bool exchange_has_room(struct trust *trust, int64_t now);

/* The messages are malloc'ed. NULL: there is none. */
uint8_t *exchange_begin(struct trust *trust, size_t *len);
uint8_t *exchange_answer(struct trust *trust, int64_t now,
    const struct ipport *from, const struct sync_message *request, size_t *len);

/* invite.c */

/*
 * An invited host requests its admission from the member that invited it, with
 * a proof made from the invitation's secret. `wesher invite` on that member
 * checks the proof and signs: wesher-protocol(7), Invitation. Root makes the
 * proof on one host and checks it on the other, so neither gossip process has
 * the secret.
 */
/* The requests of this many hosts are kept. */
#define INVITED_HOSTS_MAX 8

#define INVITE_UNANSWERED                                                \
	"the invitation is not answered: `wesher invite` must still be " \
	"running, for the name of this host"

struct invited_host {
	struct invite_request request; /* the name of a free entry is "" */
	struct admission admission; /* time 0: not signed yet */
	struct ipport at;
};

struct invite {
	bool
	    is_pending; /* this host asks for the admission of its invitation */
	int64_t request_at; /* when to send the next request by UDP; or NEVER */
	struct invited_host host[INVITED_HOSTS_MAX]; /* the newest first */
};

/* Take the admission that root has made of a ticket, if this host needs it. */
void invite_prepare(struct trust *trust);
bool invite_is_pending(const struct trust *trust);
/* Such a request has come. Returns the admission, or NULL: the request is passed on. */
const struct record *invite_recv_invitee(struct trust *trust,
    const struct ipport *from, const struct invite_request *r, const char *by);
/* Send the twin of an admission to the host that asks for it. */
void invite_deliver(struct trust *trust, const struct record *r);
void invite_start(struct trust *trust, int64_t now);
void invite_tick(struct trust *trust, int64_t now);
void invite_recv_request(struct trust *trust, const struct ipport *from,
    const struct invite_request *r);
void
invite_recv_reply(struct trust *trust, int64_t now, const struct admission *a);
/* As mesh_invited() and mesh_invite(). */
char *invite_requests_json(const struct trust *trust);
bool
invite_command(struct trust *trust, const char *text, char *reply, size_t len);

/* Derive the public signing key from the invitation's seed. */
void invite_signing_key(
    const struct conf_invitation *i, uint8_t key[SIGNING_KEY_LEN]);
/* Compute the proof for a name and an identity. */
void invite_mac(const uint8_t secret[CONF_SECRET], const struct identity *id,
    const char *name, uint8_t mac[INVITED_MAC]);

/* key_rotation.c */

/* Members replace the cluster key while they run: wesher-protocol(7), CLUSTER
 * KEYS. Each member seals with the newest key that the receiver has. */

struct key_rotation {
	unsigned lacking; /* living members without the key in use */
	int64_t since; /* when this host began to send them the key */
	int64_t send_at; /* when to send it next; NEVER: all members have it */
	bool unsaved; /* a crash would lose the key in use */
	/* This host has not yet logged that all members have it. */
	bool spreading;
	/* The last `wesher key --rotate` waits for all members until reply_at.
	 * NEVER: no command waits. */
	uint32_t waiting_id;
	int64_t reply_at;
	/* When this host replaces a key that an expelled host may have; or NEVER. */
	int64_t rotate_at;
	bool warned; /* that it cannot */
	/* From when on a key of the options has a basis; NEVER: no member was met. */
	int64_t basis_at;
};

/* A new cluster key has arrived: in a plain message, or in a box that
 * key_box_sender() has accepted. */
void key_rotation_recv(struct trust *trust, int64_t now,
    const struct ipport *from, const struct key_message *k);
void key_rotation_recv_box(struct trust *trust, int64_t now,
    const struct slice *sender, const uint8_t *box);
/* As mesh_rotate(). */
uint32_t key_rotation_command(
    struct trust *trust, int64_t now, bool at_once, char *reply, size_t len);
void key_rotation_members_changed(struct trust *trust, int64_t now);
/* The state was written. */
void key_rotation_saved(struct trust *trust);
void key_rotation_tick(struct trust *trust, int64_t now);
int64_t key_rotation_deadline(const struct trust *trust);
/* Stop accepting the former keys that have expired. */
void key_rotation_expire(struct trust *trust);

/* Put the ids of this host's keys into its metadata. */
void key_rotation_fill_meta(const struct trust *trust, struct meta *meta);
/* Is this a living member that lacks the key in use? */
bool key_rotation_lacks(const struct trust *trust, const struct member *mb);

/* keyring.c */

/* Which cluster key seals a message: wesher-protocol(7), CLUSTER KEYS. */

struct keyring {
	/* The source of the last message, and the key that sealed it. */
	struct ipport last_sender;
	uint32_t last_key_id;
	/* The last sender that used an old key. */
	struct ipport outdated_sender;
	bool stream_failed; /* the last outgoing stream has failed */
	uint32_t guess; /* random; selects the key to try after a failure */
	uint32_t enrolment_key; /* its id; 0: there is none */
	bool
	    needs_enrolment_key; /* the stream that is being opened gets that key */
};

/* Did the door key, or the cluster key in use, seal the current message? */
bool keyring_is_enrolment_key(const struct trust *trust);
bool keyring_by_present_key(const struct trust *trust);
/* Note the source of the current message, and the key that sealed it. */
void keyring_note_sender(struct trust *trust, const struct ipport *from);
/* May a push/pull with this host list the other members? */
bool keyring_may_list_members(struct trust *trust, const struct ipport *to);
/* A stream that this host opened was answered, or has failed. */
void keyring_stream_done(struct trust *trust, bool ok);
/* As mesh_key_for(). */
uint32_t keyring_key_for(const struct trust *trust, const struct ipport *to);

/* names.c */

/* Names that differ only in letter case: wesher-protocol(7), Letter case. */

/* Returns the name that makes this one taken for a newcomer, or NULL. It is NULL too if
 * this host knows the name in this very spelling. */
const char *names_taken_by(const struct trust *trust, const char *name);

/* Does wesher-priv refuse the member all rights by name? */
bool names_lacks_rights(const struct trust *trust, const struct member *mb);

/* records.c */

/*
 * What follows when this host learns a record: wesher-protocol(7), RECORDS. Learning
 * changes only the set and wesher-priv, so it may happen within a callback of swim/.
 * records_settle() does the rest, once for all records that came together.
 */

struct records {
	bool root_listens; /* wesher-priv gets each new record */
	unsigned changes; /* of the set, for those that follow it */
	/* Since the last records_settle(). */
	bool changed;
	bool may_remove; /* a member may have lost its admission */
	bool
	    signed_again; /* the records that come are not news to the operator */
	unsigned news; /* records that members may not have yet */
	struct record last; /* the last of those */

	bool has_basis; /* basis is that of the present records */
	struct key_basis basis;
};

enum learned {
	LEARNED_NEW,
	LEARNED_KNOWN, /* or a different record beats it */
	LEARNED_FOREIGN, /* of a different mesh, or of no administrator of this one */
	LEARNED_FORGED,
	LEARNED_NO_ROOM
};

/* Check and keep a record. With may_name_mesh, a host that has no mesh id takes that of
 * the record. */
enum learned
records_learn(struct trust *trust, const struct record *r, bool may_name_mesh);
/* An expulsion of the old format was added. */
void records_v1_expulsion_added(struct trust *trust);
void records_settle(struct trust *trust, int64_t now);

/* Must signatures be made in the old format, too? */
bool records_need_v1(const struct trust *trust);

/* publish.c */

/*
 * The records that the administrator's commands give to this host. They take effect
 * together or not at all. The command then waits until the members confirm them.
 */

/* A command that waits for its answer. */
struct waiting {
	uint32_t id;
	int64_t until;
	int64_t resend_at;
	struct record about; /* the record that the answer is about */
	unsigned expulsions; /* among its records */
	bool was_known; /* an expulsion: a host had that name */
	uint64_t ticket; /* an expulsion: the host may have this ticket; or 0 */
};

struct publish {
	struct record *staged; /* malloc'ed */
	size_t nstaged;
	int64_t staged_at;
	struct waiting *waiting; /* malloc'ed */
	unsigned nwaiting;
};

/* As mesh_stage(), mesh_publish() and mesh_expel(). */
bool publish_stage(struct trust *trust, int64_t now, const char *text,
    char *reply, size_t len);
uint32_t publish_command(struct trust *trust, int64_t now, const char *text,
    char *reply, size_t len);
uint32_t publish_v1_expulsion(struct trust *trust, int64_t now,
    const char *text, char *reply, size_t len);

/* summaries.c */

/*
 * How a new record reaches all members: wesher-protocol(7), Exchanging records. A host
 * that has learned one sends summaries for a moment. A receiver whose records still
 * differ begins an exchange. A mesh at rest sends none.
 */

struct spread {
	unsigned rounds; /* that remain */
	int64_t send_at; /* or NEVER */
	bool has_record;
	struct record record; /* the news, if it is a single record */

	/* The member with which to exchange records, unless this host has the digest
	 * `wanted` by then. */
	struct ipport differs;
	uint8_t wanted[RECORDS_DIGEST_LEN];
	int64_t exchange_at; /* or NEVER */
	int64_t exchanged_at;
};

/* The number for swim_ops.digest: what a digest for this member must also cover. */
uint64_t spread_digest_for(struct trust *trust, const struct member *mb);

/* A push/pull with that address begins, so the records may differ. */
void spread_compare(struct trust *trust, const struct ipport *with);
/* sender is the address that the sender announces. */
void spread_recv(struct trust *trust, int64_t now, const struct ipport *sender,
    const struct summary *s);
void spread_tick(struct trust *trust, int64_t now);
int64_t spread_deadline(const struct spread *s);

/* v1_expulsions.c */

/*
 * Expulsions of the old format, until the mesh ends it. Members pass them on to members
 * whose list differs: wesher-protocol(7), Version 1 signatures. state/expelled_list.h has
 * the list.
 */

struct expel {
	uint32_t announced; /* the sum in this host's metadata */
	int64_t since; /* since when a member's list differs */
	int64_t send_at; /* when to send expulsions next; or NEVER */
};

/* trust.c */

/* Who is a member, and with which keys. */
struct trust {
	struct self *self;
	const struct conf *conf;
	struct state *state;
	struct membership *mesh; /* of the state */
	struct join *join;
	/* Those of the options, after all successions. Without any, only the cluster
	 * key decides who is a member. */
	struct admins admins;

	struct records records;
	/* The count of changes that the tunnels have followed. */
	unsigned records_seen;
	struct admit admit;
	struct spread spread;
	struct enrolment enrolment;
	struct exchange exchange;
	struct publish publish;
	struct keyring keyring;
	struct key_rotation rotation;
	struct expel expel;
	struct invite invite;
};

void trust_init(struct trust *trust, struct join *join);
void trust_free(struct trust *trust);
/* wesher-priv takes requests, and this host has not yet made any for a tunnel. */
void trust_prepare(struct trust *trust);
void trust_start(struct trust *trust, int64_t now);
void trust_member_event(struct trust *trust, const struct swim_event *ev);
void trust_members_changed(struct trust *trust, int64_t now);
void trust_tick(struct trust *trust, int64_t now);
int64_t trust_deadline(const struct trust *trust);

static inline bool
is_other_online_member(const struct member *mb)
{
	return !mb->is_self && mb->state <= MEMBER_SUSPECT;
}

#endif
