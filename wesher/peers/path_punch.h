#ifndef WESHER_PEERS_PATH_PUNCH_H
#define WESHER_PEERS_PATH_PUNCH_H

#include "wesher/peers/peers.h"

/* When both ends open their routers to each other. */
struct path_punch {
	int64_t at; /* this end offers no earlier */
	unsigned rounds; /* that have failed since the last change */
	bool second; /* the next turn follows one of the other end */
	bool answered; /* the member has answered an offer of this search */
	bool takes_part; /* it has in this search or in the last */
	bool ever_answered;
	bool repeated; /* the candidates are being tried for the second time */
	unsigned offers; /* sent in this state */
	unsigned helper; /* counts through the members that can forward */
	int64_t delay; /* from the start of PATH_SYNCING to the punch */
	bool awaits_sync; /* this end has answered the offer with this nonce */
	uint32_t offered;
	int64_t prompted_until; /* limits what the member makes this end send */

	/* Without messages, the ends agree on a time by their clocks. */
	int64_t agreed_at; /* NEVER: none */
	uint32_t announced; /* the later time of both items 7, as last seen */
	int64_t agreed_until; /* limits what changing metadata causes */
	unsigned agreed_left; /* further such times */
};

/* The steps of PATH_OFFERING and PATH_SYNCING. */
int64_t path_punch_offer(struct peers *ps, struct peer *p);
int64_t path_punch_sync(struct peers *ps, struct peer *p);
/* Handle an offer, an answer or a sync that came from this address. */
void path_punch_recv(struct peers *ps, struct peer *p,
    const struct ipport *from, const struct path_message *m);
/* Open this host's router to the selected candidates. */
void path_punch_all(struct peers *ps, struct peer *p);
/* The circumstances have changed: punching may work at once. */
void path_punch_reset(struct peers *ps, struct peer *p);
/* Leave the first turn to the other end. */
void path_punch_yield(struct peers *ps, struct peer *p);
/* This turn is over: plan the next, later each time. */
void path_punch_postpone(struct peers *ps, struct peer *p);
/* The metadata of one end may have a new time to punch. */
void path_punch_update(struct peers *ps, struct peer *p);
void path_punch_tick(struct peers *ps, struct peer *p);

#endif
