/*
 * The sandbox of wesher-priv, see SANDBOXES in wesher-priv(8). An attacker who
 * exploits a bug behind it has two capabilities, the open descriptors, and these
 * system calls.
 *
 * The lists have what strace(1) showed of a start, peers over a userspace
 * WireGuard, hosts lines by rename and in place, and a leave; and what the same
 * functions call with a larger mesh, a taken lock, or another kernel, libc or
 * machine. Names that an architecture does not have are skipped.
 */
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include <linux/fs.h>

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "common/caps.h"
#include "common/fileio.h"
#include "common/filter.h"
#include "common/landlock.h"
#include "common/log.h"
#include "common/privmsg.h"
#include "priv/resolv.h"
#include "priv/sandbox.h"

#define KEPT (CAP_BIT(CAP_NET_ADMIN) | CAP_BIT(CAP_KILL))
#define PORT CAP_BIT(CAP_NET_BIND_SERVICE)

/* bytes: two texts of a hosts file of 16 MiB, and three sets of 16,384 peers */
#define MEMORY_MAX (256ul << 20)
/* bytes: the largest hosts file that is read, and a line for each peer */
#define FILE_SIZE_MAX (32ul << 20)
#define SPARE_FDS     4

static const char *const calls[] = {
    /* waiting and exit */
    "poll", "ppoll", "ppoll_time64", "restart_syscall", "clock_nanosleep",
    "clock_nanosleep_time64", "nanosleep", "rt_sigreturn", "sigreturn",
    "exit_group",
    /* clocks, where the vDSO has none */
    "clock_gettime", "clock_gettime64", "gettimeofday", "time",
    /* memory; see memory() for mmap and mprotect */
    "brk", "munmap", "mremap", "madvise",
    /* libc and libsodium may call these */
    "futex", "futex_time64", "getrandom", "rt_sigprocmask",
    /* netlink, boundary, userspace WireGuard, syslog, supervisor */
    "recvfrom", "recvmsg", "sendto",
    /* open descriptors: signals, log pipe, files */
    "read", "write", "close", "pwrite64", "fstat", "fstat64", "ftruncate",
    "ftruncate64", "fsync", "fchown", "fchown32", "flock",
    /* the copy of the hosts file; musl's pwrite(3) and stdio */
    "pread64", "pwritev2", "writev",
    /* attributes that the new hosts file keeps */
    "flistxattr", "fgetxattr", "fsetxattr", "fremovexattr",
    /* syslog lines, qsort(3), detaching from the terminal */
    "getpid", "sysinfo", "setsid", NULL};

static void
memory(struct filter *f)
{
	/* Neither files nor executable memory. */
	filter_map(f, MAP_ANONYMOUS);
	FILTER_IF(f, "mprotect", 0, FILTER_MASKED(2, PROT_EXEC, 0));
}

static void
files(struct filter *f, const struct sandbox *s)
{
	/* Some libcs use these for fstat(3). They also accept a path, so the
	 * attributes of other files can be read. */
	FILTER_IF(f, "newfstatat", 0, FILTER_EQ(3, AT_EMPTY_PATH));
	FILTER_IF(f, "fstatat64", 0, FILTER_EQ(3, AT_EMPTY_PATH));
	FILTER_IF(
	    f, "statx", 0, FILTER_MASKED(2, ~AT_NO_AUTOMOUNT, AT_EMPTY_PATH));
	filter_fd_flags(f);
	FILTER_IF(f, "fchmod", 0, FILTER_MASKED(1, ~0777u, 0));
	if (s->resolv != -1)
		FILTER_IF(f, "openat", 0, FILTER_EQ(0, s->resolv),
		    FILTER_OPEN(f, 2, RESOLV_O));
	if (s->etc == -1)
		return;
	FILTER_IF(f, "openat", 0, FILTER_EQ(0, s->etc),
	    FILTER_OPEN(f, 2, FILE_O_READ));
	FILTER_IF(f, "openat", 0, FILTER_EQ(0, s->etc),
	    FILTER_OPEN(f, 2, FILE_O_WRITE));
	FILTER_IF(f, "openat", 0, FILTER_EQ(0, s->etc),
	    FILTER_OPEN(f, 2, FILE_O_NEW), FILTER_MASKED(3, ~0600u, 0));
	FILTER_IF(f, "unlinkat", 0, FILTER_EQ(0, s->etc), FILTER_EQ(2, 0));
	FILTER_IF(f, "renameat", 0, FILTER_EQ(0, s->etc), FILTER_EQ(2, s->etc));
	FILTER_IF(f, "renameat2", 0, FILTER_EQ(0, s->etc), FILTER_EQ(2, s->etc),
	    FILTER_MASKED(4, ~RENAME_EXCHANGE, 0));
}

