/*
 * The bytes of a digest message, in the gossip process. Any holder of the
 * cluster key can send one, so its length is checked.
 */
#include <string.h>

#include "wesher/proto/proto_int.h"

size_t
digest_message_put(
    const struct digest_message *d, uint8_t b[DIGEST_MESSAGE_LEN])
{
	uint8_t *body = user_header_put(b, USER_DIGEST);

	body[0] = d->is_reply;
	memcpy(body + 1, d->nonce, DIGEST_NONCE_LEN);
	memcpy(body + 1 + DIGEST_NONCE_LEN, d->digest, DIGEST_LEN);
	return DIGEST_MESSAGE_LEN;
}

bool
digest_message_get(const uint8_t *b, size_t len, struct digest_message *d)
{
	if (len != DIGEST_MESSAGE_LEN || user_type(b, len) != USER_DIGEST ||
	    b[USER_HEADER_LEN] > 1)
		return false;
	b += USER_HEADER_LEN;
	d->is_reply = b[0];
	memcpy(d->nonce, b + 1, DIGEST_NONCE_LEN);
	memcpy(d->digest, b + 1 + DIGEST_NONCE_LEN, DIGEST_LEN);
	return true;
}
