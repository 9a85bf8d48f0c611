#ifndef WESHER_JOIN_JOIN_H
#define WESHER_JOIN_JOIN_H

#include <sys/queue.h>

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/boundary/boundary.h"
#include "common/values/values.h"
#include "wesher/addr/addr.h"
#include "wesher/nat/nat.h"
#include "wesher/self/self.h"
#include "wesher/state/state.h"
#include "wesher/swim/swim.h"

struct failed_members;
struct join;
struct seeds;

/* attempt.c */

/* The joins that are under way, each with its steps. */

struct join_attempts {
	TAILQ_HEAD(, join_attempt) list;
};

/* The dial-back request `id` has ended. If it has failed, why is a short
 * clause. */
void join_attempt_detected(struct join *join, int64_t now, uint32_t id,
    enum dial_back_answer answer, const char *why);
/* Begin the steps that have become possible. */
void join_attempts_follow_up(struct join *join, int64_t now);

/* failed_members.c */

/*
 * Members that failed, as targets of joins: wesher-protocol(7), RECONNECTION.
 * The caller passes the time: now in microseconds of the monotonic clock, wall
 * in seconds since 1970.
 */

size_t failed_count(const struct failed_members *f);
/* Returns NULL if the member is not in the list. */
const struct state_node *
failed_find(const struct failed_members *f, const char *name);
/* Copy all members to out, the newest first. The list still owns the names. */
void failed_save(const struct failed_members *f, int64_t now, int64_t wall,
    struct state_node *out);

/* key_conflict.c */

struct key_conflict {
	int64_t next_leave_at; /* the earliest next leave for a former name */
	bool detected; /* a member has had this host's WireGuard key */
	bool rekey_requested; /* this happens at most once in a run */
};

/* wesher-priv has answered the request for a new WireGuard key. */
void key_conflict_result(
    struct join *join, int64_t now, const struct priv_result *r);

/* name_conflicts.c */

/* Names that two hosts claim: wesher-protocol(7), ADDRESS CHANGES. */

#define NAME_CONFLICTS_MAX 16

struct name_conflict {
	uint32_t id; /* of the member; 0: this host */
	struct ipport at; /* the other host; ip.len 0: a free entry */
	int64_t first_at, last_at;
	bool confirmed; /* false: the member itself may have restarted there */
};

struct name_conflicts {
	struct name_conflict c[NAME_CONFLICTS_MAX];
	int64_t logged_at[2]; /* for this host's name, and for other names */
};

/* Log and record that a different host claims the name of a member, or of this
 * host if mb is NULL. joining is true if that kept this host from joining. */
void name_conflict_record(struct join *join, const struct member *mb,
    const struct ipport *other, bool joining);
/* Record a claim that has the member's WireGuard key. It counts only if it
 * is repeated for the same address, because the member may have restarted there. */
void name_conflict_suspect(
    struct join *join, const struct member *mb, const struct ipport *other);
/* Returns the last confirmed claim within ten minutes, or NULL. */
const struct name_conflict *
name_conflict_find(const struct join *join, const struct member *mb);
/* Forget the claim, because the member has joined or moved, or is about to be
 * freed. mb is NULL if this host has joined. */
void name_conflict_forget(struct join *join, const struct member *mb);

/* reconnect.c */

/*
 * How this host finds members again that it lost: wesher-protocol(7),
 * RECONNECTION.
 */

struct reconnect {
	size_t nback; /* the first nback saved members are known again */
	bool missing_failed; /* the missing saved members count as failed */
	/* When the missing saved members begin to count as failed. NEVER: they
	 * already do, or no other member was alive yet. */
	int64_t fail_missing_at;
	int64_t alone_at; /* when to warn next; NEVER: this host is not alone */
	int64_t alone_logged; /* the time of the last warning */
	/* Since when this host has no tunnel to a reachable member, and when it
	 * tries them next. NEVER: it has one, or tries at the usual intervals. */
	int64_t cut_off_at, call_at;
	bool alone; /* this host has warned, and is still alone */
};

