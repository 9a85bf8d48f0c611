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

struct peer *
peer_new(struct peers *ps, struct member *m)
{
	struct peer *p = calloc(1, sizeof(*p) + m->namelen + 1u);

	if (p == NULL || !peer_timers_reserve(&ps->timers, ps->n + 1)) {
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
	return h % PEER_BUCKETS;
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
		p = p->owner.addr_next;
	return p;
}

struct peer *
peer_by_key(const struct peers *ps, const uint8_t key[WG_KEY_LEN])
{
	struct peer *p = ps->table.by_key[bucket(ps, key, WG_KEY_LEN)];

	while (p != NULL && memcmp(p->want.key, key, WG_KEY_LEN) != 0)
		p = p->owner.key_next;
	return p;
}

void
peer_own_addr(struct peers *ps, struct peer *p)
{
	struct peer **q = &ps->table.by_addr[addr_bucket(ps, &p->want.addr)];

	p->owner.owns_addr = true;
	p->owner.addr_next = *q;
	*q = p;
}

void
peer_own_key(struct peers *ps, struct peer *p)
{
	struct peer **q =
	    &ps->table.by_key[bucket(ps, p->want.key, WG_KEY_LEN)];

	p->owner.owns_key = true;
	p->owner.key_next = *q;
	*q = p;
}

void
peer_release_addr(struct peers *ps, struct peer *p)
{
	struct peer **q = &ps->table.by_addr[addr_bucket(ps, &p->want.addr)];

	if (!p->owner.owns_addr)
		return;
	while (*q != p)
		q = &(*q)->owner.addr_next;
	*q = p->owner.addr_next;
	p->owner.owns_addr = false;
}

void
peer_release_key(struct peers *ps, struct peer *p)
{
	struct peer **q =
	    &ps->table.by_key[bucket(ps, p->want.key, WG_KEY_LEN)];

	if (!p->owner.owns_key)
		return;
	while (*q != p)
		q = &(*q)->owner.key_next;
	*q = p->owner.key_next;
	p->owner.owns_key = false;
}
