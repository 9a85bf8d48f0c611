#ifndef WESHER_GOSSIP_JOIN_JOIN_INT_H
#define WESHER_GOSSIP_JOIN_JOIN_INT_H

#include "wesher/gossip/join/join.h"

/* attempt.c */

/* Open a connection for a later step of a join. It also stands in for a lost SYN. */
void join_preconnect(struct join *join, const struct ipport *to);
void join_attempts_free(struct join *join);
/* Start a join, with NAT detection and a probe first if they are needed.
 * Returns its id, or 0 when out of memory. */
uint32_t
join_attempt_start(struct join *join, int64_t now, const struct ipport *to);
/* A probe or join has ended. Sets *id to what join_attempt_start() returned.
 * Returns true if it was a probe, and the join is still to come. */
bool join_attempt_done(struct join *join, const struct swim_join_result *res,
    uint32_t *id);

/* clone.c */

void clone_check_start(struct join *join, int64_t now);
int64_t clone_check_deadline(const struct join *join);
void clone_check_tick(struct join *join, int64_t now);

/* failed_members.c */

/*
 * In each slot of the wall clock the online member with the lowest weight tries
 * the target. All members other than Go wesher compute the same weights.
 */
uint64_t failed_weight(const char *target, uint64_t slot, const char *member);

/* self is this host's name, which is copied. forget_after is in microseconds;
 * with 0 the list keeps no member. Returns NULL when out of memory. */
struct failed_members *
failed_new(struct seeds *seeds, const char *self, int64_t forget_after);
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
const struct state_node *
failed_find_or_lost(const struct failed_members *f, const char *name);
/* Count the members that are tried: the lost ones too, but not the unverified ones. */
size_t failed_count_targets(const struct failed_members *f);

/* Forget the members whose time is over. */
void failed_tick(struct failed_members *f, int64_t now);
int64_t failed_deadline(const struct failed_members *f);
/* A join to this address has reached this host itself. */
void failed_drop_own_addr(struct failed_members *f, const struct ipport *own);
/* Call seeds_retry_failed() for the last few members that are publicly reachable. */
void failed_retry_now(struct failed_members *f, int64_t now, bool has_moved);

/* key_conflict.c */

/* Call it before the first save of the state. */
void key_conflict_init(struct join *join);
void key_conflict_start(struct join *join);
/* The members have changed: look for one with this host's WireGuard key. */
void key_conflict_members_changed(struct join *join, int64_t now);

/* missed_leaves.c */

void missed_leaves_member_event(struct join *join, const struct swim_event *ev);
/* Has this host seen the leave of that member, or been told of it? */
bool missed_leaves_has(const struct join *join, const char *name);
void missed_leaves_tick(struct join *join, int64_t now);

/* reconnect.c */

/* Move the members that failed in earlier runs from the state to the list of
 * failed members. */
void reconnect_start(struct join *join, int64_t now);
#define SAVED_ADDRS_MAX (1 + STATE_EXTRA_ADDRS_MAX)
/* List a saved member's announced address, and then the others that are worth a try from
 * here. Returns their number. */
unsigned reconnect_list_addrs(const struct join *join,
    const struct state_node *n, struct ipport addrs[SAVED_ADDRS_MAX]);
/* If a saved member had one of this host's addresses, the two may have swapped. Then add the
 * addresses of this host's last run to the seeds. */
void reconnect_seed_swapped(struct join *join, int64_t now);
/* Add the saved members to the seeds; returns how many. */
size_t reconnect_seed_saved(struct join *join, int64_t now);

/* Call it before peers/ learns of the event. Returns true if a member that had
 * failed is back. */
bool reconnect_member_event(struct join *join, const struct swim_event *ev);
void reconnect_members_changed(struct join *join, int64_t now);

/* The callback `reconnect` of struct seeds_ops; arg is the struct join. */
uint32_t reconnect_try(void *arg, const char *name, const struct ipport *to);

void reconnect_tick(struct join *join, int64_t now);
int64_t reconnect_deadline(const struct join *join);

/* rejoin.c */

/* Schedule a join without back-off, since a change of address delayed the
 * last. */
