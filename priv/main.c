/*
 * wesher-priv, the process that stays root: see wesher-priv(8). This file
 * finishes the start that the command has begun (wesher/launch). The process
 * reads no packet from the network, but it checks the names, keys and signatures
 * of members in records of fixed size. It never has the cluster key.
 */
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <sodium.h>

#include "common/log.h"
#include "common/owned.h"
#include "common/paths.h"
#include "common/runas.h"
#include "priv/args.h"
#include "priv/daemon.h"
#include "priv/kernel/nftables.h"
#include "priv/kernel/uapi.h"
#include "priv/logsock.h"
#include "priv/priv.h"
#include "priv/resolv.h"
#include "priv/sandbox.h"

static struct handover given;
static struct priv priv;
static struct wgkey wgkey;
static bool serving;

/* --remove */
static int
remove_all(const struct policy *pol)
{
	char pid[16], name[NAME_MAX + 1];
	struct hosts *hosts = NULL;
	int err;

	if (owned_lock(RUN_DIR, pol->interface, pid) == -1)
		fatalx(OWNED_IN_USE, pol->interface, pid, pol->interface);
	if ((err = rtnl_open(pol->interface)) != 0)
		fatalx("netlink: %s", strerror(-err));
	(void)nftables_open(pol->interface, false);
	if (!pol->no_etc_hosts)
		hosts = setup_hosts(pol, owned_hosts_dir(ETC_DIR, name), name);
	return setup_unlink(pol, hosts) == 0 ? 0 : 1;
}

/* After a failed start the ports must be free when this process has ended. */
static void
undo_start(void)
{
	if (!serving && kill(given.child, SIGKILL) == 0)
		(void)waitpid(given.child, NULL, 0);
	if (!serving && given.made_link && rtnl_open(given.pol.interface) == 0)
		(void)rtnl_link_delete(given.pol.interface);
}

/* Take what the command has prepared for this interface. */
static void
take_over(const char *interface)
{
	const char *bad = args_handover(HANDOVER_FD_STRUCT, &given);
	const struct policy *pol = &given.pol;
	const uint32_t *at = given.at;
	const uint8_t *file;
	int fd, i;

	if (bad == NULL && strcmp(interface, pol->interface) != 0)
		bad = "interface";
	for (fd = HANDOVER_FD_STRUCT; bad == NULL && fd < HANDOVER_FD_END; fd++)
		if (fcntl(fd, F_SETFD, FD_CLOEXEC) == -1)
			bad = "descriptor";
	if (bad != NULL)
		fatalx("--start: invalid %s; " ARGS_ADVICE, bad);
	file = mmap(NULL, at[HANDOVER_PARTS], PROT_READ, MAP_PRIVATE,
	    HANDOVER_FD_STRUCT, 0);
	if (file == MAP_FAILED)
		fatal("--start");
	for (i = HANDOVER_SIGNED_RULES; i <= HANDOVER_LOCAL_RULES; i++)
		(void)rules_parse(
		    &priv.env.rules[i], file + at[i], at[i + 1] - at[i]);
	priv.table = (struct table){file + at[i], file + at[i + 1],
	    at[i + 1] - at[i], .nrules = at[i + 2] - at[i + 1]};
	priv.access.fd = HANDOVER_FD_RULES;
	priv.access.file_slot = given.free_slot;
	wg_psk_secret = check_is_zero(given.psk, PSK_LEN) ? NULL : given.psk;
	wg_own_key = wgkey.pub;
	uapi_use(handover_fd(&given, HANDOVER_FD_UAPI));
	close(HANDOVER_FD_STRUCT);
	closefrom(HANDOVER_FD_END);
	(void)atexit(undo_start);
	log_init(pol->foreground ? LOG_D_STDERR : LOG_D_PLAIN,
	    (enum log_level)pol->log_level,
	    pol->foreground ? "wesher-priv" : "wesher", -1);
	log_limit();
	daemon_use(handover_fd(&given, HANDOVER_FD_FRONT),
	    pol->foreground ? -1 : HANDOVER_FD_NULL);
	syslog_use(handover_fd(&given, HANDOVER_FD_SYSLOG), SYSLOG_SOCKET);
	notify_use(handover_fd(&given, HANDOVER_FD_NOTIFY));
	resolv_use(handover_fd(&given, HANDOVER_FD_RESOLV));
}

/* Routes and rules of an earlier run are replaced without a gap. Returns whether that
 * run has left ranges, which a failed start must not open. */
