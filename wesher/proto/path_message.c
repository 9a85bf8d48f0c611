/*
 * The bytes of a path message, in the gossip process. Any holder of the cluster
 * key can send one, so each length is checked. Bytes behind the last endpoint
 * are ignored, so that a later release can add fields.
 */
#include <string.h>

#include "wesher/proto/path_message.h"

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
