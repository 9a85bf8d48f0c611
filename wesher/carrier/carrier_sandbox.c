/*
 * The sandbox of the carrier process. The process may use and close the sockets
 * that it is given; any other system call kills it.
 */
#include <sys/mman.h>
#include <netinet/in.h>
#include <netinet/tcp.h>

#include "common/filter.h"
#include "wesher/carrier/carrier_int.h"
#include "wesher/lib/subprocess.h"

#define ALLOW 0
/* Besides the connections: 0 to 2, two sockets, epoll, and a new connection. */
#define OTHER_FILES 7

static struct filter *
make_filter(uint32_t arch, const void *unused)
{
	static const char *const calls[] = {"epoll_wait", "epoll_pwait",
	    "epoll_ctl", "recvmmsg", "recvmmsg_time64", "recvmsg", "recvfrom",
	    "close", "munmap", "restart_syscall", "exit_group", NULL};
	static const int tcp[] = {TCP_NODELAY, TCP_NOTSENT_LOWAT, TCP_KEEPIDLE,
	    TCP_KEEPINTVL, TCP_USER_TIMEOUT};
	struct filter *f = filter_new(arch, SCMP_ACT_KILL_PROCESS);
	size_t i;

	(void)unused;
	if (f == NULL)
		return NULL;
	filter_allow(f, calls);
	filter_map(f, MAP_PRIVATE | MAP_ANONYMOUS);
	/* TCP's fast open could connect a socket whose connection has ended. */
	FILTER_IF(f, "sendto", ALLOW, FILTER_MASKED(3, MSG_FASTOPEN, 0));
	FILTER_IF(f, "sendmmsg", ALLOW, FILTER_MASKED(3, MSG_FASTOPEN, 0));
	/* SO_BINDTODEVICE, which keeps the UDP socket on loopback, is not here. */
	FILTER_IF(f, "setsockopt", ALLOW, FILTER_EQ(1, SOL_SOCKET),
	    FILTER_EQ(2, SO_KEEPALIVE));
	for (i = 0; i < sizeof(tcp) / sizeof(tcp[0]); i++)
		FILTER_IF(f, "setsockopt", ALLOW, FILTER_EQ(1, IPPROTO_TCP),
		    FILTER_EQ(2, tcp[i]));
	return f;
}

int
carrier_confine(void)
{
	return subprocess_confine(make_filter, CARRIER_SLOTS + OTHER_FILES);
}
