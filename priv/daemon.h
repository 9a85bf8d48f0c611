#ifndef PRIV_DAEMON_H
#define PRIV_DAEMON_H

#include "common/handover.h"

/* Take the pipe of the process that waits for the start, or -1; and /dev/null, or -1 in
 * the foreground. */
void daemon_use(int front, int null);

/* Let the front process exit, and leave its session and terminal. 1: done; 0:
 * the daemon is in the foreground; -1: done, but it had been interrupted. */
int daemon_ready(void);

/* Log how the gossip process ended. wanted: it was told to end. explained: it
 * has printed its own reason for status 1 on the terminal. */
void daemon_child(int status, bool wanted, bool explained);

/* Note the state of the watched files. h must stay valid. */
void hup_prepare(const struct handover *h);
/* Log the answer to SIGHUP. */
void daemon_hup(void);

#endif
