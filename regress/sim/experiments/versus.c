/*
 * The trials of regress/bench/versus in virtual time, with the same distances. The processes
 * start at no cost here, and of a stream only the SYN can be lost. Each limit lies less than
 * a round trip above the figure, so that no change adds one unnoticed.
 *
 *	ROW=GLOB versus	only those rows
 *	ROW=NAME versus -s SEED -v	the logs of one trial; with -vv also its packets
 */
#include <sys/param.h>

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#include "regress/sim/admin.h"
#include "regress/sim/places.h"

#define MS		  (SEC / 1000)
#define TRIAL_MAX	  (30 * SEC)
#define TRIALS		  21
#define TRIALS_WITH_LOSS  101
#define IDLE_READINGS_MAX 6
#define PUBLIC_DELAY	  (10 * MS) /* to the switch, like the next */
#define ROUTER_DELAY	  (40 * MS)

enum { PUB, A, B, HOSTS };

/* What B waits for. */
enum goal { PUB_ANSWERS, A_ANSWERS, B_ACCEPTS, GOALS };

static const char *const goal_texts[GOALS] = {
    [PUB_ANSWERS] = "the public host answers",
    [A_ANSWERS] = "a host behind NAT answers",
    [B_ACCEPTS] = "others can connect",
};

struct trial {
	struct cluster *c;
	int router, next_router; /* of B */
	int64_t began_at, ping_interval;
};

struct row {
	const char *name;
	void (*event)(struct trial *t);
	enum place place;
	bool no_udp, pool;
	unsigned loss; /* per cent */
	unsigned limit_ms[GOALS]; /* of the median; 0: the goal is not timed */
};

static void
send_pings(struct trial *t)
{
	host_traffic(t->c, B, PUB, true);
	host_traffic(t->c, B, A, true);
}

static void
joins(struct trial *t)
{
	struct ticket ticket;

	sim_assert(host_invite_later(t->c, PUB, B, 3600, &ticket));
	host_use_ticket(t->c, B, &ticket);
	run_for(t->c, SEC);
	start_member(t->c, B);
}

static void
becomes_member(struct trial *t)
{
	sim_assert(host_invite(t->c, PUB, B));
	run_for(t->c, 20 * SEC + cluster_random_of(t->c, 10 * SEC));
}

static void
returns(struct trial *t)
{
	becomes_member(t);
	leave(t->c, B);
	run_for(t->c, 4300 * MS);
	start_member(t->c, B);
}

static void
reboots(struct trial *t)
{
	becomes_member(t);
	leave(t->c, B);
	run_for(t->c, 20 * SEC);
	start_member(t->c, B);
}

static void
loses_power(struct trial *t)
{
	becomes_member(t);
	host_power_off(t->c, B);
	run_for(t->c, 30 * SEC);
	start_member(t->c, B);
}

static void
becomes_busy(struct trial *t)
{
	unsigned i;

	becomes_member(t);
	t->ping_interval = 100 * MS;
	for (i = 0; i < 200; i++) {
		send_pings(t);
		run_for(t->c, t->ping_interval);
	}
}

static void
moves(struct trial *t)
{
	becomes_busy(t);
	host_behind(t->c, B, t->next_router);
}

static void
gets_address(struct trial *t)
{
	becomes_busy(t);
	router_readdress(t->c, (unsigned)t->router);
}

static void
wakes(struct trial *t)
{
	becomes_busy(t);
	host_suspend(t->c, B);
	run_for(t->c, 120 * SEC);
	host_resume(t->c, B);
}

static const struct row rows[] = {
    {"join", joins, AT_RESTRICTED, .limit_ms = {700, 1000}},
    {"join-symmetric", joins, AT_SYMMETRIC, .limit_ms = {0, 1000}},
    {"join-no-udp", joins, AT_RESTRICTED, .no_udp = true,
	.limit_ms = {900, 1380}},
    {"join-pool", joins, AT_SYMMETRIC, .pool = true, .limit_ms = {0, 1950}},
    {"join-lossy", joins, AT_RESTRICTED, .loss = 10, .limit_ms = {0, 1150}},
    {"return", returns, AT_RESTRICTED, .limit_ms = {380, 780, 1080}},
    {"return-no-udp", returns, AT_RESTRICTED, .no_udp = true,
	.limit_ms = {780, 1260}},
    {"reboot", reboots, AT_RESTRICTED, .limit_ms = {520, 780, 1100}},
    {"power-cut", loses_power, AT_RESTRICTED, .limit_ms = {680, 1080, 1360}},
    {"move", moves, AT_RESTRICTED, .limit_ms = {0, 420}},
    {"move-symmetric", moves, AT_SYMMETRIC, .limit_ms = {0, 380}},
    {"address", gets_address, AT_RESTRICTED, .limit_ms = {0, 720}},
    {"wake", wakes, AT_RESTRICTED, .limit_ms = {0, 580}},
};

static void
print_line(struct cluster *c, unsigned i, enum log_level level,
    const char *line)
{
	const struct trial *t = cluster_arg(c);

	(void)level;
	if (t->began_at != 0)
		printf("%7.3f host%u %s\n",
		    (double)(cluster_now(c) - t->began_at) / SEC, i, line);
}

