#ifndef WESHER_ROUTES_ROUTES_H
#define WESHER_ROUTES_ROUTES_H

#include "common/bucket.h"
#include "wesher/routes/choice.h"
#include "wesher/routes/devices.h"
#include "wesher/routes/gateway.h"
#include "wesher/routes/own_offer.h"
#include "wesher/routes/routers.h"
#include "wesher/routes/standby.h"
#include "wesher/routes/unreachable.h"
#include "wesher/rules/ruleset.h"

/* Which destinations lead where. */
struct routes {
	struct self *self;
	const struct conf *conf;
	struct state *state;
	struct addrs *addrs;
	struct trust *trust;
	const struct ruleset *ruleset;

	struct own_offer own;
	struct routers routers;
	struct choice choice;
	struct standby standby;
	struct devices devices;
	struct gateway gateway;
	/* An address that gets its first tunnel is saved at once. */
	struct bucket prompt_saves;

	/* When routes and devices are next derived from the offers; or NEVER. */
	int64_t update_at;
	int64_t updated_at;
	unsigned records_seen; /* the count of changes in trust/ */
};

void routes_init(
    struct routes *routes, struct addrs *addrs, struct ruleset *ruleset);
void routes_free(struct routes *routes);
/* The mesh has started, and wesher-priv takes requests. */
void routes_start(struct routes *routes);
/* Derive routes and devices from the offers. */
void routes_update(struct routes *routes);
/* The same at that time, or earlier. */
void routes_update_at(struct routes *routes, int64_t at);
/* The same as soon as possible. */
void routes_changed(struct routes *routes);
void routes_members_changed(struct routes *routes);
/* Returns true if it answers a request of routes/. */
bool routes_result(struct routes *routes, const struct priv_result *r);
void routes_stat(struct routes *routes, const struct priv_stat *s);
void routes_tick(struct routes *routes, int64_t now);
int64_t routes_deadline(const struct routes *routes);

#endif
