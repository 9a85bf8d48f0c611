/*
 * The list of overlay addresses that have no tunnel. The callers have checked the names
 * and addresses.
 */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "wesher/shared/state/state_int.h"

void
unreachable_free(struct unreachable *u)
{
	while (u->n > 0)
		free(u->v[--u->n].name);
	free(u->v);
	u->v = NULL;
	u->capacity = 0;
}

static void
remove_entry(struct unreachable *u, size_t i)
{
	free(u->v[i].name);
	memmove(&u->v[i], &u->v[i + 1], (--u->n - i) * sizeof(*u->v));
}

static uint32_t
hash_name(const char *name)
{
	uint32_t hash = 0;

	for (; *name != '\0'; name++)
		hash = hash * 131 + (uint32_t)tolower((unsigned char)*name);
	return hash;
}

static bool
make_room(struct unreachable *u)
{
	const size_t capacity = 2 * u->n + 8;
	struct unreachable_addr *v;

	if (u->n < u->capacity)
		return true;
	if ((v = reallocarray(u->v, capacity, sizeof(*v))) == NULL)
		return false;
	u->v = v;
	u->capacity = capacity;
	return true;
}

/* A stream of short-lived hosts must not displace the others. */
static size_t
find_dispensable(const struct unreachable *u)
{
	size_t i;

	for (i = 0; i < u->n; i++)
		if (u->v[i].name[0] == '\0')
			return i;
	return 0;
}

int
unreachable_add(struct unreachable *u, const char *name,
    const struct ipaddr *addr, int64_t since)
{
	struct unreachable_addr new = {.name = strdup(name),
	    .since = since,
	    .addr = *addr,
	    .name_hash = hash_name(name)};

	(void)unreachable_drop(u, addr);
	if (u->n == UNREACHABLE_MAX)
		remove_entry(u, find_dispensable(u));
	if (new.name == NULL || !make_room(u)) {
		free(new.name);
		return -1;
	}
	u->v[u->n++] = new;
	return 0;
}

struct unreachable_addr *
unreachable_find(const struct unreachable *u, const struct ipaddr *addr)
{
	const size_t last = addr->len > 0 ? addr->len - 1U : 0;
	size_t i;

	/* The list can be long, and most addresses differ in their last byte. */
	for (i = 0; i < u->n; i++)
		if (u->v[i].addr.b[last] == addr->b[last] &&
		    ipaddr_eq(&u->v[i].addr, addr))
			return &u->v[i];
	return NULL;
}

const struct unreachable_addr *
unreachable_next_named(const struct unreachable *u, const char *name,
    const struct unreachable_addr *after)
{
	const uint32_t hash = hash_name(name);
	size_t i = after == NULL ? 0 : (size_t)(after - u->v) + 1;

	for (; i < u->n; i++)
		if (u->v[i].name_hash == hash &&
		    strcasecmp(u->v[i].name, name) == 0)
			return &u->v[i];
	return NULL;
}

bool
unreachable_drop(struct unreachable *u, const struct ipaddr *addr)
{
	const struct unreachable_addr *e = unreachable_find(u, addr);

	if (e != NULL)
		remove_entry(u, (size_t)(e - u->v));
	return e != NULL;
}

bool
unreachable_take(struct unreachable *u, const char *name, struct ipaddr *addr)
{
	size_t i;

	for (i = 0; i < u->n; i++)
		if (strcmp(u->v[i].name, name) == 0) {
			*addr = u->v[i].addr;
			remove_entry(u, i);
			return true;
		}
	return false;
}

void
unreachable_drop_name(struct unreachable *u, const char *name)
{
	const struct unreachable_addr *e = NULL;

	while ((e = unreachable_next_named(u, name, e)) != NULL)
		if (strcmp(e->name, name) == 0)
			e->name[0] = '\0';
}

void
unreachable_expire(struct unreachable *u, int64_t oldest)
{
	size_t i;

	for (i = u->n; i-- > 0;)
		if (u->v[i].since < oldest)
			remove_entry(u, i);
}