static bool
start_ranges(struct priv *p, bool created)
{
	const struct policy *pol = p->env.pol;
	const bool filters = policy_filters(&p->env);
	const bool has_table = filters || p->table.nroutes > 0;
	int n,
	    err = nftables_open(pol->interface, has_table || pol->admins.n > 0);
	const bool filtered = nftables_blocked(&p->table.blocked);

	if (pol->ranges.n > 0 || filters) {
		p->env.adopted_self = rtnl_addr_get(p->env.ifindex);
		(void)rtnl_host_get(p->env.ifindex, &p->env.host);
	}
	if (!has_table || (filtered && !filters))
		(void)nftables_delete();
	else if (filtered && !created)
		p->table.held = p->env.now;
	if (has_table && (err != 0 || (err = table_set(p)) != 0))
		fatalx("cannot load the nftables table: %s; the options need "
		       "the kernel's modules that wesher(8) lists in NFTABLES",
		    strerror(-err));
	if ((n = subnets_set(p)) < 0)
		exit(1);
	return n > 0;
}

/* Prepare the peers and the interface. Returns whether all of it is new. */
static bool
start_priv(struct priv *p, const struct policy *pol)
{
	const char *why;
	bool created;
	int err;

	p->env.pol = pol;
	p->user = given.user;
	p->boundary = HANDOVER_FD_BOUNDARY;
	p->wgkey = &wgkey;
	p->said = (struct bucket){.rate = 1, .burst = 100};
	p->rule_notices = (struct bucket){.rate = 1, .burst = 30};
	p->net_notices = p->rule_notices;
	p->changes = (struct bucket){.rate = 1000, .burst = MAX_PEERS};
	p->vacants = (struct bucket){.rate = 1000, .burst = MAX_PEERS};
	memcpy(p->env.pubkey, wgkey.pub, WG_KEY_LEN);
	p->net_at = 1;
	loop_clock(p);
	if ((err = rtnl_open(pol->interface)) != 0)
		fatalx("netlink: %s", strerror(-err));
	if (setup_link(pol, &wgkey, &p->env.ifindex, &created, &why) != 0)
		fatalx("%s: %s", pol->interface, why);
	created |= given.made_link;
	created &= !start_ranges(p, created);
	if ((err = repair_adopt(p)) != 0)
		fatalx("%s: %s", pol->interface, strerror(-err));
	return created;
}

static int
run(struct priv *p, const struct policy *pol)
{
	struct loop l = {.p = p,
	    .child = given.child,
	    .logfd = HANDOVER_FD_LOG,
	    .sigfd = HANDOVER_FD_SIGNALS};
	bool created;
	int status;

	setup_key(pol, PRIV_DIR, &wgkey, pol->init);
	setup_trust(pol, PRIV_DIR, &p->env);
	hup_prepare(&given);
	if (gethostname(p->name, sizeof(p->name) - 1) == -1 ||
	    !check_name(p->name, strlen(p->name)))
		fatalx("this host has no usable name: see hostname(1)");
	created = start_priv(p, pol);
	if (!pol->no_etc_hosts)
		p->hosts = setup_hosts(
		    pol, HANDOVER_FD_HOSTS, given.hosts_name);
	dispatch_hello(p);
	p->layers = sandbox_enter(
	    &given.sandbox, HANDOVER_FD_LANDLOCK, pol->wireguard_port < 1024);
	p->landlock = given.sandbox.landlock;
	serving = true;
	status = loop_run(&l);
	if (status != 0 && created && p->state == PS_START) {
		(void)rtnl_link_delete(pol->interface);
		routing_clear();
	}
	return status;
}

int
main(int argc, char *argv[])
{
	char err[512] = ARGS_ADVICE;
	enum args_task task;
	struct policy args;

	log_init(LOG_D_PLAIN, LOG_L_WARN, "wesher", -1);
	if (runas_elevated())
		fatalx("set-user-ID and file capabilities are refused: run "
		       "wesher as root");
	if (argc < 1 ||
	    (task = args_decode(argv, &args, err, sizeof(err))) == ARGS_NONE)
		fatalx("%s", err);
	if (geteuid() != 0)
		fatalx("wesher-priv must run as root");
	(void)umask(022);
	if (task == ARGS_START) /* before libsodium may open a descriptor */
		take_over(args.interface);
	if (sodium_init() == -1)
		fatalx("cannot initialize libsodium");
	if (task == ARGS_REMOVE)
		return remove_all(&args);
	if (task == ARGS_NEW_KEY) {
		setup_key(&args, PRIV_DIR, &wgkey, true);
		return 0;
	}
	return run(&priv, &given.pol);
}
