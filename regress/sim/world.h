#ifndef REGRESS_SIM_WORLD_H
#define REGRESS_SIM_WORLD_H

#include "regress/sim/hosts.h"

/*
 * A generated network with a mesh in it. world.c makes it from a seed,
 * world_events.c changes it, world_print.c describes it, and world_model.c says
 * which tunnels it allows.
 */
#define WORLD_HOSTS 9
#define WORLD_LANS  (2 * WORLD_HOSTS + 2)
#define WORLD_FLOWS 4

enum role {
	ROLE_SERVER, /* others can reach it, and join it */
	ROLE_DESKTOP,
	ROLE_LAPTOP /* moves and sleeps */
};

struct world_host {
	enum role role;
	int joins; /* a server, or NOBODY */
	bool by_name; /* a --join is the server's name, which follows it */
	struct ipaddr by_addr; /* a --join is this address; len 0: none is */
	bool relays, advertises;
	bool dynamic; /* its outer address may change, and so has a name */
	bool moved; /* that has happened */
	bool away; /* it does not run, or sleeps */
};

/* A program that sends a packet at each step of time. */
struct flow {
	unsigned from, to;
	bool answered;
};

struct world {
	struct cluster *c;
	unsigned n;
	struct world_host host[WORLD_HOSTS];
	int lan[WORLD_LANS]; /* routers that further hosts may use */
	unsigned nlans;
	struct flow flow[WORLD_FLOWS];
	unsigned nflows;
	/* A host that an event has taken away, and when it returns. */
	int absent;
	int64_t back_at;
};

/* Make the cluster, whose hosts do not run yet, with cfg's seed and hooks. */
void world_generate(struct world *w, const struct hosts_config *cfg);
bool world_chance(struct world *w, unsigned percent);
/* Apply a random event, and return what it was. */
const char *world_event(struct world *w);
/* The absent host returns. */
void world_return(struct world *w);
void world_print(const struct world *w, FILE *to);

/* What the model asks of a mesh. */
struct demand {
	/* The worst path that each pair may have; WAY_NONE: nothing is asked. */
	enum way best[WORLD_HOSTS][WORLD_HOSTS];
	/* The same without the paths whose first try may fail. */
	enum way soon[WORLD_HOSTS][WORLD_HOSTS];
	/* Hosts with one number can gossip, perhaps through others. */
	unsigned part[WORLD_HOSTS];
};
void world_demand(const struct world *w, struct demand *d);
/* Do UDP or TCP packets that host a sends first arrive at wesher on host b? */
bool world_passes(
    const struct world *w, unsigned a, unsigned b, enum family f, bool tcp);
/* The link of host b whose LAN host a is in or behind, or -1. */
int world_near(
    const struct world *w, unsigned a, unsigned b, enum family f, bool tcp);

#endif
