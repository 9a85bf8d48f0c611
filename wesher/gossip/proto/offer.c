/*
 * The codec of offers and of the messages that fetch them. Any member may have
 * written the input.
 */
#include <stdlib.h>

#include "wesher/gossip/proto/proto_int.h"

enum { ITEM_NET = 1, ITEM_DEVICE, ITEM_WITHDRAWN, ITEM_ADDR, ITEM_FLAGS };
#define NETS_MAX (ADVERTISED_MAX + 2)

_Static_assert((NETS_MAX + OFFER_ADDRS_MAX + 1) * OFFER_NET_BYTES_MAX +
		       GATEWAY_DEVICES_MAX * OFFER_DEVICE_BYTES_MAX <=
		   OFFER_BYTES_MAX,
    "the largest offer");

uint8_t *
offer_put_net(uint8_t *b, const struct ipnet *net)
{
	*b++ = ITEM_NET;
	*b++ = (uint8_t)(1 + net->ip.len);
	*b++ = net->bits;
	return bytes_put(b, net->ip.b, net->ip.len);
}

uint8_t *
offer_put_device(uint8_t *b, const struct offered_device *d)
{
	const size_t len = strlen(d->name);

	*b++ = ITEM_DEVICE;
	*b++ = (uint8_t)(1 + WG_KEY_LEN + len);
	*b++ = d->attempt;
	return bytes_put(bytes_put(b, d->key, WG_KEY_LEN), d->name, len);
}

uint8_t *
offer_put_withdrawn(uint8_t *b, const struct ipnet *net, enum withdrawal cause)
{
	*b++ = ITEM_WITHDRAWN;
	*b++ = (uint8_t)(2 + net->ip.len);
	*b++ = (uint8_t)cause;
	*b++ = net->bits;
	return bytes_put(b, net->ip.b, net->ip.len);
}

uint8_t *
offer_put_addr(uint8_t *b, const struct ipaddr *addr)
{
	*b++ = ITEM_ADDR;
	*b++ = addr->len;
	return bytes_put(b, addr->b, addr->len);
}

uint8_t *
offer_put_flags(uint8_t *b, uint8_t flags)
{
	*b++ = ITEM_FLAGS;
	*b++ = 1;
	*b++ = flags;
	return b;
}

static bool
read_prefix(struct cursor *item, const struct offer *o, struct ipnet *net)
{
	*net = (struct ipnet){.bits = cursor_u8(item)};
	return o->nnets + o->nwithdrawn < NETS_MAX &&
	       cursor_ipaddr(item, cursor_left(item), &net->ip) &&
	       ipnet_is_valid(net);
}

/* The get functions skip an invalid item. They fail only for lack of memory. */
static bool
get_net(struct cursor *item, struct offer *o)
{
	struct ipnet net, *v;

	if (!read_prefix(item, o, &net))
		return true;
	if ((v = reallocarray(o->nets, o->nnets + 1, sizeof(*v))) == NULL)
		return false;
	o->nets = v;
	v[o->nnets++] = net;
	return true;
}

static bool
get_withdrawn(struct cursor *item, struct offer *o)
{
	struct withdrawn_net w = {.cause = cursor_u8(item)}, *v;

	if (w.cause == WITHDRAWN_FIREWALL)
		return get_net(item, o);
	if (w.cause == NOT_WITHDRAWN || !read_prefix(item, o, &w.net))
		return true;
	if ((v = reallocarray(o->withdrawn, o->nwithdrawn + 1, sizeof(*v))) ==
	    NULL)
		return false;
	o->withdrawn = v;
	v[o->nwithdrawn++] = w;
	return true;
}

static bool
get_addr(struct cursor *item, struct offer *o)
{
	struct ipaddr addr = {0}, *v;

	if (o->naddrs == OFFER_ADDRS_MAX ||
	    !cursor_ipaddr(item, cursor_left(item), &addr) || addr.len == 0)
		return true;
	if ((v = reallocarray(o->addrs, o->naddrs + 1, sizeof(*v))) == NULL)
		return false;
	o->addrs = v;
	v[o->naddrs++] = addr;
	return true;
}

static bool
get_device(struct cursor *item, struct offer *o)
{
	struct offered_device d = {.attempt = cursor_u8(item)}, *v;
	size_t namelen;

	cursor_copy(item, d.key, WG_KEY_LEN);
	namelen = cursor_left(item);
	if (namelen == 0 || o->ndevices == GATEWAY_DEVICES_MAX ||
	    !device_name_is_valid((const char *)item->p, namelen))
		return true;
	cursor_copy(item, d.name, namelen);
	if ((v = reallocarray(o->devices, o->ndevices + 1, sizeof(*v))) == NULL)
		return false;
	o->devices = v;
	v[o->ndevices++] = d;
	return true;
}

bool
offer_get(const uint8_t *b, size_t len, struct offer *o)
{
	struct cursor c, item;
	uint8_t type;
	bool ok = true;

	*o = (struct offer){0};
	cursor_init(&c, b, len);
	while (ok && cursor_item(&c, &type, &item)) {
		if (type == ITEM_NET)
			ok = get_net(&item, o);
		else if (type == ITEM_DEVICE)
			ok = get_device(&item, o);
		else if (type == ITEM_WITHDRAWN)
			ok = get_withdrawn(&item, o);
		else if (type == ITEM_ADDR)
			ok = get_addr(&item, o);
		else if (type == ITEM_FLAGS) {
			o->flags = cursor_u8(&item);
			o->has_flags = true;
		}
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
	free(o->withdrawn);
	free(o->addrs);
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
	uint8_t *p = user_header_put(b, m->type);

	p = bytes_put(p, m->digest, OFFER_DIGEST_LEN);
	p = number_put(p, m->offset, 2);
	p = number_put(p, m->total, 2);
	return (size_t)(bytes_put(p, m->part.p, m->part.len) - b);
}

bool
offer_message_get(const uint8_t *b, size_t len, struct offer_message *m)
{
	struct cursor c;

	m->type = user_packet_begin(&c, b, len);
	if (m->type != USER_OFFER_REQUEST && m->type != USER_OFFER_REPLY)
		return false;
	cursor_copy(&c, m->digest, OFFER_DIGEST_LEN);
	m->offset = cursor_u16(&c);
	m->total = cursor_u16(&c);
	m->part = cursor_rest(&c);
	return !c.err && m->part.len <= OFFER_PART_MAX &&
	       m->total <= OFFER_BYTES_MAX &&
	       (m->part.len == 0 ||
		   (m->type == USER_OFFER_REQUEST &&
		       m->offset == OFFER_SEND_PROBES) ||
		   m->offset + m->part.len <= m->total);
}
