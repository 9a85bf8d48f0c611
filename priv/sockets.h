#ifndef PRIV_SOCKETS_H
#define PRIV_SOCKETS_H

#include "common/sockets.h"

/* Members of this group may connect to the control socket. */
#define SOCKETS_GROUP "wesher"

/* Make the control socket, replacing an old one. It belongs to root and, if
 * that exists, the group. The group id of the process changes meanwhile. */
int sockets_control(const char *path, const char *group);

/* The metrics socket, at ADDR:PORT, or at unix:PATH like the control socket.
 * later: this host need not have ADDR yet. */
int sockets_metrics(const char *where, bool later);

#endif
