/*
 * What changes for hosts behind routers: a new outer address, a lost table, a
 * different network, public members that restart, reboot or die. Measured is the
 * time until all tunnels that can be there work again. Each change meets meshes
 * with and without relays, both idle and with a ping between every two hosts.
 * Any two places are 40 ms apart. CHANGE=TEXT runs only the changes with that text.
 */
#include <stdlib.h>

#include "regress/sim/places.h"

#define PUBLIC	3 /* all but the first may relay */
#define HOSTS	8 /* the last one is the laptop */
#define LAPTOP	(HOSTS - 1)
#define RUNS	30 /* at full length */
#define LOOK	(SEC / 10)
#define PING	(SEC / 5)
#define STEADY	(30 * SEC)
#define GIVE_UP (600 * SEC)
/* A tunnel may pause this long while it goes from a relay to a direct path. */
#define GAP (SEC / 2)

static const enum place places[HOSTS] = {AT_PUBLIC, AT_PUBLIC, AT_PUBLIC,
    AT_FULL_CONE, AT_FIREWALL, AT_RESTRICTED, AT_SYMMETRIC, AT_RESTRICTED};

struct mesh {
	struct cluster *c;
	bool relays, traffic;
	bool dead[HOSTS]; /* for good */
	int router[HOSTS], other; /* other: a second network of the laptop */
};

/* Do all pairs of running hosts have the tunnel that they can have? */
static bool
works(const struct mesh *m)
{
	unsigned i, j;

	for (i = 0; i < HOSTS; i++)
		for (j = i + 1; j < HOSTS; j++)
			if (!m->dead[i] && !m->dead[j] &&
			    (m->relays || places_meet(places[i], places[j])) &&
			    !host_reaches(m->c, i, j))
				return false;
	return true;
}

/* Let time pass, and with it the pings. */
static void
pass(struct mesh *m, int64_t us)
{
	unsigned i, j;

	for (; us > 0; us -= LOOK) {
		if (m->traffic && cluster_now(m->c) % PING < LOOK)
			for (i = 0; i < HOSTS; i++)
				for (j = 0; j < i; j++)
					host_traffic(m->c, i, j, true);
		run_for(m->c, LOOK);
	}
}

/* The time until all tunnels work and go on working. */
static int64_t
until_works(struct mesh *m)
{
	const int64_t start = cluster_now(m->c);
	int64_t now, good = start - GAP, took = 0;

	while ((now = cluster_now(m->c)) - start < took + STEADY &&
	       took < GIVE_UP) {
		if (works(m))
			good = now;
		else if (now - good >= GAP)
			took = now + LOOK - start;
		pass(m, LOOK);
	}
	return took;
}

static void
print_line(struct cluster *c, unsigned i, enum log_level level,
    const char *line)
{
	(void)level;
	printf("%9.3f host%u %s\n", (double)cluster_now(c) / SEC, i, line);
}

static void
mesh_start(struct mesh *m, uint64_t seed, unsigned verbose)
{
	struct hosts_config cfg = {.seed = seed,
	    .network = &network_even,
	    .level = verbose > 0 ? LOG_L_DEBUG : LOG_L_ERROR,
	    .log = verbose > 0 ? print_line : NULL};
	struct cluster *c = m->c = hosts_new(HOSTS, &cfg);
	unsigned i;

	host_dns(c, "seed", 0);
	for (i = 0; i < HOSTS; i++) {
		host_join(c, i, "seed");
		m->router[i] = place_host(c, i, places[i]);
		if (m->relays && i > 0 && i < PUBLIC)
			host_relays(c, i);
	}
	m->other = (int)router_new(c, NAT_RESTRICTED, INTERNET);
	hosts_start(c, 0, HOSTS, HOSTS * SEC);
	run_for(c, 60 * SEC + cluster_random_of(c, 120 * SEC));
	pass(m, 10 * SEC);
	if (verbose > 1)
		hosts_trace(c, stdout);
}

static void
readdress(struct mesh *m)
{
	router_readdress(m->c, (unsigned)m->router[LAPTOP]);
}

static void
lose_table(struct mesh *m)
{
	router_reboot(m->c, (unsigned)m->router[LAPTOP]);
}

/* Nothing passes for two minutes. */
static void
reboot_router(struct mesh *m)
{
	set_partition(m->c, LAPTOP, HOSTS, 1);
	pass(m, 120 * SEC);
	heal(m->c);
	router_reboot(m->c, (unsigned)m->router[LAPTOP]);
}

/* For ten minutes: its router has forgotten it. */
static void
sleep_and_wake(struct mesh *m)
{
	host_suspend(m->c, LAPTOP);
	run_for(m->c, 590 * SEC);
	pass(m, 10 * SEC);
	host_resume(m->c, LAPTOP);
}

static void
move_away(struct mesh *m)
{
	host_behind(m->c, LAPTOP, m->other);
}

