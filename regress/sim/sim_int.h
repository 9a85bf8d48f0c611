#ifndef REGRESS_SIM_INT_H
#define REGRESS_SIM_INT_H

#include "wesher/gossip/join/join.h"
#include "regress/sim/queue.h"
#include "regress/sim/sim.h"

/* What the parts of the simulator share: sim.c (members and time), net.c (the
 * network), warm.c (a settled mesh), words.c (status). */
#define SIM_GROUPS 8
#define SIM_PORT   7946
/* The first byte of addresses. A host that moves gets the next one. */
#define SIM_NET	    10
#define SIM_NET_END 60

struct cluster {
	unsigned
	    admin_keys; /* how often the administrator's key was replaced */
	unsigned
	    signer; /* the added key that gives the commands; 0: the owner */
	bool lean; /* see hosts.h */
	bool keeps_rules; /* see hosts_config */
	int64_t now;
	int64_t skipped; /* by hosts_skip() */
	unsigned n;
	struct cluster_config cfg;
	struct network net;
	struct node *node;
	struct queue q;
	uint64_t seed; /* of all members' random sequences; constant */
	uint64_t chance; /* state of the experiment's random sequence */
	uint64_t net_chance; /* state of the network's */
	uint64_t digest, steps;
	/* for each group, a bit for each group that it cannot reach */
	uint8_t cut[SIM_GROUPS];
	bool warm; /* warm.c runs: streams are not sent */
	uint32_t warm_id; /* the join that warm.c answers */
	unsigned hint; /* the member that was not done when last asked */
	unsigned dark_hint; /* the same for tunnels */
	struct hosts *hosts; /* NULL: members have no daemon */
	struct sim_underlay *underlay; /* NULL: no routers */
	FILE *trace; /* of its packets, or NULL */
};

/* splitmix64: the next of a sequence. */
static inline uint64_t
sim_next(uint64_t *state)
{
	uint64_t z = *state += 0x9e3779b97f4a7c15u;

	z = (z ^ z >> 30) * 0xbf58476d1ce4e5b9u;
	z = (z ^ z >> 27) * 0x94d049bb133111ebu;
	return z ^ z >> 31;
}

static inline void
sim_digest(struct cluster *c, uint64_t x)
{
	c->digest = (c->digest ^ x) * 0x100000001b3u;
	c->digest ^= c->digest >> 29;
}

/* Is it a daemon, running or not? */
static inline bool
node_is_host(const struct node *n)
{
	return n->host != NULL && !n->is_go;
}

/* Write the metadata that a member announces. Returns its length. */
size_t sim_meta(const struct cluster *c, const struct node *n, uint8_t *buf);
/* The same for a Go member among daemons. */
size_t host_go_meta(const struct node *n, uint8_t *buf);
/* Make members, none of which runs. */
struct cluster *cluster_bare(unsigned n, const struct cluster_config *cfg);
/* Set the member's timer again, because its deadline may have changed. */
void sim_rearm(struct node *n);

/* clocks.c: how long the member has been running at its first start, in us. */
int64_t member_uptime(const struct node *n);
/* The true time, in seconds since 1970. */
int64_t cluster_wall(const struct cluster *c);

/* net.c: the core's callbacks. */
void
node_send(void *arg, const struct ipport *to, const uint8_t *plain, size_t len);
void node_stream(void *arg, uint32_t id, enum swim_stream_kind kind,
    const struct ipport *to, const uint8_t *msg, size_t len);
bool net_is_cut(const struct cluster *c, const struct node *from,
    const struct node *to);
/* The latency between two places: hosts, and above them routers. */
int64_t net_latency(struct cluster *c, unsigned a, unsigned b);
bool
net_loses(struct cluster *c, const struct node *from, const struct node *to);
/* Tell the member that its stream has failed, after this time. */
void net_fail_in(struct cluster *c, struct node *n, uint32_t id, int64_t us);
/* Handle a parcel that has arrived, and free it. */
void net_arrive(struct cluster *c, uint32_t what);
/* Handle in order what waited while n was paused. */
void net_release(struct cluster *c, struct node *n);
/* Drop it, because n does not run any more. */
void net_discard(struct cluster *c, struct node *n);

/* underlay.c: with routers these take the place of the network above. */
void underlay_gossip(struct node *n, const struct ipport *to,
    const uint8_t *plain, size_t len);
/* The same from another port. */
void underlay_call(struct node *n, const struct ipport *to,
    const uint8_t *plain, size_t len);
/* The relay process of n gets a request. */
struct relay_request;
void relay_set(struct node *n, const struct relay_request *req);
/* An answered connection of n waits for its next stream. */
void underlay_keep_spare(struct node *n, const struct ipport *from,
    const struct ipport *to);
/* With msg NULL, the connection only becomes a spare. */
void underlay_stream(struct node *n, uint32_t id, const struct ipport *to,
    const uint8_t *msg, size_t len);
/* The latency of a stream between two hosts. */
int64_t underlay_latency(struct cluster *c, unsigned i, unsigned j);
/* A program sends to a closed port at this overlay address. */
void underlay_trigger(struct node *n, const struct ipaddr *overlay);
/* A parcel is due. False: it was dropped, or handled and freed. */
bool underlay_arrive(struct cluster *c, uint32_t what);
void underlay_free(struct cluster *c);
/* tunnels.c: the time of the next timer, and run it. */
int64_t tunnels_next(const struct cluster *c);
void tunnels_tick(struct cluster *c);

/* warm.c: all members learn of each other, as in a settled mesh. */
void warm_up(struct cluster *c);

#endif
