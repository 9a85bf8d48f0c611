#ifndef WESHER_CLI_PIDFILE_H
#define WESHER_CLI_PIDFILE_H

#include <stdbool.h>

enum pidfile_state {
	PIDFILE_LIVE, /* *pidfd is the daemon's */
	PIDFILE_NONE, /* no file, or nobody holds its lock: no daemon */
	PIDFILE_ERROR /* errno */
};

/*
 * Open the process that holds the lock of a pid file (pidfile_open(3)). The lock
 * must be held before and after that, so that a reused pid is never signalled.
 */
enum pidfile_state pidfile_find(const char *path, int *pidfd);

/* Does a daemon hold the pid file of that interface? */
bool pidfile_is_held(const char *interface);

#endif
