/*
 * Writing node metadata, in the gossip process: wesher-protocol(7), NODE
 * METADATA. Without the extension the bytes are those of Go wesher.
 */
#include <arpa/inet.h>
#include <string.h>

#include "wesher/proto/proto_int.h"

/* One gob message. */
struct out {
	uint8_t b[META_MAX];
	size_t len;
};

static void
put(struct out *o, const void *p, size_t len)
{
	memcpy(o->b + o->len, p, len);
	o->len += len;
}

static void
put_u8(struct out *o, unsigned v)
{
	uint8_t b = (uint8_t)v;

	put(o, &b, 1);
}

/* Greater ones follow the number of their bytes, negated. */
static void
put_uint(struct out *o, size_t n)
{
	if (n > 255)
		put_u8(o, 0xfe);
	else if (n > 127)
		put_u8(o, 0xff);
	if (n > 255)
		put_u8(o, (unsigned)n >> 8);
	put_u8(o, (unsigned)n);
}

/* A field: how many numbers it is ahead, then bytes and their length. */
static void
put_field(struct out *o, unsigned delta, const void *p, size_t len)
{
	put_u8(o, delta);
	put_uint(o, len);
	put(o, p, len);
}

/*
 * The definitions are constant but for X. Each literal's own zero is the end
 * of what it opens. nodeMeta is type 65; its first field is of type 66.
 */
static void
put_struct_def(struct out *o, bool with_x)
{
	static const char head[] = "\xff\x81\x03\x01\x01\x08nodeMeta\x01\xff"
				   "\x82\x00\x01";
	static const char fields[] = "\x01\x0bOverlayAddr\x01\xff\x84\x00"
				     "\x01\x06PubKey\x01\x0c";
	static const char x[] = "\x01\x01X\x01\x0a";

	put(o, head, sizeof(head) - 1);
	put_u8(o, with_x ? 3 : 2);
	put(o, fields, sizeof(fields));
	if (with_x)
		put(o, x, sizeof(x));
	put(o, "\0", 2);
}

static void
put_addr_def(struct out *o, enum meta_dialect dialect)
{
	static const char addr[] = "\xff\x83\x06\x01\x01\x04"
				   "Addr\x01\xff\x84\x00\x00";
	static const char ipnet[] =
	    "\xff\x83\x03\x01\x01\x05IPNet\x01\xff\x84\x00\x01\x02"
	    "\x01\x02IP\x01\x0a\x00\x01\x04Mask\x01\x0a\x00\x00";

	if (dialect == META_V02)
		put(o, ipnet, sizeof(ipnet));
	else
		put(o, addr, sizeof(addr));
}

static void
put_overlay(struct out *o, const struct meta *m)
{
	static const uint8_t ones[16] = {0xff, 0xff, 0xff, 0xff, 0xff, 0xff,
	    0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff};
	size_t len = m->overlay.len;

	if (m->dialect == META_V03) {
		put_field(o, 1, m->overlay.b, len);
		return;
	}
	put_u8(o, 1);
	put_field(o, 1, m->overlay.b, len);
	put_field(o, 1, ones, len);
	put_u8(o, 0);
}

/* An item of the extension: its length is a byte. */
static void
put_item(struct out *x, enum x_type type, const void *p, size_t len)
{
	put_u8(x, type);
	put_u8(x, (unsigned)len);
	put(x, p, len);
}

static void
put_keys(struct out *o, const struct meta *m)
{
	uint32_t b[1 + META_KEYS] = {htonl(m->key_since)};
	unsigned i;

	for (i = 0; i < m->nkeys; i++)
		b[1 + i] = htonl(m->key_id[i]);
	if (i > 0)
		put_item(o, X_KEYS, b, (1 + i) * sizeof(b[0]));
}

static void
put_record(struct out *o, const struct signature *s)
{
	const uint64_t number = htobe64(s->number);
	const uint32_t time = htobe32(s->time);
	uint8_t b[X_RECORD_LEN] = {s->kind};

	memcpy(b + 1, &number, 8);
	memcpy(b + 9, &time, 4);
	memcpy(b + 13, s->bytes, ADMIN_SIG_LEN);
	if (s->kind != RECORD_NONE)
		put_item(o, X_RECORD, b, sizeof(b));
}

