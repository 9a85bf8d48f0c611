#ifndef WESHER_TRUST_SPREAD_H
#define WESHER_TRUST_SPREAD_H

#include "common/addr.h"
#include "wesher/proto/sync_message.h"

/*
 * How a new record reaches all members: wesher-protocol(7), Exchanging records. A host
 * that has learned one sends summaries for a moment. A receiver whose records still
 * differ begins an exchange. A mesh at rest sends none.
 */
struct trust;
struct member;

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

void spread_init(struct spread *s);
/* Does this member keep records? */
bool spread_reaches(const struct member *mb);
/* The number for swim_ops.digest: what a digest for this member must also cover. */
uint64_t spread_digest_for(struct trust *trust, const struct member *mb);

/* This host has new records. r is the only one, or NULL. */
void spread_news(struct trust *trust, int64_t now, const struct record *r);
/* Send the last news to this member. With asks, it answers with its announcement. */
void spread_to(struct trust *trust, const struct member *mb, bool asks);
/* Tell a member that is about to be removed why. */
void spread_farewell(struct trust *trust, const struct member *mb);
/* A push/pull with that address begins, so the records may differ. */
void spread_compare(struct trust *trust, const struct ipport *with);
/* Exchange records with this member soon. wanted may be NULL. */
void spread_differs(struct trust *trust, int64_t now, const struct member *mb,
    const uint8_t *wanted);
/* sender is the address that the sender announces. */
void spread_recv(struct trust *trust, int64_t now, const struct ipport *sender,
    const struct summary *s);
void spread_tick(struct trust *trust, int64_t now);
int64_t spread_deadline(const struct spread *s);

#endif