static void
move_back(struct mesh *m)
{
	move_away(m);
	run_for(m->c, 110 * SEC);
	pass(m, 10 * SEC);
	host_behind(m->c, LAPTOP, m->router[LAPTOP]);
}

static void
to_public(struct mesh *m)
{
	host_behind(m->c, LAPTOP, INTERNET);
}

static void
restart_public(struct mesh *m)
{
	restart_member(m->c, 1);
}

/* Sessions and tables are gone after half a minute. */
static void
reboot_public(struct mesh *m)
{
	host_power_off(m->c, 1);
	pass(m, 30 * SEC);
	start_member(m->c, 1);
}

static void
kill_public(struct mesh *m)
{
	m->dead[1] = true;
	host_power_off(m->c, 1);
}

/* The inside members are apart for ten minutes. */
static void
lose_all_public(struct mesh *m)
{
	unsigned i;

	for (i = 0; i < PUBLIC; i++)
		host_power_off(m->c, i);
	m->dead[0] = m->dead[2] = true;
	run_for(m->c, 590 * SEC);
	pass(m, 10 * SEC);
	start_member(m->c, 1);
}

static void
restart_inside(struct mesh *m)
{
	restart_member(m->c, LAPTOP);
}

static void
reboot_inside(struct mesh *m)
{
	host_power_off(m->c, LAPTOP);
	pass(m, 30 * SEC);
	start_member(m->c, LAPTOP);
}

static const struct change {
	const char *what;
	void (*apply)(struct mesh *m);
	unsigned busy, idle; /* the marks, s */
} changes[] = {
    {"a router gets a new address", readdress, 4, 60},
    {"a router loses its table", lose_table, 1, 20},
    {"a router is off for two minutes", reboot_router, 60, 60},
    {"a laptop sleeps for ten minutes", sleep_and_wake, 5, 5},
    {"a laptop moves to a different network", move_away, 2, 2},
    {"and back", move_back, 2, 2},
    {"a laptop gets a public address", to_public, 5, 5},
    {"an inside member restarts", restart_inside, 1, 1},
    {"an inside member reboots", reboot_inside, 6, 6},
    {"a public member restarts", restart_public, 4, 20},
    /* In a few meshes, two servers repeat their handshake after a second. */
    {"a public member reboots", reboot_public, 2, 4},
    {"a public member dies for good", kill_public, 5, 30},
    {"all public members die, one returns after ten minutes", lose_all_public,
	120, 120},
};

struct figures {
	double median, worst; /* s */
};

static int
compare_times(const void *a, const void *b)
{
	const int64_t *x = a, *y = b;

	return (*x > *y) - (*x < *y);
}

/* Odd seeds have relays. */
static int64_t
run_once(const struct change *ch, bool traffic, uint64_t seed, unsigned verbose)
{
	struct mesh m = {.relays = seed % 2 == 1, .traffic = traffic};
	int64_t took;

	mesh_start(&m, seed, verbose);
	if (verbose > 0)
		printf("*** %s, %s\n", ch->what, traffic ? "traffic" : "idle");
	ch->apply(&m);
	if (verbose > 0)
		printf("%9.3f *** the time runs\n",
		    (double)cluster_now(m.c) / SEC);
	took = until_works(&m);
	cluster_free(m.c);
	if (took > (traffic ? ch->busy : ch->idle) * SEC)
		fprintf(stderr, "# %s, %s: seed %llu: %.1f s\n", ch->what,
		    traffic ? "traffic" : "idle", (unsigned long long)seed,
		    (double)took / SEC);
	return took;
}

static struct figures
measure(const struct sim_options *o, const struct change *ch, bool traffic)
{
	const unsigned n = o->verbose > 0	    ? 1
			   : o->length == SIM_SHORT ? 2
						    : RUNS;
	const unsigned middle = n / 2;
	int64_t took[RUNS];
	unsigned k;

	for (k = 0; k < n; k++)
		took[k] = run_once(ch, traffic, o->seed + k, o->verbose);
	qsort(took, n, sizeof(took[0]), compare_times);
	return (struct figures){
	    (double)took[middle] / SEC, (double)took[n - 1] / SEC};
}

int
main(int argc, char **argv)
{
	const char *only = getenv("CHANGE");
	const struct change *ch;
	struct figures busy, idle;
	struct sim_options o;
	unsigned i;

	sim_options(argc, argv, &o);
	for (i = 0; i < sizeof(changes) / sizeof(changes[0]); i++) {
		ch = &changes[i];
		if (only != NULL && strstr(ch->what, only) == NULL)
			continue;
		busy = measure(&o, ch, true);
		idle = measure(&o, ch, false);
		sim_row("nat_change", ch->what, "-",
		    sim_fmt("all tunnels again, median and worst: under "
			    "traffic "
			    "%.1f, %.1f s; idle %.1f, %.1f s",
			busy.median, busy.worst, idle.median, idle.worst),
		    sim_fmt("<= %u s; <= %u s", ch->busy, ch->idle),
		    busy.worst <= ch->busy && idle.worst <= ch->idle);
	}
	return 0;
}
