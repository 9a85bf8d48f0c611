/*
 * The targets of joins, in the gossip process. Each target has its own
 * interval, and is done when one of its addresses has answered. The other
 * targets are tried for ever, as a host may start later and a name may resolve
 * later.
 *
 * All members of a mesh usually have the same --join, so the intervals grow
 * with the number of members. Together the members try about once a second.
 */
#include <stdlib.h>
#include <string.h>

#include "common/log.h"
#include "common/sys/sys.h"
#include "wesher/gossip/join/join_int.h"
#include "wesher/shared/lib/lib.h"

#define BACKOFF_MIN	  (1 * US_PER_S)
#define BACKOFF_MAX	  (60 * US_PER_S)
#define EAGER_BACKOFF_MAX (4 * US_PER_S)
#define EAGER_DURATION	  (600 * US_PER_S)
/* At most this many addresses of one target are tried at a time. */
#define TARGET_JOINS_MAX 8
/* At most this many members of the last run are tried at a time. */
#define SAVED_JOINS_MAX 8
#define RESOLVE_TIMEOUT (120 * US_PER_S)
/* This is longer than any stream lives. */
#define JOIN_TIMEOUT (300 * US_PER_S)
/* A failure within this time may be transient, and causes no warning. */
#define WARN_DELAY (2 * US_PER_S)
/* A target behind a port forwarding is joined again at this interval. */
#define FORWARDED_RETRY_INTERVAL (300 * US_PER_S)

enum target_state {
	TARGET_WAITING,
	TARGET_RESOLVING,
	TARGET_TRYING,
	TARGET_DONE
};

struct target {
	char host[CONF_JOINLEN];
	uint16_t port;
	bool saved; /* a saved member; false: a host of --join */
	enum target_state state;
	/* the first try, the next, and the interval */
	int64_t since, next, backoff;
	int64_t lost_at; /* when the last member at its addresses went, or 0 */
	struct ipaddr *addrs; /* from the last resolution of the name */
	size_t naddrs, next_addr;
	/* ids of the joins in progress; 0: free */
	uint32_t ids[TARGET_JOINS_MAX];
	bool reached;
	bool disabled; /* the target is this host, or was forgotten */
	/* Port forwarding: no member announces the address that answered. */
	bool forwarded;
	bool urgent; /* see seeds_try_now() */
	bool warned; /* the warning that joins fail was logged */
	int error; /* of the last try, or 0 */
	char why[128]; /* why the last try failed */
};

struct seeds {
	struct seeds_ops ops;
	void *arg;
	uint16_t port;
	struct target *targets;
	unsigned n;
	bool any_reached;
	int64_t eager_until;
};

/* Returns the end of the targets. C does not allow adding 0 to NULL. */
static struct target *
targets_end(const struct seeds *s)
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
add_target(
    struct seeds *s, const char *host, uint16_t port, bool saved, int64_t now)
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
find_target(const struct seeds *s, const char *host, uint16_t port, bool saved)
{
	struct target *t;

	for (t = s->targets; t != targets_end(s); t++)
		if (t->saved == saved && t->port == port &&
		    strcmp(t->host, host) == 0)
			return t;
	return NULL;
}

static struct target *
find_saved(const struct seeds *s, const struct ipport *to)
{
	char host[IPADDR_STRLEN];

	return find_target(s, ipaddr_str(&to->ip, host), to->port, true);
}

int
seeds_add_addr(struct seeds *s, const struct ipport *to, int64_t now)
{
	char host[IPADDR_STRLEN];
	struct target *t = find_saved(s, to);

	if (t == NULL)
		return add_target(
		    s, ipaddr_str(&to->ip, host), to->port, true, now);
	t->disabled = false;
	return 0;
}

static void
set_failure(struct target *t, int error, const char *why)
{
	t->error = error;
	strlcpy(t->why, why, sizeof(t->why));
}

static unsigned
count_joins(const struct target *t)
{
	unsigned i, n = 0;

	for (i = 0; i < TARGET_JOINS_MAX; i++)
		n += t->ids[i] != 0;
	return n;
}

