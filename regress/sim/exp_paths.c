/*
 * Generated networks against a model. For each seed a mesh starts and goes through
 * some events. After the start and after each event, every pair must get the
 * tunnel that the model allows and keep it. No member may be declared failed by a
 * member that it can gossip with.
 *
 * With odd seeds, paths between hosts behind NAT rest. Such a pair must get its tunnel only
 * while it is in use, which is decided anew at each event.
 *
 *	NETWORKS=N paths -s SEED	so many seeds from that one on
 *	paths -s SEED -v	one seed: its network, events, logs and tunnels
 *	paths -s SEED -vv	the same with all packets
 */
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "regress/sim/world.h"

#define EVENTS 3
/* The time between packets of a flow, and between looks at the tunnels. */
#define TICK_INTERVAL (SEC / 2)
/* A tunnel must work after the first time, and have its best path after the
 * second. */
#define TUNNEL_TIMEOUT (60 * SEC)
#define BEST_TIMEOUT   (300 * SEC)
/* Then it must last. At the end that includes a new session. */
#define HOLD	     (45 * SEC)
#define LAST_HOLD    (200 * SEC)
#define REST	     (330 * SEC) /* Unused paths rest by then. */
#define USE_INTERVAL (2 * SEC)

/* These networks have set-ups that are too rare for the short run. */
static const unsigned rare[] = {223, 251, 327, 367, 522, 641, 838, 877, 1003,
    1168, 1182, 1326, 1378, 1462, 1477, 1487, 1503, 1517, 1600, 1773, 1930,
    2171, 2197, 2329, 2397, 2525, 2547, 2782, 2848, 3037, 3107, 3120, 3305,
    3442, 3737, 4127, 4684, 5353, 5753, 5827, 6837, 8139, 8392, 9982, 84003};
/* The same, with resting paths if the seed is odd. */
static const unsigned rare_resting[] = {
    91015, 91181, 96001, 96279, 96445, 120496};

enum fault { NO_TUNNEL, NOT_BEST, DECLARED_FAILED, FAULTS };
static const char *const ways[] = {"none", "TCP", "relayed", "direct"};

struct totals {
	unsigned seeds, bad_seeds, faults[FAULTS];
	unsigned asked[WAY_DIRECT + 1], beyond; /* pairs, in all phases */
	unsigned suspicions; /* before the first event */
	/* phases by the seconds until all pairs had a tunnel */
	unsigned took[TUNNEL_TIMEOUT / SEC + 2], phases;
};

struct run {
	struct world w;
	struct totals *totals;
	uint64_t seed;
	unsigned verbose, phase;
	char event[256];
	int64_t since; /* the event, or the return of the absent host */
	struct demand demand;
	/* These could not gossip at some time since the event. */
	bool apart[WORLD_HOSTS][WORLD_HOSTS];
	enum way way[WORLD_HOSTS][WORLD_HOSTS]; /* at the last look */
	enum way before[WORLD_HOSTS][WORLD_HOSTS]; /* at the one before it */
	bool uses[WORLD_HOSTS][WORLD_HOSTS]; /* the first sends to the second */
	bool rests;
	bool bad;
};

static void __attribute__((format(printf, 2, 3)))
say(const struct run *r, const char *fmt, ...)
{
	va_list ap;

	if (r->verbose == 0)
		return;
	printf("%9.3f ", (double)cluster_now(r->w.c) / SEC);
	va_start(ap, fmt);
	vprintf(fmt, ap);
	va_end(ap);
	putchar('\n');
}

/* The first fault ends a seed: later ones would mostly be its effects. */
static void
fault(struct run *r, enum fault kind, const char *text)
{
	say(r, "*** FAULT: %s", text);
	if (r->bad)
		return;
	r->bad = true;
	r->totals->faults[kind]++;
	fprintf(stderr, "# seed %llu, %.0f s after %s: %s\n",
	    (unsigned long long)r->seed,
	    (double)(cluster_now(r->w.c) - r->since) / SEC, r->event, text);
}

/* The host that a line with this event is about, or NOBODY. */
static int
subject(const char *line, const char *event)
{
	const char *at = strstr(line, event);

	return at == NULL ? NOBODY : at[strlen(event)] - '0';
}

static void
on_line(struct cluster *c, unsigned i, enum log_level level, const char *line)
{
	struct run *r = cluster_arg(c);
	int j;

	say(r, "host%u %s: %s", i, log_level_name(level), line);
	j = subject(line, "event=failed member=host");
	if (j != NOBODY && !r->apart[i][j])
		fault(r, DECLARED_FAILED,
		    sim_fmt("host%u declares host%d failed", i, j));
	j = subject(line, "event=suspected member=host");
	r->totals->suspicions += j != NOBODY && r->phase == 0 &&
				 !r->apart[i][j];
}

