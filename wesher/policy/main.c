/*
 * wesher-policy: see wesher-priv(8). This file finishes the start that the command has
 * begun (wesher/command/launch). The process has no capability and no key. It reads no
 * packet from the network, but it checks the names, keys and signatures of members in
 * records of fixed size.
 */
#include <sys/prctl.h>

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <sodium.h>

#include "common/pathnames.h"
#include "common/sandbox/sandbox.h"
#include "wesher/policy/policy.h"
#include "wesher/policy/remote/remote.h"

static struct handover given;
static const uint8_t *handover_file;
static struct policyd priv;
static struct wgkey wgkey;
static const struct call_hello *hello;
static bool serving;

/* For --remove: delete the interface, routes, rules and /etc/hosts entries. */
static int
remove_all(struct policyd *p)
{
	const int err = setup_unlink(p->env.pol);

	return names_end(p, true) == 0 && err == 0 ? 0 : 1;
}

/* After a failed start, remove the interface of a userspace WireGuard. */
static void
undo_start(void)
{
	if (!serving && given.made_link)
		(void)rtnl_link_delete(given.pol.interface);
}

/* Pass the inherited options and descriptors to the modules that use them. */
static void
take_over(void)
{
	const struct root_conf *pol = priv.env.pol = &given.pol;

	if ((handover_file = handover_read(&given)) == NULL)
		fatalx(POLICY_PROGRAM ": invalid version; " HANDOVER_ADVICE);
	priv.table.has_forwarding_chains = given.has_forwarding_chains;
	priv.table.has_uplink_chains = given.has_uplink_chains;
	priv.access.fd = HANDOVER_FD_RULES;
	priv.access.file_slot = given.free_slot;
	last_run_use(&priv.env, handover_fd(&given, HANDOVER_FD_LAST_RUN_DIR),
	    handover_fd(&given, HANDOVER_FD_LAST_RUN));
	hosts_use(handover_fd(&given, HANDOVER_FD_HOSTS), HANDOVER_FD_NAMES);
	log_settings.dest = pol->foreground ? LOG_D_STDERR : LOG_D_PLAIN;
	/* Log filters know the daemon by the name of its main process. */
	log_settings.tag = pol->foreground ? "wesher-priv" : "wesher";
	log_settings.level = (enum log_level)pol->log_level;
	/* The command passes this variable only if it describes standard error. */
	log_settings.uses_journal = getenv("JOURNAL_STREAM") != NULL;
	log_limit();
	log_settings.never_blocks = true;
	daemon_use(handover_fd(&given, HANDOVER_FD_FRONT),
	    pol->foreground ? -1 : HANDOVER_FD_NULL);
	syslog_use(handover_fd(&given, HANDOVER_FD_SYSLOG), SYSLOG_SOCKET,
	    getppid());
	resolv_use(handover_fd(&given, HANDOVER_FD_RESOLV),
	    handover_fd(&given, HANDOVER_FD_RESOLV_FILE));
}

/* Routes and rules of an earlier run are replaced without a gap. */
static void
start_routes_and_table(struct policyd *p, bool created)
{
	p->env.adopted_self = rtnl_addr_get(p->env.ifindex);
	(void)rtnl_host_get(p->env.ifindex, &p->env.host);
	table_start(p, created);
	if (subnets_set(p) < 0)
		exit(1);
}

/* Set up interface and peers. Returns true if it has made the interface. */
static bool
start_priv(struct policyd *p, const struct root_conf *pol)
{
	const char *why;
	bool created;
	int err;

	p->user = given.user;
	p->boundary = HANDOVER_FD_BOUNDARY;
	p->wgkey = &wgkey;
	p->log_limit = (struct bucket){.rate = 1, .burst = 100};
	p->rule_notices = (struct bucket){.rate = 1, .burst = 30};
	p->net_notices = p->rule_notices;
	p->quick_notices = (struct bucket){.rate = 1, .burst = 5};
	p->changes = (struct bucket){.rate = 1000, .burst = MAX_PEERS};
	p->vacants = (struct bucket){.rate = 1000, .burst = MAX_PEERS};
	p->is_userspace = hello->is_userspace;
	p->table.open_error = hello->nftables_error;
	memcpy(wgkey.pub, hello->pubkey, WG_KEY_LEN);
	memcpy(p->env.pubkey, wgkey.pub, WG_KEY_LEN);
	p->net_at = 1;
	loop_clock(p);
	p->feed_interval = given.watchdog / US_PER_MS / 2;
	if (p->feed_interval != 0)
		p->feed_at = p->env.now + p->feed_interval;
	if (setup_link(pol, &wgkey, &p->env.ifindex, &created, &why) != 0)
		fatalx("%s: %s", pol->interface, why);
	created |= given.made_link;
	start_routes_and_table(p, created);
	if ((err = repair_adopt(p)) != 0)
		fatalx("%s: %s", pol->interface, strerror(-err));
	return created;
}

