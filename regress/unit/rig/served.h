/*
 * For tests of servers in an event loop: clients, what they receive, and an
 * accept4(2) that can be made to fail. Include it once, after cmocka.h.
 */
#ifndef SERVED_H
#define SERVED_H

#include <sys/socket.h>
#include <sys/syscall.h>

#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <string.h>
#include <unistd.h>

#include <event2/event.h>

#define WAIT_MS 20000

static struct {
	struct event_base *base;
	/* the address that the clients connect to */
	struct sockaddr_storage at;
	socklen_t len;
	int error; /* of accept4(2); 0: it works */
	unsigned accepts;
} served;

int
accept4(int fd, struct sockaddr *sa, socklen_t *len, int flags)
{
	served.accepts++;
	if (served.error == 0 || served.accepts > 1000)
		return (int)syscall(SYS_accept4, fd, sa, len, flags);
	errno = served.error;
	return -1;
}

static int
client_n(const char *text, size_t len)
{
	int fd = socket(served.at.ss_family, SOCK_STREAM, 0);

	assert_int_equal(
	    connect(fd, (struct sockaddr *)&served.at, served.len), 0);
	fcntl(fd, F_SETFL, O_NONBLOCK);
	if (len > 0)
		assert_int_equal(write(fd, text, len), len);
	return fd;
}

static int
client(const char *text)
{
	return client_n(text, strlen(text));
}

static void
turn(int times)
{
	while (times-- > 0) {
		event_base_loop(served.base, EVLOOP_NONBLOCK);
		usleep(1000);
	}
}

/* Read until the server closes. Closes fd. */
static size_t
take(int fd, char *buf, size_t cap)
{
	size_t n = 0;
	ssize_t r;
	int i;

	for (i = 0; i < WAIT_MS; i++) {
		event_base_loop(served.base, EVLOOP_NONBLOCK);
		r = read(fd, buf + n, cap - 1 - n);
		if (r == 0 || (r == -1 && errno == ECONNRESET)) {
			close(fd);
			buf[n] = '\0';
			return n;
		}
		if (r > 0)
			n += (size_t)r;
		else
			usleep(1000);
	}
	fail_msg("the client was not let go");
	return 0;
}

/* While accept4(2) fails the event loop does not spin. Returns a waiting client. */
static int
client_not_accepted(const char *text, int error)
{
	int fd = client(text);

	served.error = error;
	served.accepts = 0;
	turn(300);
	assert_in_range(served.accepts, 1, 99);
	served.error = 0;
	return fd;
}

#endif
