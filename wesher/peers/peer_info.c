/* Queries about peers for the rest of the gossip process. */
#include <string.h>

#include "wesher/peers/peers_int.h"

/*
 * An observed endpoint is read again when it is older than this: soon before
 * the first handshake, rarely after it.
 */
#define STATS_AGE_MAX_NEW (100 * US_PER_MS)
#define STATS_AGE_MAX	  (20 * US_PER_S)

bool
peers_connected(const struct member *m)
{
	const struct peer *p = m->udata;

	return p != NULL && p->applied && p->has_stat && p->handshake != 0;
}

const struct ipaddr *
peers_gossip_addr(const struct member *m)
{
	const struct peer *p = m->udata;

	return peers_connected(m) && !p->want.bound_gossip ? &p->have.addr
							   : NULL;
}

bool
peers_observed_endpoint(
    struct peers *ps, int64_t now, const struct member *m, struct ipport *end)
{
	const struct peer *p = m->udata;

	ps->now = now;
	if (p == NULL || !p->applied)
		return false;
	(void)peer_stats_fresh(
	    ps, now - (p->handshake == 0 ? STATS_AGE_MAX_NEW : STATS_AGE_MAX));
	*end = p->endpoint;
	return p->has_stat && p->handshake != 0 && end->ip.len != 0;
}

const struct member *
peers_with_key(const struct peers *ps, const uint8_t key[WG_KEY_LEN])
{
	const struct peer *p = peer_by_key(ps, key);

	return p == NULL || !p->wanted ? NULL : p->m;
}

const struct member *
peers_with_addr(const struct peers *ps, const struct ipaddr *a)
{
	const struct peer *p = peer_by_addr(ps, a);

	return p == NULL || !p->applied ? NULL : p->m;
}

bool
peers_has_self_key(const struct member *m)
{
	const struct peer *p = m->udata;

	return p != NULL && p->why == PEER_SELF_KEY;
}

void
peers_view(const struct peers *ps, const struct member *m, struct peer_view *v)
{
	const struct peer *p = m->udata;

	memset(v, 0, sizeof(*v));
	v->why = PEER_PENDING;
	if (p == NULL)
		return;
	v->why = p->why;
	peer_why_str(ps, p, v->detail, sizeof(v->detail));
	if (p->why == PEER_OK)
		v->no_hosts_line = peer_no_hosts_line(&ps->cfg, p);
	v->kept = p->hold.state == HOLD_ACTIVE && m->state >= MEMBER_DEAD;
	v->connected = v->kept && p->hold.rx_rose;
	v->decoded = meta_decode(member_meta(m), m->metalen, &v->meta) == 0;
	if (p->hold.state == HOLD_ACTIVE) {
		/*
		 * The tunnel keeps its address and key, whatever is announced.
		 */
		v->meta.overlay = p->want.addr;
		memcpy(v->meta.pubkey, p->want.key, WG_KEY_LEN);
	}
	if (p->owner.owns_addr || !p->owner.claims)
		v->since = p->owner.since;
	v->endpoint = p->have.endpoint;
	v->has_stat = p->has_stat;
	if (p->has_stat && p->endpoint.ip.len != 0)
		v->endpoint = p->endpoint;
	if (p->path != NULL) {
		v->path = p->path->state;
		v->relay = p->path->relay;
	}
	v->lan = v->path == PEERS_PATH_DIRECT &&
		 ipaddr_eq(&v->meta.outer.at.ip, &ps->cfg.mapped->at.ip);
	v->handshake = p->handshake;
	v->rx = p->rx;
	v->tx = p->tx;
}

void
peers_dialects(const struct peers *ps, struct peers_dialects *d)
{
	const struct member *m;
	const struct peer *p;
	struct meta meta;

	memset(d, 0, sizeof(*d));
	if (!ps->seen_go_member)
		return;
	TAILQ_FOREACH (p, &ps->all, all) {
		m = p->m;
		if (m == NULL || m->state >= MEMBER_DEAD || m->has_ext ||
		    meta_decode(member_meta(m), m->metalen, &meta) == -1)
			continue;
		if (meta.dialect == META_V02)
			d->v02++;
		else
			d->v03++;
	}
}
