/*
 * The bytes of the messages for hosts behind NAT, in the gossip process. Any holder
 * of the cluster key can send them, so each length is checked. The caller decides
 * whether to believe an address.
 */
#include <string.h>

#include "wesher/proto/proto_int.h"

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

/*
 * The bytes of a path message, in the gossip process. Any holder of the cluster
 * key can send one, so each length is checked. Bytes behind the last endpoint
 * are ignored, so that a later release can add fields.
 */

#define ENDPOINT_IPV6	  0x01
#define ENDPOINT_OBSERVED 0x02

/* The bytes that are left to read. After a short read, ok is false. */
struct reader {
	const uint8_t *p;
	size_t left;
	bool ok;
};

static uint8_t *
put_bytes(uint8_t *p, const void *from, size_t len)
{
	memcpy(p, from, len);
	return p + len;
}

static uint8_t *
put_number(uint8_t *p, uint32_t n, unsigned len)
{
	while (len-- > 0)
		*p++ = (uint8_t)(n >> 8 * len);
	return p;
}

static void
get_bytes(struct reader *r, void *to, size_t len)
{
	r->ok = r->ok && len <= r->left;
	if (!r->ok)
		return;
	memcpy(to, r->p, len);
	r->p += len;
	r->left -= len;
}

static uint32_t
get_number(struct reader *r, unsigned len)
{
	uint8_t b[4] = {0};

	get_bytes(r, b + sizeof(b) - len, len);
	return (uint32_t)b[0] << 24 | (uint32_t)b[1] << 16 |
	       (uint32_t)b[2] << 8 | b[3];
}

size_t
path_message_put(const struct path_message *m, uint8_t b[PATH_MESSAGE_MAX])
{
	uint8_t *p = user_header_put(b, USER_PATH);
	const struct endpoint *e;

	*p++ = (uint8_t)m->kind;
	*p++ = m->flags;
	p = put_bytes(p, m->from, WG_KEY_LEN);
	p = put_bytes(p, m->to, WG_KEY_LEN);
	if (m->kind >= PATH_RELAY_REQUEST)
		p = put_bytes(p, m->about, WG_KEY_LEN);
	p = put_number(p, m->nonce, 4);
	p = put_number(p, m->stamp, 4);
	p = put_number(p, m->number, 2);
	*p++ = (uint8_t)m->endpoints.n;
	for (e = m->endpoints.e; e < m->endpoints.e + m->endpoints.n; e++) {
		*p++ = (e->at.ip.len == 16 ? ENDPOINT_IPV6 : 0) |
		       (e->observed ? ENDPOINT_OBSERVED : 0);
		p = put_number(p, e->at.port, 2);
		p = put_bytes(p, e->at.ip.b, e->at.ip.len);
	}
	return (size_t)(p - b);
}

static void
get_endpoint(struct reader *r, struct endpoint *e)
{
	const uint32_t flags = get_number(r, 1);
	const size_t len = flags & ENDPOINT_IPV6 ? 16 : 4;
	uint8_t ip[16] = {0};

	e->observed = flags & ENDPOINT_OBSERVED;
	e->at.port = (uint16_t)get_number(r, 2);
	get_bytes(r, ip, len);
	(void)ipaddr_from_bytes(ip, len, &e->at.ip);
}

bool
path_message_get(const uint8_t *b, size_t len, struct path_message *m)
{
	struct reader r;
	uint32_t kind;
	unsigned i;

	if (user_type(b, len) != USER_PATH)
		return false;
	r = (struct reader){b + USER_HEADER_LEN, len - USER_HEADER_LEN, true};
	kind = get_number(&r, 1);
	if (kind < PATH_ECHO || kind > PATH_RELAY_PAUSED)
		return false;
	memset(m, 0, sizeof(*m));
	m->kind = (enum path_kind)kind;
	m->flags = (uint8_t)get_number(&r, 1);
	get_bytes(&r, m->from, WG_KEY_LEN);
	get_bytes(&r, m->to, WG_KEY_LEN);
	if (m->kind >= PATH_RELAY_REQUEST)
		get_bytes(&r, m->about, WG_KEY_LEN);
	m->nonce = get_number(&r, 4);
	m->stamp = get_number(&r, 4);
	m->number = (uint16_t)get_number(&r, 2);
	m->endpoints.n = get_number(&r, 1);
	if (m->endpoints.n > ENDPOINTS_MAX)
		return false;
	for (i = 0; i < m->endpoints.n; i++)
		get_endpoint(&r, &m->endpoints.e[i]);
	return r.ok;
}

/*
 * The bytes of the messages that open a TCP path, in the gossip process. Any holder
 * of the cluster key can send them, and name any keys.
 */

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
