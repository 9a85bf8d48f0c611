#ifndef WESHER_JOIN_FAILED_MEMBERS_H
#define WESHER_JOIN_FAILED_MEMBERS_H

#include "wesher/state/state.h"

/*
 * Members that failed, as targets of joins: wesher-protocol(7), RECONNECTION.
 * The caller passes the time: now in microseconds of the monotonic clock, wall
 * in seconds since 1970.
 */
struct failed_members;

/*
 * The time between two tries of a member that failed `age` us ago: 5 seconds
 * at first, 45 from the first minute to the sixth hour, then up to 5 minutes.
 */
int64_t failed_backoff(int64_t age);

/*
 * In each slot of the wall clock the living member with the least weight tries
 * the target. All members with the extension compute the same weights.
 */
uint64_t failed_weight(const char *target, uint64_t slot, const char *member);

struct failed_ops {
	/* Start a join. Returns its id, or 0 when out of memory. */
	uint32_t (*attempt)(void *arg, const struct ipport *to);
	/* Returns why this address is not worth a try, or NULL to try it. */
	const char *(*why_skip)(void *arg, const struct ipport *to);
	/* Does a different living member with the extension weigh less? */
	bool (*has_lower_weight)(
	    void *arg, const char *target, uint64_t slot, uint64_t than);
	uint32_t (*random)(void *arg);
};

/* self is this host's name, which is copied. forget_after is in microseconds;
 * with 0 the list keeps no member. Returns NULL when out of memory. */
struct failed_members *failed_new(const struct failed_ops *ops, void *arg,
    const char *self, int64_t forget_after);
void failed_free(struct failed_members *f);

/*
 * Add a copy of a member without its metadata. A full list drops a member at
 * the same IP address, so that a host with many names displaces only its own.
 * Without such a member it drops the oldest. Returns false if the failure is
 * too old, the name is this host's, or memory is short.
 */
bool failed_add(struct failed_members *f, int64_t now, int64_t wall,
    const struct state_node *n);
/* Remove a member that is alive again or has left. Returns false if it is not
 * in the list. */
bool failed_drop(struct failed_members *f, const char *name);

size_t failed_count(const struct failed_members *f);
/* Returns NULL if the member is not in the list. */
const struct state_node *
failed_find(const struct failed_members *f, const char *name);
/* Copy all members to out, the newest first. The list still owns the names. */
void failed_save(const struct failed_members *f, int64_t now, int64_t wall,
    struct state_node *out);

void failed_tick(struct failed_members *f, int64_t now, int64_t wall);
int64_t failed_deadline(const struct failed_members *f);
/* A join has ended; is_self is true if it reached this host. Returns false if
 * the list did not start that join. */
bool failed_tried(struct failed_members *f, uint32_t id, bool is_self);
/* This host's network has changed: try all members soon. */
void failed_hurry(struct failed_members *f, int64_t now);
/* Try the last few reachable members at once, at each address where no join is
 * under way. One address may hang while the next refuses at once. */
void failed_call(struct failed_members *f, int64_t now);
/* Do not wait for the joins that are under way. */
void failed_abandon(struct failed_members *f);

#endif
