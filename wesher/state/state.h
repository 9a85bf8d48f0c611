#ifndef WESHER_STATE_STATE_H
#define WESHER_STATE_STATE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <jansson.h>

#include "common/boundary/boundary.h"
#include "common/signed/signed.h"
#include "common/values/values.h"
#include "wesher/proto/proto.h"

struct state;

/* device_list.c */

/* The devices that `wesher device add` has given to this gateway. */
struct device_list {
	struct offered_device *v; /* malloc'ed */
	size_t n;
	bool unsaved; /* it has changed since the state was last written */
};

/* Returns false if the list is full, or memory is short. */
bool device_list_add(struct device_list *l, const struct offered_device *d);
/* Returns false if no device has that name. */
bool device_list_remove(struct device_list *l, const char *name);
bool
device_list_has_key(const struct device_list *l, const uint8_t key[WG_KEY_LEN]);

/* expelled_list.c */

/* The names that the administrator has expelled, with the signatures. */
#define EXPELLED_MAX 1024

struct expelled_host {
	char *name; /* malloc'ed */
	struct admission by;
	bool
	    is_foreign; /* no present administrator has signed it: it has no effect */
};

struct expelled_hosts {
	struct expelled_host *v;
	size_t n;
};

void expelled_free(struct expelled_hosts *x);
/* Add an expulsion, or replace an older one of that name. Returns 1 if it is
 * new, 0 if it was known, and -1 if the list is full or memory is short. */
int expelled_put(
    struct expelled_hosts *x, const char *name, const struct admission *by);
/* Returns NULL if the name is not expelled. */
struct expelled_host *
expelled_find(const struct expelled_hosts *x, const char *name, size_t len);
/* Returns the time of the name's expulsion, or 0 if there is none. */
uint32_t
expelled_at(const struct expelled_hosts *x, const char *name, size_t len);
/* Returns the checksum by which members compare their lists. Only a list without
 * effect has the checksum 0. */
uint32_t expelled_sum(const struct expelled_hosts *x);

/* old_keys.c */

/* The count is saved when this host has sealed this many more messages. */
#define KEY_USAGE_UNSAVED_MAX 65536

struct key_usage {
	uint64_t own, all; /* by this host and by all members; both are saved */
	uint64_t counted; /* messages of this run that were added so far */
	uint64_t saved; /* the value of `own` at the last save */
	unsigned warned; /* 1: at half of the maximum, 2: at the maximum */
};

/* Count n more messages that this host sealed. `members` is the number of
 * living members, including this host. */
void key_usage_add(struct key_usage *u, uint64_t n, unsigned members);

/* record_set.c */

/*
 * The records that this host keeps. Each has a place: a name, a ticket, a retired key,
 * or the one place for the end of the old format. A place holds the record that beats
 * all others. So two sets merge to the same result in any order.
 */
struct record_set {
	struct record **v; /* malloc'ed, sorted by place */
	size_t n;
	/* Admissions and tickets in whose place nothing was ever ended. */
	size_t ngrants;
	bool has_digest; /* of the present records */
	uint8_t digest[RECORDS_DIGEST_LEN];
};

/* Returns the record in the place of r, or NULL. */
const struct record *
record_set_rival(const struct record_set *s, const struct record *r);
/* Is there a place for r? The limits do not depend on the order in which records come. */
bool record_set_has_room(const struct record_set *s, const struct record *r);
/* Would r take the place of its rival, which may be NULL? */
bool record_beats(const struct record *r, const struct record *rival);
/* Store a copy, if it beats its rival. Returns 1 then, 0 if not, and -1 if the set is
 * full or memory is short. */
int record_set_put(struct record_set *s, const struct record *r);
void record_set_remove(struct record_set *s, size_t i);

/* These return NULL if there is none: the admission or expulsion of a name, a ticket
 * or its end, and the succession of a key. */
const struct record *
record_set_name(const struct record_set *s, const char *name);
const struct record *record_set_ticket(const struct record_set *s, uint64_t id);
const struct record *record_set_succession(
    const struct record_set *s, const uint8_t key[ADMIN_KEY_LEN]);

/* The digest of all records. Successions are left out, since a host that was given
 * only the new key does not get them. */
const uint8_t *record_set_digest(struct record_set *s);
/* The digest of what has ended memberships, or zeros if nothing has. Records with a twin
 * count only with `twins`. */
void record_set_removals(const struct record_set *s, bool with_v1_sigs,
    uint8_t digest[RECORDS_DIGEST_LEN]);

/* membership.c */

