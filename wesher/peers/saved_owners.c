/*
 * The saved owners of overlay addresses, in the gossip process. The table is
 * filled once at the start, and searched when a member claims an address.
 * Members choose what is searched for but do not know the hash key. So they
 * cannot find a name, key and address with the hash of a different owner.
 */
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "wesher/peers/saved_owners.h"

struct entry {
	uint64_t hash;
	int64_t since; /* 0: the entry was used */
};

struct saved_owners {
	uint8_t key[crypto_shorthash_KEYBYTES];
	size_t n, max, left;
	bool sorted;
	struct entry v[];
};

struct saved_owners *
saved_owners_new(const uint32_t hashkey[4], size_t max)
{
	struct saved_owners *so;

	if (max > 2 * MAX_PEERS)
		max = 2 * MAX_PEERS;
	so = calloc(1, sizeof(*so) + max * sizeof(so->v[0]));
	if (so == NULL)
		return NULL;
	memcpy(so->key, hashkey, sizeof(so->key));
	so->max = max;
	return so;
}

void
saved_owners_free(struct saved_owners *so)
{
	free(so);
}

static uint64_t
hash_of(const struct saved_owners *so, const struct saved_owner *o)
{
	uint8_t b[WG_KEY_LEN + sizeof(*o->addr) + NAME_MAX_LEN], *name;
	uint8_t out[crypto_shorthash_BYTES];
	size_t len = o->namelen < NAME_MAX_LEN ? o->namelen : NAME_MAX_LEN;
	uint64_t hash;

	memcpy(b, o->key, WG_KEY_LEN);
	memcpy(b + WG_KEY_LEN, o->addr, sizeof(*o->addr));
	name = b + WG_KEY_LEN + sizeof(*o->addr);
	memcpy(name, o->name, len);
	crypto_shorthash(out, b, (size_t)(name - b) + len, so->key);
	memcpy(&hash, out, sizeof(hash));
	return hash;
}

void
saved_owners_add(
    struct saved_owners *so, const struct saved_owner *o, int64_t since)
{
	if (so->n == so->max || since <= 0)
		return;
	so->v[so->n++] = (struct entry){hash_of(so, o), since};
	so->left++;
	so->sorted = false;
}

static int
entry_cmp(const void *a, const void *b)
{
	const struct entry *x = a, *y = b;

	return (x->hash > y->hash) - (x->hash < y->hash);
}

int64_t
saved_owners_take(struct saved_owners *so, const struct saved_owner *o)
{
	struct entry want = {.hash = hash_of(so, o)}, *e;
	int64_t since;

	if (!so->sorted)
		qsort(so->v, so->n, sizeof(so->v[0]), entry_cmp);
	so->sorted = true;
	e = bsearch(&want, so->v, so->n, sizeof(so->v[0]), entry_cmp);
	if (e == NULL || e->since == 0)
		return 0;
	since = e->since;
	e->since = 0;
	so->left--;
	return since;
}

size_t
saved_owners_left(const struct saved_owners *so)
{
	return so->left;
}
