/*
 * Requesting a relay for a tunnel, in the gossip process. Both ends choose the
 * relay whose key is nearest to the id of their pair. So they meet at the same
 * relay, and the pairs spread over all relays.
 */
#include <string.h>

#include "wesher/nat/nat.h"

static bool
offers_relay(const struct member *mb, struct meta *meta)
{
	return mb->state == MEMBER_ALIVE && !mb->inside && !mb->is_self &&
	       meta_decode(member_meta(mb), mb->metalen, meta) == 0 &&
	       (meta->caps & META_RELAYS);
}

/* Decode the member's metadata, and compute the id of the pair. */
static bool
get_pair_id(const struct nat *nat, const struct member *to, struct meta *meta,
    uint8_t pair[WG_KEY_LEN])
{
	if (meta_decode(member_meta(to), to->metalen, meta) == -1)
		return false;
	relaying_xor_keys(nat->self->id.wireguard, meta->pubkey, pair);
	return true;
}

/*
 * Returns the nearest relay that is farther than `distance`, or NULL. It sets
 * `distance` to that of the relay, so that a further call finds the next one.
 */
static const struct member *
next_nearest_relay(const struct nat *nat, const uint8_t pair[WG_KEY_LEN],
    uint8_t distance[WG_KEY_LEN])
{
	const struct member_table *t = swim_members(nat->self->swim);
	uint8_t best[WG_KEY_LEN], d[WG_KEY_LEN];
	const struct member *which = NULL;
	struct meta meta;
	unsigned i;

	for (i = 0; i < t->n; i++) {
		if (!offers_relay(t->list[i], &meta))
			continue;
		relaying_xor_keys(meta.pubkey, pair, d);
		if (memcmp(d, distance, sizeof(d)) <= 0 ||
		    (which != NULL && memcmp(d, best, sizeof(d)) >= 0))
			continue;
		memcpy(best, d, sizeof(best));
		which = t->list[i];
	}
	if (which != NULL)
		memcpy(distance, best, sizeof(best));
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

	if (!get_pair_id(nat, to, &meta, pair))
		return;
	for (i = 0; i <= refused; i++)
		if ((relay = next_nearest_relay(nat, pair, at)) == NULL)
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

	if (!get_pair_id(nat, to, &meta, pair))
		return;
	for (i = 0;
	     i < PEERS_RELAYS_MAX && next_nearest_relay(nat, pair, at) != by;
	     i++)
		;
	if (i == PEERS_RELAYS_MAX || !offers_relay(by, &meta))
		return; /* this host requested nothing from that member */
	if (!self_reaches(nat->self, &end.ip))
		end.ip = meta.other;
	peers_relay_answered(nat->self->peers, now, to, &end);
}
