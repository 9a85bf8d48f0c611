/*
 * What one fault costs. Each situation is played without a fault, and then once for each packet
 * on each host's link, with one fault at that packet. The cost is the further time without a
 * tunnel, and until all tunnels have their best path. The short run takes a sample of the packets.
 *
 *	SITUATION=GLOB FAULT=GLOB one_fault	only those
 *	PING=MS one_fault	only this interval of the laptop's pings; 0: no traffic
 *	SEEDS=N one_fault -s SEED	all packets, with so many seeds from that one on
 *	COSTS=1 one_fault	print each costly play, with the variables that repeat it
 *	PACKET=N one_fault -v	the logs of one play; with -vv also its packets
 */
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/wait.h>

#include <fnmatch.h>
#include <stdlib.h>
#include <unistd.h>

#include "regress/sim/situation.h"
#include "regress/sim/underlay.h"

#define MS (SEC / 1000)
/* A play ends when the best paths have lasted this long. */
#define STEADY	 (12 * SEC)
#define PLAY_MAX (320 * SEC)
/* Packets get a fault until this long after the best paths, but not after FAULTS_MAX. */
#define FAULTS_TAIL (1 * SEC)
#define FAULTS_MAX  (15 * SEC)
#define LATE_BY	    (300 * MS)
#define BURST	    (200 * MS)
#define STALL	    (1500 * MS)
#define SAMPLE	    9 /* The short run takes one of so many packets. */
#define SEEDS	    4

enum fault {
	NO_FAULT,
	LOST,
	LATE,
	LINK_DROPS,
	LINK_STALLS,
	DAEMON_STALLS,
	RESTART,
	FAULTS
};
enum cost { NO_TUNNEL, BEST_LATE, BEST_VERY_LATE, SHOWN_AS_DIRECT, COSTS };

static const struct {
	const char *name, *text;
} faults[FAULTS] = {
    [LOST] = {"lost", "a packet is lost"},
    [LATE] = {"late", "a packet is 300 ms late"},
    [LINK_DROPS] = {"burst", "a link loses all for 200 ms"},
    [LINK_STALLS] = {"freeze", "a link stalls for 1.5 s"},
    [DAEMON_STALLS] = {"stall", "a daemon stalls for 1.5 s"},
    [RESTART] = {"restart", "a daemon restarts"},
};

static const struct {
	int64_t limit;
	const char *text;
} costs[COSTS] = {
    [NO_TUNNEL] = {3 * SEC, "no tunnel for over 3 s"},
    [BEST_LATE] = {10 * SEC, "best path over 10 s late"},
    [BEST_VERY_LATE] = {300 * SEC, "best path over 300 s late"},
    [SHOWN_AS_DIRECT] = {3 * SEC, "relayed, but shown as direct for over 3 s"},
};

/* At most `allowed` of `plays` plays may have that cost. */
static const struct target {
	enum fault fault;
	enum cost cost;
	unsigned allowed, plays;
} targets[] = {
    {LOST, NO_TUNNEL, 3, 6396},
    {LOST, BEST_LATE, 12, 6396},
    {LOST, BEST_VERY_LATE, 0, 1},
    /* After a move, a program's packet to the old endpoint can spoil an open router. */
    {LATE, BEST_LATE, 1, 1584},
    {LINK_DROPS, NO_TUNNEL, 50, 6287},
    {LINK_DROPS, BEST_LATE, 200, 6287},
    {LINK_STALLS, NO_TUNNEL, 90, 2809},
    {LINK_STALLS, BEST_VERY_LATE, 0, 1},
    {DAEMON_STALLS, BEST_VERY_LATE, 0, 1},
    {RESTART, BEST_VERY_LATE, 0, 1},
    {RESTART, SHOWN_AS_DIRECT, 0, 1},
};

struct run {
	struct play play;
	enum fault fault;
	unsigned faulty_packet; /* counts from 1; 0: none */
	unsigned packets; /* so far */
	unsigned packets_to_try;
	int victim; /* the host at whose link that packet was, or NOBODY */
	int64_t fault_ends_at;
	char packet_text[128];
};

struct totals {
	unsigned plays, costly[COSTS];
	int64_t worst[COSTS];
};

static double
seconds(int64_t us)
{
	return (double)us / SEC;
}

