#ifndef WESHER_LAUNCH_CHILD_H
#define WESHER_LAUNCH_CHILD_H

#include <sys/types.h>

#include "common/privmsg.h"
#include "common/runas.h"

struct child {
	struct runas user;
	int dir; /* its state directory, O_PATH */
	int exe; /* the program */
	int fds[PRIV_FD_NEXT]; /* by enum priv_fd; -1 becomes /dev/null */
};

/* Start the gossip process. Returns its pid, or -1 (errno). It executes its program
 * once the boundary has a record for it. Later errors are
 * written to the log pipe, and the exit status is 127. */
pid_t child_start(const struct child *c);

#endif
