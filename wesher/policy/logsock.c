/*
 * The socket to syslogd(8), which the command has made. The
 * sandbox allows send(2) and connect(2) but not syslog(3). If the other end is slow
 * or gone, the line is lost.
 */
#include <sys/socket.h>
#include <sys/un.h>

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "wesher/policy/policy.h"

static struct sockaddr_un syslog_addr = {.sun_family = AF_UNIX};
static int syslogfd = -1;
static pid_t daemon_pid;

void
syslog_use(int fd, const char *path, pid_t daemon)
{
	daemon_pid = daemon;
	syslogfd = fd;
	strlcpy(syslog_addr.sun_path, path, sizeof(syslog_addr.sun_path));
}

void
syslog_send(enum log_level level, const char *tag, const char *line)
{
	static const int severity[] = {3, 4, 6, 7};
	char buf[1200], when[32] = "";
	time_t now = time(NULL);
	struct tm tm;
	int n;

	if (localtime_r(&now, &tm) != NULL)
		strftime(when, sizeof(when), "%b %e %T", &tm);
	n = snprintf(buf, sizeof(buf), "<%d>%s %s[%d]: %s",
	    3 << 3 | severity[level], when, tag, daemon_pid, line);
	if (n >= (int)sizeof(buf))
		n = sizeof(buf) - 1;
	if (send(syslogfd, buf, (size_t)n, MSG_NOSIGNAL) != -1 ||
	    errno == EAGAIN)
		return;
	/* This is the first line, or syslogd(8) was restarted. */
	if (connect(syslogfd, (struct sockaddr *)&syslog_addr,
		sizeof(syslog_addr)) == 0)
		(void)send(syslogfd, buf, (size_t)n, MSG_NOSIGNAL);
}
