#ifndef REGRESS_SIM_H
#define REGRESS_SIM_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "wesher/gossip/swim/swim_int.h"

/*
 * The simulator: thousands of members in one process, each the production core
 * with its codecs. They share a virtual clock (us) and a network with latency,
 * loss, duplication, reordering, partitions and an MTU. All chance comes from
 * one seed: a run with the same seed is the same to the last byte. Members are
 * numbered from 0. A wrong number or a lack of memory ends the program with a
 * message.
 *
 * A daemon, or a member with `has_uptimes`, begins with an uptime of between a second and a year,
 * by which its first restart raises its incarnation. A daemon's monotonic clock includes it, too.
 *
 * Not modelled: sealing (its 29 bytes are counted), load of links and
 * processors (a packet is handled when it arrives), limits of socket buffers,
 * and TCP beyond its round trips and retransmissions.
 */

struct cluster;
struct host;
struct seeds;

enum latency_kind {
	LATENCY_UNIFORM, /* lo .. hi */
	LATENCY_ENDS, /* the sum of both ends: lo for a host, hi for a router */
	LATENCY_LOGNORMAL /* median and sigma, cut to lo .. hi */
};

/* Each pair of members has its own latency, drawn once. Jitter is added. */
struct network {
	enum latency_kind kind;
	int64_t lo, hi, median; /* us, one way */
	double sigma; /* of the logarithm */
	double jitter; /* up to this share of the latency is added */
	double drop, duplicate; /* of packets: 0 .. 1 */
	double reorder; /* this share is late by up to four latencies */
	size_t mtu; /* longer IP packets are lost */
	double rate; /* bytes a second of a stream, 0: no limit */
};
extern const struct network network_lan, network_wan;
extern const struct network network_even; /* 40 ms between any two places */

struct cluster_config {
	const struct swim_profile *profile; /* kept, not copied */
	const struct network *network; /* NULL: WAN or LAN as in the profile */
	uint64_t seed;
	/* length of random metadata, 1 .. 512; 0: real metadata */
	size_t metalen;
	bool warm; /* all members know and have heard each other */
	/* but the last so many know nobody, and are not known */
	unsigned strangers;
	/* Incarnations are times, as those of daemons, instead of small numbers. */
	bool has_uptimes;
	/* The first `go_members` look like Go members: their metadata has no
	 * extension, so the rules for such members apply to them, and every
	 * start has incarnation 1. They forget the dead after the profile's
	 * gossip_to_dead as Go members do (a minute in WAN). Otherwise they run
	 * the production core: it waits for refutations, sends nacks early and
	 * does not deadlock, and its first alive has its metadata. */
	unsigned go_members;
	/* Hooks; NULL: none. They may look and must not call the simulator,
	 * except that packet() may send for a member that the test plays. */
	void (*event)(struct cluster *c, unsigned i,
	    const struct swim_event *ev);
	void (*packet)(struct cluster *c, unsigned from, unsigned to,
	    const uint8_t *plain, size_t len); /* sent, even if it is lost */
	void (*arrive)(struct cluster *c, unsigned from, unsigned to,
	    const uint8_t *plain, size_t len); /* handled */
	void (*stream)(struct cluster *c, unsigned from, unsigned to,
	    const uint8_t *msg, size_t len); /* opened, even if it fails */
	void (*step)(struct cluster *c); /* after each event */
	/* The push/pull answer of a member that the test plays and does not
	 * start: its length, or 0 to refuse the connection. */
	size_t (*answer)(struct cluster *c, unsigned i, const uint8_t **msg);
	void *arg; /* for the hooks: cluster_arg() */
};

enum traffic_kind {
	TRAFFIC_PROBE,
	TRAFFIC_DIGEST,
	TRAFFIC_PATH,
	TRAFFIC_KEEPALIVE,
	TRAFFIC_HANDSHAKE,
	TRAFFIC_OTHER,
	TRAFFIC_KINDS
};

/* As in wesher/gossip/net/spare.c. */
struct spare_connection {
	struct ipport from, to;
	unsigned life; /* of the node */
	int64_t until;
};

struct node {
	struct cluster *c;
	unsigned i;
	struct swim *s; /* NULL: it does not run */
	struct host *host; /* a daemon or a Go member among daemons (hosts.h) */
	uint64_t seed; /* the state of its random sequence */
	uint32_t incarnation; /* of the next start */
	/* starts so far; answers to an earlier one are dropped */
	unsigned life;
	bool paused, is_go;
	int64_t held_until;
	struct spare_connection spare[4];
	uint8_t group; /* its partition */
	double drop_in, drop_out;
	struct seeds *join; /* while it tries saved members */
	uint32_t first, last; /* parcels that wait while it is paused */
	char name[64];
	struct ipport addr;
	bool leave_done;
	/* the result of its last join; why is NULL */
	struct swim_join_result joined;
	unsigned joins, failed, left, suspected, refuted; /* events counted */
	/* sent; bytes of IP packets */
	uint64_t packets, bytes, streams, stream_bytes;
	uint64_t stream_bytes_in;
	uint64_t saved_bytes; /* of all its state files */
	unsigned saves; /* including the skipped ones */
	unsigned readings; /* of the counters of all its peers */
	bool skips_saves; /* it is never started again */
	uint64_t sent; /* with routers: all packets, WireGuard's too */
	/* With routers: the bytes of the IPv4 packets that it sent and received. */
	uint64_t traffic[TRAFFIC_KINDS];
};

/* Start n members that know nobody, or everybody (cfg->warm). */
struct cluster *cluster_new(unsigned n, const struct cluster_config *cfg);
/* WAN members that all know each other, with metadata of one byte. */
struct cluster *cluster_settled(unsigned n, uint64_t seed);
void cluster_free(struct cluster *c);

