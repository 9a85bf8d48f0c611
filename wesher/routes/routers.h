#ifndef WESHER_ROUTES_ROUTERS_H
#define WESHER_ROUTES_ROUTERS_H

#include <sys/queue.h>

#include "wesher/peers/peers.h"
#include "wesher/proto/offer.h"
#include "wesher/routes/standby.h"

/* The members that have an offer, and how their offers are fetched. */
struct routes;
struct swim_event;

struct router {
	TAILQ_ENTRY(router) entry;
	const struct member *member;
	/* The former offer applies until the one of the metadata is complete. */
	struct offer offer;
	size_t offer_len; /* 0: there is none yet */
	uint8_t digest[OFFER_DIGEST_LEN];
	struct fetch {
		uint8_t *b; /* malloc'ed, or NULL */
		size_t have, total;
		int64_t since, ask_at; /* ask_at NEVER: the offer is complete */
	} fetch;
	struct peers_tunnel tunnel; /* as of the last update */
	bool is_renewed; /* wesher-priv has made its tunnel anew since then */
	struct router_health health;
};

struct routers {
	TAILQ_HEAD(, router) all; /* the oldest first */
	size_t bytes; /* of all offers and their parts */
	int64_t fetch_at;
};

void routers_free(struct routers *rs);
struct router *
routers_find(const struct routes *routes, const struct member *mb);
void routers_member_event(struct routes *routes, const struct swim_event *ev);
/* The member of that name has gained or lost its tunnel. */
void routers_tunnel_changed(struct routes *routes, const char *name);
/* Send the requests that are due. */
void routers_fetch(struct routes *routes);
void routers_recv_reply(struct routes *routes, const struct ipport *from,
    const struct offer_message *m);

#endif
