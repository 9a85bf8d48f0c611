#ifndef WESHER_JOIN_JOIN_H
#define WESHER_JOIN_JOIN_H

#include "wesher/join/attempt.h"
#include "wesher/join/failed_members.h"
#include "wesher/join/key_conflict.h"
#include "wesher/join/name_conflicts.h"
#include "wesher/join/reconnect.h"
#include "wesher/join/rejoin.h"
#include "wesher/join/seeds.h"
#include "wesher/nat/nat.h"

/* How a host with admission gets the members' cluster key. Both are NULL without it. */
struct join_door {
	/* A host without a key calls this in place of a join. It returns the id for
	 * join_knock_done(), or 0. */
	uint32_t (*knock)(void *arg, const struct ipport *to);
	/* A join has failed before its push/pull, perhaps for lack of that key. */
	void (*unanswered)(void *arg, const struct ipport *to);
	void *arg;
};

/* How this host finds members, and finds them again. */
struct join {
	struct self *self;
	const struct conf *conf;
	struct state *state;
	struct addrs *addrs;
	struct nat *nat;

	/* Seeds and failed are NULL until the mesh starts. */
	struct seeds *seeds;
	struct failed_members *failed;
	struct join_attempts attempts;
	struct rejoin rejoin;
	struct reconnect reconnect;
	struct name_conflicts name_conflicts;
	struct key_conflict key_conflict;
	struct ipport inviter_at; /* where it answered a join; ip.len 0: none */
	bool joined; /* a join that this host began has succeeded */
	struct join_door door;
};

void join_init(struct join *join, struct nat *nat);
void join_free(struct join *join);
void join_start(struct join *join, int64_t now);
/* Call it before peers/ learns of the event. Returns true if a member that had
 * failed is back. */
bool join_member_event(struct join *join, const struct swim_event *ev);
void join_members_changed(struct join *join, int64_t now);
void join_tick(struct join *join, int64_t now);
int64_t join_deadline(const struct join *join);

/* A join or a query of swim/ has ended. */
void join_done(struct join *join, const struct swim_join_result *res);
/* A knock has ended. why is NULL if this host has a cluster key now. */
void
join_knock_done(struct join *join, int64_t now, uint32_t id, const char *why);
/* Try all hosts that are not reached yet, without waiting for their
 * back-off. */
void join_hurry(struct join *join, int64_t now);

#endif
