#ifndef WESHER_TRUST_EXCHANGE_H
#define WESHER_TRUST_EXCHANGE_H

#include "common/addr.h"
#include "common/bucket.h"
#include "wesher/proto/sync_message.h"

/*
 * What two hosts give each other on a stream: wesher-protocol(7), Exchanging records.
 * Each gets the records that it lacks and, if it is admitted, the other's cluster key.
 * door.c decides when this host begins an exchange.
 */
struct trust;

struct exchange {
	/* Hosts without the cluster key cannot use up the members' share. */
	struct bucket by_members, by_door;
};

void exchange_init(struct exchange *x);
/* May the request that is being handled be answered? */
bool exchange_has_room(struct trust *trust, int64_t now);

/* The messages are malloc'ed. NULL: there is none. */
uint8_t *exchange_begin(struct trust *trust, size_t *len);
uint8_t *exchange_answer(struct trust *trust, int64_t now,
    const struct ipport *from, const struct sync_message *request, size_t *len);
/* Take what the reply has. Returns a second request if its sender lacks something. */
uint8_t *exchange_continue(struct trust *trust, int64_t now,
    const struct sync_message *reply, size_t *len);

#endif