void rejoin_schedule(struct join *join, int64_t at);
void rejoin_tick(struct join *join, int64_t now);

/* seeds.c */

struct seeds_ops {
	/* Resolve a name; answer later with seeds_resolved(target). */
	void (*resolve)(void *arg, unsigned target, const char *name);
	/* Start a join. Returns its id, or 0 when out of memory. */
	uint32_t (*attempt)(void *arg, const struct ipport *to);
	/* Is an online member at this address? */
	bool (*known)(void *arg, const struct ipport *to);
	/* The number of online members, this host included. */
	unsigned (*online)(void *arg);
	uint32_t (*random)(void *arg);
	/* Start a join to a failed member. Returns its id, or 0 if it is another
	 * member's turn or the address is not worth a try. */
	uint32_t (*reconnect)(void *arg, const char *name,
	    const struct ipport *to);
};

struct seeds *seeds_new(const struct seeds_ops *ops, void *arg, uint16_t port);
void seeds_delay_warnings(struct seeds *s, int64_t until);
/* Keep the back-off short for some minutes, until a join succeeds. */
void seeds_be_eager(struct seeds *s, int64_t now);
void seeds_free(struct seeds *s);

/*
 * The time between two tries of a target that has been failing for `age` us: a second at
 * first, 45 from the first minute to the sixth hour, then up to 5 minutes.
 */
int64_t seeds_backoff(int64_t age);

/* Add an address of a failed member, unless memory is short. */
void seeds_add_failed(struct seeds *s, const char *member,
    const struct ipport *to, int64_t failed_at, int64_t now);
/* The failed member is lost. All such targets together cost less than 1 kB a minute. */
void seeds_slow_down(struct seeds *s, const char *member);
/* Like seeds_add_addr(), for a member that cannot answer before this host has joined. */
int seeds_add_behind_nat(struct seeds *s, const struct ipport *to, int64_t now);
void seeds_drop_failed(struct seeds *s, const char *member);
/*
 * Try the member at once at each address where no join is in progress: one may hang while
 * the next refuses. If this host has moved, the joins in progress will get no answer.
 */
void seeds_retry_failed(struct seeds *s, const char *member, int64_t now,
    bool has_moved);

void seeds_tick(struct seeds *s, int64_t now);
/* For a host that does not call seeds_tick(): try each host of --join once, and of the saved
 * addresses that may_try accepts, the one that has waited longest. */
void seeds_try_few(struct seeds *s, int64_t now,
    bool (*may_try)(void *arg, const struct ipport *to));
/* Look the names of --join up, and try those at once that have a new address. Returns false
 * if there is no name. */
bool seeds_look_up_names(struct seeds *s);
int64_t seeds_deadline(const struct seeds *s);

enum join_outcome {
	JOIN_REACHED, /* another member answered */
	JOIN_SELF, /* the target is this host */
	JOIN_FAILED
};
/* Report how the join with this id has ended. */
void seeds_tried(struct seeds *s, int64_t now, uint32_t id,
    enum join_outcome how, int error, const char *why);
/* The attempt with this id only fetched the cluster key: try its target again. */
void seeds_try_again(struct seeds *s, int64_t now, uint32_t id);

/* alone: no online member is left that this host can join. */
void seeds_members_changed(struct seeds *s, int64_t now, bool alone);
/* Count the hosts of --join, without this host. */
unsigned seeds_count_join_hosts(const struct seeds *s);
/* Count the members of the last run that are still tried. */
unsigned seeds_count_saved(const struct seeds *s);
/* Has a join through any target succeeded? */
bool seeds_any_reached(const struct seeds *s);
/* Count the hosts of --join and of the last run that are not reached yet. */
unsigned seeds_pending(const struct seeds *s);

/* Call fn for each host of --join that fails, with the reason; NULL while a slow try lasts. */
void seeds_each_failure(const struct seeds *s, int64_t now,
    void (*fn)(void *arg, const char *host, uint16_t port, bool is_resolved,
	int error, const char *why),
    void *arg);

static inline bool
node_is_behind_nat(const struct state_node *n)
{
	return ipaddr_eq(&n->addr.ip, &n->overlay);
}

#endif
