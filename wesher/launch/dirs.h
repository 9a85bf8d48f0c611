#ifndef WESHER_LAUNCH_DIRS_H
#define WESHER_LAUNCH_DIRS_H

#include "common/conf.h"
#include "common/runas.h"

/* Each of these returns a descriptor that is close-on-exec. Errors end the process
 * with a message. */

/* Make statedir, and in it the directory of the gossip process. Returns that one,
 * O_PATH. */
int
dirs_state(const char *statedir, const struct conf *c, const struct runas *as);

/*
 * Open Go wesher's state file in dir: that of the interface, else the common
 * one. -1 if there is none. If it is not a regular file of root's with one
 * name, the result is the end of an empty pipe.
 */
int dirs_go_state(const char *dir, const char *interface);

/* Lock the pid file, and note the pid and the network namespace. */
int dirs_lock(const char *rundir, const char *interface);

/* The directory of the file that the links of etcdir/resolv.conf lead to, or -1.
 * That file need not exist yet. */
int dirs_resolv_target(const char *etcdir);

#endif
