/*
 * The messages between a relay and its clients, in the gossip process. A
 * message counts only if its sender and the other end of the tunnel are
 * members.
 */
#include "wesher/nat/nat.h"

void
relaying_send(
    struct nat *nat, const struct member *to, const struct relay_message *r)
{
	uint8_t b[RELAY_MESSAGE_LEN];

	self_send(nat->self, &to->at, b, relay_message_put(r, b));
}

void
relaying_recv(struct nat *nat, int64_t now, const struct ipport *from,
    const struct relay_message *r)
{
	const struct member *by = member_find_addr(
	    swim_members(nat->self->swim), from);
	const struct member *other = peers_with_key(nat->self->peers, r->key);
	struct relay_message reply = *r;

	if (by == NULL || by->is_self || other == NULL || other == by)
		return;
	if (r->is_reply) {
		relay_client_recv_reply(nat, now, by, other, r->port);
	} else if (nat->relaying.n > 0) {
		reply.is_reply = true;
		reply.port = relay_server_allocate(nat, now, by, other, r->key);
		relaying_send(nat, by, &reply);
	}
}

void
relaying_xor_keys(const uint8_t a[WG_KEY_LEN], const uint8_t b[WG_KEY_LEN],
    uint8_t pair[WG_KEY_LEN])
{
	unsigned i;

	for (i = 0; i < WG_KEY_LEN; i++)
		pair[i] = a[i] ^ b[i];
}
