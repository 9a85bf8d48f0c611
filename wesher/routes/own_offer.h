#ifndef WESHER_ROUTES_OWN_OFFER_H
#define WESHER_ROUTES_OWN_OFFER_H

#include "common/ranges.h"
#include "wesher/proto/offer.h"

/* What this host routes for the members. */
struct routes;

/* Does this host have an address in a network that it advertises? */
enum own_link { LINK_NEVER, LINK_UP, LINK_LOST };
#define OWN_OFFER_LINK_LOST "this host has lost its link or its address there"

struct own_offer {
	uint8_t link[ADVERTISED_MAX]; /* enum own_link */
	uint8_t *b; /* malloc'ed */
	size_t len; /* 0: it offers nothing */
	uint8_t digest[OFFER_DIGEST_LEN]; /* zeros then */
	bool warned; /* that forwarding is off */
};

void own_offer_free(struct own_offer *o);
/* Write the offer again, and announce it if it has changed. */
void own_offer_update(struct routes *routes);
/* The name of the sysctl that a router needs, if it is off; else NULL. */
const char *own_offer_missing_sysctl(const struct routes *routes);
void own_offer_recv_request(struct routes *routes, const struct ipport *from,
    const struct offer_message *request);

#endif
