/*
 * The sockets to syslogd(8) and to the supervisor, which the command has made. The
 * sandbox allows send(2) and connect(2) but not syslog(3). If the other end is slow
 * or gone, the line is lost.
 */
#include <sys/socket.h>
#include <sys/un.h>

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "wesher/policy/policy.h"

static struct sockaddr_un syslog_addr = {.sun_family = AF_UNIX};
static int syslogfd = -1, notifyfd = -1;

void
syslog_use(int fd, const char *path)
{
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
	    3 << 3 | severity[level], when, tag, getpid(), line);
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

void
notify_use(int fd)
{
	notifyfd = fd;
}

void
notify_send(const char *text)
{
	if (notifyfd != -1)
		(void)send(
		    notifyfd, text, strlen(text), MSG_NOSIGNAL | MSG_DONTWAIT);
}

void
notify_alive(unsigned members, unsigned alive, unsigned failed)
{
	char text[96];

	log_tick(); /* the periodic ALIVE request serves as the log's timer */
	snprintf(text, sizeof(text),
	    "WATCHDOG=1\nSTATUS=%u members: %u alive, %u failed", members,
	    alive, failed);
	/* The members include this host: 0 means that nothing is known yet. */
	notify_send(members == 0 ? "WATCHDOG=1" : text);
}
