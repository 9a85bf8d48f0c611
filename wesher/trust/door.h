#ifndef WESHER_TRUST_DOOR_H
#define WESHER_TRUST_DOOR_H

#include "common/addr.h"
#include "common/conf.h"
#include "wesher/proto/sync_message.h"

/*
 * When this host begins an exchange of records: wesher-protocol(7), The door. After a
 * join that failed it seals the exchange with the door key. So an admitted host returns
 * after any absence, and a new host needs no cluster key.
 */
struct trust;
struct swim_join_result;

#define KNOCKS_MAX     (CONF_JOIN + 16)
#define DOOR_SAVED_MAX 16

enum knock_step {
	KNOCK_FREE,
	KNOCK_INVITED, /* it asks for the admission that an invitation promises */
	KNOCK_FIRST, /* the two requests of an exchange */
	KNOCK_SECOND
};

struct knock {
	enum knock_step step;
	struct ipport to;
	bool by_door; /* sealed with the door key */
	uint32_t stream; /* that is under way; 0: none */
	uint32_t attempt; /* the id by which join/ waits for it; 0: none */
	uint32_t key; /* the cluster key in use when it began */
	unsigned tries; /* of KNOCK_INVITED */
	int64_t retry_at; /* counts while no stream is under way */
};

struct door {
	struct knock knock[KNOCKS_MAX];
	struct ipport answered; /* the last host that has; ip.len 0: none */
	bool has_guests; /* KNOCK_INVITED was used, so knocks may have timers */
	bool is_informed; /* this host has seen what format the mesh has */
	/* Members of the last run. One that is expelled may answer the first join, and
	 * list none of the others. */
	struct ipport saved[DOOR_SAVED_MAX];
	unsigned nsaved;
	int64_t saved_at; /* when to try the next of them; or NEVER */
};

void door_init(struct trust *trust);
void door_start(struct trust *trust, int64_t now);
/* Exchange records with the host at this address, unless that is under way. */
void door_knock(struct trust *trust, const struct ipport *to, bool by_door);
/* The same with the host that has answered last. */
void door_ask_again(struct trust *trust);
/* Read the members again, since new records may admit some that were refused. */
void door_rejoin(struct trust *trust, int64_t now);
void door_join_done(struct trust *trust, const struct swim_join_result *res);

/* The stream of a knock has ended: with one of these replies, or with why. */
void door_recv_sync(struct trust *trust, int64_t now, uint32_t id,
    const struct sync_message *reply);
void door_recv_guest(struct trust *trust, int64_t now, uint32_t id,
    const struct record *admission);
void
door_failed(struct trust *trust, int64_t now, uint32_t id, const char *why);

void door_tick(struct trust *trust, int64_t now);
int64_t door_deadline(const struct door *d);

#endif
