/*
 * The bytes of the messages that open a TCP path, in the gossip process. Any holder
 * of the cluster key can send them, and name any keys.
 */
#include <string.h>

#include "wesher/proto/tcp_message.h"

/* Bytes after the known ones are ignored: a later release may add some. */
static bool
is_message(uint8_t type, const uint8_t *body, size_t len, enum user_type want,
    size_t want_len)
{
	return user_stream_type(type, body, len) == want && len >= want_len - 1;
}

size_t
tcp_request_put(const struct tcp_request *r, uint8_t b[TCP_REQUEST_LEN])
{
	uint8_t *p = user_header_put(b, USER_TCP_REQUEST);

	memcpy(p, r->client, WG_KEY_LEN);
	memcpy(p + WG_KEY_LEN, r->relay, WG_KEY_LEN);
	return TCP_REQUEST_LEN;
}

bool
tcp_request_get(
    uint8_t type, const uint8_t *body, size_t len, struct tcp_request *r)
{
	if (!is_message(type, body, len, USER_TCP_REQUEST, TCP_REQUEST_LEN))
		return false;
	memcpy(r->client, body + USER_BODY_HEADER_LEN, WG_KEY_LEN);
	memcpy(r->relay, body + USER_BODY_HEADER_LEN + WG_KEY_LEN, WG_KEY_LEN);
	return true;
}

size_t
tcp_reply_put(enum tcp_answer answer, uint8_t b[TCP_REPLY_LEN])
{
	*user_header_put(b, USER_TCP_REPLY) = (uint8_t)answer;
	return TCP_REPLY_LEN;
}

bool
tcp_reply_get(uint8_t type, const uint8_t *body, size_t len, uint8_t *answer)
{
	if (!is_message(type, body, len, USER_TCP_REPLY, TCP_REPLY_LEN))
		return false;
	*answer = body[USER_BODY_HEADER_LEN];
	return true;
}
