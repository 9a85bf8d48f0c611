/*
 * Joining, in the gossip process: each target has its own interval, and is done
 * when one of its addresses answered. The others are tried for ever, as a host
 * may start later and a name may resolve later.
 *
 * All members of a mesh usually have the same --join, so the intervals grow with
 * the number of members: together they try about once a second.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/clock.h"
#include "common/conf.h"
#include "common/log.h"
#include "wesher/join/failed_members.h"
#include "wesher/join/seeds.h"
#include "wesher/lib/host_port.h"

#define BACKOFF_MIN   (1 * US_PER_S)
#define BACKOFF_MAX   (60 * US_PER_S)
#define IN_FLIGHT     8 /* joins of one target at a time */
#define SAVED_BUSY    8 /* members of the last run tried at a time */
#define RESOLVE_MAX   (120 * US_PER_S)
#define SILENCE	      (300 * US_PER_S) /* longer than any stream lives */
#define LOG_AFTER     (2 * US_PER_S) /* earlier failures may be short ones */
#define RETRY_FORWARD (300 * US_PER_S) /* see forwarded */

enum target_state { T_WAITING, T_RESOLVING, T_TRYING, T_DONE };

struct target {
	char host[CONF_JOINLEN];
	uint16_t port;
	bool saved; /* a member of the last run; false: of --join */
	enum target_state state;
	int64_t since, next, backoff;
	int64_t lost; /* no member is there any more since then; or 0 */
	struct ipaddr *addrs; /* of the last resolution */
	size_t naddrs, nexttry;
	uint32_t ids[IN_FLIGHT]; /* of joins; 0: free */
	bool reached;
	bool never; /* it is this host, or was forgotten */
	bool forwarded; /* no member announces the address that answered */
	bool warned;
	char why[128];
};

struct seeds {
	struct seeds_ops ops;
	void *arg;
	uint16_t port;
	struct target *targets;
	unsigned n;
	bool any;
};

/* Behind the last target. C allows no sum with a null pointer. */
static struct target *
end(const struct seeds *s)
{
	return s->n == 0 ? s->targets : s->targets + s->n;
}

struct seeds *
seeds_new(const struct seeds_ops *ops, void *arg, uint16_t port)
{
	struct seeds *s = calloc(1, sizeof(*s));

	if (s == NULL)
		return NULL;
	s->ops = *ops;
	s->arg = arg;
	s->port = port;
	return s;
}

void
seeds_free(struct seeds *s)
{
	if (s == NULL)
		return;
	while (s->n > 0)
		free(s->targets[--s->n].addrs);
	free(s->targets);
	free(s);
}

static int
add(struct seeds *s, const char *host, uint16_t port, bool saved, int64_t now)
{
	struct target *t;

	t = recallocarray(s->targets, s->n, s->n + 1, sizeof(*t));
	if (t == NULL)
		return -1;
	s->targets = t;
	t = &s->targets[s->n++];
	strlcpy(t->host, host, sizeof(t->host));
	t->port = port != 0 ? port : s->port;
	t->saved = saved;
	t->since = t->next = now;
	t->backoff = BACKOFF_MIN;
	return 0;
}

static struct target *
find(const struct seeds *s, const char *host, uint16_t port, bool saved)
{
	struct target *t;

	for (t = s->targets; t != end(s); t++)
		if (t->saved == saved && t->port == port &&
		    strcmp(t->host, host) == 0)
			return t;
	return NULL;
}

int
seeds_add_addr(struct seeds *s, const struct ipport *to, int64_t now)
{
	char host[IPADDR_STRLEN];
	struct target *t = find(s, ipaddr_str(&to->ip, host), to->port, true);

	if (t == NULL)
		return add(s, host, to->port, true, now);
	t->never = false;
	return 0;
}

static unsigned
in_flight(const struct target *t)
{
	unsigned i, n = 0;

	for (i = 0; i < IN_FLIGHT; i++)
		n += t->ids[i] != 0;
	return n;
}

/* Warn once for each target, so that the operator notices a lonely host. */
static void
log_failure(struct target *t, int64_t now)
{
	if (t->warned || t->saved || now - t->since < LOG_AFTER) {
		log_debug(
		    "join %s port %u failed: %s", t->host, t->port, t->why);
		return;
	}
	log_warnx("cannot join %s port %u: %s; retrying"
		  "\tevent=join-failed host=%s port=%u",
	    t->host, t->port, t->why, t->host, t->port);
	t->warned = true;
}

/* Is a living member known at one of its last addresses? */
static bool
is_there(const struct seeds *s, const struct target *t)
{
	struct ipport to = {.port = t->port};
	size_t i;

	for (i = 0; i < t->naddrs; i++) {
		to.ip = t->addrs[i];
		if (s->ops.known(s->arg, &to))
			return true;
	}
	return false;
}

