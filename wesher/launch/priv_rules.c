/*
 * The system call filter and the Landlock ruleset of wesher-priv, which only loads
 * them: see SANDBOXES in wesher-priv(8).
 *
 * The lists have what strace(1) showed of a start, peers over a userspace
 * WireGuard, hosts lines by rename and in place, and a leave; and what the same
 * functions call with a larger mesh, a taken lock, or another kernel, libc or
 * machine. Names that an architecture does not have are skipped.
 */
#include <sys/mman.h>

#include <linux/fs.h>

#include <fcntl.h>
#include <signal.h>
#include <string.h>

#include "common/fileio.h"
#include "common/filter.h"
#include "common/landlock.h"
#include "common/log.h"
#include "wesher/launch/priv_rules.h"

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
files(struct filter *f, const struct priv_rules *s)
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
priv_rules_filter(uint32_t arch, const void *rules)
{
	const struct priv_rules *s = rules;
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

#ifndef SANDBOX_NO
static int
ruleset(const struct priv_rules *s, int abi)
{
	struct landlock_dir dirs[3];
	struct landlock_rules b = {.dirs = dirs, .scope_sockets = true};
	int fd;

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
	if ((fd = landlock_ruleset(abi, &b)) < 0)
		fatalx("Landlock: %s", strerror(-fd));
	return fd;
}
#endif

int
priv_rules_make(const struct priv_rules *s, struct handover_sandbox *out)
{
#ifdef SANDBOX_NO
	(void)s;
	out->landlock = out->nfilter = 0;
	return -1;
#else
	struct filter_program *program;
	int n = filter_make(&program, priv_rules_filter, s);

	if (n == 0)
		n = filter_take(program, out->filter, HANDOVER_FILTER_MAX);
	if (n < 0)
		fatalx("system call filter: %s", strerror(-n));
	out->nfilter = (uint16_t)n;
	out->landlock = (uint8_t)landlock_abi();
	return out->landlock == 0 ? -1 : ruleset(s, out->landlock);
#endif
}
