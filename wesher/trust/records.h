#ifndef WESHER_TRUST_RECORDS_H
#define WESHER_TRUST_RECORDS_H

#include "wesher/state/membership.h"

/*
 * What follows when this host learns a record: wesher-protocol(7), RECORDS. Learning
 * changes only the set and wesher-priv, so it may happen within a callback of swim/.
 * records_settle() does the rest, once for all records that came together.
 */
struct trust;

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

void records_init(struct trust *trust);
/* Pass the saved records to wesher-priv. */
void records_tell_root(struct trust *trust);
/* A member with the cluster key has that id and pass, and no records either. */
void records_agree_on_id(struct trust *trust, const uint8_t id[MESH_ID_LEN],
    const uint8_t pass[MESH_PASS_LEN]);
/* What two members compare: their ids and their sets. */
void records_digest(struct trust *trust, uint8_t digest[RECORDS_DIGEST_LEN]);

/* Check and keep a record. With may_name_mesh, a host that has no mesh id takes that of
 * the record. */
enum learned
records_learn(struct trust *trust, const struct record *r, bool may_name_mesh);
/* Keep a valid admission from a member's announcement, which spreads by itself. */
void records_keep_announced(struct trust *trust, const struct record *r);
/* An expulsion of the old format was added. */
void records_old_expulsion_added(struct trust *trust);
void records_settle(struct trust *trust, int64_t now);

/* The basis that a cluster key must have, so that no expelled host has it. */
const struct key_basis *records_basis(struct trust *trust);
/* Must signatures be made in the old format, too? */
bool records_need_old_format(const struct trust *trust);

#endif
