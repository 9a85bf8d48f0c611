/*
 * The sandbox of the gossip process: see wesher-priv(8), SANDBOXES. It is
 * entered before the first byte of state or network is read, for both may be
 * hostile. With sandbox_syscalls.c it limits what an attacker can do in this
 * process. A failure is fatal.
 *
 * A build for sanitizers (SANDBOX_NO) leaves out what those cannot run in.
 */
#include <sys/prctl.h>
#include <sys/socket.h>

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <jansson.h>
#include <sodium.h>

#include "common/caps.h"
#include "common/filter.h"
#include "common/landlock.h"
#include "common/log.h"
#include "common/privmsg.h"
#include "wesher/gossip/conf_read.h"
#include "wesher/gossip/sandbox.h"
#include "wesher/lib/rlimit.h"

#define ABI_PORTS 4 /* Landlock's first with TCP ports */

static struct layers layers;
static uint16_t ports[GOSSIP_PORTS];
static size_t nports;

void
gossip_sandbox_check(void)
{
	uid_t r, e, s;
	gid_t gr, ge, gs;
	uint64_t caps;
	struct ucred peer;
	socklen_t len = sizeof(peer);

	/* First: processes of other meshes have the same uid. */
	if (prctl(PR_SET_DUMPABLE, 0, 0, 0, 0) == -1)
		fatal("PR_SET_DUMPABLE");
	if (rlimit_set(RLIMIT_CORE, 0) == -1)
		fatal("RLIMIT_CORE");
	if (getresuid(&r, &e, &s) == -1 || getresgid(&gr, &ge, &gs) == -1)
		fatal("getresuid");
	if (r == 0 || e == 0 || s == 0 || ge == 0 || r != e || gr != ge)
		fatalx("--gossip: only the daemon may use this option, as an "
		       "unprivileged user");
	if (caps_get(&caps) == -1)
		fatal("capget");
	if (caps != CAP_BIT(CAP_SYS_CHROOT))
		fatalx("expected only CAP_SYS_CHROOT, have capabilities %llx",
		    (unsigned long long)caps);
	/* execve cleared it, and the parent may have died meanwhile. */
	if (prctl(PR_SET_PDEATHSIG, SIGKILL) == -1)
		fatal("PR_SET_PDEATHSIG");
	if (getsockopt(
		PRIV_FD_BOUNDARY, SOL_SOCKET, SO_PEERCRED, &peer, &len) == -1 ||
	    peer.pid != getppid())
		fatalx("the parent process is not wesher-priv, or has ended");
}

static int
by_byte(const void *a, const void *b)
{
	return memcmp(a, b, 1);
}

void
gossip_sandbox_warm_up(void)
{
	size_t seed;
	char big[4096] = {0};

	/* jansson's own seed would be the time: its /dev/urandom is outside. */
	randombytes_buf(&seed, sizeof(seed));
	json_object_seed(seed == 0 ? 1 : seed);
	/* glibc reads the size of the memory here. */
	qsort(big, sizeof(big), 1, by_byte);
	tzset();
}

void
gossip_sandbox_plan(struct gossip_sandbox *c, const struct conf *conf)
{
	struct conf_ports to;

	memset(c, 0, sizeof(*c));
	c->abi = landlock_abi();
	c->pid = getpid();
	c->binds = conf->bind_addr.len != 0 && !ipaddr_is_any(&conf->bind_addr);
	c->to_device = conf->bind_iface[0] != '\0';
	conf_ports(conf, &to);
	memcpy(c->ports, to.port, sizeof(c->ports));
	c->nports = to.n;
}

int
gossip_sandbox_limits(void)
{
	/* Instead of its signal, the call that writes too far fails. */
	if (signal(SIGXFSZ, SIG_IGN) == SIG_ERR || rlimit_set(RLIMIT_CORE, 0) ||
	    rlimit_set(RLIMIT_NPROC, 0) ||
	    rlimit_set(RLIMIT_NOFILE, GOSSIP_FILES) ||
	    rlimit_set(RLIMIT_FSIZE, GOSSIP_FILE_SIZE))
		return -1;
#ifndef SANDBOX_NO
	if (rlimit_set(RLIMIT_AS, GOSSIP_MEMORY) == -1)
		return -1;
#endif
	layers.limited = true;
	return 0;
}

int
gossip_sandbox_landlock(const struct gossip_sandbox *c)
{
	/* LANDLOCK_DIRS: a directory in the place of the state file is renamed. The
	 * system call filter forbids to make or remove one. */
	const struct landlock_dir root = {
	    c->root, LANDLOCK_READ | LANDLOCK_WRITE | LANDLOCK_MAKE |
			 LANDLOCK_REMOVE | LANDLOCK_DIRS};
	const struct landlock_rules box = {
	    .dirs = &root,
	    .ndirs = 1,
	    .ports = c->ports,
	    .nports = c->nports,
	    /* Port 0 is any free one: of an outgoing stream, to choose its
	     * address. It cannot listen there. */
	    .bind_any_port = c->binds,
	    .bind_port = c->to_device ? c->ports[0] : 0,
	    .scope_signals = true,
	    .scope_sockets = true,
	};
	int err = landlock_enter(c->abi, &box);

	if (err != 0) {
		errno = -err;
		return -1;
	}
	if (c->abi == 0)
		log_warnx("this kernel has no Landlock, which Linux 5.13 "
			  "added: using the other layers of the sandbox");
	memcpy(ports, c->ports, sizeof(ports));
	nports = c->nports;
	layers.landlock = c->abi;
	return 0;
}

static void
enter_root(struct gossip_sandbox *c)
{
	if (chroot(".") == -1)
		fatal("cannot enter the state directory as root");
	if (caps_no_ambient() == -1 || caps_set(0) == -1)
		fatal("cannot drop the capabilities");
	if (chdir("/") == -1)
		fatal("chdir");
	c->root = open("/", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (c->root == -1)
		fatal("the state directory");
	layers.rooted = true;
}

void
gossip_sandbox_enter(struct gossip_sandbox *c)
{
#ifndef SANDBOX_NO
	struct filter_program *program;
	int err;
#endif
	uint64_t caps;

	enter_root(c);
	if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == -1)
		fatal("PR_SET_NO_NEW_PRIVS");
	layers.no_new_privs = true;
	if (caps_get(&caps) == -1)
		fatal("capget");
	if (caps != 0)
		fatalx("cannot drop the capabilities %llx",
		    (unsigned long long)caps);
	layers.no_caps = true;
	layers.uid = getuid();
#ifndef SANDBOX_NO
	err = filter_make(
	    &program, gossip_sandbox_filter, c); /* while it may fork */
#endif
	if (gossip_sandbox_limits() == -1)
		fatal("cannot set the limits of the sandbox");
#ifndef SANDBOX_NO
	if (gossip_sandbox_landlock(c) == -1)
		fatal("Landlock");
	/* Last: it forbids all of the above. */
	if (err != 0 || (err = filter_load(program)) != 0)
		fatalx("cannot filter system calls: %s (is seccomp in this "
		       "kernel?)",
		    strerror(-err));
	layers.filtered = true;
#endif
}

const struct layers *
gossip_sandbox_layers(void)
{
	return &layers;
}

bool
gossip_sandbox_connects(uint16_t port)
{
	size_t i;

	if (layers.landlock < ABI_PORTS)
		return true;
	for (i = 0; i < nports; i++)
		if (ports[i] == port)
			return true;
	return false;
}