static void
put_access(struct out *o, const struct meta *m)
{
	uint8_t b[RULES_STAMP_LEN];

	rules_stamp_put(&m->rules, b);
	if (m->rules.version != 0)
		put_item(o, X_RULES, b, sizeof(b));
	if (m->psk_id != 0)
		put_item(o, X_PSK, &(uint32_t){htonl(m->psk_id)}, 4);
}

static void
put_x(struct out *o, const struct meta *m, unsigned delta)
{
	struct out x = {.len = 0};
	uint32_t caps = htonl(m->caps), expelled = htonl(m->expelled);
	uint16_t port = htons(m->wgport), link = htons(m->link);

	put_u8(&x, X_VERSION);
	put_item(&x, X_ATTEMPT, &m->attempt, 1);
	if (m->has_wgport)
		put_item(&x, X_WGPORT, &port, sizeof(port));
	if (m->is_static)
		put_item(&x, X_STATIC, "", 0);
	put_item(&x, X_CAPS, &caps, sizeof(caps));
	if (m->other.len != 0)
		put_item(&x, X_OTHER, m->other.b, m->other.len);
	if (m->link != 0)
		put_item(&x, X_LINK, &link, sizeof(link));
	if (m->outer.at.ip.len != 0) {
		uint32_t from = htonl(m->outer.from);
		uint16_t at = htons(m->outer.at.port);
		uint8_t b[OUTER_HEAD + 16];

		memcpy(b, &from, 4);
		memcpy(b + 4, &at, 2);
		memcpy(b + OUTER_HEAD, m->outer.at.ip.b, m->outer.at.ip.len);
		put_item(&x, X_OUTER, b, OUTER_HEAD + m->outer.at.ip.len);
	}
	if (m->lan.len != 0)
		put_item(&x, X_LAN, m->lan.b, m->lan.len);
	put_keys(&x, m);
	if (m->admission.time != 0) {
		uint8_t b[ADMISSION_BYTES];

		admission_put(b, &m->admission);
		put_item(&x, X_ADMISSION, b, sizeof(b));
	}
	if (m->expelled != 0)
		put_item(&x, X_EXPELLED, &expelled, sizeof(expelled));
	if (m->admission.time != 0 || m->record.kind != RECORD_NONE) {
		uint8_t b[SIGNATURE_LEN] = {0};

		memcpy(b, m->signing_key, SIGNING_KEY_LEN);
		put_item(&x, X_SIGNATURE, b, sizeof(b));
	}
	if (m->admission.time == 0) /* there is no room for both */
		put_record(&x, &m->record);
	if (!check_is_zero(m->offer, sizeof(m->offer)))
		put_item(&x, X_OFFER, m->offer, sizeof(m->offer));
	put_access(&x, m);
	put_field(o, delta, x.b, x.len);
}

static void
put_value(struct out *o, const struct meta *m)
{
	char text[KEY_TEXT + 1];
	unsigned delta = 1;

	put(o, "\xff\x82", 2);
	put_overlay(o, m);
	if (m->has_pubkey) {
		sodium_bin2base64(
		    text, sizeof(text), m->pubkey, sizeof(m->pubkey), BASE64);
		put_field(o, 1, text, KEY_TEXT);
	} else
		delta = 2;
	if (m->has_ext)
		put_x(o, m, delta);
	put_u8(o, 0);
}

ssize_t
meta_encode(const struct meta *m, void *buf, size_t cap)
{
	struct out head[3] = {{.len = 0}}, msg[3] = {{.len = 0}};
	uint8_t *p = buf;
	size_t i, total = 0;

	if (m->overlay.len != 4 && m->overlay.len != 16)
		return -1;
	put_struct_def(&msg[0], m->has_ext);
	put_addr_def(&msg[1], m->dialect);
	put_value(&msg[2], m);
	for (i = 0; i < 3; i++) {
		put_uint(&head[i], msg[i].len);
		total += head[i].len + msg[i].len;
	}
	if (total > cap || total > META_MAX)
		return -1;
	for (i = 0; i < 3; i++) {
		memcpy(p, head[i].b, head[i].len);
		p += head[i].len;
		memcpy(p, msg[i].b, msg[i].len);
		p += msg[i].len;
	}
	return (ssize_t)total;
}
