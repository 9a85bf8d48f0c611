#ifndef WESHER_JOIN_RECONNECT_H
#define WESHER_JOIN_RECONNECT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/addr.h"

/*
 * How this host finds members again that it lost: wesher-protocol(7),
 * RECONNECTION.
 */
struct join;
struct state_node;
struct swim_event;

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

void reconnect_init(struct reconnect *r);
/* Move the members that failed in earlier runs from the state to the list of
 * failed members. */
void reconnect_start(struct join *join, int64_t now);
/* Add the saved members to the seeds; returns how many. */
size_t reconnect_seed_saved(struct join *join, int64_t now);
/* Returns the address of a saved member; the default port is the cluster
 * port. */
struct ipport
reconnect_addr(const struct join *join, const struct state_node *n);
/* Is a living member other than this host at this address? */
bool reconnect_is_member_at(const struct join *join, const struct ipport *to);

/* Call it before peers/ learns of the event. Returns true if a member that had
 * failed is back. */
bool reconnect_member_event(struct join *join, const struct swim_event *ev);
void reconnect_members_changed(struct join *join, int64_t now);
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

void reconnect_tick(struct join *join, int64_t now);
int64_t reconnect_deadline(const struct join *join);
/* Stop trying a saved or failed member. Returns false if none has that name. */
bool reconnect_forget(struct join *join, const char *name);
/* Is this the overlay address of an inside member, known or saved? */
bool reconnect_is_inside_at(const struct join *join, const struct ipport *to);

#endif
