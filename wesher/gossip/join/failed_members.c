/*
 * When to try the members that failed, in the gossip process. A member chooses
 * its name and address. They were checked when they arrived, and a member is
 * tried only if it once answered from its address. The others are unverified:
 * they are kept for the status, and never displace or delay a target.
 *
 * The members of one partition share the tries without any message: see
 * failed_weight(). The interval depends on the age of the failure, not on the
 * number of tries. So the next member in charge continues where the last one
 * stopped. All targets together get about one try a second. The few that failed
 * last are exempt from that limit, as they are the likeliest to return.
 */
#include <sys/param.h>

#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "common/log.h"
#include "common/sys/sys.h"
#include "wesher/gossip/join/join_int.h"
#include "wesher/shared/lib/lib.h"

#define BACKOFF_MIN	(5 * US_PER_S)
#define BACKOFF_PLATEAU (45 * US_PER_S)
#define BACKOFF_MAX	(300 * US_PER_S)
#define PLATEAU_END_AGE (6 * 3600 * US_PER_S)
/* This many of the latest failures are exempt from the common rate limit. */
#define RECENT_FAILURES_MAX 8
/* At most this many members are tried at a time. */
#define JOINS_MAX 8
/* This is longer than any stream lives. */
#define JOIN_TIMEOUT  (300 * US_PER_S)
#define SLOT_LENGTH_S 64
/* A member is tried at its announced address and at its further ones. */
#define ADDRS_MAX	     (1 + STATE_EXTRA_ADDRS_MAX)
#define RETRIED_MEMBERS_MAX  3
#define TICKET_HOST_KEPT_MIN 300 /* s */

struct entry {
	struct state_node node; /* its metadata hold the admission */
	int64_t failed; /* when it failed, by the monotonic clock */
	int64_t forget_at;
	/* The time of its last turn, or when it was added. */
	int64_t last_turn_at;
	/* Time to the next turn, in 1/1000 of the interval. */
	unsigned wait_permille;
	uint32_t ids[ADDRS_MAX]; /* ids of the joins in progress, or 0 */
};

struct failed_members {
	struct join *join;
	char self[NAME_MAX_LEN + 1];
	int64_t forget_after;
	/* The unverified members, then the targets; each the oldest first. */
	struct entry *e[FAILED_MAX];
	unsigned n, nunverified;
	int64_t next; /* no turn is due before this time; 0: unknown */
};

int64_t
failed_backoff(int64_t age)
{
	int64_t late = age / (PLATEAU_END_AGE / BACKOFF_PLATEAU);

	if (age < BACKOFF_PLATEAU)
		return age < BACKOFF_MIN ? BACKOFF_MIN : age;
	if (age < PLATEAU_END_AGE)
		return BACKOFF_PLATEAU;
	return late < BACKOFF_MAX ? late : BACKOFF_MAX;
}

uint64_t
failed_weight(const char *target, uint64_t slot, const char *member)
{
	/* The key is not secret: all members must compute the same weights. */
	static const uint8_t key[crypto_shorthash_KEYBYTES] = "wesher remember";
	uint8_t buf[2 * NAME_MAX_LEN + 9], out[crypto_shorthash_BYTES];
	size_t i, n = 0, targetlen = strlen(target), len = strlen(member);
	uint64_t w = 0;

	for (i = 0; i < 8; i++)
		buf[n++] = (uint8_t)(slot >> (8 * i));
	buf[n++] = (uint8_t)targetlen;
	memcpy(buf + n, target, targetlen);
	n += targetlen;
	memcpy(buf + n, member, len);
	crypto_shorthash(out, buf, n + len, key);
	for (i = 0; i < sizeof(out); i++)
		w |= (uint64_t)out[i] << (8 * i);
	return w;
}

struct failed_members *
failed_new(struct join *join, const char *self, int64_t forget_after)
{
	struct failed_members *f = calloc(1, sizeof(*f));

	if (f == NULL)
		return NULL;
	f->join = join;
	strlcpy(f->self, self, sizeof(f->self));
	f->forget_after = forget_after;
	f->next = NEVER;
	return f;
}

static void
entry_free(struct entry *e)
{
	free(e->node.name);
	free(e->node.meta);
	free(e);
}

void
failed_free(struct failed_members *f)
{
	if (f == NULL)
		return;
	while (f->n > 0)
		entry_free(f->e[--f->n]);
	free(f);
}

static void
remove_entry(struct failed_members *f, unsigned i)
{
	f->nunverified -= f->e[i]->node.is_unverified;
	entry_free(f->e[i]);
	f->next = 0;
	f->n--;
	memmove(&f->e[i], &f->e[i + 1], (f->n - i) * sizeof(f->e[0]));
}

