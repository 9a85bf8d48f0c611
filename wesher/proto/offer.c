/* The bytes of offers and of their messages. Any member may have written them. */
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "wesher/proto/proto_int.h"

enum { ITEM_NET = 1, ITEM_DEVICE };
#define ITEM_HEAD   2 /* type and length */
#define DEVICE_HEAD (1 + WG_KEY_LEN)
#define NETS_MAX    (ADVERTISED_MAX + 1)

_Static_assert(NETS_MAX *OFFER_NET_BYTES_MAX +
		       GATEWAY_DEVICES_MAX * OFFER_DEVICE_BYTES_MAX <=
		   OFFER_BYTES_MAX,
    "the largest offer");

uint8_t *
offer_put_net(uint8_t *b, const struct ipnet *net)
{
	*b++ = ITEM_NET;
	*b++ = (uint8_t)(1 + net->ip.len);
	*b++ = net->bits;
	return mempcpy(b, net->ip.b, net->ip.len);
}

uint8_t *
offer_put_device(uint8_t *b, const struct offered_device *d)
{
	const size_t len = strlen(d->name);

	*b++ = ITEM_DEVICE;
	*b++ = (uint8_t)(DEVICE_HEAD + len);
	*b++ = d->attempt;
	return mempcpy(mempcpy(b, d->key, WG_KEY_LEN), d->name, len);
}

bool
device_name_is_valid(const char *name, size_t len)
{
	return len <= RANGE_NAME_MAX && check_hostname(name, len);
}

static bool
get_net(const uint8_t *p, size_t len, struct offer *o)
{
	struct ipnet net, *v;

	if (len == 0 || o->nnets == NETS_MAX ||
	    ipaddr_from_bytes(p + 1, len - 1, &net.ip) == -1)
		return true;
	net.bits = p[0];
	if (!ipnet_is_valid(&net))
		return true;
	if ((v = reallocarray(o->nets, o->nnets + 1, sizeof(*v))) == NULL)
		return false;
	o->nets = v;
	v[o->nnets++] = net;
	return true;
}

static bool
get_device(const uint8_t *p, size_t len, struct offer *o)
{
	struct offered_device *v;

	if (len <= DEVICE_HEAD || o->ndevices == GATEWAY_DEVICES_MAX ||
	    !device_name_is_valid(
		(const char *)p + DEVICE_HEAD, len - DEVICE_HEAD))
		return true;
	if ((v = reallocarray(o->devices, o->ndevices + 1, sizeof(*v))) == NULL)
		return false;
	o->devices = v;
	v += o->ndevices++;
	*v = (struct offered_device){.attempt = p[0]};
	memcpy(v->key, p + 1, WG_KEY_LEN);
	memcpy(v->name, p + DEVICE_HEAD, len - DEVICE_HEAD);
	return true;
}

bool
offer_get(const uint8_t *b, size_t len, struct offer *o)
{
	size_t at, n;
	bool ok = true;

	*o = (struct offer){0};
	for (at = 0; ok && len - at >= ITEM_HEAD; at += ITEM_HEAD + n) {
		if ((n = b[at + 1]) > len - at - ITEM_HEAD)
			break;
		if (b[at] == ITEM_NET)
			ok = get_net(b + at + ITEM_HEAD, n, o);
		else if (b[at] == ITEM_DEVICE)
			ok = get_device(b + at + ITEM_HEAD, n, o);
	}
	if (!ok)
		offer_free(o);
	return ok;
}

void
offer_free(struct offer *o)
{
	free(o->nets);
	free(o->devices);
	*o = (struct offer){0};
}

void
offer_digest(const uint8_t *b, size_t len, uint8_t out[OFFER_DIGEST_LEN])
{
	uint8_t hash[crypto_generichash_BYTES];

	crypto_generichash(hash, sizeof(hash), b, len, NULL, 0);
	memcpy(out, hash, OFFER_DIGEST_LEN);
}

size_t
offer_message_put(const struct offer_message *m, uint8_t b[OFFER_MESSAGE_MAX])
{
	uint8_t *p = mempcpy(
	    user_header_put(b, m->type), m->digest, OFFER_DIGEST_LEN);

	*p++ = (uint8_t)(m->offset >> 8);
	*p++ = (uint8_t)m->offset;
	*p++ = (uint8_t)(m->total >> 8);
	*p++ = (uint8_t)m->total;
	if (m->part.len > 0)
		memcpy(p, m->part.p, m->part.len);
	return OFFER_HEAD_LEN + m->part.len;
}

bool
offer_message_get(const uint8_t *b, size_t len, struct offer_message *m)
{
	const uint8_t *p;

	m->type = user_type(b, len);
	if ((m->type != USER_OFFER_REQUEST && m->type != USER_OFFER_REPLY) ||
	    len < OFFER_HEAD_LEN || len > OFFER_MESSAGE_MAX)
		return false;
	memcpy(m->digest, b + USER_HEADER_LEN, OFFER_DIGEST_LEN);
	p = b + USER_HEADER_LEN + OFFER_DIGEST_LEN;
	m->offset = (uint16_t)(p[0] << 8 | p[1]);
	m->total = (uint16_t)(p[2] << 8 | p[3]);
	m->part = (struct slice){b + OFFER_HEAD_LEN, len - OFFER_HEAD_LEN};
	return m->total <= OFFER_BYTES_MAX &&
	       (m->part.len == 0 || m->offset + m->part.len <= m->total);
}