/* Warn once for each host of --join, so that the operator notices the
 * failure. */
static void
log_failure(struct target *t, int64_t now)
{
	if (t->warned || t->saved || now - t->since < WARN_DELAY) {
		log_debug(
		    "join %s port %u failed: %s", t->host, t->port, t->why);
		return;
	}
	log_warnx("cannot join %s port %u: %s; retrying"
		  "\tevent=join-failed host=%s port=%u",
	    t->host, t->port, t->why, t->host, t->port);
	t->warned = true;
}

/* Is an online member at one of the target's last addresses? */
static bool
has_online_member(const struct seeds *s, const struct target *t)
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

/* Lengthen the interval t, so that all members together try once a second. */
static int64_t
scale_interval(const struct seeds *s, int64_t t)
{
	int64_t all = (int64_t)s->ops.online(s->arg) * US_PER_S;
	unsigned i, n = 0;

	for (i = 0; i < s->n; i++)
		n += s->targets[i].state != TARGET_DONE && !s->targets[i].saved;
	all *= n > 0 ? n : 1;
	return t < all ? all : t;
}

/* Returns the time of the next try, and doubles the back-off. */
static int64_t
next_try_at(const struct seeds *s, struct target *t, int64_t now)
{
	int64_t wait = t->lost_at != 0 ? failed_backoff(now - t->lost_at)
				       : t->backoff;
	int64_t jitter = s->ops.random(s->arg) % 1000;

	if (now < s->eager_until && !s->any_reached)
		wait = earlier(wait, EAGER_BACKOFF_MAX);
	wait = scale_interval(s, wait);
	t->backoff *= 2;
	if (t->backoff > BACKOFF_MAX)
		t->backoff = BACKOFF_MAX;
	return now + wait * 3 / 4 +
	       jitter * (wait / (t->lost_at != 0 ? 4 : 2)) / 1000;
}

static void
finish_target(struct seeds *s, struct target *t, int64_t now)
{
	t->state = TARGET_DONE;
	t->next = NEVER;
	t->lost_at = 0;
	t->urgent = false;
	t->why[0] = '\0';
	if (t->warned)
		log_warnx("joined %s port %u"
			  "\tevent=join-succeeded host=%s port=%u",
		    t->host, t->port, t->host, t->port);
	t->warned = false;
	/* No member event shows when a forwarded address stops working, so poll
	 * it. */
	t->forwarded = !t->disabled && !t->saved && !has_online_member(s, t);
	if (t->forwarded)
		t->next = now + scale_interval(s, FORWARDED_RETRY_INTERVAL);
}

/* All addresses were tried: finish the target, or schedule the next round. */
static void
finish_round(struct seeds *s, struct target *t, int64_t now)
{
	if (t->reached || t->disabled) {
		finish_target(s, t, now);
		return;
	}
	t->state = TARGET_WAITING;
	t->next = t->urgent ? now : next_try_at(s, t, now);
	log_failure(t, now);
}

/* Start joins to further addresses, up to TARGET_JOINS_MAX at a time. */
static void
try_next_addrs(struct seeds *s, struct target *t, int64_t now)
{
	struct ipport to = {.port = t->port};
	unsigned i = 0;

	while (i < TARGET_JOINS_MAX && t->next_addr < t->naddrs) {
		if (t->ids[i] != 0) {
			i++;
			continue;
		}
		to.ip = t->addrs[t->next_addr++];
		if (s->ops.known(s->arg, &to))
			t->reached = true;
		else if ((t->ids[i] = s->ops.attempt(s->arg, &to)) == 0)
			set_failure(t, 0, "out of memory");
	}
	t->next = now + JOIN_TIMEOUT;
	if (t->next_addr >= t->naddrs && count_joins(t) == 0)
		finish_round(s, t, now);
}

