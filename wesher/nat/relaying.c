/* The messages between a relay and those that need it, in the gossip process. */
#include <string.h>

#include "wesher/mesh/mesh_int.h"
#include "wesher/proto/message.h"

/* Memberlist's type for users, "w", the kind, the port, the key. */
#define LEN (3 + 2 + WG_KEY_LEN)

void
relaying_send(
    struct mesh *m, const struct member *to, const struct relaying_msg *r)
{
	uint8_t b[LEN] = {MSG_USER, 'w', (uint8_t)r->kind,
	    (uint8_t)(r->port >> 8), (uint8_t)r->port};
	struct ipport at;

	memcpy(b + 5, r->key, WG_KEY_LEN);
	member_ipport(to, &at);
	tunnel_addr_to(m, &at);
	m->ops.send(&at, b, sizeof(b));
}

bool
relaying_packet(struct mesh *m, int64_t now, const struct ipport *from,
    const uint8_t *plain, size_t len)
{
	struct relaying_msg r = {.kind = RELAYING_ANSWER};
	const struct member *by, *other;

	if (len != LEN || plain[0] != MSG_USER || plain[1] != 'w' ||
	    (plain[2] != RELAYING_ASK && plain[2] != RELAYING_ANSWER))
		return false;
	r.port = (uint16_t)(plain[3] << 8 | plain[4]);
	memcpy(r.key, plain + 5, WG_KEY_LEN);
	by = member_find_addr(swim_members(m->swim), from);
	other = peers_with_key(m->peers, r.key);
	if (by == NULL || by->is_self || other == NULL || other == by)
		return true;
	if (plain[2] == RELAYING_ANSWER) {
		relay_answered(m, now, by, other, r.port);
	} else if (m->relaying.n > 0) {
		r.port = relay_give(m, now, by, other, r.key);
		relaying_send(m, by, &r);
	}
	return true;
}

void
relaying_pair(const uint8_t a[WG_KEY_LEN], const uint8_t b[WG_KEY_LEN],
    uint8_t pair[WG_KEY_LEN])
{
	unsigned i;

	for (i = 0; i < WG_KEY_LEN; i++)
		pair[i] = a[i] ^ b[i];
}
