#ifndef PRIV_LOGSOCK_H
#define PRIV_LOGSOCK_H

#include "common/log.h"

/* Take a datagram socket for the syslogd(8) at path. log_sink() takes
 * syslog_send(). */
void syslog_use(int fd, const char *path);
void syslog_send(enum log_level level, const char *tag, const char *line);

/* Take the socket that is connected to the supervisor; -1: there is none. */
void notify_use(int fd);
void notify_send(const char *text);
/* Feed the watchdog, and set the status line to these counts. */
void notify_alive(unsigned members, unsigned alive, unsigned failed);

#endif
