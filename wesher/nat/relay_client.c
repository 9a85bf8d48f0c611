/*
 * This host asks a member to relay a tunnel. Both ends choose the relay whose key
 * is nearest to their pair, so they meet at the same one, and the pairs spread.
 */
#include <string.h>

#include "wesher/nat/nat.h"

static bool
relays(const struct member *mb, struct meta *meta)
{
	return mb->state == MEMBER_ALIVE && !mb->inside && !mb->is_self &&
	       meta_decode(member_meta(mb), mb->metalen, meta) == 0 &&
	       (meta->caps & META_RELAYS);
}

/* What both ends know of this tunnel. */
static bool
pair_with(const struct nat *nat, const struct member *to, struct meta *meta,
    uint8_t pair[WG_KEY_LEN])
{
	if (meta_decode(member_meta(to), to->metalen, meta) == -1)
		return false;
	relaying_pair(nat->self->id.wireguard, meta->pubkey, pair);
	return true;
}

/* The nearest relay behind that distance, which it replaces. */
static const struct member *
nearest(const struct nat *nat, const uint8_t pair[WG_KEY_LEN],
    uint8_t behind[WG_KEY_LEN])
{
	const struct member_table *t = swim_members(nat->self->swim);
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
relay_client_request(struct nat *nat, const struct member *to, unsigned refused)
{
	struct relay_message r = {.is_reply = false};
	uint8_t pair[WG_KEY_LEN], at[WG_KEY_LEN] = {0};
	const struct member *relay = NULL;
	struct meta meta;
	unsigned i;

	if (!pair_with(nat, to, &meta, pair))
		return;
	for (i = 0; i <= refused; i++)
		if ((relay = nearest(nat, pair, at)) == NULL)
			return;
	memcpy(r.key, meta.pubkey, WG_KEY_LEN);
	relaying_send(nat, relay, &r);
}

void
relay_client_recv_reply(struct nat *nat, int64_t now, const struct member *by,
    const struct member *to, uint16_t port)
{
	struct ipport end = {.ip = by->at.ip, .port = port};
	uint8_t pair[WG_KEY_LEN], at[WG_KEY_LEN] = {0};
	struct meta meta;
	unsigned i;

	if (!pair_with(nat, to, &meta, pair))
		return;
	for (i = 0; i < PEERS_RELAYS_MAX && nearest(nat, pair, at) != by; i++)
		;
	if (i == PEERS_RELAYS_MAX || !relays(by, &meta))
		return; /* it was not asked */
	if (!self_reaches(nat->self, &end.ip))
		end.ip = meta.other;
	peers_relay_answered(nat->self->peers, now, to, &end);
}
