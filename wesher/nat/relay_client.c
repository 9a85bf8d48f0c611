/*
 * This host asks a member to relay a tunnel. Both ends choose the relay whose key
 * is nearest to their pair, so they meet at the same one, and the pairs spread.
 */
#include <string.h>

#include "wesher/mesh/mesh_int.h"

static bool
relays(const struct member *m, struct meta *meta)
{
	return m->state == MEMBER_ALIVE && !m->inside && !m->is_self &&
	       meta_decode(member_meta(m), m->metalen, meta) == 0 &&
	       (meta->caps & META_RELAYS);
}

/* What both ends know of this tunnel. */
static bool
pair_with(const struct mesh *m, const struct member *to, struct meta *meta,
    uint8_t pair[WG_KEY_LEN])
{
	if (meta_decode(member_meta(to), to->metalen, meta) == -1)
		return false;
	relaying_pair(m->id.wireguard, meta->pubkey, pair);
	return true;
}

/* The nearest relay behind that distance, which it replaces. */
static const struct member *
nearest(const struct mesh *m, const uint8_t pair[WG_KEY_LEN],
    uint8_t behind[WG_KEY_LEN])
{
	const struct member_table *t = swim_members(m->swim);
	uint8_t best[WG_KEY_LEN], d[WG_KEY_LEN];
	const struct member *which = NULL;
	struct meta meta;
	unsigned i;

	for (i = 0; i < t->n; i++) {
		if (!relays(t->list[i], &meta))
			continue;
		relaying_pair(meta.pubkey, pair, d);
		if (memcmp(d, behind, sizeof(d)) <= 0 ||
		    (which != NULL && memcmp(d, best, sizeof(d)) >= 0))
			continue;
		memcpy(best, d, sizeof(best));
		which = t->list[i];
	}
	if (which != NULL)
		memcpy(behind, best, sizeof(best));
	return which;
}

void
relay_ask(void *arg, const struct member *to, unsigned refused)
{
	struct relaying_msg r = {.kind = RELAYING_ASK};
	uint8_t pair[WG_KEY_LEN], at[WG_KEY_LEN] = {0};
	const struct member *relay = NULL;
	struct mesh *m = arg;
	struct meta meta;
	unsigned i;

	if (!pair_with(m, to, &meta, pair))
		return;
	for (i = 0; i <= refused; i++)
		if ((relay = nearest(m, pair, at)) == NULL)
			return;
	memcpy(r.key, meta.pubkey, WG_KEY_LEN);
	relaying_send(m, relay, &r);
}

void
relay_answered(struct mesh *m, int64_t now, const struct member *by,
    const struct member *to, uint16_t port)
{
	struct ipport end = {.ip = by->at.ip, .port = port};
	uint8_t pair[WG_KEY_LEN], at[WG_KEY_LEN] = {0};
	struct meta meta;
	unsigned i;

	if (!pair_with(m, to, &meta, pair))
		return;
	for (i = 0; i < PEERS_RELAYS && nearest(m, pair, at) != by; i++)
		;
	if (i == PEERS_RELAYS || !relays(by, &meta))
		return; /* it was not asked */
	if (!host_addr_reaches(m, &end.ip))
		end.ip = meta.other;
	peers_relayed(m->peers, now, to, &end);
}
