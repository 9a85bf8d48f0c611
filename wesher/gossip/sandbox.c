/*
 * The sandbox of the gossip process: see wesher-priv(8), SANDBOXES. It is
 * entered before the first byte of state or network is read, for both may be
 * hostile. With sandbox.c it limits what an attacker can do in this
 * process. A failure is fatal.
 *
 * A build for sanitizers (SANDBOX_NO) leaves out what those cannot run in.
 */
#include <netinet/in.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <jansson.h>
#include <sodium.h>

#include "common/log.h"
#include "common/sandbox/sandbox.h"
#include "common/sys/sys.h"
#include "wesher/gossip/gossip_int.h"
#include "wesher/lib/lib.h"

/*
 * The system calls of the gossip process inside its sandbox; any other kills it.
 * Derived from traces of scenarios, and from what libc, libevent, libsodium and
 * libcrypto do when something fails. What a library loads or opens at its first
 * use must happen before (gossip.c, start_outside).
 *
 * Never add exec, fork, another open, mount, ptrace, keys, bpf, a second filter
 * or a change of ids.
 */

#define ALLOW		    0
#define LINUX_MAP_DROPPABLE 0x08 /* since Linux 6.11; older headers lack it */
#define COUNT(a)	    ((unsigned)(sizeof(a) / sizeof((a)[0])))
#define TYPE_BITS	    (~(uint32_t)(SOCK_NONBLOCK | SOCK_CLOEXEC))
#define INET_BITS	    (~(uint32_t)(AF_INET ^ AF_INET6)) /* they share the rest */
_Static_assert(((AF_INET ^ AF_INET6) & ((AF_INET ^ AF_INET6) - 1)) == 0,
    "one bit tells the two families");

/* The event loop, and descriptors that are open. */
static const char *const loop[] = {"epoll_wait", "epoll_pwait", "epoll_ctl",
    "timerfd_settime", "timerfd_settime64", "read", "readv", "write", "writev",
    "close", NULL};

/* Newer releases of libevent use this call. Not every libseccomp knows it. */
static const char *const newer[] = {"epoll_pwait2", NULL};

/* The network and wesher-priv; Landlock limits the ports. musl tries accept(2)
 * when accept4(2) fails. */
static const char *const net[] = {"accept", "accept4", "connect", "recvfrom",
    "recvmsg", "recvmmsg", "recvmmsg_time64", "getsockname", NULL};

/* The state file, once it is open. musl's pwrite(3) is pwritev2(2). */
static const char *const file[] = {"fstat", "fstat64", "pread64", "pwrite64",
    "pwritev2", "ftruncate", "ftruncate64", "fchmod", "fsync", NULL};

/* Memory of malloc(3) and sodium_malloc(3); see also map_rules(). */
static const char *const memory[] = {
    "brk", "munmap", "mremap", "mlock", "munlock", NULL};

/* Time, where the vDSO does not know it, and random numbers. */
static const char *const facts[] = {"clock_gettime", "clock_gettime64",
    "gettimeofday", "time", "getrandom", "sysinfo", "getpid", "gettid",
    "getppid", NULL};

/* libc's locks, signal handlers, exit(3) and abort(3). */
static const char *const ends[] = {"futex", "futex_time64", "rt_sigreturn",
    "sigreturn", "rt_sigprocmask", "rt_sigaction", "restart_syscall",
    "exit_group", "exit", NULL};

/* Libraries try prctl(2), so it fails with EPERM instead of killing the process.
 * It could make the process dumpable again. */
static const char *const refused[] = {"prctl", NULL};

/* TCP's fast open is a connect(2) that Landlock does not see. */
static void
send_rules(struct filter *f)
{
	FILTER_IF(f, "sendto", ALLOW, FILTER_MASKED(3, MSG_FASTOPEN, 0));
	FILTER_IF(f, "sendmsg", ALLOW, FILTER_MASKED(2, MSG_FASTOPEN, 0));
	FILTER_IF(f, "sendmmsg", ALLOW, FILTER_MASKED(3, MSG_FASTOPEN, 0));
}

