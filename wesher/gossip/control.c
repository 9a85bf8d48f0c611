/*
 * The control socket of the gossip process (control.h). The socket's mode
 * decides who can connect, SO_PEERCRED who may change something. Clients are
 * bounded in bytes, time and number, so that members of the group can disturb
 * neither the mesh nor root.
 */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "wesher/gossip/gossip_int.h"
#include "wesher/lib/lib.h"

#define CLIENTS_MAX    16
#define CLIENTS_ROOT   4 /* additional clients that only root gets */
#define FOLLOWERS_MAX  8
#define FOLLOWERS_ROOT 2 /* additional monitors that only root gets */
#define FOLLOWER_ROOM  131072 /* bytes of events queued for one monitor */
#define FOLLOWER_TIME  30 /* seconds that a monitor may go without reading */
#define CLIENT_TIME    10 /* seconds for a whole connection */
#define REFRESH_EVERY  (200 * US_PER_MS)

struct client {
	struct server_client conn; /* must be first */
	bool root;
	/* The command whose answer the client waits for, or NULL. */
	const struct control_command *waiting;
	uint32_t id; /* what the command's start() has returned */
	bool closing; /* the answer is queued: disconnect once it is sent */
	bool follows; /* the client runs `wesher monitor` */
	unsigned long
	    missed; /* events dropped because the monitor is too slow */
	size_t noise; /* bytes received after the command */
};

static struct {
	struct server server;
	unsigned followers;
	int64_t refreshed; /* when counters were last requested; 0: never */
	const struct control_ops *ops;
} ctl;

static void
disconnect(struct server_client *conn)
{
	bool last = ((struct client *)conn)->follows && --ctl.followers == 0;

	server_free_client(conn);
	if (last)
		ctl.ops->followed(false);
}

/* Send a whole line, or nothing: false when out of memory. */
static bool
put(struct client *c, const char *text)
{
	struct evbuffer *out = bufferevent_get_output(c->conn.bev);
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
		disconnect(&c->conn);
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

/* All clients that wait for the same command share one document. */
static void
answer_waiting(const struct control_command *cmd)
{
	struct server_client *c, *next;
	char *doc = NULL;

	TAILQ_FOREACH_SAFE (c, &ctl.server.clients, entry, next) {
		if (((struct client *)c)->waiting != cmd)
			continue;
		if (doc == NULL)
			doc = cmd->document(ctl.ops->mesh, ctl.ops->now());
		say((struct client *)c, doc);
	}
	free(doc);
}

void
control_refreshed(void)
{
	const struct control_command *cmd;

	event_del(&ctl.server.counters_timeout);
	for (cmd = ctl.ops->commands; cmd->word != NULL; cmd++)
		if (cmd->counters)
			answer_waiting(cmd);
}

void
control_checked(uint32_t id, const char *doc)
{
	struct server_client *conn;

	TAILQ_FOREACH (conn, &ctl.server.clients, entry) {
		struct client *c = (struct client *)conn;

		if (c->waiting != NULL && c->waiting->start != NULL &&
		    c->id == id) {
			say(c, doc);
			return;
		}
	}
}

/* Answer when the kernel's counters are there; ask for them once for all. */
static void
wait_for_counters(struct client *c, const struct control_command *cmd)
{
	int64_t now = clock_now();

	c->waiting = cmd;
	if (!server_await_counters(&ctl.server))
		return;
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
	hello = cmd->document(ctl.ops->mesh, ctl.ops->now());
	if (hello == NULL || !put(c, hello)) {
		free(hello);
		disconnect(&c->conn);
		return;
	}
	free(hello);
	event_del(&c->conn.deadline);
	/* Only writes time out: there may be no event for long. */
	bufferevent_set_timeouts(c->conn.bev, NULL, &tv);
	c->follows = true;
	if (ctl.followers++ == 0)
		ctl.ops->followed(true);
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
	char words[128], *doc;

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
		doc = cmd->about(ctl.ops->mesh, operand);
		say(c, doc);
		free(doc);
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
on_read(struct bufferevent *bev, void *arg)
{
	struct client *c = arg;
	struct evbuffer *in = bufferevent_get_input(bev);
	char *line;
	size_t len;

	if (c->waiting != NULL || c->closing || c->follows) {
		c->noise += evbuffer_get_length(in);
		evbuffer_drain(in, evbuffer_get_length(in));
		if (c->follows && c->noise > CONTROL_LINE_MAX)
			disconnect(&c->conn);
		return;
	}
	line = evbuffer_readln(in, &len, EVBUFFER_EOL_CRLF);
	if (line != NULL && (len > CONTROL_LINE_MAX || len != strlen(line)))
		say_words(c, false, "unknown command");
	else if (line != NULL)
		command(c, line);
	else if (evbuffer_get_length(in) > CONTROL_LINE_MAX)
		disconnect(&c->conn);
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
		disconnect(&c->conn);
		return;
	}
	if (c->missed == 0)
		return;
	snprintf(words, sizeof(words),
	    "{\"event\": \"missed\", \"count\": %lu}", c->missed);
	c->missed = 0;
	if (!put(c, words))
		disconnect(&c->conn);
}

void
control_tell(const char *line)
{
	struct server_client *conn;
	size_t waits;

	TAILQ_FOREACH (conn, &ctl.server.clients, entry) {
		struct client *c = (struct client *)conn;

		if (!c->follows)
			continue;
		waits = evbuffer_get_length(
		    bufferevent_get_output(c->conn.bev));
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
	disconnect(&c->conn);
}

static bool
is_root(int s)
{
	struct ucred cred;
	socklen_t len = sizeof(cred);

	return getsockopt(s, SOL_SOCKET, SO_PEERCRED, &cred, &len) == 0 &&
	       len == sizeof(cred) && cred.uid == 0;
}

static void
on_accept(int fd)
{
	const bool root = is_root(fd);
	struct client *c;

	if (ctl.server.nclients >= CLIENTS_MAX + (root ? CLIENTS_ROOT : 0u)) {
		close(fd);
		return;
	}
	if ((c = server_add_client(&ctl.server, fd, sizeof(*c))) == NULL)
		return;
	c->root = root;
	bufferevent_setcb(c->conn.bev, on_read, on_write, on_event, c);
	bufferevent_enable(c->conn.bev, EV_READ | EV_WRITE);
}

int
control_start(struct event_base *base, int fd, const struct control_ops *ops)
{
	ctl.server = (struct server){.base = base,
	    .client_ms = CLIENT_TIME * 1000,
	    .accepted = on_accept,
	    .disconnect = disconnect,
	    .refreshed = control_refreshed};
	ctl.ops = ops;
	ctl.refreshed = 0;
	if (evutil_make_socket_nonblocking(fd) == -1)
		return -1;
	return server_start(&ctl.server, fd);
}

void
control_stop(void)
{
	server_stop(&ctl.server);
}
