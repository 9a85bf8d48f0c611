/*
 * The bytes of the question which ticket hosts had a name before its holder, and of the
 * answer, in the gossip process. Any holder of the cluster key can send one, so an answer
 * is signed. A replay repeats only what its signer has stated.
 */
#include "wesher/proto/proto_int.h"

size_t
predecessors_message_put(
    const struct predecessors_message *m, uint8_t b[PREDECESSORS_MESSAGE_MAX])
{
	uint8_t *p = user_header_put(b, USER_PREDECESSORS);

	*p++ = m->is_reply;
	p = bytes_put(p, &m->holder, sizeof(m->holder));
	*p++ = m->n;
	p = bytes_put(p, m->hosts, m->n * sizeof(*m->hosts));
	return (size_t)(bytes_put(p, m->signature, sizeof(m->signature)) - b);
}

bool
predecessors_message_get(
    const uint8_t *b, size_t len, struct predecessors_message *m)
{
	struct cursor c;

	if (user_packet_begin(&c, b, len) != USER_PREDECESSORS)
		return false;
	m->is_reply = cursor_bool(&c);
	cursor_copy(&c, &m->holder, sizeof(m->holder));
	if ((m->n = cursor_u8(&c)) > PREDECESSORS_MAX)
		return false;
	cursor_copy(&c, m->hosts, m->n * sizeof(*m->hosts));
	cursor_copy(&c, m->signature, sizeof(m->signature));
	return cursor_is_done(&c);
}

void
predecessors_message_sign(
    struct predecessors_message *m, const uint8_t secret[SIGNING_SECRET_LEN])
{
	uint8_t b[PREDECESSORS_MESSAGE_MAX];
	const size_t len = predecessors_message_put(m, b) -
			   sizeof(m->signature);

	crypto_sign_detached(m->signature, NULL, b, len, secret);
}

bool
predecessors_message_valid(
    const struct predecessors_message *m, const uint8_t key[SIGNING_KEY_LEN])
{
	uint8_t b[PREDECESSORS_MESSAGE_MAX];
	const size_t len = predecessors_message_put(m, b) -
			   sizeof(m->signature);

	return crypto_sign_verify_detached(m->signature, b, len, key) == 0;
}