static void
begin_fault(struct run *r, unsigned i, const struct parcel *p, bool arrives)
{
	const int64_t now = cluster_now(r->play.c);

	r->victim = (int)i;
	r->fault_ends_at = now + (r->fault == LINK_DROPS ? BURST : STALL);
	snprintf(r->packet_text, sizeof(r->packet_text), "%s %s host%u at %.3f",
	    packet_name(r->play.c, p), arrives ? "to" : "from", i,
	    seconds(now));
	if (r->play.verbose > 0)
		printf("%9.3f *** %s: %s\n", seconds(now),
		    faults[r->fault].text, r->packet_text);
}

static int64_t
meddle(struct cluster *c, unsigned i, const struct parcel *p, bool arrives)
{
	struct run *r = ((struct play *)cluster_arg(c))->arg;
	int64_t left;

	/* What passes the server's link also passes one of the others. */
	if (r->fault <= LINK_DROPS && i == SERVER)
		return 0;
	if (++r->packets == r->faulty_packet) {
		begin_fault(r, i, p, arrives);
		if (r->fault == LOST || r->fault == LATE)
			return r->fault == LOST ? MEDDLE_DROP : LATE_BY;
	}
	left = r->victim == (int)i ? r->fault_ends_at - cluster_now(c) : 0;
	if (r->fault == LINK_DROPS && left > 0)
		return MEDDLE_DROP;
	return r->fault == LINK_STALLS ? MAX(left, 0) : 0;
}

/* A daemon cannot be stopped in the middle of a call, so its fault waits for the next ms. */
static void
advance_with_daemon_fault(struct play *p, int64_t until)
{
	struct run *r = p->arg;

	while (r->packets < r->faulty_packet && cluster_now(p->c) < until) {
		run_for(p->c, MS);
		if (r->victim != NOBODY && r->fault == RESTART)
			restart_member(p->c, (unsigned)r->victim);
		else if (r->victim != NOBODY)
			pause_member(p->c, (unsigned)r->victim);
	}
	run_for(p->c, until - cluster_now(p->c));
	if (r->victim != NOBODY && until >= r->fault_ends_at)
		wake_member(p->c, (unsigned)r->victim);
}

static void
begin(struct run *r)
{
	r->victim = NOBODY;
	r->play.arg = r;
	r->play.network = &network_even;
	r->play.meddle = meddle;
	if (r->fault >= DAEMON_STALLS)
		r->play.advance = advance_with_daemon_fault;
	play_begin(&r->play);
}

static void
play_to_end(struct run *r)
{
	struct play *p = &r->play;
	int64_t age;

	do {
		age = play_step(p);
		if (age <= MIN(p->best_at + FAULTS_TAIL, FAULTS_MAX))
			r->packets_to_try = r->packets;
	} while (age < MIN(p->best_at + STEADY, PLAY_MAX));
}

