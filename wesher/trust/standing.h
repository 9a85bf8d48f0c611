#ifndef WESHER_TRUST_STANDING_H
#define WESHER_TRUST_STANDING_H

#include "wesher/proto/node_meta.h"
#include "wesher/proto/sync_message.h"

/*
 * Whether a host is admitted, by the records of this host: wesher-protocol(7), Who is
 * admitted. A claim is a record with the name and the identity of a host, and with the
 * admission that the host shows.
 */
struct trust;
struct member;
struct priv_peer_set;

void claim_of_meta(const char *name, size_t namelen, const uint8_t *meta,
    size_t len, struct record *claim);
void claim_of_member(const struct member *mb, struct record *claim);
void claim_of_self(const struct trust *trust, struct record *claim);

/* Judge a claim. This fills in its mesh and its signer. */
enum standing standing_of(const struct trust *trust, struct record *claim);
/* The same for a host that wants to become a member: a ticket takes no name that is in
 * use. */
enum standing
standing_of_announcer(const struct trust *trust, struct record *claim);
/* The same in an exchange of records, where a host without the cluster key also gets no
 * name that is in use in a different letter case. */
enum standing
standing_of_newcomer(const struct trust *trust, struct record *claim);
/* May such a host be a member here, with the present --admission? */
bool standing_is_enough(const struct trust *trust, enum standing s);
/* A clause about "it", for the log and the status. */
const char *standing_reason(enum standing s);

/* Add the signatures that wesher-priv needs to a request with those of the metadata. */
void standing_fill_chain(const struct trust *trust, struct priv_peer_set *p);

/* A digest of those signatures and of what else wesher-priv judges them by; never 0. */
uint32_t
standing_chain_digest(const struct trust *trust, const struct record *claim);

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
void standing_each_host(const struct trust *trust,
    void (*visit)(void *arg, const struct known_host *h), void *arg);

#endif
