#ifndef COMMON_SOCKETS_H
#define COMMON_SOCKETS_H

#include "common/addr.h"

/* Sockets are non-blocking and close-on-exec. Functions return -1 with errno on
 * errors. */

/*
 * A membership socket for packets (SOCK_DGRAM) or streams (SOCK_STREAM), not
 * yet bound. It reports the destination address of what it receives. If ip has
 * len 0 it becomes ::, which includes IPv4, or 0.0.0.0 without IPv6. iface is
 * the interface to bind to, or "".
 */
int sockets_open(struct ipaddr *ip, int type, const char *iface);
/* Bind the socket, and listen on one for streams. 0, or -1 and it is closed. */
int sockets_bind(int fd, const struct ipport *at, int type);
/* Close fd and return -1. errno stays. */
int sockets_fail(int fd);

#endif
