#ifndef WESHER_LAUNCH_USERSPACE_H
#define WESHER_LAUNCH_USERSPACE_H

#include <stdbool.h>
#include <stddef.h>

/* A userspace WireGuard, for kernels without one. Errors are -errno. */

/* Find the program: wanted, a path or a name or NULL, if only root can replace it; else
 * wireguard-go. Returns buf, or NULL. */
const char *userspace_find(const char *wanted, char *buf, size_t size);
/*
 * Connect to the socket of an interface, waiting up to `wait` ms for a listener. ENOENT,
 * ECONNREFUSED: there is none; EPERM: socket, directory or listener are not root's.
 */
int userspace_connect(const char *dir, const char *name, int wait);
/* Start the program for a new interface, as wg-quick(8) does, and connect to it. EBUSY: a
 * different network namespace has that name. Errors are logged. */
int userspace_start(const char *path, const char *name);
/* Connect to the program that serves the interface, and start one if that is needed.
 * Returns -1 if there is none. */
int userspace_prepare(const char *name, const char *wanted, bool *started);

#endif
