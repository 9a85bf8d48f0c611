/* The gossip process's side of the carrier. */
#include <sys/socket.h>
#include <netinet/in.h>

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include <event2/event.h>
#include <event2/event_struct.h>

#include "common/sys/sys.h"
#include "wesher/fallback/fallback_int.h"
#include "wesher/lib/lib.h"

static struct {
	struct event readable;
	int sock;
	uint16_t port; /* 0: there is no carrier */
	fallback_fn *fn;
} c = {.sock = -1};

/* Returns 0 and sets errno if fd is no socket. */
static uint16_t
bound_port(int fd)
{
	struct sockaddr_in sin = {0};
	socklen_t len = sizeof(sin);

	(void)getsockname(fd, (struct sockaddr *)&sin, &len);
	return ntohs(sin.sin_port);
}

/*
 * The start does not wait for the carrier. If the carrier cannot enter its
 * sandbox it ends, and that is reported like any later end.
 */
int
fallback_fork(int udp, struct port_range relay)
{
	const uint16_t port = bound_port(udp);
	const pid_t parent = getpid();
	pid_t pid;
	int sv[2];

	if (port == 0 ||
	    socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, sv) == -1)
		return sockets_fail(udp);
	if ((pid = fork()) == 0) {
		subprocess_detach("carrier", parent, sv[1], udp);
		fallback_main(relay);
	}
	close(udp);
	close(sv[1]);
	if (pid == -1)
		return sockets_fail(sv[0]);
	c.sock = sv[0];
	c.port = port;
	return 0;
}

static void
on_report(evutil_socket_t fd, short what, void *arg)
{
	uint32_t conn = 0;
	ssize_t n = seqpacket_recv(fd, &conn, sizeof(conn));

	(void)what;
	(void)arg;
	if (n == -1 && errno == EAGAIN)
		return;
	if (n != sizeof(conn) || conn == 0) {
		fallback_stop();
		conn = 0;
	}
	c.fn(conn);
}

int
fallback_start(struct event_base *base, fallback_fn *fn)
{
	if (c.sock == -1)
		return 0;
	c.fn = fn;
	if (event_assign(&c.readable, base, c.sock, EV_READ | EV_PERSIST,
		on_report, NULL) == -1)
		return -1;
	return event_add(&c.readable, NULL);
}

void
fallback_stop(void)
{
	if (c.sock == -1)
		return;
	event_del(&c.readable);
	close(c.sock);
	c.sock = -1;
	c.port = 0;
}

uint16_t
fallback_port(void)
{
	return c.port;
}

int
fallback_add(uint32_t conn, bool accepted, int fd)
{
	struct fallback_request req = {
	    accepted ? FALLBACK_ACCEPTED : FALLBACK_DIALLED, conn};
	union fallback_control control = {.b = {0}};
	struct iovec iov = {&req, sizeof(req)};
	const struct msghdr m = {.msg_iov = &iov,
	    .msg_iovlen = 1,
	    .msg_control = &control,
	    .msg_controllen = sizeof(control)};

	control.align.cmsg_len = CMSG_LEN(sizeof(fd));
	control.align.cmsg_level = SOL_SOCKET;
	control.align.cmsg_type = SCM_RIGHTS;
	memcpy(control.b + CMSG_LEN(0), &fd, sizeof(fd));
	return sendmsg(c.sock, &m, MSG_DONTWAIT | MSG_NOSIGNAL) == -1 ? -1 : 0;
}

/* The socket holds hundreds of requests, so only a stopped carrier misses one. */
static void
send_request(enum fallback_op op, uint32_t value)
{
	const struct fallback_request req = {op, value};

	(void)seqpacket_send(c.sock, &req, sizeof(req));
}

void
fallback_remove(uint32_t conn)
{
	send_request(FALLBACK_REMOVE, conn);
}

void
fallback_set_wireguard(uint16_t port)
{
	send_request(FALLBACK_WIREGUARD, port);
}