static void
ask_model(struct run *r)
{
	const struct demand *d = &r->demand;
	unsigned a, b;

	world_demand(&r->w, &r->demand);
	r->since = cluster_now(r->w.c);
	for (a = 0; a < r->w.n; a++)
		for (b = 0; b < r->w.n; b++)
			r->apart[a][b] |= d->part[a] != d->part[b];
}

static void
print_demand(const struct run *r)
{
	const struct demand *d = &r->demand;
	unsigned a, b;

	for (a = 0; a < r->w.n; a++)
		for (b = a + 1; b < r->w.n; b++)
			say(r, "*** model: host%u and host%u: %s%s", a, b,
			    d->part[a] != d->part[b] ? "apart"
						     : ways[d->best[a][b]],
			    d->soon[a][b] != d->best[a][b] ? " after some tries"
							   : "");
}

static void
step(struct run *r)
{
	const bool is_due = cluster_now(r->w.c) % USE_INTERVAL < TICK_INTERVAL;
	const struct flow *f;
	unsigned a, b;

	for (a = 0; a < r->w.n && is_due; a++)
		for (b = 0; b < r->w.n; b++)
			if (r->uses[a][b] && !r->w.host[a].away)
				host_traffic(r->w.c, a, b, true);
	for (f = r->w.flow; f < r->w.flow + r->w.nflows; f++)
		host_traffic(r->w.c, f->from, f->to, f->answered);
	run_for(r->w.c, TICK_INTERVAL);
}

/* What pairs lack at one look. */
struct lack {
	bool tunnel, best;
};

/* A tunnel that fails at two looks may be trying a path, or changing its session. */
static void
look_at_pair(struct run *r, unsigned a, unsigned b, struct lack *lack)
{
	const int64_t age = cluster_now(r->w.c) - r->since;
	const enum way now = host_way(r->w.c, a, b), was = r->way[a][b];
	const enum way has = better(better(now, was), r->before[a][b]),
		       best = r->demand.best[a][b];
	const bool dark = has == WAY_NONE && r->demand.soon[a][b] != WAY_NONE;

	if (now != was)
		say(r, "*** tunnel: host%u and host%u: %s", a, b, ways[now]);
	r->before[a][b] = was;
	r->way[a][b] = now;
	if (!r->uses[a][b] && !r->uses[b][a] &&
	    (host_is_on_demand(r->w.c, a, b) ||
		host_is_on_demand(r->w.c, b, a)))
		return;
	lack->tunnel |= dark;
	lack->best |= has < best;
	if ((dark && age > TUNNEL_TIMEOUT) ||
	    (has < best && age > BEST_TIMEOUT))
		fault(r, has == WAY_NONE ? NO_TUNNEL : NOT_BEST,
		    sim_fmt("host%u and host%u: %s, not %s", a, b, ways[has],
			ways[best]));
}

static void
count_phase(struct run *r, int64_t took)
{
	struct totals *t = r->totals;
	unsigned a, b;

	t->phases++;
	t->took[(took + SEC - 1) / SEC]++;
	for (a = 0; a < r->w.n; a++)
		for (b = a + 1; b < r->w.n; b++) {
			t->asked[r->demand.best[a][b]]++;
			t->beyond += r->way[a][b] > r->demand.best[a][b];
		}
}

/* Run until all pairs have had their best path for this time, or a fault. */
static void
settle(struct run *r, int64_t hold)
{
	int64_t dark_at = r->since, lack_at = r->since;
	struct lack lack;
	unsigned a, b;

	print_demand(r);
	while (!r->bad && cluster_now(r->w.c) - lack_at < hold) {
		step(r);
		lack = (struct lack){false, false};
		for (a = 0; a < r->w.n; a++)
			for (b = a + 1; b < r->w.n; b++)
				look_at_pair(r, a, b, &lack);
		if (lack.tunnel)
			dark_at = cluster_now(r->w.c);
		if (lack.best)
			lack_at = cluster_now(r->w.c);
	}
	if (!r->bad)
		count_phase(r, dark_at - r->since);
}

/* Half of the meshes start all at once, the others host by host. */
static void
start(struct run *r)
{
	const unsigned gap = world_chance(&r->w, 50) ? SEC / 5 : 20 * SEC;
	unsigned i;

	strlcpy(r->event, "the start", sizeof(r->event));
	for (i = 0; i < r->w.n; i++) {
		run_for(r->w.c, cluster_random_of(r->w.c, gap));
		say(r, "*** host%u starts", i);
		start_member(r->w.c, i);
		r->w.host[i].away = false;
		memset(r->apart, 0, sizeof(r->apart));
		ask_model(r);
	}
}

/* Let the paths rest, or not, and choose the pairs that are used from then on. */
static void
choose_uses(struct run *r)
{
	const int64_t until =
	    cluster_now(r->w.c) +
	    (r->phase > 0 && world_chance(&r->w, 50) ? REST : 0);
	unsigned a, b;

	memset(r->uses, 0, sizeof(r->uses));
	while (cluster_now(r->w.c) < until)
		step(r);
	for (a = 0; a < r->w.n; a++)
		for (b = 0; b < r->w.n; b++)
			r->uses[a][b] = a != b &&
					r->w.host[a].role != ROLE_SERVER &&
					r->w.host[b].role != ROLE_SERVER &&
					world_chance(&r->w, 30);
}

