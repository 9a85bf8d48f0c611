/*
 * The peers in memory, in the gossip process, and their indexes by overlay
 * address and by key. Members choose both; in a balanced tree no choice makes
 * the search slow.
 */
#include <stdlib.h>

#include "common/log.h"
#include "wesher/gossip/peers/peers_int.h"

static int
addr_cmp(const struct peer *a, const struct peer *b)
{
	return ipaddr_cmp(&a->want.addr, &b->want.addr);
}

static int
key_cmp(const struct peer *a, const struct peer *b)
{
	return memcmp(a->want.key, b->want.key, WG_KEY_LEN);
}

RB_PROTOTYPE(addr_tree, peer, by_addr, addr_cmp)
RB_GENERATE(addr_tree, peer, by_addr, addr_cmp)
RB_PROTOTYPE(key_tree, peer, by_key, key_cmp)
RB_GENERATE(key_tree, peer, by_key, key_cmp)

struct peer *
peer_new(struct peers *ps, struct member *m)
{
	struct peer *p = calloc(1, sizeof(*p) + m->namelen + 1u);

	if (p == NULL) {
		log_warn("cannot allocate a peer for %s", m->name);
		return NULL;
	}
	p->m = m;
	p->namelen = m->namelen;
	memcpy(p->name, m->name, m->namelen);
	p->owner.owned_at = INT64_MIN;
	p->req.backoff = RETRY_DELAY_MIN;
	p->req.retry_at = p->hold.check_at = p->tombstone_until = NEVER;
	handshake_cancel(p);
	liveness_reset(ps, p, false);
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
	free(p->saved);
	free(p->path);
	free(p);
}

struct peer *
peer_by_addr(const struct peers *ps, const struct ipaddr *addr)
{
	struct addr_tree tree = ps->table.by_addr; /* RB_FIND takes no const */
	struct peer like;

	like.want.addr = *addr;
	return RB_FIND(addr_tree, &tree, &like);
}

struct peer *
peer_by_key(const struct peers *ps, const uint8_t key[WG_KEY_LEN])
{
	struct key_tree tree = ps->table.by_key;
	struct peer like;

	memcpy(like.want.key, key, WG_KEY_LEN);
	return RB_FIND(key_tree, &tree, &like);
}

void
peer_own_addr(struct peers *ps, struct peer *p)
{
	p->owner.owns_addr = true;
	RB_INSERT(addr_tree, &ps->table.by_addr, p);
}

void
peer_own_key(struct peers *ps, struct peer *p)
{
	p->owner.owns_key = true;
	RB_INSERT(key_tree, &ps->table.by_key, p);
}

void
peer_release_addr(struct peers *ps, struct peer *p)
{
	if (p->owner.owns_addr)
		RB_REMOVE(addr_tree, &ps->table.by_addr, p);
	p->owner.owns_addr = false;
}

void
peer_release_key(struct peers *ps, struct peer *p)
{
	if (p->owner.owns_key)
		RB_REMOVE(key_tree, &ps->table.by_key, p);
	p->owner.owns_key = false;
}

/*
 * Each peer has a timer, so that a tick visits only the peers that are due,
 * however large the mesh is. Timers with equal times expire in the order in
 * which they were set, so that a simulation can be repeated exactly.
 */

static int
timer_cmp(const struct peer *pa, const struct peer *pb)
{
	const struct peer_timer *a = &pa->timer, *b = &pb->timer;

	if (a->at != b->at)
		return a->at < b->at ? -1 : 1;
	return a->serial < b->serial ? -1 : a->serial > b->serial;
}

RB_PROTOTYPE(timer_tree, peer, timer.entry, timer_cmp)
RB_GENERATE(timer_tree, peer, timer.entry, timer_cmp)

void
peer_timer_set(struct peer_timers *t, struct peer *p, int64_t at)
{
	if (at >= (p->timer.serial == 0 ? NEVER : p->timer.at))
		return;
	peer_timer_stop(t, p);
	p->timer.at = at;
	p->timer.serial = ++t->last_serial;
	RB_INSERT(timer_tree, &t->tree, p);
	t->n++;
}

void
peer_timer_stop(struct peer_timers *t, struct peer *p)
{
	if (p->timer.serial == 0)
		return;
	RB_REMOVE(timer_tree, &t->tree, p);
	p->timer.serial = 0;
	t->n--;
}

int64_t
peer_timers_first(const struct peer_timers *t)
{
	struct timer_tree tree = t->tree; /* RB_MIN takes no const head */
	const struct peer *p = RB_MIN(timer_tree, &tree);

	return p == NULL ? NEVER : p->timer.at;
}

struct peer *
peer_timers_take(struct peer_timers *t, int64_t now)
{
	struct peer *p = RB_MIN(timer_tree, &t->tree);

	if (p == NULL || p->timer.at > now)
		return NULL;
	peer_timer_stop(t, p);
	return p;
}
