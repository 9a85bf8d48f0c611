/*
 * The sandbox of the relay process. The process may read and write the sockets
 * that it has; any other system call kills it.
 */
#include <sys/prctl.h>

#include "common/caps.h"
#include "common/filter.h"
#include "common/landlock.h"
#include "wesher/lib/rlimit.h"
#include "wesher/relay/relay_int.h"

#ifndef SANDBOX_NO
static struct filter *
make_filter(uint32_t arch, const void *unused)
{
	static const char *const calls[] = {"epoll_wait", "epoll_pwait",
	    "recvmmsg", "recvmmsg_time64", "sendmmsg", "recvmsg", "sendmsg",
	    "sendto", "munmap", "clock_gettime", "clock_gettime64",
	    "rt_sigreturn", "sigreturn", "restart_syscall", "exit_group", NULL};
	struct filter *f = filter_new(arch, SCMP_ACT_KILL_PROCESS);

	(void)unused;
	if (f != NULL)
		filter_allow(f, calls);
	return f;
}

/* A build with sanitizers omits this, since they need more system calls. */
static int
confine_calls(void)
{
	const struct landlock_rules box = {
	    .scope_signals = true, .scope_sockets = true};
	struct filter_program *program;

	return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
		       filter_make(&program, make_filter, NULL) == 0 &&
		       landlock_enter(landlock_abi(), &box) == 0 &&
		       rlimit_set(RLIMIT_NPROC, 0) == 0 &&
		       rlimit_set(RLIMIT_FSIZE, 0) == 0 &&
		       rlimit_set(RLIMIT_NOFILE, 0) == 0 &&
		       filter_load(program) == 0
		   ? 0
		   : -1;
}
#else
static int
confine_calls(void)
{
	return 0;
}
#endif

int
relay_confine(void)
{
	return rlimit_set(RLIMIT_CORE, 0) == 0 && caps_no_ambient() == 0 &&
		       caps_set(0) == 0
		   ? confine_calls()
		   : -1;
}
