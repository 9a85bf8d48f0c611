/*
 * The control socket of the gossip process (control.h). The socket's mode
 * decides who can connect, SO_PEERCRED who may change something. Clients are
 * bounded in bytes, time and number, so that members of the group can disturb
 * neither the mesh nor root.
 */
#include <sys/queue.h>
#include <sys/socket.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <event2/event.h>
#include <event2/event_struct.h>
#include <jansson.h>

#include "common/sys/sys.h"
#include "wesher/gossip/gossip_int.h"
#include "wesher/lib/lib.h"
#include "wesher/net/net.h"

#define CLIENTS_MAX    16
#define CLIENTS_ROOT   4 /* more, for root only */
#define FOLLOWERS_MAX  8
#define FOLLOWERS_ROOT 2 /* more, likewise */
#define FOLLOWER_ROOM  131072 /* bytes that wait for one */
#define FOLLOWER_TIME  30 /* seconds without reading */
#define CLIENT_TIME    10 /* seconds */
#define REFRESH_TIME   1
#define REFRESH_EVERY  (200 * US_PER_MS)

struct client {
	TAILQ_ENTRY(client) entry;
	struct bufferevent *bev;
	struct event deadline; /* however many bytes came or went */
	bool root;
	const struct control_command *waiting; /* for its answer; or NULL */
	uint32_t id; /* of what that command has started */
	bool closing, follows;
	unsigned long missed; /* lines, by one that follows */
	size_t noise; /* bytes behind the command */
};
TAILQ_HEAD(client_list, client);

static struct {
	struct event_base *base;
	struct listener listener;
	struct event ev_refresh;
	struct client_list clients;
	unsigned n, followers;
	int64_t refreshed; /* 0: never */
	const struct control_ops *ops;
} ctl;

static void
client_free(struct client *c)
{
	bool last = c->follows && --ctl.followers == 0;

	TAILQ_REMOVE(&ctl.clients, c, entry);
	ctl.n--;
	event_del(&c->deadline);
	bufferevent_free(c->bev);
	free(c);
	if (last)
		ctl.ops->followed(false);
}

/* Send a whole line, or nothing: false when out of memory. */
static bool
put(struct client *c, const char *text)
{
	struct evbuffer *out = bufferevent_get_output(c->bev);
	size_t len = strlen(text);

	return evbuffer_expand(out, len + 1) == 0 &&
	       evbuffer_add(out, text, len) == 0 &&
	       evbuffer_add(out, "\n", 1) == 0;
}

/* Answer (NULL: out of memory), then close. */
static void
say(struct client *c, const char *text)
{
	c->waiting = NULL;
	c->closing = true;
	if (!put(c, text != NULL ? text : "{\"error\": \"out of memory\"}"))
		client_free(c);
}

static void
say_words(struct client *c, bool ok, const char *words)
{
	json_t *doc = json_pack("{s:o}", ok ? "ok" : "error", json_text(words));
	char *text = doc == NULL ? NULL : json_dumps(doc, 0);

	say(c, text);
	free(text);
	json_decref(doc);
}

static char *
document(const struct control_command *cmd)
{
	return cmd->document(ctl.ops->mesh, ctl.ops->now());
}

/* All clients that wait for the same command share one document. */
static void
answer_waiting(const struct control_command *cmd)
{
	struct client *c, *next;
	char *doc = NULL;

	for (c = TAILQ_FIRST(&ctl.clients); c != NULL; c = next) {
		next = TAILQ_NEXT(c, entry);
		if (c->waiting != cmd)
			continue;
		if (doc == NULL)
			doc = document(cmd);
		say(c, doc);
	}
	free(doc);
}

void
control_refreshed(void)
{
	const struct control_command *cmd;

	event_del(&ctl.ev_refresh);
	for (cmd = ctl.ops->commands; cmd->word != NULL; cmd++)
		if (cmd->counters)
			answer_waiting(cmd);
}

void
control_checked(uint32_t id, const char *doc)
{
	struct client *c;

	TAILQ_FOREACH (c, &ctl.clients, entry)
		if (c->waiting != NULL && c->waiting->start != NULL &&
		    c->id == id) {
			say(c, doc);
			return;
		}
}

static void
on_refresh_timeout(evutil_socket_t fd, short what, void *arg)
{
	(void)fd;
	(void)what;
	(void)arg;
	control_refreshed();
}