/* An earlier run has written these files and may have been compromised, so they are
 * parsed only in the sandbox. */
static void
read_files(struct policyd *p, const struct root_conf *pol)
{
	const uint32_t *at = given.at;
	int i, err;

	for (i = HANDOVER_SIGNED_RULES; i <= HANDOVER_LOCAL_RULES; i++)
		(void)rules_parse(&p->env.rules[i], handover_file + at[i],
		    at[i + 1] - at[i]);
	if (pol->admins.n > 0 &&
	    ((err = expelled_load(&p->env.expelled, HANDOVER_FD_EXPELLED)) !=
		    0 ||
		(err = ledger_load(&p->env.ledger, HANDOVER_FD_LEDGER)) != 0))
		fatalx("cannot read the files in " PRIV_DIR ": %s",
		    strerror(-err));
}

static void
enter_sandbox(struct policyd *p)
{
	const char *failed;

	hup_prepare(&given);
	tzset(); /* load the time zone before the sandbox forbids it */
	if ((failed = confine(&given.sandbox, HANDOVER_FD_LANDLOCK)) != NULL)
		fatal("%s", failed);
	p->layers = given.layers;
	p->landlock = given.sandbox.landlock;
	log_info("sandbox:%s%s%s%s\tevent=sandbox",
	    p->layers & PRIV_LAYER_USER ? " own user," : "",
	    p->layers & PRIV_LAYER_BOUND ? " bounding set," : "",
	    p->layers & PRIV_LAYER_LANDLOCK ? " Landlock," : "",
	    p->layers & PRIV_LAYER_SECCOMP ? " seccomp" : " no seccomp");
}

static int
run(struct policyd *p, const struct root_conf *pol)
{
	struct loop l = {
	    .p = p, .logfd = HANDOVER_FD_LOG, .noticefd = HANDOVER_FD_NOTICES};
	struct rtnl_link link;
	bool created;
	int status;

	(void)atexit(undo_start);
	enter_sandbox(p);
	read_files(p, pol);
	strlcpy(p->name, pol->hostname, sizeof(p->name));
	if (!check_name(p->name, strlen(p->name)))
		fatalx("this host has no usable name: see hostname(1)");
	created = start_priv(p, pol);
	dispatch_hello(p);
	serving = true;
	status = loop_run(&l);
	last_run_end(p,
	    status == 0 && rtnl_link_get(pol->interface, &link) == -ENODEV);
	/* A failed start must not remove what kept packets off the network before it. */
	if (status != 0 && created && !given.has_leftovers &&
	    p->state == PS_START) {
		(void)rtnl_link_delete(pol->interface);
		routing_clear();
	}
	return status;
}

int
main(void)
{
	int err;

	if (runas_elevated())
		fatalx("set-user-ID and file capabilities are refused: run "
		       "wesher as root");
	if (prctl(PR_SET_DUMPABLE, 0, 0, 0, 0) == -1)
		fatal("PR_SET_DUMPABLE");
	take_over();
	if (sodium_init() == -1)
		fatalx("cannot initialize libsodium");
	hello = remote_open(HANDOVER_FD_CALLS, daemon_lost_priv);
	if ((err = rtnl_open(given.pol.interface)) != 0)
		fatalx("netlink: %s", strerror(-err));
	rtnl_event_ignore(hello->netlink_port);
	/* --remove has no gossip process. */
	return given.child == 0 ? remove_all(&priv) : run(&priv, &given.pol);
}
