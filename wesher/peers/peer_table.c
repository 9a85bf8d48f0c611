/*
 * The peers in memory, and the owners of overlay addresses and keys, in the
 * gossip process. Members choose both, so the hashes are keyed: a member cannot
 * build long chains.
 */
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "common/log.h"
#include "wesher/peers/peers_int.h"

#define SIZE_MIN 16

bool
peer_table_reserve(struct peers *ps)
{
	struct peer_table *t = &ps->table;
	const unsigned size = t->size == 0 ? SIZE_MIN : 2 * t->size;
	struct peer **chains, *p;

	if (ps->n < t->size + t->size / 4)
		return true;
	if ((chains = calloc(size, 2 * sizeof(*chains))) == NULL)
		return false;
	free(t->by_addr);
	t->by_addr = chains;
	t->by_key = chains + size;
	t->size = size;
	TAILQ_FOREACH (p, &ps->all, all) {
		if (p->owner.owns_addr)
			peer_own_addr(ps, p);
		if (p->owner.owns_key)
			peer_own_key(ps, p);
	}
	return true;
}

struct peer *
peer_new(struct peers *ps, struct member *m)
{
	struct peer *p = calloc(1, sizeof(*p) + m->namelen + 1u);

	if (p == NULL || !peer_table_reserve(ps) ||
	    !peer_timers_reserve(&ps->timers, ps->n + 1)) {
		log_warn("peer of %s", m->name);
		free(p);
		return NULL;
	}
	p->m = m;
	p->namelen = m->namelen;
	memcpy(p->name, m->name, m->namelen);
	p->owner.got_at = INT64_MIN;
	p->req.backoff = RETRY_MIN;
	p->req.retry_at = p->hold.at = p->ghost_until = NEVER;
	p->hs.at = p->hs.check_at = NEVER;
	TAILQ_INSERT_TAIL(&ps->all, p, all);
	ps->n++;
	m->udata = p;
	return p;
}

void
peer_free(struct peers *ps, struct peer *p)
{
	TAILQ_REMOVE(&ps->all, p, all);
	ps->n--;
	peer_timer_stop(&ps->timers, p);
	free(p->req.sent);
	free(p->path);
	free(p);
}

static unsigned
bucket(const struct peers *ps, const void *b, size_t len)
{
	uint8_t out[crypto_shorthash_BYTES];
	uint64_t h;

	crypto_shorthash(out, b, len, (const uint8_t *)ps->table.hashkey);
	memcpy(&h, out, sizeof(h));
	return h & (ps->table.size - 1);
}

static unsigned
addr_bucket(const struct peers *ps, const struct ipaddr *addr)
{
	return bucket(ps, addr, sizeof(*addr));
}

struct peer *
peer_by_addr(const struct peers *ps, const struct ipaddr *addr)
{
	struct peer *p = ps->table.by_addr[addr_bucket(ps, addr)];

	while (p != NULL && !ipaddr_eq(&p->want.addr, addr))
		p = p->addr_next;
	return p;
}

struct peer *
peer_by_key(const struct peers *ps, const uint8_t key[WG_KEY_LEN])
{
	struct peer *p = ps->table.by_key[bucket(ps, key, WG_KEY_LEN)];

	while (p != NULL && memcmp(p->want.key, key, WG_KEY_LEN) != 0)
		p = p->key_next;
	return p;
}

void
peer_own_addr(struct peers *ps, struct peer *p)
{
	struct peer **q = &ps->table.by_addr[addr_bucket(ps, &p->want.addr)];

	p->owner.owns_addr = true;
	p->addr_next = *q;
	*q = p;
}

void
peer_own_key(struct peers *ps, struct peer *p)
{
	struct peer **q =
	    &ps->table.by_key[bucket(ps, p->want.key, WG_KEY_LEN)];

	p->owner.owns_key = true;
	p->key_next = *q;
	*q = p;
}

void
peer_release_addr(struct peers *ps, struct peer *p)
{
	struct peer **q;

	if (!p->owner.owns_addr)
		return;
	q = &ps->table.by_addr[addr_bucket(ps, &p->want.addr)];
	while (*q != p)
		q = &(*q)->addr_next;
	*q = p->addr_next;
	p->owner.owns_addr = false;
}

void
peer_release_key(struct peers *ps, struct peer *p)
{
	struct peer **q;

	if (!p->owner.owns_key)
		return;
	q = &ps->table.by_key[bucket(ps, p->want.key, WG_KEY_LEN)];
	while (*q != p)
		q = &(*q)->key_next;
	*q = p->key_next;
	p->owner.owns_key = false;
}