/* The part of the state that says to which mesh with admission this host belongs. */
struct membership {
	/* A record of this mesh was accepted, or an invitation named the mesh. Until
	 * then the members agree on the least of the ids that they have derived. */
	bool has_id;
	uint8_t id[MESH_ID_LEN]; /* zeros: this host has no --admin-key */
	/* The id is its hash. Only hosts that were members know it; zeros: unknown. */
	uint8_t pass[MESH_PASS_LEN];
	bool v1_ended;
	/* The saved cluster key is not known to be this mesh's: take any member's. */
	bool needs_key;
	struct record own; /* this host's admission; or RECORD_NONE */
	struct record_set records;
	/* Records of keys that are not among --admin-key. They have no effect, but a
	 * start with a mistyped option must not lose them. */
	struct record_set aside;
};

/* Set pass and id as they follow from this cluster key. */
void
membership_derive(struct membership *m, const uint8_t key[CLUSTER_KEY_LEN]);
/* Does this pass belong to that id? */
bool membership_is_pass(
    const uint8_t pass[MESH_PASS_LEN], const uint8_t id[MESH_ID_LEN]);
/* The key that opens only exchanges of records. Returns false if there is none. */
bool membership_enrolment_key(
    const struct membership *m, uint8_t key[CLUSTER_KEY_LEN]);

/* old_keys.c */

/*
 * The cluster keys that were replaced, as the state file keeps them. Each is
 * accepted for --forget-after, so that members that were away can return. Its
 * id is kept longer, because an options file may still contain the key.
 */
#define OLD_KEYS_MAX \
	(CIPHER_KEYS_MAX - 2) /* without the key in use and the door key */
#define FORMER_KEYS_MAX 64

struct old_key {
	uint8_t key[CLUSTER_KEY_LEN];
	/* The key is accepted until this time (wall s). 0: it comes from the
	 * options, and does not expire. */
	int64_t until;
};

struct old_keys {
	/* The number of the key in use, which rises with each rotation. 0: the key
	 * does not come from one. */
	uint32_t since;
	int64_t replaced; /* when this host got it (wall s), for display */
	/* The expelled hosts that cannot have it. Without has_basis, the key is from
	 * the options or from an older release. */
	bool has_basis;
	struct key_basis basis;
	unsigned n, nformer;
	struct old_key k[OLD_KEYS_MAX]; /* the newest first */
	/* The cipher_key_id() of each replaced key, the newest first. */
	uint32_t former[FORMER_KEYS_MAX];
};

/* Switch to the key with the number `since`. The previous key is
 * accepted until `until`. */
void old_keys_replace(struct state *s, const uint8_t key[CLUSTER_KEY_LEN],
    uint32_t since, int64_t until);
/* Drop the keys that have expired, and let none last longer than `most` seconds from
 * now. Returns true if any were dropped. */
bool old_keys_expire(struct state *s, int64_t wall, int64_t most);

/* Copy all keys that this host accepts, the one in use first and the door key last.
 * Returns their number. */
unsigned old_keys_all(
    const struct state *s, uint8_t all[CIPHER_KEYS_MAX][CLUSTER_KEY_LEN]);

/* unreachable_list.c */

struct unreachable_addr {
	char *name; /* the member's; malloc'ed */
	int64_t since; /* wall s */
	struct ipaddr addr;
	/* It had a tunnel at the last save, so its time begins at the next start. */
	bool had_tunnel;
	/* The sum ignores case, and spares a search most comparisons. */
	uint32_t name_sum;
};

struct unreachable {
	struct unreachable_addr *v; /* the oldest first */
	size_t n, room;
};

/* Add an entry, which replaces any of the same address. Returns 0, or -1 when
 * out of memory. */
int unreachable_add(struct unreachable *u, const char *name,
    const struct ipaddr *addr, int64_t since);
/* Returns the entry of an address, or NULL. */
struct unreachable_addr *
unreachable_find(const struct unreachable *u, const struct ipaddr *addr);
/* The next entry with this name in any letter case, or NULL. The search begins with
 * after = NULL. */
const struct unreachable_addr *
unreachable_next_named(const struct unreachable *u, const char *name,
    const struct unreachable_addr *after);
/* Returns false if the address has no entry. */
bool unreachable_drop(struct unreachable *u, const struct ipaddr *addr);
/* Remove one entry of a member and store its address in *addr. Returns false if
 * the member has none. */
bool
unreachable_take(struct unreachable *u, const char *name, struct ipaddr *addr);
/* Remove the entries that were added before the time `oldest`. */
void unreachable_expire(struct unreachable *u, int64_t oldest);

/* state.c */

#define STATE_DIR  "/var/lib/wesher"
#define STATE_FILE "state.json" /* in STATE_DIR/INTERFACE */

#define STATE_ALSO_MAX 2

