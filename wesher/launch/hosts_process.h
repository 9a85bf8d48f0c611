#ifndef WESHER_LAUNCH_HOSTS_PROCESS_H
#define WESHER_LAUNCH_HOSTS_PROCESS_H

#include "common/handover.h"

/*
 * Start the wesher-hosts that lies beside the program priv. fds gets wesher-priv's socket
 * and the table file. If the program cannot run, that is logged and the socket is closed
 * at its other end. Other errors end the process with a message.
 */
void
hosts_process_start(const struct policy *pol, const char *priv, int fds[2]);

#endif
