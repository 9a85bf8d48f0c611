/*
 * For tests of servers in an event loop: clients, what they receive, and an
 * accept4(2) that can be made to fail.
 */
#ifndef SERVED_H
#define SERVED_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <sys/socket.h>
#include <sys/syscall.h>

#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <string.h>
#include <unistd.h>

#include <event2/event.h>

#define WAIT_MS 20000

struct served {
	struct event_base *base;
	/* the address that the clients connect to */
	struct sockaddr_storage at;
	socklen_t len;
	int error; /* of accept4(2); 0: it works */
	unsigned accepts;
};
extern struct served served;

int client_n(const char *text, size_t len);
int client(const char *text);
void turn(int times);

/* Read until the server closes. Closes fd. */
size_t take(int fd, char *buf, size_t cap);

/* While accept4(2) fails the event loop does not spin. Returns a waiting client. */
int client_not_accepted(const char *text, int error);

#endif
