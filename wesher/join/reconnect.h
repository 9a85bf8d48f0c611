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
	size_t nback; /* of the saved members, from the first: known again */
	bool recalled; /* the missing ones count as failed */
	int64_t recall_at; /* when they do; NEVER: nobody else was alive yet */
	int64_t alone_at; /* of the next warning; NEVER: not alone */
	int64_t alone_logged; /* the last warning */
	bool alone; /* it was logged and still holds */
};

void reconnect_init(struct reconnect *r);
/* Take the members that failed in earlier runs out of the state. */
void reconnect_start(struct join *join, int64_t now);
/* Add the saved members to the seeds; returns how many. */
size_t reconnect_saved(struct join *join, int64_t now);
/* Where a saved member was: without a port at the cluster port. */
struct ipport
reconnect_addr(const struct join *join, const struct state_node *n);
/* Is another living member at this address? */
bool reconnect_known(const struct join *join, const struct ipport *to);

/* Call it before the member's peer changes. True: a member that had failed is
 * back. */
bool reconnect_event(struct join *join, const struct swim_event *ev);
void reconnect_members_changed(struct join *join, int64_t now);
/* This host was offline or has moved: try all targets again. */
void reconnect_all(struct join *join, int64_t now);

/*
 * Is every saved member known again, in any state? The first member that
 * answers may have just started too and know nobody else.
 */
bool reconnect_all_back(struct join *join);
/* Count the saved members that are not back as failed. */
void reconnect_missing(struct join *join);

void reconnect_tick(struct join *join, int64_t now);
int64_t reconnect_deadline(const struct join *join);
/* Stop trying a saved or failed member. False: there is none of that name. */
bool reconnect_forget(struct join *join, const char *name);

#endif