/* Answer when the kernel's counters are there; ask for them once for all. */
static void
wait_for_counters(struct client *c, const struct control_command *cmd)
{
	struct timeval tv = {.tv_sec = REFRESH_TIME};
	int64_t now = clock_now();

	c->waiting = cmd;
	if (evtimer_pending(&ctl.ev_refresh, NULL))
		return;
	evtimer_add(&ctl.ev_refresh, &tv);
	if (ctl.refreshed != 0 && now - ctl.refreshed < REFRESH_EVERY) {
		control_refreshed();
		return;
	}
	ctl.refreshed = now;
	ctl.ops->refresh();
}

static void
follow_events(struct client *c, const struct control_command *cmd)
{
	struct timeval tv = {.tv_sec = FOLLOWER_TIME};
	unsigned most = FOLLOWERS_MAX + (c->root ? FOLLOWERS_ROOT : 0);
	char *hello;

	if (ctl.followers >= most) {
		say_words(c, false, "too many monitors are already connected");
		return;
	}
	hello = document(cmd);
	if (hello == NULL || !put(c, hello)) {
		free(hello);
		client_free(c);
		return;
	}
	free(hello);
	event_del(&c->deadline);
	/* Only writes time out: there may be no event for long. */
	bufferevent_set_timeouts(c->bev, NULL, &tv);
	c->follows = true;
	if (ctl.followers++ == 0)
		ctl.ops->followed(true);
}

static void
say_about(
    struct client *c, const struct control_command *cmd, const char *operand)
{
	char *doc = cmd->about(ctl.ops->mesh, operand);

	say(c, doc);
	free(doc);
}

static void
run(struct client *c, const struct control_command *cmd, const char *operand)
{
	const struct control_ops *ops = ctl.ops;
	char words[CONTROL_WORDS] = "";
	bool ok = false;

	if (cmd->change != NULL)
		ok = cmd->change(
		    ops->mesh, ops->now(), operand, words, sizeof(words));
	else
		c->id = cmd->start(
		    ops->mesh, ops->now(), operand, words, sizeof(words));
	ops->changed();
	if (c->id != 0)
		c->waiting = cmd;
	else
		say_words(c, ok, words);
}

/* The command with which a line begins, or NULL. */
static const struct control_command *
find(const char *line, const char **operand)
{
	const struct control_command *cmd;
	size_t len = strcspn(line, " ");

	*operand = line[len] == ' ' ? line + len + 1 : NULL;
	for (cmd = ctl.ops->commands; cmd->word != NULL; cmd++)
		if (strlen(cmd->word) == len &&
		    memcmp(cmd->word, line, len) == 0)
			return cmd;
	return NULL;
}

/* The operand is the rest of the line: names may have blanks. */
static void
command(struct client *c, const char *line)
{
	const char *operand;
	const struct control_command *cmd = find(line, &operand);
	char words[128];

	if (cmd == NULL || (cmd->operand == NULL && operand != NULL)) {
		say_words(c, false, "unknown command");
	} else if (cmd->root && !c->root) {
		snprintf(words, sizeof(words),
		    "`%s` requires root; group wesher may only use status, "
		    "members, monitor and check",
		    cmd->word);
		say_words(c, false, words);
	} else if (cmd->operand != NULL && cmd->operand[0] != '[' &&
		   (operand == NULL || *operand == '\0')) {
		snprintf(words, sizeof(words), "`%s` requires an operand: %s",
		    cmd->word, cmd->operand);
		say_words(c, false, words);
	} else if (cmd->about != NULL) {
		say_about(c, cmd, operand);
	} else if (cmd->document == NULL) {
		run(c, cmd, operand);
	} else if (cmd->counters) {
		wait_for_counters(c, cmd);
	} else if (cmd->events) {
		follow_events(c, cmd);
	} else {
		c->waiting = cmd;
		answer_waiting(cmd);
	}
}

static void
drain(struct client *c, struct evbuffer *in)
{
	c->noise += evbuffer_get_length(in);
	evbuffer_drain(in, evbuffer_get_length(in));
	if (c->follows && c->noise > CONTROL_LINE_MAX)
		client_free(c);
}

