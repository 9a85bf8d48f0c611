/*
 * The list of overlay addresses without a tunnel, in the gossip process. The
 * callers have checked names and addresses.
 */
#include <stdlib.h>
#include <string.h>

#include "wesher/state/unreachable_list.h"

void
unreachable_free(struct unreachable *u)
{
	while (u->n > 0)
		free(u->v[--u->n].name);
	free(u->v);
	u->v = NULL;
}

static void
remove_entry(struct unreachable *u, size_t i)
{
	free(u->v[i].name);
	memmove(&u->v[i], &u->v[i + 1], (--u->n - i) * sizeof(*u->v));
}

int
unreachable_add(struct unreachable *u, const char *name,
    const struct ipaddr *addr, int64_t since)
{
	struct unreachable_addr new = {strdup(name), *addr, since, false}, *v;

	(void)unreachable_drop(u, addr);
	if (u->n == UNREACHABLE_MAX)
		remove_entry(u, 0);
	v = reallocarray(u->v, u->n + 1, sizeof(*v));
	if (v != NULL)
		u->v = v;
	if (v == NULL || new.name == NULL) {
		free(new.name);
		return -1;
	}
	u->v[u->n++] = new;
	return 0;
}

struct unreachable_addr *
unreachable_find(const struct unreachable *u, const struct ipaddr *addr)
{
	size_t i;

	for (i = 0; i < u->n; i++)
		if (ipaddr_eq(&u->v[i].addr, addr))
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
unreachable_expire(struct unreachable *u, int64_t oldest)
{
	size_t i;

	for (i = u->n; i-- > 0;)
		if (u->v[i].since < oldest)
			remove_entry(u, i);
}
