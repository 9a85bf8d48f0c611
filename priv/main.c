/*
 * wesher-priv, the process that stays root: see wesher-priv(8). Here is the
 * order of a start. It reads no packet from the network, but it checks the
 * names, keys and signatures of members in records of fixed size. It passes
 * the file with the cluster key on unread.
 */
#include <sys/stat.h>

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <sodium.h>

#include "priv/daemon.h"
#include "common/log.h"
#include "priv/logsock.h"
#include "priv/owned.h"
#include "common/seqpacket.h"
#include "priv/resolv.h"
#include "priv/priv.h"
#include "priv/sandbox.h"

static struct policy pol;
static struct priv priv;
static struct wgkey wgkey;

/* --remove */
static int
remove_all(void)
{
	int err;

	(void)setup_lock(&pol); /* fails while a daemon runs */
	if ((err = rtnl_open(pol.interface)) != 0)
		fatalx("netlink: %s", strerror(-err));
	return setup_unlink(&pol, setup_hosts(&pol)) == 0 ? 0 : 1;
}

/* Prepare the table and the interface. Returns whether the interface is new. */
static bool
start_priv(struct priv *p)
{
	const char *why;
	bool created;
	int err;

	p->env.pol = &pol;
	p->wgkey = &wgkey;
	p->said = (struct bucket){.rate = 1, .burst = 100};
	p->rule_notices = (struct bucket){.rate = 1, .burst = 30};
	p->changes = (struct bucket){.rate = 1000, .burst = MAX_PEERS};
	p->vacants = (struct bucket){.rate = 1000, .burst = MAX_PEERS};
	memcpy(p->env.pubkey, wgkey.pub, WG_KEY_LEN);
	p->net_at = 1;
	loop_clock(p);
	if ((err = rtnl_open(pol.interface)) != 0)
		fatalx("netlink: %s", strerror(-err));
	if (setup_link(&pol, &wgkey, &p->env.ifindex, &created, &why) != 0)
		fatalx("%s: %s", pol.interface, why);
	if ((err = repair_adopt(p)) != 0)
		fatalx("%s: %s", pol.interface, strerror(-err));
	return created;
}

static void
confine(struct loop *l)
{
	struct priv *p = l->p;
	struct sandbox s = {.child = l->child,
	    .etc = p->hosts == NULL ? -1 : hosts_fd(p->hosts),
	    .syslog = syslog_fd(),
	    .uapi = wg_event_fd(),
	    .low_port = pol.wireguard_port < 1024};

	resolv_dirs(&s.resolv, &s.resolv_to);
	sandbox_enter(&s);
	p->layers = s.layers;
	p->landlock = s.abi;
}

static int
run(struct loop *l)
{
	struct child c = {.exe = pol.gossip_fd};
	struct priv *p = l->p;
	char why[512];
	int i, sv[2], logpipe[2];
	bool created;

	if (runas_find(pol.user, &c.user, why, sizeof(why)) == -1)
		fatalx("%s", why);
	p->user = c.user.uid;
	for (i = 0; i < PRIV_FD_NEXT; i++)
		c.fds[i] = -1;
	c.dir = setup_dirs(&pol, &c.user);
	(void)setup_lock(&pol);
	setup_key(&pol, &wgkey, pol.init);
	setup_expelled(&pol, &p->env.expelled);
	hup_prepare(&pol);
	c.fds[PRIV_FD_CONF] = pol.conf_fd;
	c.fds[PRIV_FD_GO_STATE] = owned_go_state(pol.statedir, pol.interface);
	c.fds[PRIV_FD_UDP] = setup_socket(&pol, SOCK_DGRAM);
	c.fds[PRIV_FD_TCP] = setup_socket(&pol, SOCK_STREAM);
	c.fds[PRIV_FD_CONTROL] = setup_control(&pol);
	if (gethostname(p->name, sizeof(p->name) - 1) == -1 ||
	    !check_name(p->name, strlen(p->name)))
		fatalx("this host has no usable name: see hostname(1)");
	c.fds[PRIV_FD_METRICS] = setup_metrics(&pol, p->name);
	created = start_priv(p);
	p->hosts = setup_hosts(&pol);
	resolv_open(pol.etcdir);
	/* A full log pipe must not block the gossip process either. */
	if (seqpacket_pair(sv) == -1 ||
	    pipe2(logpipe, O_CLOEXEC | O_NONBLOCK) == -1)
		fatal("boundary");
	p->boundary = sv[0];
	l->logfd = logpipe[0];
	c.fds[PRIV_FD_BOUNDARY] = sv[1];
	c.fds[PRIV_FD_LOG] = logpipe[1];
	dispatch_hello(p);
	if ((l->child = child_start(&c)) == -1)
		fatal("fork");
	for (i = 0; i < PRIV_FD_NEXT; i++)
		if (c.fds[i] != -1)
			close(c.fds[i]);
	close(c.dir);
	close(c.exe);
	confine(l);
	i = loop_run(l);
	if (i != 0 && created && p->state == PS_START) {
		(void)rtnl_link_delete(pol.interface);
		routing_clear();
	}
	return i;
}

int
main(int argc, char *argv[])
{
	struct loop l = {.p = &priv};
	char err[512] = "wesher(8) starts this program";

	log_init(LOG_D_PLAIN, LOG_L_WARN, "wesher", -1);
	if (runas_elevated())
		fatalx("set-user-ID and file capabilities are refused: run "
		       "wesher as root");
	if (argc < 1 || args_decode(argv, &pol, err, sizeof(err)) == -1)
		fatalx("%s", err);
	if (geteuid() != 0)
		fatalx("wesher-priv must run as root");
	(void)umask(022);
	if (sodium_init() == -1)
		fatalx("cannot initialize libsodium");
	if (pol.remove)
		return remove_all();
	if (pol.new_key) {
		setup_key(&pol, &wgkey, true);
		return 0;
	}
	daemon_fds(&pol.conf_fd, &pol.gossip_fd);
	log_init(pol.foreground ? LOG_D_STDERR : LOG_D_PLAIN,
	    (enum log_level)pol.log_level,
	    pol.foreground ? "wesher-priv" : "wesher", -1);
	if (chdir("/") == -1)
		fatal("/");
	if (!pol.foreground) {
		daemon_fork();
		(void)syslog_open("/dev/log");
	}
	notify_open(getenv("NOTIFY_SOCKET"));
	l.sigfd = daemon_signals();
	return run(&l);
}