/* With --bind-iface: the options of common/sys/sockets.c. */
static void
setsockopt_rules(struct filter *f)
{
	static const struct {
		int level, name, error;
	} set[] = {
	    {SOL_SOCKET, SO_BINDTODEVICE, ALLOW},
	    {SOL_SOCKET, SO_REUSEADDR, ALLOW},
	    {SOL_SOCKET, SO_RCVBUFFORCE, EPERM},
	    {IPPROTO_IPV6, IPV6_V6ONLY, ALLOW},
	    {IPPROTO_IPV6, IPV6_RECVPKTINFO, ALLOW},
	    {IPPROTO_IP, IP_PKTINFO, ALLOW},
	    /* A library may try this one, and those of TCP. */
	    {SOL_SOCKET, SO_KEEPALIVE, EPERM},
	};
	unsigned i;

	for (i = 0; i < COUNT(set); i++)
		FILTER_IF(f, "setsockopt", set[i].error,
		    FILTER_EQ(1, set[i].level), FILTER_EQ(2, set[i].name));
	FILTER_IF(f, "setsockopt", EPERM, FILTER_EQ(1, IPPROTO_TCP));
}

static void
socket_rules(struct filter *f, const struct gossip_sandbox *c)
{
	static const char *const bind_[] = {"bind", NULL};
	static const char *const listen_[] = {"listen", NULL};
	static const char *const set[] = {"setsockopt", NULL};
	static const int types[] = {SOCK_STREAM, SOCK_DGRAM};
	unsigned i;

	for (i = 0; i < COUNT(types); i++)
		FILTER_IF(f, "socket", ALLOW,
		    FILTER_MASKED(0, INET_BITS, AF_INET),
		    FILTER_MASKED(1, TYPE_BITS, types[i]), FILTER_EQ(2, 0));
	/* connect(2) takes the source address from the route, unless bind(2)
	 * said another (--bind-addr); nothing can listen there. */
	filter_refuse(f, bind_, c->binds || c->to_device ? ALLOW : EPERM);
	filter_refuse(f, listen_, c->to_device ? ALLOW : EPERM);
	if (c->to_device)
		setsockopt_rules(f);
	else
		filter_refuse(f, set, EPERM);
}

/* How a connection ended, what the inherited sockets reach, where a stream
 * came from, who is at the control socket. */
static void
getsockopt_rules(struct filter *f)
{
	static const struct {
		int level, name;
	} get[] = {
	    {SOL_SOCKET, SO_ERROR},
	    {SOL_SOCKET, SO_DOMAIN},
	    {SOL_SOCKET, SO_PEERCRED},
	    {IPPROTO_IPV6, IPV6_V6ONLY},
	    {IPPROTO_IPV6, IPV6_2292PKTOPTIONS},
	    {IPPROTO_IP, IP_PKTOPTIONS},
	};
	unsigned i;

	for (i = 0; i < COUNT(get); i++)
		FILTER_IF(f, "getsockopt", ALLOW, FILTER_EQ(1, get[i].level),
		    FILTER_EQ(2, get[i].name));
}

/* Files of the state's directory, by its descriptor, as state_file.c and
 * common/sys/fileio.c open, replace and examine them. */
static void
file_rules(struct filter *f, const struct gossip_sandbox *c)
{
	const int dir = c->root;

	FILTER_IF(f, "openat", ALLOW, FILTER_EQ(0, dir),
	    FILTER_OPEN(f, 2, FILE_O_READ));
	FILTER_IF(f, "openat", ALLOW, FILTER_EQ(0, dir),
	    FILTER_OPEN(f, 2, FILE_O_NEW), FILTER_EQ(3, 0600));
	FILTER_IF(f, "unlinkat", ALLOW, FILTER_EQ(0, dir), FILTER_EQ(2, 0));
	FILTER_IF(f, "renameat", ALLOW, FILTER_EQ(0, dir), FILTER_EQ(2, dir));
	FILTER_IF(f, "renameat2", ALLOW, FILTER_EQ(0, dir), FILTER_EQ(2, dir),
	    FILTER_EQ(4, 0));
	/* fstat(3) of some releases of libc, and of some machines. */
	FILTER_IF(f, "newfstatat", ALLOW, FILTER_EQ(3, AT_EMPTY_PATH));
	FILTER_IF(f, "fstatat64", ALLOW, FILTER_EQ(3, AT_EMPTY_PATH));
	FILTER_IF(f, "statx", ALLOW,
	    FILTER_MASKED(2, ~AT_NO_AUTOMOUNT, AT_EMPTY_PATH));
	/* Standard output becomes /dev/null once the key is printed. */
	FILTER_IF(f, "dup2", ALLOW, FILTER_EQ(1, STDOUT_FILENO));
	FILTER_IF(
	    f, "dup3", ALLOW, FILTER_EQ(1, STDOUT_FILENO), FILTER_EQ(2, 0));
}