/* A child plays, so that the mesh is built only once. */
static struct run
play_in_child(struct run *r, unsigned faulty_packet)
{
	static struct run *result;
	int status;
	pid_t pid;

	if (result == NULL)
		result = mmap(NULL, sizeof(*result), PROT_READ | PROT_WRITE,
		    MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	sim_assert(result != MAP_FAILED && (pid = fork()) != -1);
	if (pid == 0) {
		r->faulty_packet = faulty_packet;
		play_to_end(r);
		*result = *r;
		_exit(0);
	}
	sim_assert(waitpid(pid, &status, 0) == pid && status == 0);
	return *result;
}

/* The duration of a stall itself is no cost. */
static void
count_costs(const struct run *r, const struct play *clean, struct totals *t)
{
	const struct play *p = &r->play;
	const int64_t own =
	    r->fault == LINK_STALLS || r->fault == DAEMON_STALLS ? STALL : 0;
	const int64_t late = p->best_at - clean->best_at - own;
	const int64_t cost[COSTS] = {
	    [NO_TUNNEL] = p->without_tunnel - clean->without_tunnel - own,
	    [BEST_LATE] = late,
	    [BEST_VERY_LATE] = late,
	    [SHOWN_AS_DIRECT] = p->shown_as_direct};
	bool is_costly = false;
	unsigned k;

	t->plays++;
	for (k = 0; k < COSTS; k++) {
		t->costly[k] += cost[k] > costs[k].limit;
		t->worst[k] = MAX(t->worst[k], cost[k]);
		is_costly |= cost[k] > costs[k].limit;
	}
	if (is_costly && getenv("COSTS") != NULL)
		fprintf(stderr,
		    "# SITUATION=%s PING=%lld FAULT=%s PACKET=%u one_fault -s "
		    "%llu\t%s\tno tunnel %.1f, late %.1f, as direct %.1f\n",
		    p->situation->name, (long long)(p->ping_interval / MS),
		    faults[r->fault].name, r->faulty_packet,
		    (unsigned long long)p->seed, r->packet_text,
		    seconds(cost[NO_TUNNEL]), seconds(late),
		    seconds(p->shown_as_direct));
}

static void
sweep_packets(struct run plan, unsigned stride, struct totals *t)
{
	struct run clean, r;
	unsigned packet;

	begin(&plan);
	clean = play_in_child(&plan, 0);
	sim_assert(clean.play.best_at + STEADY < PLAY_MAX);
	for (packet = 1 + plan.play.seed % stride;
	     packet <= clean.packets_to_try; packet += stride) {
		r = play_in_child(&plan, packet);
		count_costs(&r, &clean.play, t);
	}
	cluster_free(plan.play.c);
}

static void
show_play(struct run plan)
{
	plan.faulty_packet = sim_env_number("PACKET", 0);
	begin(&plan);
	play_to_end(&plan);
	printf("*** no tunnel for %.2f s, best paths after %.2f s\n",
	    seconds(plan.play.without_tunnel), seconds(plan.play.best_at));
	cluster_free(plan.play.c);
	exit(0);
}

static bool
is_chosen(const char *variable, const char *name)
{
	const char *glob = getenv(variable);

	return glob == NULL || fnmatch(glob, name, 0) == 0;
}

/* Lost packets are tried with each amount of traffic, the other faults with one. */
static void
sweep_situations(struct run plan, unsigned stride, struct totals *t)
{
	static const unsigned ping_ms[] = {1000, 0, 100};
	const unsigned n = plan.fault == LOST && getenv("PING") == NULL ? 3 : 1;
	const struct situation *s;
	unsigned k;

	for (s = situations; s->name != NULL; s++)
		for (k = 0; k < n && is_chosen("SITUATION", s->name); k++) {
			plan.play.situation = s;
			plan.play.ping_interval =
			    sim_env_number("PING", ping_ms[k]) * MS;
			if (plan.play.verbose > 0)
				show_play(plan);
			sweep_packets(plan, stride, t);
		}
}

static const struct target *
find_target(enum fault fault, enum cost cost)
{
	size_t i;

	for (i = 0; i < sizeof(targets) / sizeof(targets[0]); i++)
		if (targets[i].fault == fault && targets[i].cost == cost)
			return &targets[i];
	return NULL;
}

static void
report(enum fault fault, enum cost cost, const struct totals *t)
{
	const struct target *aim = find_target(fault, cost);
	const char *what =
	    sim_fmt("%s: %s", faults[fault].text, costs[cost].text);
	const char *result = sim_fmt("%u of %u plays; at worst %.1f s",
	    t->costly[cost], t->plays, seconds(t->worst[cost]));
	unsigned allowed;

	if (aim == NULL) {
		if (t->costly[cost] > 0)
			sim_row("one_fault", what, "-", result, "-", SIM_TOLD);
		return;
	}
	allowed = howmany(aim->allowed * t->plays, aim->plays);
	sim_row("one_fault", what, "-", result, sim_fmt("at most %u", allowed),
	    t->costly[cost] <= allowed);
}

int
main(int argc, char **argv)
{
	struct sim_options o;
	struct totals t;
	struct run plan = {.fault = NO_FAULT};
	unsigned seeds, stride, k;

	sim_options(argc, argv, &o);
	seeds = sim_env_number("SEEDS", SEEDS);
	stride = o.length == SIM_SHORT && getenv("SEEDS") == NULL ? SAMPLE : 1;
	plan.play.verbose = o.verbose;
	for (plan.fault = LOST; plan.fault < FAULTS; plan.fault++) {
		if (!is_chosen("FAULT", faults[plan.fault].name))
			continue;
		t = (struct totals){.plays = 0};
		for (k = 0; k < seeds; k++) {
			plan.play.seed = o.seed + k;
			sweep_situations(plan, stride, &t);
		}
		for (k = 0; k < COSTS; k++)
			report(plan.fault, k, &t);
	}
	return 0;
}