static bool
is_rare(uint64_t seed)
{
	size_t i;

	for (i = 0; i < sizeof(rare) / sizeof(rare[0]); i++)
		if (rare[i] == seed)
			return true;
	return false;
}

/* Hosts that were apart until the event have an excuse until the next one. */
static void
change(struct run *r)
{
	run_for(r->w.c, cluster_random_of(r->w.c, TICK_INTERVAL));
	memset(r->apart, 0, sizeof(r->apart));
	ask_model(r);
	snprintf(r->event, sizeof(r->event), "\"%s\"", world_event(&r->w));
	say(r, "*** event: %s", r->event);
	ask_model(r);
	if (r->w.absent == NOBODY)
		return;
	while (cluster_now(r->w.c) < r->w.back_at)
		step(r);
	say(r, "*** host%d returns", r->w.absent);
	world_return(&r->w);
	ask_model(r);
}

static void
run_seed(struct totals *t, uint64_t seed, unsigned verbose)
{
	struct run r = {.totals = t,
	    .seed = seed,
	    .verbose = verbose,
	    .rests = seed % 2 == 1 && !is_rare(seed)};
	const struct hosts_config cfg = {.seed = seed,
	    .level = verbose > 0 ? LOG_L_DEBUG : LOG_L_INFO,
	    .rest_above = r.rests ? 1 : 0,
	    .log = on_line,
	    .arg = &r};

	world_generate(&r.w, &cfg);
	if (verbose > 0)
		world_print(&r.w, stdout);
	if (verbose > 1)
		hosts_trace(r.w.c, stdout);
	for (r.phase = 0; r.phase <= EVENTS && !r.bad; r.phase++) {
		if (r.rests)
			choose_uses(&r);
		if (r.phase == 0)
			start(&r);
		else
			change(&r);
		settle(&r, r.phase == EVENTS ? LAST_HOLD : HOLD);
	}
	t->seeds++;
	t->bad_seeds += r.bad;
	cluster_free(r.w.c);
}

/* The seconds within which this share of the phases had all tunnels. */
static unsigned
percentile(const struct totals *t, unsigned percent)
{
	unsigned s, n = t->took[0];

	for (s = 0; n * 100 < t->phases * percent; s++)
		n += t->took[s + 1];
	return s;
}

static void
report(const struct totals *t)
{
	const char *what = sim_fmt(
	    "%u generated networks, %d events each", t->seeds, EVENTS);

	sim_row("paths", what,
	    sim_fmt("the model asks for %u direct, %u relayed and %u TCP "
		    "tunnels, and nothing of %u pairs",
		t->asked[WAY_DIRECT], t->asked[WAY_RELAYED], t->asked[WAY_TCP],
		t->asked[WAY_NONE]),
	    sim_fmt("%u seeds lack a tunnel, %u its best path, %u declare a "
		    "online member failed; %u tunnels are better than asked; "
		    "%.0f s of one core",
		t->faults[NO_TUNNEL], t->faults[NOT_BEST],
		t->faults[DECLARED_FAILED], t->beyond, sim_cpu()),
	    sim_fmt("all tunnels within %lld s, the best paths within %lld s, "
		    "no member failed",
		(long long)(TUNNEL_TIMEOUT / SEC),
		(long long)(BEST_TIMEOUT / SEC)),
	    t->bad_seeds == 0);
	sim_row("paths", "the same: time until all pairs have a tunnel", "-",
	    sim_fmt("median %u s, 9 of 10 in %u s, at most %u s; %u suspicions "
		    "before the first event",
		percentile(t, 50), percentile(t, 90), percentile(t, 100),
		t->suspicions),
	    "-", SIM_TOLD);
}

int
main(int argc, char **argv)
{
	static const unsigned seeds[] = {
	    [SIM_SHORT] = 200, [SIM_FULL] = 1000, [SIM_LONG] = 10000};
	struct totals t = {.seeds = 0};
	const char *count = getenv("NETWORKS");
	struct sim_options o;
	unsigned k, n;

	sim_options(argc, argv, &o);
	n = count != NULL ? (unsigned)strtoul(count, NULL, 10)
			  : seeds[o.length];
	for (k = 0; k < (o.verbose > 0 ? 1 : n); k++)
		run_seed(&t, o.seed + k, o.verbose);
	if (o.verbose == 0 && o.length == SIM_SHORT) {
		for (k = 0; k < sizeof(rare) / sizeof(rare[0]); k++)
			run_seed(&t, rare[k], 0);
		for (k = 0; k < sizeof(rare_resting) / sizeof(rare_resting[0]);
		     k++)
			run_seed(&t, rare_resting[k], 0);
	}
	report(&t);
	return 0;
}
