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
#include <time.h>
#include <unistd.h>

#include "common/log.h"
#include "wesher/cli/cli_int.h"
#include "wesher/client/client.h"
#include "wesher/lib/lib.h"

/* How following the daemon's events ended. */
enum monitor_exit {
	MONITOR_DONE = 0, /* interrupted, or the reader is gone */
	MONITOR_REFUSED = 1,
	MONITOR_NONE = 2 /* no daemon, it ended, or a line cannot be read or
			    written */
};

#define LINE	16384 /* bytes of one event */
#define TEXT	4096 /* one string of it, escaped */
#define PATIENT (CLIENT_TIMEOUT * 1000) /* ms, for the first line */

struct lines {
	char buf[LINE];
	size_t len;
	bool any; /* one has come */
};

static void
put_time(FILE *out, const json_t *ev)
{
	double at = json_number_value(json_object_get(ev, "time"));
	char buf[16] = "--:--:--";
	time_t t = at > 0 && at < 1e11 ? (time_t)at : 0;
	struct tm tm;

	if (t != 0 && localtime_r(&t, &tm) != NULL)
		strftime(buf, sizeof(buf), "%H:%M:%S", &tm);
	fputs(buf, out);
}

/* The reason, when the sentence does not say it. */
static void
put_why(FILE *out, const json_t *ev, const char *said)
{
	char why[TEXT];

	if (!json_is_string(json_object_get(ev, "why")))
		return;
	reply_text(ev, "why", why, sizeof(why));
	if (strstr(said, why) == NULL)
		fprintf(out, ": %s", why);
}

static void
put_event(FILE *out, const json_t *ev)
{
	char a[TEXT], b[TEXT];

	put_time(out, ev);
	fprintf(out, "  %-12s  ", reply_text(ev, "event", a, sizeof(a)));
	if (reply_is(ev, "event", "hello")) {
		fprintf(out, "%s on %s", reply_text(ev, "name", a, sizeof(a)),
		    reply_text(ev, "interface", b, sizeof(b)));
		fprintf(out, ", wesher %s",
		    reply_text(ev, "version", a, sizeof(a)));
	} else if (reply_is(ev, "event", "missed")) {
		fprintf(out, "%lld events: this reader was too slow",
		    reply_number(ev, "count"));
	} else {
		fputs(reply_text(ev, "text", a, sizeof(a)), out);
		put_why(out, ev, a);
	}
	fputc('\n', out);
}

int
monitor_line(const char *line, size_t len, bool json, FILE *out, char *err,
    size_t errlen)
{
	json_t *ev = reply_load(line, len, err, errlen);

	if (ev == NULL)
		return -1;
	if (!json_is_string(json_object_get(ev, "event"))) {
		snprintf(err, errlen,
		    "the daemon's line is not an event; restart the daemon if "
		    "wesher was upgraded");
		json_decref(ev);
		return -1;
	}
	if (json) {
		json_dumpf(ev, out,
		    JSON_COMPACT | JSON_ENSURE_ASCII | EVENT_JSON_FLAGS);
		fputc('\n', out);
	} else
		put_event(out, ev);
	json_decref(ev);
	return 0;
}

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
		if (monitor_line(l->buf, n, json, out, err, errlen) == -1)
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
