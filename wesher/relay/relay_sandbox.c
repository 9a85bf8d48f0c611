/*
 * The sandbox of the relay process. The process may read and write the sockets
 * that it has; any other system call kills it.
 */
#include "common/filter.h"
#include "wesher/lib/subprocess.h"
#include "wesher/relay/relay_int.h"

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

int
relay_confine(void)
{
	return subprocess_confine(make_filter, 0);
}