static void
on_read(struct bufferevent *bev, void *arg)
{
	struct client *c = arg;
	struct evbuffer *in = bufferevent_get_input(bev);
	char *line;
	size_t len;

	if (c->waiting != NULL || c->closing || c->follows) {
		drain(c, in);
		return;
	}
	line = evbuffer_readln(in, &len, EVBUFFER_EOL_CRLF);
	if (line != NULL && (len > CONTROL_LINE_MAX || len != strlen(line)))
		say_words(c, false, "unknown command");
	else if (line != NULL)
		command(c, line);
	else if (evbuffer_get_length(in) > CONTROL_LINE_MAX)
		client_free(c);
	free(line);
}

static void
on_write(struct bufferevent *bev, void *arg)
{
	struct client *c = arg;
	char words[64];

	if (evbuffer_get_length(bufferevent_get_output(bev)) != 0)
		return;
	if (c->closing) {
		client_free(c);
		return;
	}
	if (c->missed == 0)
		return;
	snprintf(words, sizeof(words),
	    "{\"event\": \"missed\", \"count\": %lu}", c->missed);
	c->missed = 0;
	if (!put(c, words))
		client_free(c);
}

void
control_tell(const char *line)
{
	struct client *c;
	size_t waits;

	TAILQ_FOREACH (c, &ctl.clients, entry) {
		if (!c->follows)
			continue;
		waits = evbuffer_get_length(bufferevent_get_output(c->bev));
		/* After a gap nothing is sent before "missed". */
		if (c->missed > 0 || waits + strlen(line) >= FOLLOWER_ROOM ||
		    !put(c, line))
			c->missed++;
	}
}

static void
on_event(struct bufferevent *bev, short what, void *arg)
{
	struct client *c = arg;

	(void)bev;
	/* A half-closed client still wants its answer. */
	if ((what & BEV_EVENT_EOF) && (c->waiting != NULL || c->closing))
		return;
	client_free(c);
}

static void
on_deadline(evutil_socket_t fd, short what, void *arg)
{
	(void)fd;
	(void)what;
	client_free(arg);
}

static bool
is_root(int s)
{
	struct ucred cred;
	socklen_t len = sizeof(cred);

	return getsockopt(s, SOL_SOCKET, SO_PEERCRED, &cred, &len) == 0 &&
	       len == sizeof(cred) && cred.uid == 0;
}

static struct client *
client_new(int s)
{
	bool root = is_root(s);
	unsigned most = CLIENTS_MAX + (root ? CLIENTS_ROOT : 0);
	struct client *c;

	if (ctl.n >= most || (c = calloc(1, sizeof(*c))) == NULL)
		return NULL;
	c->bev = bufferevent_socket_new(
	    ctl.base, s, BEV_OPT_CLOSE_ON_FREE | BEV_OPT_DEFER_CALLBACKS);
	if (c->bev == NULL) {
		free(c);
		return NULL;
	}
	c->root = root;
	return c;
}

static void
on_accept(int s, const struct sockaddr *from, socklen_t len)
{
	struct timeval tv = {.tv_sec = CLIENT_TIME};
	struct client *c;

	(void)from;
	(void)len;
	if ((c = client_new(s)) == NULL) {
		close(s);
		return;
	}
	TAILQ_INSERT_TAIL(&ctl.clients, c, entry);
	ctl.n++;
	bufferevent_setcb(c->bev, on_read, on_write, on_event, c);
	(void)evtimer_assign(&c->deadline, ctl.base, on_deadline, c);
	evtimer_add(&c->deadline, &tv);
	bufferevent_enable(c->bev, EV_READ | EV_WRITE);
}

int
control_start(struct event_base *base, int fd, const struct control_ops *ops)
{
	ctl.base = base;
	ctl.ops = ops;
	ctl.refreshed = 0;
	TAILQ_INIT(&ctl.clients);
	if (evutil_make_socket_nonblocking(fd) == -1 ||
	    evtimer_assign(&ctl.ev_refresh, base, on_refresh_timeout, NULL) ==
		-1)
		return -1;
	return listener_start(&ctl.listener, base, fd, on_accept);
}

void
control_stop(void)
{
	struct client *c;

	listener_stop(&ctl.listener);
	event_del(&ctl.ev_refresh);
	while ((c = TAILQ_FIRST(&ctl.clients)) != NULL)
		client_free(c);
}
