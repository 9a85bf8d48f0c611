#ifndef PRIV_SOCKETS_H
#define PRIV_SOCKETS_H

#include "common/addr.h"

/* The sockets of the gossip process, non-blocking and close-on-exec. Functions
 * return -1 with errno on errors. */

/*
 * A membership socket for packets (SOCK_DGRAM) or streams (SOCK_STREAM), not
 * yet bound. It reports the destination address of what it receives. If ip has
 * len 0 it becomes ::, which includes IPv4, or 0.0.0.0 without IPv6. iface is
 * the interface to bind to, or "".
 */
int sockets_open(struct ipaddr *ip, int type, const char *iface);
/* Bind the socket, and listen on one for streams. 0, or -1 and it is closed. */
int sockets_bind(int fd, const struct ipport *at, int type);

/* Members of this group may connect to the control socket. */
#define SOCKETS_GROUP "wesher"

/* Make the control socket, replacing an old one. It belongs to root and, if
 * that exists, the group. The group id of the process changes meanwhile. */
int sockets_control(const char *path, const char *group);

/* The metrics socket, at ADDR:PORT, or at unix:PATH like the control socket.
 * later: this host need not have ADDR yet. */
int sockets_metrics(const char *where, bool later);

#endif