/* At least t, and long enough for one try a second of all members together. */
static int64_t
at_least(const struct seeds *s, int64_t t)
{
	int64_t all = (int64_t)s->ops.living(s->arg) * US_PER_S;
	unsigned i, n = 0;

	for (i = 0; i < s->n; i++)
		n += s->targets[i].state != T_DONE && !s->targets[i].saved;
	all *= n > 0 ? n : 1;
	return t < all ? all : t;
}

/* When to try it again. */
static int64_t
again_at(const struct seeds *s, struct target *t, int64_t now)
{
	int64_t wait = t->lost != 0 ? failed_backoff(now - t->lost)
				    : t->backoff;
	int64_t jitter = s->ops.random(s->arg) % 1000;

	wait = at_least(s, wait);
	t->backoff *= 2;
	if (t->backoff > BACKOFF_MAX)
		t->backoff = BACKOFF_MAX;
	return now + wait * 3 / 4 +
	       jitter * (wait / (t->lost != 0 ? 4 : 2)) / 1000;
}

static void
done(struct seeds *s, struct target *t, int64_t now)
{
	t->state = T_DONE;
	t->next = NEVER;
	t->lost = 0;
	if (t->warned)
		log_warnx("joined %s port %u"
			  "\tevent=join-succeeded host=%s port=%u",
		    t->host, t->port, t->host, t->port);
	t->warned = false;
	/* The member table cannot tell when a forwarded address is lost. */
	t->forwarded = !t->never && !t->saved && !is_there(s, t);
	if (t->forwarded)
		t->next = now + at_least(s, RETRY_FORWARD);
}

/* All addresses were tried. */
static void
settle(struct seeds *s, struct target *t, int64_t now)
{
	if (t->reached || t->never) {
		done(s, t, now);
		return;
	}
	t->state = T_WAITING;
	t->next = again_at(s, t, now);
	log_failure(t, now);
}

/* Try further addresses while there is room. */
static void
advance(struct seeds *s, struct target *t, int64_t now)
{
	struct ipport to = {.port = t->port};
	unsigned i = 0;

	while (i < IN_FLIGHT && t->nexttry < t->naddrs) {
		if (t->ids[i] != 0) {
			i++;
			continue;
		}
		to.ip = t->addrs[t->nexttry++];
		if (s->ops.known(s->arg, &to))
			t->reached = true;
		else if ((t->ids[i] = s->ops.attempt(s->arg, &to)) == 0)
			strlcpy(t->why, "out of memory", sizeof(t->why));
	}
	t->next = now + SILENCE;
	if (t->nexttry >= t->naddrs && in_flight(t) == 0)
		settle(s, t, now);
}

void
seeds_resolved(struct seeds *s, int64_t now, unsigned target,
    const struct ipaddr *addrs, size_t n, const char *why)
{
	struct target *t;

	if (target >= s->n || s->targets[target].state != T_RESOLVING)
		return;
	t = &s->targets[target];
	t->nexttry = 0;
	t->state = T_TRYING;
	/* The name server may be lost too: then keep the last addresses. */
	if (n > 0 || t->lost == 0) {
		free(t->addrs);
		t->addrs = n > 0 ? calloc(n, sizeof(*addrs)) : NULL;
		t->naddrs = t->addrs != NULL ? n : 0;
		if (t->addrs != NULL)
			memcpy(t->addrs, addrs, n * sizeof(*addrs));
		else
			strlcpy(t->why, why != NULL ? why : "out of memory",
			    sizeof(t->why));
	}
	advance(s, t, now);
}

void
seeds_tried(struct seeds *s, int64_t now, uint32_t id, enum join_outcome how,
    const char *why)
{
	struct target *t;
	unsigned k;

	for (t = s->targets; id != 0 && t != end(s); t++) {
		for (k = 0; k < IN_FLIGHT && t->ids[k] != id; k++)
			;
		if (k == IN_FLIGHT)
			continue;
		t->ids[k] = 0;
		if (how == JOIN_REACHED)
			t->reached = s->any = true;
		else if (how == JOIN_SELF && t->naddrs == 1)
			t->never = true;
		else
			strlcpy(t->why, why, sizeof(t->why));
		advance(s, t, now);
		return;
	}
}

/* Start over. */
static void
again(struct target *t, int64_t now)
{
	t->state = T_WAITING;
	t->since = t->next = now;
	t->backoff = BACKOFF_MIN;
	t->lost = 0;
	t->reached = t->warned = false;
}

