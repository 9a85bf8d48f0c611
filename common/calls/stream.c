/* Whole records on the blocking socket between wesher-policy and wesher-priv. */
#include <sys/socket.h>

#include <unistd.h>

#include "common/calls/calls.h"

bool
stream_send(int fd, const void *p, size_t len)
{
	ssize_t n;

	for (; len > 0 && (n = send(fd, p, len, MSG_NOSIGNAL)) > 0;
	     len -= (size_t)n)
		p = (const uint8_t *)p + n;
	return len == 0;
}

bool
stream_receive(int fd, void *p, size_t len)
{
	ssize_t n;

	for (; len > 0 && (n = read(fd, p, len)) > 0; len -= (size_t)n)
		p = (uint8_t *)p + n;
	return len == 0;
}
