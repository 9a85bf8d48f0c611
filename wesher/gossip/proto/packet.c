/*
 * The layers around memberlist's messages, in the gossip process:
 *
 *   packet   crc( compress( compound( messages ) ) ), each layer optional
 *   stream   compress( message ), optional
 *
 * The input is hostile. A packet is checked as a whole before its first message
 * is passed on, so a refused one has no effect. Layers in another order are
 * refused, which limits the work to one inflation: into a fixed buffer for a
 * packet, into one that grows up to the caller's limit for a stream.
 */
#include <stdlib.h>

#include "wesher/gossip/proto/proto_int.h"

#define INFLATE_SIZE_FIRST 16384 /* the initial buffer of a compressed stream */

/*
 * Go members put this checksum before the messages of a packet. A CRC is linear,
 * so two small tables, one for each half of a byte, replace the usual large table.
 */
uint32_t
crc32_ieee(const uint8_t *p, size_t len)
{
	static const uint32_t low[16] = {0x00000000, 0x77073096, 0xee0e612c,
	    0x990951ba, 0x076dc419, 0x706af48f, 0xe963a535, 0x9e6495a3,
	    0x0edb8832, 0x79dcb8a4, 0xe0d5e91e, 0x97d2d988, 0x09b64c2b,
	    0x7eb17cbd, 0xe7b82d07, 0x90bf1d91};
	static const uint32_t high[16] = {0x00000000, 0x1db71064, 0x3b6e20c8,
	    0x26d930ac, 0x76dc4190, 0x6b6b51f4, 0x4db26158, 0x5005713c,
	    0xedb88320, 0xf00f9344, 0xd6d6a3e8, 0xcb61b38c, 0x9b64c2b0,
	    0x86d3d2d4, 0xa00ae278, 0xbdbdf21c};
	uint32_t c = UINT32_MAX;

	for (; len > 0; len--) {
		c ^= *p++;
		c = c >> 8 ^ low[c & 15] ^ high[c >> 4 & 15];
	}
	return ~c;
}

const char *
msg_error_str(int err)
{
	static const char *const texts[] = {
	    [MSG_OK] = "no error",
	    [-MSG_E_EMPTY] = "empty",
	    [-MSG_E_CRC] = "wrong checksum",
	    [-MSG_E_INFLATE] = "cannot be inflated",
	    [-MSG_E_NESTING] = "layers in a wrong order",
	    [-MSG_E_COMPOUND] = "malformed compound",
	    [-MSG_E_TYPE] = "unknown message type",
	};

	return err <= MSG_OK && err >= MSG_E_TYPE ? texts[-err]
						  : "unknown error";
}

/* Does this type wrap other messages? */
static bool
is_layer(uint8_t type)
{
	return type == MSG_COMPOUND || type == MSG_COMPRESS ||
	       type == MSG_ENCRYPT || type == MSG_CRC || type == MSG_LABEL;
}

static int
check_packet_type(uint8_t type)
{
	switch (type) {
	case MSG_PING:
	case MSG_INDIRECT_PING:
	case MSG_ACK:
	case MSG_SUSPECT:
	case MSG_ALIVE:
	case MSG_DEAD:
	case MSG_USER:
	case MSG_NACK:
		return MSG_OK;
	default:
		return is_layer(type) ? MSG_E_NESTING : MSG_E_TYPE;
	}
}

static int
check_stream_type(uint8_t type)
{
	switch (type) {
	case MSG_PING:
	case MSG_ACK:
	case MSG_NACK:
	case MSG_PUSHPULL:
	case MSG_USER:
	case MSG_ERR:
		return MSG_OK;
	default:
		return is_layer(type) ? MSG_E_NESTING : MSG_E_TYPE;
	}
}

/* Verify [12][crc][rest], and set *s to the rest. */
static int
strip_crc(struct slice *s)
{
	struct cursor c;
	uint32_t want;

	cursor_init(&c, s->p + 1, s->len - 1);
	want = cursor_u32(&c);
	*s = cursor_rest(&c);
	if (c.err || crc32_ieee(s->p, s->len) != want)
		return MSG_E_CRC;
	return s->len == 0 ? MSG_E_EMPTY : MSG_OK;
}