struct filter *
sandbox_filter(uint32_t arch, const void *sandbox)
{
	const struct sandbox *s = sandbox;
	struct filter *f = filter_new(arch, SCMP_ACT_KILL_PROCESS);
	int fd;

	if (f == NULL)
		return NULL;
	filter_allow(f, calls);
	memory(f);
	files(f, s);
	/* End the gossip process and wait for it. */
	FILTER_IF(f, "kill", 0, FILTER_EQ(0, s->child), FILTER_EQ(1, SIGKILL));
	FILTER_IF(f, "wait4", 0, FILTER_EQ(0, s->child));
	/* Detach from the terminal. */
	for (fd = 0; fd <= 2; fd++) {
		FILTER_IF(f, "dup2", 0, FILTER_EQ(1, fd));
		FILTER_IF(f, "dup3", 0, FILTER_EQ(1, fd), FILTER_EQ(2, 0));
	}
	if (s->syslog != -1) /* again, after syslogd(8) was restarted */
		FILTER_IF(f, "connect", 0, FILTER_EQ(0, s->syslog));
	if (s->uapi != -1)
		FILTER_IF(f, "shutdown", 0, FILTER_EQ(0, s->uapi));
	return f;
}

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
static void
landlock(struct sandbox *s)
{
	struct landlock_dir dirs[3];
	struct landlock_rules b = {.dirs = dirs, .scope_sockets = true};
	int err;

	if (s->etc != -1)
		dirs[b.ndirs++] = (struct landlock_dir){
		    s->etc, LANDLOCK_READ | LANDLOCK_WRITE | LANDLOCK_MAKE |
				LANDLOCK_REMOVE};
	if (s->resolv != -1)
		dirs[b.ndirs++] = (struct landlock_dir){
		    s->resolv, LANDLOCK_READ};
	if (s->resolv_to != -1)
		dirs[b.ndirs++] = (struct landlock_dir){
		    s->resolv_to, LANDLOCK_READ};
	s->abi = (uint8_t)landlock_abi();
	if ((err = landlock_enter(s->abi, &b)) != 0)
		fatalx("Landlock: %s", strerror(-err));
	if (s->abi > 0)
		s->layers |= PRIV_LAYER_LANDLOCK;
	else
		log_warnx("the kernel has no Landlock (Linux 5.13 with "
			  "\"landlock\" in lsm=): continuing without it");
}
#endif

void
sandbox_enter(struct sandbox *s)
{
#ifndef SANDBOX_NO
	struct filter_program *program;
	int err = filter_make(&program, sandbox_filter, s);
#endif
	/* The kernel binds WireGuard's port again whenever the link goes up. */
	const uint64_t kept = KEPT | (s->low_port ? PORT : 0);
	int bound, locked;

	s->layers = s->abi = 0;
	tzset(); /* reads its files here */
	limits();
	bound = caps_bound(kept);
	locked = caps_lock();
	if (bound == -1 || locked == -1 ||
	    prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == -1 ||
	    prctl(PR_SET_DUMPABLE, 0, 0, 0, 0) == -1)
		fatal("cannot drop privileges");
	if (bound == 0 && locked == 0)
		s->layers |= PRIV_LAYER_BOUND;
#ifndef SANDBOX_NO
	landlock(s);
#endif
	if (caps_set(kept) == -1)
		fatal("cannot drop privileges");
#ifndef SANDBOX_NO
	limit(RLIMIT_AS, MEMORY_MAX);
	if (err != 0 || (err = filter_load(program)) != 0)
		fatalx("system call filter: %s", strerror(-err));
	s->layers |= PRIV_LAYER_SECCOMP;
#endif
	log_info("sandbox:%s%s%s\tevent=sandbox",
	    s->layers & PRIV_LAYER_BOUND ? " bounding set," : "",
	    s->layers & PRIV_LAYER_LANDLOCK ? " Landlock," : "",
	    s->layers & PRIV_LAYER_SECCOMP ? " seccomp" : " no seccomp");
}
