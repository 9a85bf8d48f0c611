/*
 * The bytes of the messages for hosts behind NAT, in the gossip process. Any holder
 * of the cluster key can send them, so each length is checked. The caller decides
 * whether to believe an address.
 */
#include <string.h>

#include "wesher/proto/nat_message.h"

#define DIAL_BACK_HEADER_LEN 3 /* "wR" and the flags; the address follows */
#define DIAL_BACK_BEHIND_NAT 0x01
#define ENDPOINT_HEADER_LEN  4 /* "wE" and the port; the address follows */

static void
put_port(uint8_t *p, uint16_t port)
{
	p[0] = (uint8_t)(port >> 8);
	p[1] = (uint8_t)port;
}

static uint16_t
get_port(const uint8_t *p)
{
	return (uint16_t)(p[0] << 8 | p[1]);
}

size_t
dial_back_put(const struct dial_back *d, uint8_t b[DIAL_BACK_MAX])
{
	b[0] = 'w';
	b[1] = 'R';
	b[2] = d->behind_nat ? DIAL_BACK_BEHIND_NAT : 0;
	memcpy(b + DIAL_BACK_HEADER_LEN, d->observed.b, d->observed.len);
	return DIAL_BACK_HEADER_LEN + (size_t)d->observed.len;
}

bool
dial_back_get(const uint8_t *b, size_t len, struct dial_back *d)
{
	if (len < DIAL_BACK_HEADER_LEN || memcmp(b, "wR", 2) != 0)
		return false;
	d->behind_nat = b[2] & DIAL_BACK_BEHIND_NAT;
	return ipaddr_from_bytes(b + DIAL_BACK_HEADER_LEN,
		   len - DIAL_BACK_HEADER_LEN, &d->observed) == 0;
}

size_t
observed_endpoint_put(
    const struct ipport *endpoint, uint8_t b[OBSERVED_ENDPOINT_MAX])
{
	b[0] = 'w';
	b[1] = 'E';
	put_port(b + 2, endpoint->port);
	memcpy(b + ENDPOINT_HEADER_LEN, endpoint->ip.b, endpoint->ip.len);
	return ENDPOINT_HEADER_LEN + (size_t)endpoint->ip.len;
}

bool
observed_endpoint_get(const uint8_t *b, size_t len, struct ipport *endpoint)
{
	if (len < ENDPOINT_HEADER_LEN || memcmp(b, "wE", 2) != 0)
		return false;
	endpoint->port = get_port(b + 2);
	return ipaddr_from_bytes(b + ENDPOINT_HEADER_LEN,
		   len - ENDPOINT_HEADER_LEN, &endpoint->ip) == 0;
}

size_t
relay_message_put(const struct relay_message *r, uint8_t b[RELAY_MESSAGE_LEN])
{
	uint8_t *body = user_header_put(
	    b, r->is_reply ? USER_RELAY_REPLY : USER_RELAY_REQUEST);

	put_port(body, r->port);
	memcpy(body + 2, r->key, WG_KEY_LEN);
	return RELAY_MESSAGE_LEN;
}

bool
relay_message_get(const uint8_t *b, size_t len, struct relay_message *r)
{
	const enum user_type type = user_type(b, len);

	if (len != RELAY_MESSAGE_LEN ||
	    (type != USER_RELAY_REQUEST && type != USER_RELAY_REPLY))
		return false;
	r->is_reply = type == USER_RELAY_REPLY;
	r->port = get_port(b + USER_HEADER_LEN);
	memcpy(r->key, b + USER_HEADER_LEN + 2, WG_KEY_LEN);
	return true;
}