/* Inflate [9]{Algo, Buf} into ws->buf, and set *s to the result. */
static int
inflate_packet(struct msg_scratch *ws, struct slice *s)
{
	struct slice lzw;
	ssize_t n;

	if (msg_get_compress(s->p + 1, s->len - 1, &lzw) == -1)
		return MSG_E_INFLATE;
	n = lzw_decode(&ws->lzw, lzw.p, lzw.len, ws->buf, sizeof(ws->buf));
	if (n <= 0)
		return MSG_E_INFLATE;
	s->p = ws->buf;
	s->len = (size_t)n;
	return MSG_OK;
}

/*
 * Call fn for each part of [7][count][lengths][parts]. If fn is NULL, only
 * check the parts.
 */
static int
walk_compound(const struct slice *s, msg_message_fn *fn, void *arg)
{
	size_t count, i, n, known = 0;
	const uint8_t *lens = s->p + 2, *part;
	int error;

	if (s->len < 2 || (count = s->p[1]) == 0 || s->len - 2 < 2 * count)
		return MSG_E_COMPOUND;
	part = lens + 2 * count;
	for (i = 0; i < count; i++, lens += 2, part += n) {
		n = (size_t)lens[0] << 8 | lens[1];
		if (n == 0 || n > (size_t)(s->p + s->len - part))
			return MSG_E_COMPOUND;
		if ((error = check_packet_type(part[0])) == MSG_E_NESTING)
			return error;
		if (error != MSG_OK)
			continue;
		known++;
		if (fn != NULL)
			fn(arg, part[0], part + 1, n - 1);
	}
	return known > 0 ? MSG_OK : MSG_E_TYPE;
}

int
msg_packet(struct msg_scratch *ws, const void *plain, size_t len,
    msg_message_fn *fn, void *arg)
{
	struct slice s = {plain, len};
	int error;

	if (s.len == 0)
		return MSG_E_EMPTY;
	if (s.p[0] == MSG_CRC && (error = strip_crc(&s)) != MSG_OK)
		return error;
	if (s.p[0] == MSG_COMPRESS &&
	    (error = inflate_packet(ws, &s)) != MSG_OK)
		return error;
	if (s.p[0] == MSG_COMPOUND) {
		if ((error = walk_compound(&s, NULL, NULL)) != MSG_OK)
			return error;
		return walk_compound(&s, fn, arg);
	}
	if ((error = check_packet_type(s.p[0])) == MSG_OK)
		fn(arg, s.p[0], s.p + 1, s.len - 1);
	return error;
}

/* Double the buffer, up to cap. Returns 0, or -1. */
static int
grow_buffer(uint8_t **buf, size_t *room, size_t cap)
{
	size_t want = *room == 0 ? INFLATE_SIZE_FIRST : *room * 2;
	uint8_t *p;

	if (want > cap)
		want = cap;
	if (want == *room || (p = realloc(*buf, want)) == NULL)
		return -1;
	*buf = p;
	*room = want;
	return 0;
}

/* Inflate into a malloc'ed buffer. 0, or -1. */
static int
inflate_stream(const struct slice *lzw, size_t cap, uint8_t **out,
    size_t *outlen)
{
	struct lzw_decoder d;
	size_t inpos = 0, pos = 0, room = 0;
	enum lzw_status st = LZW_MORE;
	uint8_t *buf = NULL, *p;

	lzw_decode_init(&d);
	while (st == LZW_MORE && pos == room) {
		if (grow_buffer(&buf, &room, cap) == -1)
			break;
		st = lzw_decode_some(&d, lzw->p, lzw->len, &inpos, buf, room,
		    &pos);
	}
	if (st != LZW_END || pos == 0) {
		free(buf);
		return -1;
	}
	if ((p = realloc(buf, pos)) != NULL)
		buf = p;
	*out = buf;
	*outlen = pos;
	return 0;
}