static void
fcntl_rules(struct filter *f, const char *name)
{
	/* No O_ASYNC, whose signals are somebody else's. */
	FILTER_IF(f, name, ALLOW, FILTER_EQ(1, F_SETFL),
	    FILTER_MASKED(2, O_ASYNC, 0));
	FILTER_IF(
	    f, name, ALLOW, FILTER_EQ(1, F_SETFD), FILTER_EQ(2, FD_CLOEXEC));
}

static void
fd_rules(struct filter *f)
{
	filter_allow_fd_flags(f);
	fcntl_rules(f, "fcntl");
	fcntl_rules(f, "fcntl64");
	FILTER_IF(f, "ioctl", ALLOW, FILTER_EQ(1, FIONREAD));
	/* isatty(3) of glibc, and of musl. */
	FILTER_IF(f, "ioctl", ENOTTY, FILTER_EQ(1, TCGETS));
	FILTER_IF(f, "ioctl", ENOTTY, FILTER_EQ(1, TIOCGWINSZ));
}

/* Memory without a file behind it, and nothing that can be executed. */
static void
map_rules(struct filter *f)
{
	static const int advice[] = {MADV_DONTNEED, MADV_FREE, MADV_DONTDUMP,
	    MADV_DODUMP, MADV_HUGEPAGE, MADV_NOHUGEPAGE};
	unsigned i;

	filter_allow_mmap(f, MAP_PRIVATE | MAP_ANONYMOUS);
	/* getrandom(3) of glibc 2.41 keeps its state in such private memory. */
	filter_allow_mmap(f, LINUX_MAP_DROPPABLE | MAP_ANONYMOUS);
	FILTER_IF(f, "mprotect", ALLOW, FILTER_MASKED(2, PROT_EXEC, 0));
	for (i = 0; i < COUNT(advice); i++)
		FILTER_IF(f, "madvise", ALLOW, FILTER_EQ(2, advice[i]));
}

/* raise(3) of glibc, and of musl. */
static void
raise_rules(struct filter *f, pid_t self, int sig)
{
	FILTER_IF(f, "tgkill", ALLOW, FILTER_EQ(0, self), FILTER_EQ(2, sig));
	FILTER_IF(f, "tkill", ALLOW, FILTER_EQ(0, self), FILTER_EQ(1, sig));
}

struct filter *
gossip_sandbox_filter(uint32_t arch, const void *confine)
{
	const struct gossip_sandbox *c = confine;
	struct filter *f = filter_new(arch, SCMP_ACT_KILL_PROCESS);

	if (f == NULL)
		return NULL;
	filter_allow(f, loop);
	filter_allow(f, net);
	filter_allow(f, file);
	filter_allow(f, memory);
	filter_allow(f, facts);
	filter_allow(f, ends);
	filter_refuse(f, refused, EPERM);
	send_rules(f);
	socket_rules(f, c);
	getsockopt_rules(f);
	file_rules(f, c);
	fd_rules(f);
	map_rules(f);
	if (seccomp_syscall_resolve_name(newer[0]) != __NR_SCMP_ERROR)
		filter_allow(f, newer);
	/* abort(3), and libsodium's way to say that memory was overrun, so
	 * that they can be told from a violation. */
	raise_rules(f, c->pid, SIGABRT);
	raise_rules(f, c->pid, SIGSEGV);
	return f;
}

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