/* Returns the member's index, or f->n if it is not in the list. */
static unsigned
find_entry(const struct failed_members *f, const char *name)
{
	unsigned i;

	for (i = 0; i < f->n; i++)
		if (strcmp(f->e[i]->node.name, name) == 0)
			break;
	return i;
}

const struct state_node *
failed_find(const struct failed_members *f, const char *name)
{
	unsigned i = find_entry(f, name);

	return i < f->n ? &f->e[i]->node : NULL;
}

bool
failed_drop(struct failed_members *f, const char *name)
{
	unsigned i = find_entry(f, name);

	if (i == f->n)
		return false;
	remove_entry(f, i);
	return true;
}

static void
make_room(struct failed_members *f, const struct ipaddr *ip)
{
	unsigned i;

	if (f->n < FAILED_MAX)
		return;
	for (i = 0; i < f->n; i++)
		if (ipaddr_eq(&f->e[i]->node.addr.ip, ip))
			break;
	remove_entry(f, i < f->n && f->nunverified == 0 ? i : 0);
}

static int64_t
retry_interval(const struct failed_members *f, unsigned i)
{
	int64_t each = failed_backoff(f->e[i]->last_turn_at - f->e[i]->failed);
	/* Add a quarter for the jitter and for the tries of recent failures. */
	int64_t all = (f->n - f->nunverified) * US_PER_S * 5 / 4;

	return f->n - i <= RECENT_FAILURES_MAX || each > all ? each : all;
}

static bool
is_joining(const struct entry *e)
{
	return !check_is_zero(e->ids, sizeof(e->ids));
}

static int64_t
due_at(const struct failed_members *f, unsigned i)
{
	const struct entry *e = f->e[i];

	if (e->node.is_unverified)
		return e->forget_at;
	/* When memory is short, the end of a join may never be reported. */
	if (is_joining(e))
		return e->last_turn_at + JOIN_TIMEOUT;
	return e->last_turn_at + retry_interval(f, i) * e->wait_permille / 1000;
}

static void
insert_entry(struct failed_members *f, struct entry *e)
{
	const unsigned first = e->node.is_unverified ? 0 : f->nunverified;
	unsigned i = e->node.is_unverified ? f->nunverified : f->n;

	while (i > first && f->e[i - 1]->failed > e->failed)
		i--;
	memmove(&f->e[i + 1], &f->e[i], (f->n - i) * sizeof(f->e[0]));
	f->e[i] = e;
	f->n++;
	f->nunverified += e->node.is_unverified;
}

/* Returns NULL when out of memory. */
static struct entry *
entry_new(const struct state_node *n)
{
	struct entry *e = calloc(1, sizeof(*e));

	if (e == NULL)
		return NULL;
	e->node = *n;
	e->node.name = strdup(n->name);
	e->node.meta = n->metalen == 0 ? NULL : malloc(n->metalen);
	if (e->node.meta != NULL)
		memcpy(e->node.meta, n->meta, n->metalen);
	else
		e->node.metalen = 0;
	if (e->node.name != NULL)
		return e;
	entry_free(e);
	return NULL;
}

/*
 * A ticket's host may have been made for one job. It is remembered for as long as it was a
 * member, so the list has about as many such hosts as run at a time. Returns seconds.
 */
static int64_t
time_to_keep(const struct failed_members *f, const struct state_node *n)
{
	const int64_t lifetime = MAX(
	    n->failed - n->ticket_used, TICKET_HOST_KEPT_MIN);

	return MIN(f->forget_after / US_PER_S,
	    n->ticket_used != 0 ? lifetime : INT64_MAX);
}

bool
failed_add(struct failed_members *f, int64_t now, int64_t wall,
    const struct state_node *n)
{
	/* The wall clock may have been set back since. */
	int64_t age = n->failed < wall ? wall - n->failed : 0;
	struct entry *e;

	if (age >= time_to_keep(f, n) || strcmp(n->name, f->self) == 0)
		return false;
	(void)failed_drop(f, n->name);
	if ((n->is_unverified && failed_count_targets(f) == FAILED_MAX) ||
	    (e = entry_new(n)) == NULL)
		return false;
	make_room(f, &n->addr.ip);
	e->failed = now - age * US_PER_S;
	e->forget_at = e->failed + time_to_keep(f, n) * US_PER_S;
	e->last_turn_at = now + 1;
	/* Spread the first turns over the interval: many may fail at once. */
	e->wait_permille = random_u32() % 1000;
	insert_entry(f, e);
	f->next = 0;
	return true;
}

size_t
failed_count(const struct failed_members *f)
{
	return f->n;
}

size_t
failed_count_targets(const struct failed_members *f)
{
	return f->n - f->nunverified;
}

const struct state_node *
failed_at(const struct failed_members *f, size_t i, int64_t *since)
{
	*since = f->e[i]->failed;
	return &f->e[i]->node;
}

void
failed_save(const struct failed_members *f, int64_t now, int64_t wall,
    struct state_node *out)
{
	unsigned i;

