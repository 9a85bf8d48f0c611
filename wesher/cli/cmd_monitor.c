/*
 * The operator's command: wesher monitor. Runs unprivileged, even if root
 * started it. The gossip process may be taken over, and events hold names that
 * other hosts chose: lines are bounded, parsed and escaped before they are
 * printed.
 */
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "common/log.h"
#include "wesher/cli/cli_int.h"
#include "wesher/client/client.h"
#include "wesher/show/show.h"

/* How following the daemon's events ended. */
enum monitor_exit {
	MONITOR_DONE = 0, /* interrupted, or the reader is gone */
	MONITOR_REFUSED = 1,
	MONITOR_NONE = 2 /* no daemon, it ended, or a line cannot be read or
			    written */
};

#define LINE	16384 /* bytes of one event */
#define PATIENT (CLIENT_TIMEOUT * 1000) /* ms, for the first line */

struct lines {
	char buf[LINE];
	size_t len;
	bool any; /* one has come */
};

/* 1: fd can be read, 0: the reader of out is gone, -1: errno. */
static int
wait_for(int fd, FILE *out, bool patient)
{
	struct pollfd pfd[2] = {
	    {.fd = fd, .events = POLLIN}, {.fd = fileno(out), .events = 0}};
	int n;

	do
		n = poll(pfd, 2, patient ? -1 : PATIENT);
	while (n == -1 && errno == EINTR);
	if (n == 0)
		errno = ETIMEDOUT;
	if (n <= 0)
		return -1;
	return pfd[1].revents & (POLLERR | POLLHUP) ? 0 : 1;
}

/* Print all complete lines. -1: with err. */
static int
take_lines(struct lines *l, bool json, FILE *out, char *err, size_t errlen)
{
	char *end;
	size_t n;

	while ((end = memchr(l->buf, '\n', l->len)) != NULL) {
		n = (size_t)(end - l->buf);
		if (show_event(l->buf, n, json, out, err, errlen) == -1)
			return -1;
		l->any = true;
		l->len -= n + 1;
		memmove(l->buf, end + 1, l->len);
	}
	if (l->len < LINE)
		return 0;
	snprintf(err, errlen,
	    "the daemon's line is longer than any event; restart the daemon if "
	    "wesher was upgraded");
	return -1;
}

int
monitor(int fd, bool json, FILE *out, char *err, size_t errlen)
{
	struct lines l = {.len = 0};
	ssize_t n;
	int r;

	for (;;) {
		if ((r = wait_for(fd, out, l.any)) == 0)
			return MONITOR_DONE;
		n = r == -1 ? -1 : read(fd, l.buf + l.len, LINE - l.len);
		if (n == -1 && (errno == EAGAIN || errno == EINTR))
			continue;
		if (n <= 0) {
			snprintf(err, errlen,
			    n == 0 ? "the daemon has ended"
				   : "no answer from the daemon: %s",
			    strerror(errno));
			return MONITOR_NONE;
		}
		l.len += (size_t)n;
		if (take_lines(&l, json, out, err, errlen) == -1)
			return l.any ? MONITOR_NONE : MONITOR_REFUSED;
		if (fflush(out) != EOF)
			continue;
		if (errno == EPIPE)
			return MONITOR_DONE;
		snprintf(err, errlen, "cannot write to standard output: %s",
		    strerror(errno));
		return MONITOR_NONE;
	}
}

static bool on_terminal;

static void
on_interrupt(int sig)
{
	(void)sig;
	if (on_terminal) /* the prompt goes below the ^C */
		(void)!write(STDOUT_FILENO, "\n", 1);
	_exit(MONITOR_DONE);
}

void
monitor_signals(void)
{
	struct sigaction sa;

	signal(SIGPIPE, SIG_IGN);
	on_terminal = isatty(STDOUT_FILENO) == 1;
	if (sigaction(SIGINT, NULL, &sa) == 0 && sa.sa_handler != SIG_IGN)
		signal(SIGINT, on_interrupt);
}

int
monitor_main(struct conf *c, const struct options *o)
{
	char err[OPT_LINE];
	int fd = daemon_connect(c, o), ret;

	if (fd == -1)
		return MONITOR_NONE;
	monitor_signals();
	if (client_send(fd, "monitor") == -1) {
		log_error("no answer from the daemon");
		close(fd);
		return MONITOR_NONE;
	}
	ret = monitor(fd, o->json, stdout, err, sizeof(err));
	if (ret != MONITOR_DONE)
		log_errorx("%s", err);
	close(fd);
	return ret;
}