int64_t cluster_now(const struct cluster *c); /* us */
unsigned cluster_size(const struct cluster *c);
void *cluster_arg(const struct cluster *c);
struct node *cluster_node(struct cluster *c, unsigned i);
/* The member at this address, or -1. */
int cluster_at(const struct cluster *c, const struct ipport *a);
/* The member that a table's entry stands for, by its address. */
int cluster_of(const struct cluster *c, const struct member *m);
/* Chance for experiments: 32 bits, or one of 0 .. n-1. */
uint32_t cluster_random(struct cluster *c);
unsigned cluster_random_of(struct cluster *c, unsigned n);
/* A digest of all events and packets so far: equal for equal runs. */
uint64_t cluster_digest(const struct cluster *c);
/* The number of events handled so far. */
uint64_t cluster_steps(const struct cluster *c);

/* The network. */
void set_drop(struct cluster *c, double drop);
void set_drop_in(struct cluster *c, unsigned i, double drop);
void set_drop_out(struct cluster *c, unsigned i, double drop);
void set_duplicate(struct cluster *c, double share);
void set_reorder(struct cluster *c, double share);
void set_mtu(struct cluster *c, size_t mtu);
/* Put members first .. last-1 into group 0..7. Groups cannot reach each other.
 * At first all members are in group 0. */
void
set_partition(struct cluster *c, unsigned first, unsigned last, unsigned group);
/* Cut or restore the way from one group to another, in this direction only. */
void set_one_way(struct cluster *c, unsigned from, unsigned to, bool cut);
/* Put all members into group 0 and undo set_one_way(). */
void heal(struct cluster *c);

/*
 * Members. A paused member (SIGSTOP) runs no timer and sends nothing; its
 * packets and streams wait. wake_member() handles them in order, then its
 * timers, whose clock went on.
 */
void pause_member(struct cluster *c, unsigned i);
void wake_member(struct cluster *c, unsigned i);
/*
 * Hold what the member sends and receives for this time, while its timers run.
 * Then all of it goes on in order.
 */
void hold_member(struct cluster *c, unsigned i, int64_t us);
/* kill -9: what it sent still arrives, and connections to it are refused. */
void crash_member(struct cluster *c, unsigned i);
/* Start a member (again) with an empty table and a higher incarnation; Go
 * members always start with 1. */
void start_member(struct cluster *c, unsigned i);
/* crash_member and start_member at once. */
void restart_member(struct cluster *c, unsigned i);
/* The member announces that it leaves; then node.leave_done is set. */
void leave(struct cluster *c, unsigned i);
/* i asks j once, as --join does. node.joined has the result. */
void join(struct cluster *c, unsigned i, unsigned j);
/* i tries these members as a daemon tries those of its state file: several at a
 * time, until one answers (wesher/gossip/join/seeds.c). */
void join_saved(struct cluster *c, unsigned i, const unsigned *who, unsigned n);

/* Let time pass. */
void run_for(struct cluster *c, int64_t us);
/* Let time pass until done() holds, which is called every `step` us. Returns
 * the time that it took, or -1 after max. */
int64_t run_until(struct cluster *c, int64_t step, int64_t max,
    bool (*done)(struct cluster *c, void *arg), void *arg);

/* The state of j in i's table: an enum member_state, or -1 (unknown). */
int member_status(struct cluster *c, unsigned i, unsigned j);
/* The number of running members other than j that have j in this state. */
unsigned status_count(struct cluster *c, unsigned j, int state);
/* Does every running member hold exactly the running ones alive? */
bool is_fullmesh(struct cluster *c);
/* The pairs of running members (i, j) where i does not hold j alive. */
uint64_t missing(struct cluster *c);
/* These return the virtual time that it took (to SIM_STEP), or -1 after max. */
#define SIM_STEP (SEC / 20)
int64_t wait_fullmesh(struct cluster *c, int64_t max);
int64_t
wait_status(struct cluster *c, unsigned i, unsigned j, int state, int64_t max);
int64_t
wait_status_everywhere(struct cluster *c, unsigned j, int state, int64_t max);

/*
 * What the programs share: PROGRAM [-v] [-s SEED] [short|full|long]. The seed is
 * printed on standard error.
 */
enum sim_length { SIM_SHORT, SIM_FULL, SIM_LONG };
#define SIM_DEFAULT_SEED 5

struct sim_options {
	uint64_t seed;
	enum sim_length length;
	unsigned verbose; /* the number of -v; few programs use it */
};
void sim_options(int argc, char **argv, struct sim_options *o);
/* The number in this environment variable, or `otherwise` if it is not set. */
unsigned sim_env_number(const char *name, unsigned otherwise);
/*
 * Print one row of the table: EXPERIMENT, PARAMETERS, REFERENCE, RESULT,
 * TARGET, separated by tabs, and yes, no or - (no target). The strings may come
 * from sim_fmt().
 */
void sim_row(const char *experiment, const char *parameters,
    const char *reference, const char *ours, const char *mark, int reached);
#define SIM_TOLD (-1)
/* A formatted string in one of 16 rotating buffers. */
const char *sim_fmt(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
double sim_cpu(void); /* processor time of this process, seconds */
size_t sim_rss(void); /* the peak of its memory, bytes */
/* Has this machine the memory for n members that all know each other? */
bool sim_fits(unsigned n);
/* End the program with a message unless x holds. */
#define sim_assert(x) ((x) ? (void)0 : sim_fail(__FILE__, __LINE__, #x))
_Noreturn void sim_fail(const char *file, int line, const char *what);

#endif
