#ifndef WESHER_LAUNCH_BACKGROUND_H
#define WESHER_LAUNCH_BACKGROUND_H

#include "common/conf.h"

/* What root does once the daemon is ready, and never after a failed start. */
typedef void ready_hook(const struct conf *c);

/* Each of these returns a descriptor that is close-on-exec. */

/* Return in the background process, with a pipe. The front process exits with 0
 * when a byte is written to it, after calling hook unless that is NULL; or with 1 when
 * the pipe is closed before. fatal()s. */
int background_fork(ready_hook *hook, const struct conf *c);
/* The same pipe for a daemon in the foreground: a new process waits for it. */
int background_when_ready(ready_hook *hook, const struct conf *c);

/* Block INT, TERM, HUP and CHLD and return a non-blocking signalfd(2) of them;
 * ignore PIPE. fatal()s. */
int background_signals(void);

/* A socket for syslogd(8), which wesher-priv connects; or -1. */
int background_syslog(void);

/* A socket that is connected to the supervisor at path (NOTIFY_SOCKET). -1 if path
 * is NULL or unusable. */
int background_notify(const char *path);

#endif
