/*
 * The sandbox of wesher-priv, see SANDBOXES in wesher-priv(8). An attacker who
 * exploits a bug behind it has two capabilities, the open descriptors, and the
 * system calls of wesher/launch/priv_rules.c.
 */
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include <linux/seccomp.h>

#include <fcntl.h>
#include <signal.h>
#include <time.h>
#include <unistd.h>

#include "common/caps.h"
#include "common/log.h"
#include "common/privmsg.h"
#include "priv/sandbox.h"

#ifndef SYS_landlock_restrict_self
#define SYS_landlock_restrict_self 446
#endif

#define KEPT (CAP_BIT(CAP_NET_ADMIN) | CAP_BIT(CAP_KILL))
#define PORT CAP_BIT(CAP_NET_BIND_SERVICE)

/* bytes: two texts of a hosts file of 16 MiB, and three sets of 16,384 peers */
#define MEMORY_MAX (256ul << 20)
/* bytes: the largest hosts file that is read, and a line for each peer */
#define FILE_SIZE_MAX (32ul << 20)
#define SPARE_FDS     4

static void
limit(int what, rlim_t max)
{
	struct rlimit l = {max, max};

	/* The supervisor may allow less. */
	if (getrlimit(what, &l) == 0 && l.rlim_max > max)
		l.rlim_max = max;
	l.rlim_cur = l.rlim_max;
	if (setrlimit(what, &l) == -1)
		fatal("resource limit %d", what);
}

static void
limits(void)
{
	struct stat st;
	rlim_t fds = 1024; /* above all that are open */

	while (fds > 0 && fcntl((int)fds - 1, F_GETFD) == -1)
		fds--;
	limit(RLIMIT_NOFILE, fds + SPARE_FDS);
	limit(RLIMIT_NPROC, 0);
	limit(RLIMIT_CORE, 0);
	/* The log may be a file, and grow. */
	if (fstat(STDERR_FILENO, &st) == -1 || !S_ISREG(st.st_mode)) {
		(void)signal(SIGXFSZ, SIG_IGN); /* fail with EFBIG instead */
		limit(RLIMIT_FSIZE, FILE_SIZE_MAX);
	}
}

#ifndef SANDBOX_NO
/* Returns the layers that it has added. */
static uint8_t
load_rules(struct handover_sandbox *s, int ruleset)
{
	const struct sock_fprog filter = {s->nfilter, s->filter};

	if (s->landlock == 0)
		log_warnx("the kernel has no Landlock (Linux 5.13 with "
			  "\"landlock\" in lsm=): continuing without it");
	else if (syscall(SYS_landlock_restrict_self, ruleset, 0) == -1)
		fatal("Landlock");
	close(ruleset);
	limit(RLIMIT_AS, MEMORY_MAX);
	if (syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, 0, &filter) == -1)
		fatal("system call filter");
	return PRIV_LAYER_SECCOMP | (s->landlock ? PRIV_LAYER_LANDLOCK : 0);
}
#else
#define load_rules(s, ruleset) ((void)(s), (void)(ruleset), 0)
#endif

uint8_t
sandbox_enter(struct handover_sandbox *s, int ruleset, bool low_port)
{
	/* The kernel binds WireGuard's port again whenever the link goes up. */
	const uint64_t kept = KEPT | (low_port ? PORT : 0);
	int bound, locked;
	uint8_t layers;

	tzset(); /* reads its files here */
	limits();
	bound = caps_bound(kept);
	locked = caps_lock();
	if (bound == -1 || locked == -1 ||
	    prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == -1 ||
	    prctl(PR_SET_DUMPABLE, 0, 0, 0, 0) == -1 || caps_set(kept) == -1)
		fatal("cannot drop privileges");
	layers = load_rules(s, ruleset);
	if (bound == 0 && locked == 0)
		layers |= PRIV_LAYER_BOUND;
	log_info("sandbox:%s%s%s\tevent=sandbox",
	    layers & PRIV_LAYER_BOUND ? " bounding set," : "",
	    layers & PRIV_LAYER_LANDLOCK ? " Landlock," : "",
	    layers & PRIV_LAYER_SECCOMP ? " seccomp" : " no seccomp");
	return layers;
}
