#ifndef WESHER_STATE_RECORD_SET_H
#define WESHER_STATE_RECORD_SET_H

#include "wesher/proto/sync_message.h"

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

void record_set_free(struct record_set *s);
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
void record_set_removals(
    const struct record_set *s, bool twins, uint8_t digest[RECORDS_DIGEST_LEN]);

#endif