void
seeds_resolved(struct seeds *s, int64_t now, unsigned target,
    const struct ipaddr *addrs, size_t n, const char *why)
{
	struct target *t;

	if (target >= s->n || s->targets[target].state != TARGET_RESOLVING)
		return;
	t = &s->targets[target];
	t->next_addr = 0;
	t->state = TARGET_TRYING;
	/* The name server may be unreachable too: then keep the last
	 * addresses. */
	if (n > 0 || t->lost_at == 0) {
		free(t->addrs);
		t->addrs = n > 0 ? calloc(n, sizeof(*addrs)) : NULL;
		t->naddrs = t->addrs != NULL ? n : 0;
		if (t->addrs != NULL)
			memcpy(t->addrs, addrs, n * sizeof(*addrs));
		else
			set_failure(t, 0, why != NULL ? why : "out of memory");
	}
	try_next_addrs(s, t, now);
}

void
seeds_tried(struct seeds *s, int64_t now, uint32_t id, enum join_outcome how,
    int error, const char *why)
{
	struct target *t;
	unsigned k;

	for (t = s->targets; id != 0 && t != targets_end(s); t++) {
		for (k = 0; k < TARGET_JOINS_MAX && t->ids[k] != id; k++)
			;
		if (k == TARGET_JOINS_MAX)
			continue;
		t->ids[k] = 0;
		if (how == JOIN_REACHED)
			t->reached = s->any_reached = true;
		else if (how == JOIN_SELF && t->naddrs == 1)
			t->disabled = true;
		else
			set_failure(t, error, why);
		try_next_addrs(s, t, now);
		return;
	}
}

static void
restart_target(struct target *t, int64_t now)
{
	t->state = TARGET_WAITING;
	t->since = t->next = now;
	t->backoff = BACKOFF_MIN;
	t->lost_at = 0;
	t->reached = t->warned = false;
}

void
seeds_try_again(struct seeds *s, int64_t now, uint32_t id)
{
	struct target *t;
	unsigned k;

	for (t = s->targets; t != targets_end(s); t++)
		for (k = 0; k < TARGET_JOINS_MAX; k++)
			if (t->ids[k] == id) {
				memset(t->ids, 0, sizeof(t->ids));
				restart_target(t, now);
			}
}

static unsigned
count_busy_saved(const struct seeds *s)
{
	const struct target *t;
	unsigned n = 0;

	for (t = s->targets; t != targets_end(s); t++)
		n += t->saved && (t->state == TARGET_RESOLVING ||
				     t->state == TARGET_TRYING);
	return n;
}

static void
resolve_target(struct seeds *s, struct target *t, int64_t now)
{
	/* One saved member is enough, because its answer lists all others. */
	if (t->saved && s->any_reached && !t->urgent) {
		t->state = TARGET_DONE;
		t->next = NEVER;
	} else if (t->saved && count_busy_saved(s) >= SAVED_JOINS_MAX)
		t->next = now + US_PER_S;
	else {
		t->state = TARGET_RESOLVING;
		t->urgent = false;
		t->next = now + RESOLVE_TIMEOUT;
		s->ops.resolve(s->arg, (unsigned)(t - s->targets), t->host);
	}
}

static void
run_target(struct seeds *s, struct target *t, int64_t now)
{
	switch (t->state) {
	case TARGET_RESOLVING:
		seeds_resolved(s, now, (unsigned)(t - s->targets), NULL, 0,
		    "cannot resolve the name: no answer");
		break;
	case TARGET_TRYING:
		/* When memory is short, the end of a join may never be
		 * reported. */
		memset(t->ids, 0, sizeof(t->ids));
		set_failure(t, 0, "no answer");
		finish_round(s, t, now);
		break;
	case TARGET_DONE:
		restart_target(t, now);
		resolve_target(s, t, now);
		break;
	case TARGET_WAITING:
		if (t->lost_at != 0 && has_online_member(s, t))
			finish_target(s, t, now);
		else
			resolve_target(s, t, now);
		break;
	}
}

