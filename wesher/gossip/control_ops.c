/*
 * The gossip process: what the commands of the control socket do to the mesh.
 * control.c has checked who asks.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/time.h>

#include "common/log.h"
#include "common/privmsg.h"
#include "wesher/gossip/control.h"
#include "wesher/gossip/control_ops.h"
#include "wesher/lib/event.h"
#include "wesher/lib/json_text.h"
#include "wesher/mesh/mesh.h"
#include "wesher/net/priv_client.h"
#include "wesher/report/report.h"

static struct {
	struct mesh *mesh;
	int64_t (*now)(void);
	void (*changed)(void);
} op;

static int64_t
wall_ms(void)
{
	struct timeval tv;

	gettimeofday(&tv, NULL);
	return (int64_t)tv.tv_sec * 1000 + tv.tv_usec / 1000;
}

static char *
status(void)
{
	return report_status(op.mesh, op.now());
}

static char *
graph(void)
{
	return report_graph(op.mesh, op.now());
}

static void
refresh(void)
{
	if (!mesh_may_ask(op.mesh) || priv_stats() == 0)
		control_refreshed();
}

/* One line; takes doc. NULL: out of memory. */
static char *
event_line(json_t *doc)
{
	char *line = doc == NULL ? NULL : json_dumps(doc, EVENT_JSON_FLAGS);

	json_decref(doc);
	return line;
}

static char *
hello(void)
{
	struct mesh_view v;

	mesh_view(op.mesh, &v);
	return event_line(json_pack("{s:s, s:f, s:o, s:o, s:s}", "event",
	    "hello", "time", (double)wall_ms() / 1000, "name",
	    json_text(v.name), "interface", json_text(v.conf->interface),
	    "version", WESHER_VERSION));
}

static void
on_event(const struct event_news *ev, void *arg)
{
	char at[IPPORT_STRLEN], overlay[IPADDR_STRLEN];
	char *line = event_line(json_pack(
	    "{s:s, s:f, s:o, s:s?, s:s?, s:o, s:o}", "event",
	    event_name(ev->kind), "time", (double)wall_ms() / 1000, "member",
	    json_text_or_null(ev->member), "addr",
	    ev->addr.ip.len == 0 ? NULL : ipport_str(&ev->addr, at), "overlay",
	    ev->overlay.len == 0 ? NULL : ipaddr_str(&ev->overlay, overlay),
	    "text", json_text(ev->text), "why", json_text_or_null(ev->why)));

	(void)arg;
	if (line != NULL)
		control_tell(line);
	free(line);
}

static void
followed(bool yes)
{
	event_follow(yes ? on_event : NULL, NULL);
	mesh_watch(op.mesh, op.now(), yes);
	op.changed();
}

static bool
change(bool (*fn)(struct mesh *, int64_t, const char *, char *, size_t),
    const char *operand, char *words)
{
	bool ok = fn(op.mesh, op.now(), operand, words, CONTROL_WORDS);

	op.changed();
	return ok;
}

static bool
forget(const char *name, char *words)
{
	return change(mesh_forget, name, words);
}

static bool
join(const char *where, char *words)
{
	return change(mesh_join_now, where, words);
}

static uint32_t
check(const char *host, char *words)
{
	uint32_t id = mesh_check(op.mesh, op.now(), host, words, CONTROL_WORDS);

	op.changed();
	return id;
}

static uint32_t
rotate_key(const char *how, char *words)
{
	bool at_once = how != NULL && strcmp(how, "now") == 0;
	uint32_t id = mesh_rotate(
	    op.mesh, op.now(), at_once, words, CONTROL_WORDS);

	op.changed();
	return id;
}

static bool
admitted(const char *text, char *words)
{
	return change(mesh_admitted, text, words);
}

static bool
expel(const char *text, char *words)
{
	return change(mesh_expel, text, words);
}

static bool
invite(const char *text, char *words)
{
	return change(mesh_invite, text, words);
}

static char *
invited(void)
{
	return mesh_invited(op.mesh);
}

/* The change is logged at the more talkative of the two levels. */
static bool
set_log_level(const char *level, char *words)
{
	enum log_level was = log_level_get();
	int is = log_level_parse(level);

	if (is == -1) {
		snprintf(words, CONTROL_WORDS,
		    "expected a level: debug, info, warn or error");
		return false;
	}
	snprintf(words, CONTROL_WORDS,
	    "the log level is %s until the next start (was %s)",
	    log_level_name((enum log_level)is), log_level_name(was));
	if (is > (int)was)
		log_level_set((enum log_level)is);
	log_info("%s\tevent=log-level level=%s", words, level);
	log_level_set((enum log_level)is);
	return true;
}

int
control_ops_start(struct event_base *base, struct mesh *mesh,
    int64_t (*now)(void), void (*changed)(void))
{
	static const struct control_ops ops = {
	    .status = status,
	    .graph = graph,
	    .hello = hello,
	    .refresh = refresh,
	    .forget = forget,
	    .join = join,
	    .check = check,
	    .log_level = set_log_level,
	    .rotate_key = rotate_key,
	    .admitted = admitted,
	    .expel = expel,
	    .invite = invite,
	    .invited = invited,
	    .followed = followed,
	};

	op.mesh = mesh;
	op.now = now;
	op.changed = changed;
	return control_start(base, PRIV_FD_CONTROL, &ops);
}