/*
 * The state file, read and written by the gossip process only. It has the JSON
 * of Go wesher: "ClusterKey" and "Nodes", which may be null, each node with
 * "Name", "Addr", "Meta", "OverlayAddr" and "PubKey"; bytes are in base64.
 * Go wesher ignores the keys that this program adds: "Incarnation", "Attempt",
 * "Moved", "Saved", "Sealed", "SealedByAll", and in a node "Port", "Since",
 * "Answered", "Endpoint" and "Also" (ADDRESS:PORT, and a list of them); "Reach"
 * ("open" or "inside") and "Observed"; "Failed", a list of nodes with
 * "FailedAt"; "Vacant", a list of addresses without a tunnel ("Name",
 * "OverlayAddr", "Since", "HadTunnel");
 * "KeySince", "OldKeys" (a list of "Key" and "Until"),
 * and "FormerKeys", their ids; "Admitted" (a time) and "Admission" (the
 * signature); "Expelled", a list with "Name", "Time" and "Signature";
 * "SigningKey" and "Serial"; "Announced", this host's address, and "Kept", the
 * one from before an upgrade; "KeyReplaced", "KeySum" and "KeyDigest" of struct
 * old_keys; "Mesh", with the fields of struct membership; "Devices", a list with
 * "Name", "Attempt" and "PubKey"; "UpgradedAs".
 */
struct state_node {
	char *name; /* malloc'ed; check_name() accepts it */
	struct ipport addr; /* port 0: the cluster port */
	uint8_t *meta; /* as announced; may be NULL */
	size_t metalen;
	struct ipaddr overlay; /* len 0 when absent */
	uint8_t pubkey[32];
	bool has_pubkey;
	/* Since when the member claims this overlay address and key (wall s).
	 * 0: unknown. */
	int64_t since;
	int64_t failed; /* when it failed (wall s); 0: it was alive */
	bool answered; /* the member has answered from addr */
	/* The last direct WireGuard endpoint of a member behind NAT. */
	struct ipport endpoint; /* ip.len 0: none */
	/* Further addresses at which an open member can be joined. */
	struct ipport also[STATE_ALSO_MAX]; /* ip.len 0: none */
};

/* The last result of NAT detection. */
enum saved_reach {
	SAVED_REACH_UNKNOWN,
	SAVED_REACH_OPEN,
	SAVED_REACH_BEHIND_NAT
};

struct state {
	bool has_key;
	uint8_t key[CLUSTER_KEY_LEN];
	struct old_keys old;
	struct membership mesh;
	struct admission admission; /* of this host, in the old format */
	uint8_t signing_seed[32]; /* secret; zeros: none */
	uint32_t serial; /* of the last announcement that this host signed */
	struct expelled_hosts expelled; /* in the old format */
	uint32_t incarnation; /* 0: none saved */
	struct ipaddr announced, kept; /* see addr/kept_addr.c; len 0: none */
	enum saved_reach reach;
	struct ipaddr observed; /* where members saw this host; len 0: none */
	bool from_go; /* the state was read from Go wesher's file */
	/* A release that let in names in any letter case has saved these members. */
	bool needs_upgraded_as;
	char upgraded_as[NAME_MAX_LEN +
			 1]; /* this host's name after that; or "" */
	bool has_attempt; /* this host chose its overlay address */
	uint8_t attempt;
	/* When this host last changed its overlay address after a partition
	 * healed (wall s). 0: never. */
	int64_t moved;
	int64_t saved; /* when the nodes were alive (wall s); 0: unknown */
	struct key_usage usage; /* of the cluster key */
	/* After parsing, the failed members come last. */
	struct state_node *nodes;
	size_t nnodes;
	struct unreachable unreachable;
	struct device_list devices;
};

/* At most this many failed members are remembered. */
#define FAILED_MAX 1024
#define STATE_MAX  (32u << 20) /* larger files are refused */

enum state_error {
	STATE_OK = 0,
	STATE_NONE = 1, /* no such file, or a device */
	STATE_BAD = -1, /* truncated, foreign or half written */
	STATE_IO = -2 /* errno is set */
};

/* Free what s owns and wipe the key. */
void state_clear(struct state *s);
void state_free_nodes(struct state *s);

/* As state_load(), but read from an open descriptor. */
int state_load_fd(int fd, struct state *s, char *why, size_t whylen);
/*
 * Replace the file. dirfd is open for reading. Returns 0, or -1 with errno; the
 * old file is then intact, or replaced by the whole new one if only the sync of
 * the directory failed.
 */
int state_save(int dirfd, const char *name, const struct state *s);

/* start_state.c */

/* Read the files and addresses that the sandbox will hide. */
void start_state_prepare(const struct conf *conf);

/*
 * Load the saved state into *st. Call it inside the sandbox; root is a
 * descriptor of the state directory. If neither the options nor the state have
 * a cluster key, it makes one and sets keys[0] and conf->nkeys. It ends the
 * process instead if there is a mesh to return to or to join.
 */
void start_state_load(struct conf *conf, uint8_t (*keys)[CLUSTER_KEY_LEN],
    int root, struct state *st);

#endif