static unsigned
saved_busy(const struct seeds *s)
{
	const struct target *t;
	unsigned n = 0;

	for (t = s->targets; t != end(s); t++)
		n += t->saved &&
		     (t->state == T_RESOLVING || t->state == T_TRYING);
	return n;
}

static void
resolve(struct seeds *s, struct target *t, int64_t now)
{
	/* A member that answers lists all others. */
	if (t->saved && s->any) {
		t->state = T_DONE;
		t->next = NEVER;
	} else if (t->saved && saved_busy(s) >= SAVED_BUSY)
		t->next = now + US_PER_S;
	else {
		t->state = T_RESOLVING;
		t->next = now + RESOLVE_MAX;
		s->ops.resolve(s->arg, (unsigned)(t - s->targets), t->host);
	}
}

static void
due(struct seeds *s, struct target *t, int64_t now)
{
	switch (t->state) {
	case T_RESOLVING:
		seeds_resolved(s, now, (unsigned)(t - s->targets), NULL, 0,
		    "cannot resolve the name: no answer");
		break;
	case T_TRYING:
		/* Without memory the end of a join is never reported. */
		memset(t->ids, 0, sizeof(t->ids));
		strlcpy(t->why, "no answer", sizeof(t->why));
		settle(s, t, now);
		break;
	case T_DONE:
		again(t, now);
		resolve(s, t, now);
		break;
	case T_WAITING:
		if (t->lost != 0 && is_there(s, t))
			done(s, t, now);
		else
			resolve(s, t, now);
		break;
	}
}

void
seeds_tick(struct seeds *s, int64_t now)
{
	unsigned i;

	for (i = 0; i < s->n; i++)
		if (s->targets[i].next <= now)
			due(s, &s->targets[i], now);
}

int64_t
seeds_deadline(const struct seeds *s)
{
	int64_t d = NEVER;
	unsigned i;

	for (i = 0; i < s->n; i++)
		d = earlier(d, s->targets[i].next);
	return d;
}

void
seeds_members_changed(struct seeds *s, int64_t now)
{
	struct target *t;

	for (t = s->targets; t != end(s); t++) {
		if (t->lost != 0 && t->state == T_WAITING && is_there(s, t))
			done(s, t, now);
		if (t->state != T_DONE || t->saved || t->never ||
		    t->forwarded || t->naddrs == 0 || is_there(s, t))
			continue;
		again(t, now);
		t->lost = now;
		t->next = again_at(s, t, now);
	}
}

unsigned
seeds_names(const struct seeds *s)
{
	unsigned i, n = 0;

	for (i = 0; i < s->n; i++)
		n += !s->targets[i].saved && !s->targets[i].never;
	return n;
}

unsigned
seeds_saved(const struct seeds *s)
{
	unsigned i, n = 0;

	for (i = 0; i < s->n; i++)
		n += s->targets[i].saved && s->targets[i].state != T_DONE;
	return n;
}

bool
seeds_any(const struct seeds *s)
{
	return s->any;
}

unsigned
seeds_pending(const struct seeds *s)
{
	unsigned i, n = 0;

	for (i = 0; i < s->n; i++)
		n += s->targets[i].state != T_DONE;
	return n;
}

void
seeds_hurry(struct seeds *s, int64_t now)
{
	struct target *t;

	for (t = s->targets; t != end(s); t++)
		if (t->state == T_WAITING) {
			t->next = now;
			t->backoff = BACKOFF_MIN;
		}
}

void
seeds_again(struct seeds *s, int64_t now, bool alone)
{
	struct target *t;

	s->any = s->any && !alone;
	for (t = s->targets; t != end(s); t++)
		if (t->state == T_DONE && !t->never && (!t->saved || alone))
			again(t, now);
	seeds_hurry(s, now);
}

int
seeds_add(struct seeds *s, const char *spec, int64_t now)
{
	char host[CONF_JOINLEN];
	struct target *t;
	uint16_t port;

	if (!host_port_parse(spec, host, sizeof(host), &port))
		return -1;
	t = find(s, host, port != 0 ? port : s->port, false);
	if (t == NULL && seeds_names(s) >= CONF_JOIN)
		return -1;
	if (t == NULL)
		return add(s, host, port, false, now);
	/* A try under way ends first. */
	if (t->state == T_DONE || t->state == T_WAITING)
		again(t, now);
	t->never = false;
	return 0;
}

void
seeds_drop(struct seeds *s, const struct ipport *to)
{
	char host[IPADDR_STRLEN];
	struct target *t = find(s, ipaddr_str(&to->ip, host), to->port, true);

	if (t == NULL)
		return;
	t->never = true;
	if (t->state == T_WAITING) {
		t->state = T_DONE;
		t->next = NEVER;
	}
}
