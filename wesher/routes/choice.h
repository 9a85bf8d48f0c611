#ifndef WESHER_ROUTES_CHOICE_H
#define WESHER_ROUTES_CHOICE_H

#include <sys/tree.h>

#include "wesher/routes/request.h"

/* Which member routes each prefix that this host accepts: wesher-protocol(7), OFFERS. */
struct routes;
struct router;

#define ROUTE_DOWN "its router has failed or left, or does not answer"

struct route {
	RB_ENTRY(route) entry;
	struct ipnet net;
	struct router *router; /* NULL: it has none */
	const struct range *range; /* that allows that router, or the next */
	uint8_t key[WG_KEY_LEN]; /* as last requested; zeros: none */
	bool
	    is_adopted; /* key is from an earlier run, and its offer is not known yet */
	struct route_request request;
	bool is_reported; /* the log has its present router */
	bool is_down; /* that router is gone, and no other takes over */
	bool
	    overlaps; /* with a prefix of a different router, which came first */

	/* These are of the last update. */
	unsigned noffers;
	struct router *holder; /* it offers the prefix, and has that key */
	struct router *next; /* the best of the others */
};

struct choice {
	RB_HEAD(route_tree, route) tree;
	size_t n, nadopted;
	uint64_t changes; /* from one router to a different one */
};

void choice_free(struct choice *c);
/* The first route and the next one, by address; or NULL. */
struct route *choice_first(struct choice *c);
struct route *choice_next(struct route *rt);

/* The prefixes that this host takes of an offered network. Returns their number. */
size_t choice_accepts(const struct ranges *r, const struct ipnet *offered,
    const char *name, struct ipnet out[RANGES_MAX]);

/* Do the signed access rules let it route the prefix? */
bool choice_rules_allow(const struct routes *routes, const struct router *r,
    const struct ipnet *net);

/* wesher-priv has found this prefix at a tunnel of an earlier run. */
void choice_adopt(struct routes *routes, const struct priv_route *kept);
void choice_router_gone(struct routes *routes, const struct router *r);
void choice_update(struct routes *routes);
void choice_result(struct routes *routes, const struct priv_result *r);

#endif
