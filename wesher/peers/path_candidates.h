#ifndef WESHER_PEERS_PATH_CANDIDATES_H
#define WESHER_PEERS_PATH_CANDIDATES_H

#include "wesher/peers/peers.h"

struct path;

/* With a session, the endpoint points at a candidate for this long. */
#define TRIAL_TIME (10 * US_PER_MS)

struct path_candidate {
	struct ipport at;
	uint16_t tag; /* its echoes have this number; never 0 */
	enum peers_origin origin : 8;
	enum peers_outcome outcome : 8;
	uint8_t rank; /* the lowest is tried first */
	uint8_t failures; /* trials in a row without an answer */
	bool selected; /* the present state is going to try it */
};

/* The endpoints at which a member may be reached. */
struct path_candidates {
	struct ipport contact; /* where a join has reached its gossip port */
	struct endpoints told; /* in the member's name */
	bool told_by_tunnel; /* and so surely by the member itself */
	/* Counted for a working IPv6 tunnel, since the last success. */
	uint8_t ipv4_trials;
	struct ipport chosen; /* the one to switch to */
	uint16_t last_tag;
	unsigned n;
	struct path_candidate c[PEERS_CANDIDATES_MAX];
};

enum path_selection {
	SELECT_OPEN, /* those that may answer without punching */
	SELECT_ALL,
	SELECT_BEST
};

/* Build the list again from its sources. */
void path_candidates_update(struct peers *ps, struct peer *p);
void
path_candidates_select(struct peers *ps, struct peer *p, enum path_selection s);
/* Take the next selected candidate for a trial, or return NULL. */
const struct path_candidate *path_candidates_next(struct path_candidates *all);
/* Count a trial of this endpoint. Returns its tag, or 0. */
uint16_t
path_candidates_try(struct path_candidates *all, const struct ipport *at);
/* The candidate with that tag or endpoint, or NULL. */
struct path_candidate *
path_candidates_by_tag(struct path_candidates *all, uint16_t tag);
/* Take a public IPv4 endpoint for which a working tunnel may be interrupted, or
 * return NULL. */
const struct path_candidate *
path_candidates_next_ipv4(struct path_candidates *all);
/* Is there one at this address, with any port? */
bool path_candidates_have(
    const struct path_candidates *all, const struct ipaddr *ip);
/* The tunnel works at this endpoint; wesher-priv does not allow it. */
void
path_candidates_worked(struct path_candidates *all, const struct ipport *at);
void
path_candidates_refused(struct path_candidates *all, const struct ipport *at);
/* This host is in a different network: earlier failures say nothing. */
void path_candidates_forgive(struct path_candidates *all);
/* Has the member answered at an address, so that it is no victim's? */
bool path_candidates_may_dial(const struct peer *p);
/* Is the member seen at one of this host's outer addresses? */
bool path_candidates_share_router(const struct peers *ps, const struct peer *p);
/* List the addresses at which a reachable member may take streams and messages.
 * Returns their number. */
unsigned path_candidates_turns(
    const struct peer *p, struct ipaddr ip[PEERS_CANDIDATES_MAX]);
/* Is it an address of the member in a local network of this host? */
bool path_candidates_is_local(
    const struct peers *ps, const struct peer *p, const struct ipaddr *ip);

#endif
