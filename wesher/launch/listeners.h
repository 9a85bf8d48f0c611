#ifndef WESHER_LAUNCH_LISTENERS_H
#define WESHER_LAUNCH_LISTENERS_H

#include "common/conf.h"

/* Members of this group may connect to the control socket. */
#define LISTEN_GROUP "wesher"

/* Listen at path, replacing an old socket. It belongs to root and, if that exists,
 * the group. The group id of the process changes meanwhile. -1: errno. */
int listen_unix(const char *path, const char *group);

/* The UDP socket of the carrier process, at a free port of every loopback address.
 * -1 after a warning: the daemon runs without it. */
int listen_carrier(const struct conf *c, uint16_t *port);

/* These end the process with a message when they fail. */

/* A bound membership socket; SOCK_STREAM listens. */
int listen_cluster(const struct conf *c, int type);
int listen_control(const char *rundir, const struct conf *c);
/* -1 without --metrics. The socket may be at an overlay address that the host of
 * this name has yet to get. */
int listen_metrics(const struct conf *c, const char *name);

#endif