/* Returns the address of a saved member; the default port is the cluster
 * port. */
struct ipport
reconnect_addr(const struct join *join, const struct state_node *n);
/* Is a living member other than this host at this address? */
bool reconnect_is_member_at(const struct join *join, const struct ipport *to);

/* This host was offline or has moved: try all targets again. */
void reconnect_all(struct join *join, int64_t now);
/* This host has a new address, so the joins under way will get no answer. */
void reconnect_moved(struct join *join, int64_t now);

/*
 * Is every saved member known again, in any state? The first member that
 * answers may have just started too and know nobody else.
 */
bool reconnect_all_back(struct join *join);
/* Count the saved members that are not back as failed. */
void reconnect_fail_missing(struct join *join);

/* Stop trying a saved or failed member. Returns false if none has that name. */
bool reconnect_forget(struct join *join, const char *name);
/* Is this the overlay address of an inside member, known or saved? */
bool
reconnect_is_behind_nat_at(const struct join *join, const struct ipport *to);

/* rejoin.c */

/* Joins after a change of this host's address: wesher-protocol(7), ADDRESS
 * CHANGES. */

struct rejoin {
	int64_t at; /* the next join; NEVER: none is needed */
	struct ipport stale; /* the member that lists a former address */
	unsigned joins; /* since the last change of address */
};

/* This host has returned at its new address. */
void rejoin_returned(struct join *join);
void rejoin_tick(struct join *join, int64_t now);

/* seeds.c */

/*
 * Where to join the mesh, and when to try again. The targets are the hosts of
 * --join and the members of the last run. Each is tried with a growing interval
 * until it has answered once. A host of --join is tried again when no member is
 * at its addresses. The caller passes the time, and resolves and joins on
 * request.
 */

/*
 * Add HOST, HOST:PORT, [v6]:PORT or a bare v6 address, or try a known one
 * again. Returns 0, or -1 if it is malformed, there are CONF_JOIN hosts
 * already, or memory is short.
 */
int seeds_add(struct seeds *s, const char *spec, int64_t now);
/* Add a member of the last run, once. Returns 0, or -1 when out of memory. */
int seeds_add_addr(struct seeds *s, const struct ipport *to, int64_t now);
/* This member of the last run has become reachable: try it once at once, even if
 * a different one has answered. */
void seeds_try_now(struct seeds *s, const struct ipport *to, int64_t now);
/* Do not try this member of the last run again. */
void seeds_drop(struct seeds *s, const struct ipport *to);

/* The name of a target has been resolved. If n is 0, why is the reason. */
void seeds_resolved(struct seeds *s, int64_t now, unsigned target,
    const struct ipaddr *addrs, size_t n, const char *why);
enum join_outcome {
	JOIN_REACHED, /* another member answered */
	JOIN_SELF, /* the target is this host */
	JOIN_FAILED
};
void seeds_tried(struct seeds *s, int64_t now, uint32_t id,
    enum join_outcome how, const char *why);

/* As seeds_hurry(), but also try the hosts of --join that were reached before.
 * If this host is alone, also try the members of the last run again. */
void seeds_restart(struct seeds *s, int64_t now, bool alone);

/* join.c */

/* How a host with admission gets the members' cluster key. Both are NULL without it. */
struct join_enrolment {
	/* A host without a key calls this in place of a join. It returns the id for
	 * join_enrolment_done(), or 0. */
	uint32_t (*request)(void *arg, const struct ipport *to);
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
	struct join_enrolment enrolment;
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
void join_enrolment_done(
    struct join *join, int64_t now, uint32_t id, const char *why);
/* Try all hosts that are not reached yet, without waiting for their
 * back-off. */
void join_hurry(struct join *join, int64_t now);

#endif
