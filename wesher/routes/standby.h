#ifndef WESHER_ROUTES_STANDBY_H
#define WESHER_ROUTES_STANDBY_H

#include <stdbool.h>
#include <stdint.h>

/* Whether the tunnel to a router answers. Only prefixes with several routers need that. */
struct routes;

struct router_health {
	bool is_watched; /* it carries a prefix that has a standby */
	bool is_standby;
	bool is_greeted; /* it had its first probe */
	bool echoes; /* its wesher has answered a probe through the tunnel */
	bool is_probed; /* since the last reading of its counters */
	uint64_t rx;
	unsigned unanswered, answered; /* probes in a row */
};

struct standby {
	int64_t round_at; /* NEVER: no prefix has a standby */
	bool is_reading; /* the counters were requested */
};

/* Has the router's tunnel failed? */
bool standby_is_silent(const struct router_health *h);
/* Has a standby answered for long enough while the router did not? */
bool standby_is_proven(const struct router_health *h);

/* Begin or end the rounds, after choice_update() has marked the routers. */
void standby_update(struct routes *routes);
void standby_round(struct routes *routes);
/* wesher-priv has sent all counters. */
void standby_counters_read(struct routes *routes);

#endif