int
msg_stream_unwrap(const void *plain, size_t len, size_t cap, uint8_t *type,
    const uint8_t **body, size_t *bodylen, uint8_t **owned)
{
	const uint8_t *p = plain;
	struct slice lzw;
	int error;

	*owned = NULL;
	if (len == 0)
		return MSG_E_EMPTY;
	if (p[0] == MSG_COMPRESS) {
		if (msg_get_compress(p + 1, len - 1, &lzw) == -1 ||
		    inflate_stream(&lzw, cap, owned, &len) == -1)
			return MSG_E_INFLATE;
		p = *owned;
	}
	if ((error = check_stream_type(p[0])) != MSG_OK) {
		free(*owned);
		*owned = NULL;
		return error;
	}
	*type = p[0];
	*body = p + 1;
	*bodylen = len - 1;
	return MSG_OK;
}

ssize_t
msg_put_compress(struct lzw_encoder *e, void *b, size_t cap, const void *msg,
    size_t len)
{
	static const uint8_t head[] = {MSG_COMPRESS, 0x82, 0xa4, 'A', 'l', 'g',
	    'o', 0, 0xa3, 'B', 'u', 'f'};
	struct mp_out out;
	uint8_t *text;
	size_t room, header;
	ssize_t n;

	if (len == 0 || cap <= sizeof(head) + 1)
		return -1;
	memcpy(b, head, sizeof(head));
	text = (uint8_t *)b + sizeof(head);
	room = cap - sizeof(head);
	/* The size of the msgpack header depends on the compressed length. */
	n = lzw_encode(e, msg, len, text + 1, room - 1);
	header = n < 32 ? 1 : n <= UINT16_MAX ? 3 : 5;
	if (n == -1 || header + (size_t)n > room)
		return -1;
	memmove(text + header, text + 1, (size_t)n);
	mp_out_init(&out, text, room);
	mp_put_raw(&out, text + header, (size_t)n);
	return out.err ? -1 : out.p - (uint8_t *)b;
}

void
msg_compound_init(struct msg_compound *c, void *buf, size_t cap)
{
	c->buf = buf;
	c->cap = cap;
	c->len = 0;
	c->n = 0;
}

size_t
msg_compound_room(const struct msg_compound *c)
{
	size_t used = c->len, room;

	if (c->n == MSG_COMPOUND_MAX)
		return 0;
	/* A single message needs no header. */
	if (c->n > 0)
		used += 2 + 2 * (c->n + 1);
	room = used < c->cap ? c->cap - used : 0;
	return room < UINT16_MAX ? room : UINT16_MAX;
}

int
msg_compound_add(struct msg_compound *c, const void *msg, size_t len)
{
	if (len == 0 || len > msg_compound_room(c))
		return -1;
	memcpy(c->buf + c->len, msg, len);
	c->len += len;
	c->lens[c->n++] = (uint16_t)len;
	return 0;
}

size_t
msg_compound_finish(struct msg_compound *c, uint8_t **out)
{
	size_t header = 2 + 2 * c->n;
	unsigned i;

	*out = c->buf;
	if (c->n < 2)
		return c->len;
	memmove(c->buf + header, c->buf, c->len);
	c->buf[0] = MSG_COMPOUND;
	c->buf[1] = (uint8_t)c->n;
	for (i = 0; i < c->n; i++)
		(void)number_put(c->buf + 2 + 2 * i, c->lens[i], 2);
	return header + c->len;
}

enum user_type
user_packet_begin(struct cursor *c, const uint8_t *b, size_t len)
{
	cursor_init(c, b, len);
	(void)cursor_take(c, USER_HEADER_LEN);
	return user_type(b, len);
}

enum user_type
user_stream_begin(struct cursor *c, uint8_t type, const uint8_t *body,
    size_t len)
{
	cursor_init(c, body, len);
	(void)cursor_take(c, USER_BODY_HEADER_LEN);
	return user_stream_type(type, body, len);
}
