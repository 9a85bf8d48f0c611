#ifndef WESHER_LIB_EVENT_H
#define WESHER_LIB_EVENT_H

#include <stdbool.h>
#include <stdint.h>

#include "common/addr.h"
#include "common/log.h"

/*
 * Events of the mesh. Each is a line of the log (wesher(8), LOG), and is sent to
 * `wesher monitor`.
 */
enum event_kind {
	EVENT_JOINED,
	EVENT_UPDATED, /* other metadata or another address */
	EVENT_FAILED,
	EVENT_LEFT,
	EVENT_CONFLICT, /* of a name or an overlay address */
	EVENT_REFUSED, /* a tunnel, a member or a message; why is set */
	EVENT_TUNNEL_UP, /* the first handshake, or one after it was stale */
	EVENT_TUNNEL_STALE, /* the member is alive, but has no new handshake */
	EVENT_TUNNEL_PATH, /* a tunnel takes a different way, or none */
	EVENT_REACH, /* others reach this host, or do not */
	EVENT_KEY, /* the cluster key was replaced, or all have the new one */
	EVENT_ROUTE, /* a prefix has a different router, or none and why */
	EVENT_DEVICE, /* member is a device that can be reached, or not and why */
	EVENT_RULES, /* this host enforces new access rules */
	EVENT_KINDS
};

/* Strings may be hostile: they are escaped where they leave. */
struct event_news {
	enum event_kind kind;
	enum log_level level;
	const char *member; /* NULL: none in particular */
	struct ipport addr; /* of the member; ip.len 0: not known */
	struct ipaddr overlay; /* len 0: not known */
	const char *text; /* a plain sentence, without key=value */
	const char *why; /* NULL: no reason is needed */
	const char *prefix; /* of a route; else NULL */
	bool unlogged; /* only for monitors */
};

/* "joined", "updated", ... "device", "rules". */
const char *event_name(enum event_kind kind);

/* False: it is not logged, and there is no monitor. */
bool event_heard(const struct event_news *ev);
/* Log it at its level, and tell who follows; ev->text is set here. */
void event_sayf(struct event_news *ev, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

/* Call fn for each event; NULL: none. */
void
event_follow(void (*fn)(const struct event_news *ev, void *arg), void *arg);

/* How events are written as JSON: the time has milliseconds. */
#define EVENT_JSON_FLAGS JSON_REAL_PRECISION(13)

#endif