	for (i = f->n; i-- > 0; out++) {
		*out = f->e[i]->node;
		out->failed = wall - (now - f->e[i]->failed) / US_PER_S;
		if (out->failed < 1)
			out->failed = 1;
	}
}

/* Returns the id of the join, or 0 if none was started. */
static uint32_t
try_addr(struct failed_members *f, const char *name, const struct ipport *to)
{
	char buf[IPPORT_STRLEN];
	const char *why;

	ipport_str(to, buf);
	if ((why = reconnect_why_skip(f->join, to)) != NULL) {
		log_debug(
		    "%s failed at %s and is not tried: %s", name, buf, why);
		return 0;
	}
	log_debug("trying %s, which failed at %s", name, buf);
	return reconnect_try(f->join, to);
}

static void
try_member(struct failed_members *f, struct entry *e, uint64_t slot)
{
	const struct state_node *n = &e->node;
	unsigned i;

	if (reconnect_has_lower_weight(
		f->join, n->name, slot, failed_weight(n->name, slot, f->self)))
		return;
	e->ids[0] = try_addr(f, n->name, &n->addr);
	for (i = 0; i < STATE_EXTRA_ADDRS_MAX; i++)
		if (n->also[i].ip.len != 0)
			e->ids[1 + i] = try_addr(f, n->name, &n->also[i]);
}

static unsigned
count_joins(const struct failed_members *f)
{
	unsigned i, n = 0;

	for (i = 0; i < f->n; i++)
		n += is_joining(f->e[i]);
	return n;
}

static void
take_turn(struct failed_members *f, struct entry *e, int64_t now, uint64_t slot)
{
	memset(e->ids, 0, sizeof(e->ids));
	e->last_turn_at = now;
	e->wait_permille = 1000 - random_u32() % 250;
	if (count_joins(f) < JOINS_MAX)
		try_member(f, e, slot);
	else {
		e->last_turn_at += US_PER_S;
		e->wait_permille = 0;
	}
}

void
failed_tick(struct failed_members *f, int64_t now, int64_t wall)
{
	uint64_t slot = wall > 0 ? (uint64_t)wall / SLOT_LENGTH_S : 0;
	int64_t next;
	unsigned i;

	if (now < f->next)
		return;
	for (i = f->n; i-- > 0;)
		if (due_at(f, i) > now)
			continue;
		else if (now >= f->e[i]->forget_at)
			remove_entry(f, i);
		else
			take_turn(f, f->e[i], now, slot);
	f->next = NEVER;
	for (i = 0; i < f->n; i++)
		if ((next = due_at(f, i)) < f->next)
			f->next = next;
}

int64_t
failed_deadline(const struct failed_members *f)
{
	return f->next;
}

bool
failed_tried(struct failed_members *f, uint32_t id, bool is_self)
{
	struct entry *e;
	unsigned i, k;

	for (i = 0; i < f->n && id != 0; i++) {
		e = f->e[i];
		for (k = 0; k < ADDRS_MAX && e->ids[k] != id; k++)
			;
		if (k == ADDRS_MAX)
			continue;
		e->ids[k] = 0;
		f->next = 0;
		/* Hosts on different LANs can have the same further address. */
		if (is_self && k > 0)
			e->node.also[k - 1] = (struct ipport){0};
		else if (is_self)
			remove_entry(f, i);
		return true;
	}
	return false;
}

void
failed_hurry(struct failed_members *f, int64_t now)
{
	struct entry *e;
	unsigned i;

	for (i = 0; i < f->n; i++) {
		int64_t at = now + (int64_t)(f->n - 1 - i) * US_PER_S / 8;

		e = f->e[i];
		if (!is_joining(e) && at < due_at(f, i)) {
			e->last_turn_at = at;
			e->wait_permille = 0;
		}
	}
	f->next = 0;
}

void
failed_retry_now(struct failed_members *f, int64_t now)
{
	const struct ipport *to;
	struct entry *e;
	unsigned i, k, retried = 0;

	for (i = f->n; i-- > f->nunverified && retried < RETRIED_MEMBERS_MAX;) {
		e = f->e[i];
		if (ipaddr_eq(&e->node.addr.ip, &e->node.overlay))
			continue;
		retried++;
		e->last_turn_at = now;
		for (k = 0; k < ADDRS_MAX; k++) {
			to = k == 0 ? &e->node.addr : &e->node.also[k - 1];
			if (e->ids[k] == 0 && to->ip.len != 0)
				e->ids[k] = try_addr(f, e->node.name, to);
		}
	}
	f->next = 0;
}

void
failed_abandon(struct failed_members *f)
{
	unsigned i;

	for (i = 0; i < f->n; i++)
		memset(f->e[i]->ids, 0, sizeof(f->e[i]->ids));
	f->next = 0;
}