static void
build_mesh(struct trial *t, const struct row *r, const struct sim_options *o)
{
	static const struct network network = {.kind = LATENCY_ENDS,
	    .lo = PUBLIC_DELAY,
	    .hi = ROUTER_DELAY,
	    .jitter = 0.01,
	    .mtu = 1500};
	const struct hosts_config cfg = {.seed = o->seed,
	    .network = &network,
	    .admission = true,
	    .has_unadmitted = true,
	    .level = o->verbose > 0 ? LOG_L_DEBUG : LOG_L_ERROR,
	    .log = o->verbose > 0 ? print_line : NULL,
	    .arg = t};
	struct cluster *c = t->c = hosts_new(HOSTS, &cfg);

	host_dns(c, "seed", PUB);
	host_join(c, A, "seed");
	host_join(c, B, "seed");
	place_host(c, PUB, AT_PUBLIC);
	place_host(c, A, r->place);
	t->next_router = place_host(c, B, r->place);
	t->router = place_host(c, B, r->place);
	router_config(c, t->router)->no_udp = r->no_udp;
	if (r->pool)
		router_pool(c, (unsigned)t->router);
	host_loses(c, B, r->loss);
	host_relays(c, PUB);
	start_member(c, PUB);
	run_for(c, SEC);
	sim_assert(host_admit(c, PUB) && host_invite(c, PUB, A));
	run_for(c, 10 * SEC + cluster_random_of(c, 5 * SEC));
}

/* An answer within a round trip of the event belongs to an earlier ping. */
static void
note_answer(const struct trial *t, unsigned from, int64_t *took)
{
	const int64_t delay = from == PUB ? PUBLIC_DELAY : ROUTER_DELAY;
	const int64_t after = host_answered_at(t->c, B, from) - t->began_at;

	if (after >= 2 * (delay + ROUTER_DELAY))
		*took = MIN(*took, after);
}

static void
play(const struct row *r, const struct sim_options *o, int64_t took[GOALS])
{
	struct trial t = {.ping_interval = 20 * MS};
	int64_t age;

	build_mesh(&t, r, o);
	r->event(&t);
	t.began_at = cluster_now(t.c);
	if (o->verbose > 1)
		hosts_trace(t.c, stdout);
	took[PUB_ANSWERS] = took[A_ANSWERS] = took[B_ACCEPTS] = TRIAL_MAX;
	run_for(t.c, cluster_random_of(t.c, (unsigned)t.ping_interval));
	do {
		send_pings(&t);
		run_for(t.c, t.ping_interval);
		age = cluster_now(t.c) - t.began_at;
		note_answer(&t, PUB, &took[PUB_ANSWERS]);
		note_answer(&t, A, &took[A_ANSWERS]);
		if (MAX(took[PUB_ANSWERS], took[A_ANSWERS]) < TRIAL_MAX &&
		    !host_filters(t.c, B))
			took[B_ACCEPTS] = age;
	} while (age < TRIAL_MAX && took[B_ACCEPTS] == TRIAL_MAX);
	cluster_free(t.c);
}

static int
compare_times(const void *a, const void *b)
{
	return (*(const int64_t *)a > *(const int64_t *)b) -
	       (*(const int64_t *)a < *(const int64_t *)b);
}

static void
report(const struct row *r, enum goal goal, int64_t *times, unsigned n)
{
	const int64_t limit = r->limit_ms[goal] * MS;
	const unsigned middle = n / 2;

	qsort(times, n, sizeof(*times), compare_times);
	sim_row("versus", sim_fmt("%s: until %s", r->name, goal_texts[goal]),
	    "-",
	    sim_fmt("%.2f s; at worst %.2f", (double)times[middle] / SEC,
		(double)times[n - 1] / SEC),
	    sim_fmt("%.2f s", (double)limit / SEC), times[middle] <= limit);
}

static void
measure(const struct row *r, struct sim_options o)
{
	static int64_t times[GOALS][TRIALS_WITH_LOSS];
	unsigned n = r->loss != 0 ? TRIALS_WITH_LOSS : TRIALS, k, goal;
	int64_t took[GOALS];

	if (o.verbose > 0)
		n = 1;
	for (k = 0; k < n; k++, o.seed++) {
		play(r, &o, took);
		for (goal = 0; goal < GOALS; goal++)
			times[goal][k] = took[goal];
	}
	for (goal = 0; goal < GOALS; goal++)
		if (r->limit_ms[goal] != 0)
			report(r, goal, times[goal], n);
}

/* Each reading wakes three processes. */
static void
count_idle_readings(const struct sim_options *o)
{
	struct trial t = {.began_at = 0};
	unsigned before, per_minute;

	build_mesh(&t, &rows[0], o);
	becomes_member(&t);
	run_for(t.c, 60 * SEC);
	t.began_at = cluster_now(t.c);
	before = cluster_node(t.c, B)->readings;
	run_for(t.c, 600 * SEC);
	per_minute = howmany(cluster_node(t.c, B)->readings - before, 10);
	sim_row("versus", "idle: readings of the counters in a minute", "-",
	    sim_fmt("%u", per_minute), sim_fmt("%u", IDLE_READINGS_MAX),
	    per_minute <= IDLE_READINGS_MAX);
	cluster_free(t.c);
}

int
main(int argc, char **argv)
{
	const char *glob = getenv("ROW");
	struct sim_options o;
	size_t i;

	sim_options(argc, argv, &o);
	for (i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		if (glob == NULL || fnmatch(glob, rows[i].name, 0) == 0)
			measure(&rows[i], o);
	if (glob == NULL || strcmp(glob, "idle") == 0)
		count_idle_readings(&o);
	return 0;
}
