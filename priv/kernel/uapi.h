#ifndef PRIV_KERNEL_UAPI_H
#define PRIV_KERNEL_UAPI_H

#include <stdbool.h>

#include "priv/kernel/wg_int.h"

/*
 * A userspace WireGuard, by the cross-platform configuration protocol: lines
 * "key=value" over a stream socket, ended by an empty line. Functions return 0
 * or -errno.
 */

/* Take the connection that the command has made, or -1. */
void uapi_use(int fd);
/* The connection, or -1. It becomes readable when it is closed. */
int uapi_fd(void);
/* Is it still open? */
bool uapi_alive(void);

/*
 * Functions return -ENODEV after the other side has closed, and -EPROTO,
 * -ETIMEDOUT (5 s) or -EMSGSIZE when it violates the protocol. Then the
 * connection is shut down.
 */
extern const struct wg_ops wg_uapi;

/*
 * Read a line of an answer; 0 or -errno. s is NULL if only an errno is expected.
 * *p is the peer that the lines are about. *error is 1 until the errno was read.
 */
int
uapi_answer_line(struct wg_dump *s, struct wg_peer **p, char *line, int *error);

#endif
