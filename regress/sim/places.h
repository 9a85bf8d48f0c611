#ifndef REGRESS_SIM_PLACES_H
#define REGRESS_SIM_PLACES_H

#include "regress/sim/hosts.h"

/* Where the hosts of the experiments with routers are. */
enum place {
	AT_PUBLIC,
	AT_FORWARD,
	AT_FULL_CONE,
	AT_FIREWALL,
	AT_RESTRICTED,
	AT_OPEN_INPUT,
	AT_CGNAT, /* two port-restricted routers in a row */
	AT_SYMMETRIC,
	PLACES
};
extern const char *const place_names[PLACES];

/* Put host i behind a new router, or routers. Returns the inner one, or
 * INTERNET. */
int place_host(struct cluster *c, unsigned i, enum place where);
/* Can two hosts behind different routers have a direct tunnel? */
bool places_meet(enum place a, enum place b);

#endif