void
seeds_tick(struct seeds *s, int64_t now)
{
	unsigned i;

	for (i = 0; i < s->n; i++)
		if (s->targets[i].next <= now)
			run_target(s, &s->targets[i], now);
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
seeds_members_changed(struct seeds *s, int64_t now, bool alone)
{
	struct target *t;

	for (t = s->targets; t != targets_end(s); t++) {
		if (t->lost_at != 0 && t->state == TARGET_WAITING &&
		    has_online_member(s, t))
			finish_target(s, t, now);
		if (t->state != TARGET_DONE || t->saved || t->disabled ||
		    (t->forwarded && !alone) || t->naddrs == 0 ||
		    has_online_member(s, t))
			continue;
		restart_target(t, now);
		t->lost_at = now;
		t->next = next_try_at(s, t, now);
	}
}

unsigned
seeds_count_join_hosts(const struct seeds *s)
{
	unsigned i, n = 0;

	for (i = 0; i < s->n; i++)
		n += !s->targets[i].saved && !s->targets[i].disabled;
	return n;
}

unsigned
seeds_count_saved(const struct seeds *s)
{
	unsigned i, n = 0;

	for (i = 0; i < s->n; i++)
		n += s->targets[i].saved && s->targets[i].state != TARGET_DONE;
	return n;
}

bool
seeds_any_reached(const struct seeds *s)
{
	return s->any_reached;
}

unsigned
seeds_pending(const struct seeds *s)
{
	unsigned i, n = 0;

	for (i = 0; i < s->n; i++)
		n += s->targets[i].state != TARGET_DONE;
	return n;
}

void
seeds_be_eager(struct seeds *s, int64_t now)
{
	s->eager_until = now + EAGER_DURATION;
}

void
seeds_hurry(struct seeds *s, int64_t now)
{
	struct target *t;

	for (t = s->targets; t != targets_end(s); t++)
		if (t->state == TARGET_WAITING) {
			t->next = now;
			t->backoff = BACKOFF_MIN;
		}
}

void
seeds_restart(struct seeds *s, int64_t now, bool alone)
{
	struct target *t;

	s->any_reached = s->any_reached && !alone;
	for (t = s->targets; t != targets_end(s); t++)
		if (t->state == TARGET_DONE && !t->disabled &&
		    (!t->saved || alone))
			restart_target(t, now);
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
	t = find_target(s, host, port != 0 ? port : s->port, false);
	if (t == NULL && seeds_count_join_hosts(s) >= CONF_JOIN)
		return -1;
	if (t == NULL)
		return add_target(s, host, port, false, now);
	/* Do not interrupt a try that is under way. */
	if (t->state == TARGET_DONE || t->state == TARGET_WAITING)
		restart_target(t, now);
	t->disabled = false;
	return 0;
}

void
seeds_try_now(struct seeds *s, const struct ipport *to, int64_t now)
{
	struct target *t = find_saved(s, to);

	if (t == NULL || t->disabled)
		return;
	/* A try that is under way began too early: repeat it if it fails. */
	t->urgent = true;
	if (t->state == TARGET_DONE || t->state == TARGET_WAITING)
		restart_target(t, now);
}

void
seeds_drop(struct seeds *s, const struct ipport *to)
{
	struct target *t = find_saved(s, to);

	if (t == NULL)
		return;
	t->disabled = true;
	if (t->state == TARGET_WAITING) {
		t->state = TARGET_DONE;
		t->next = NEVER;
	}
}

void
seeds_each_failure(const struct seeds *s, int64_t now,
    void (*fn)(void *, const char *, uint16_t, bool, int, const char *),
    void *arg)
{
	const struct target *t;

	for (t = s->targets; t != targets_end(s); t++) {
		if (t->saved || t->state == TARGET_DONE ||
		    now - t->since < WARN_DELAY)
			continue;
		if (t->why[0] != '\0')
			fn(arg, t->host, t->port, t->naddrs > 0, t->error,
			    t->why);
		else if (t->state == TARGET_TRYING && !t->reached)
			fn(arg, t->host, t->port, true, 0, NULL);
	}
}
