/*
 * LZW as in Go's compress/lzw, in the gossip process: least significant bit
 * first, literals of 8 bits. As in GIF, the code width grows when the next free
 * code needs it; TIFF grows it one code earlier.
 *
 * The decoder's input is hostile. Each code is compared with the newest entry
 * of the table before it is looked up. The text of an entry is already in the
 * output, so the table holds only its position. The caller limits the output,
 * because 4 KiB of input can expand to 8 MiB.
 *
 * The encoder writes the same bits as Go's, so tests can compare its output.
 */
#include "wesher/gossip/proto/proto_int.h"

#define CODE_CLEAR     256u
#define CODE_END       257u
#define WIDTH_MIN      9u
#define WIDTH_MAX      12u
#define CODE_MAX       4095u
#define CODE_NONE      UINT16_MAX
#define TABLE_BITS     14
#define SLOT_TRIES_MAX 32 /* see find_slot() */

/* Empty the table, at the start and after a clear code. */
static void
clear_table(struct lzw_decoder *d)
{
	d->width = WIDTH_MIN;
	d->newest = CODE_END;
	d->last_len = 0;
}

void
lzw_decode_init(struct lzw_decoder *d)
{
	clear_table(d);
	d->bits = d->nbits = d->ncopy = 0;
	d->status = LZW_MORE;
}

/* Returns the next code, or CODE_NONE when the input is used up. */
static unsigned
read_code(struct lzw_decoder *d, const uint8_t *in, size_t inlen, size_t *inpos)
{
	unsigned code;

	for (; d->nbits < d->width; d->nbits += 8) {
		if (*inpos == inlen)
			return CODE_NONE;
		d->bits |= (uint32_t)in[(*inpos)++] << d->nbits;
	}
	code = d->bits & ((1u << d->width) - 1);
	d->bits >>= d->width;
	d->nbits -= d->width;
	return code;
}

/* Copy as much of the current code's text as fits. Returns the new position. */
static size_t
copy_text(struct lzw_decoder *d, uint8_t *out, size_t cap, size_t pos)
{
	const size_t n = cap - pos < d->ncopy ? cap - pos : d->ncopy;
	size_t i, from;

	if (n == 0)
		return pos;
	if (d->code < CODE_CLEAR)
		out[pos] = (uint8_t)d->code;
	else {
		/* Byte by byte, since the text may overlap its copy. */
		from = d->at[d->code] + (d->len[d->code] - d->ncopy);
		for (i = 0; i < n; i++)
			out[pos + i] = out[from + i];
	}
	d->ncopy -= (unsigned)n;
	return pos + n;
}

/*
 * Begin a code whose text goes to pos. This completes the newest entry, which is
 * the text of the previous code and the first byte of this code's text.
 */
static void
begin_code(struct lzw_decoder *d, unsigned code, size_t pos)
{
	if (d->last_len != 0) {
		d->at[d->newest] = d->last_at;
		d->len[d->newest] = (uint16_t)(d->last_len + 1);
	}
	d->code = code;
	d->ncopy = d->last_len = code < CODE_CLEAR ? 1 : d->len[code];
	d->last_at = (uint32_t)pos;
	if (++d->newest < 1u << d->width)
		return;
	if (d->width < WIDTH_MAX)
		d->width++;
	else {
		/* A full table stays as it is until a clear code. */
		d->newest--;
		d->last_len = 0;
	}
}

enum lzw_status
lzw_decode_some(struct lzw_decoder *d, const uint8_t *in, size_t inlen,
    size_t *inpos, uint8_t *out, size_t cap, size_t *outpos)
{
	unsigned code;

	if (cap > UINT32_MAX)
		cap = UINT32_MAX;
	while (d->status == LZW_MORE) {
		*outpos = copy_text(d, out, cap, *outpos);
		if (d->ncopy > 0 ||
		    (code = read_code(d, in, inlen, inpos)) == CODE_NONE)
			break;
		if (code == CODE_CLEAR)
			clear_table(d);
		else if (code == CODE_END)
			d->status = LZW_END;
		else if (code > d->newest)
			d->status = LZW_CORRUPT;
		else
			begin_code(d, code, *outpos);
	}
	return (enum lzw_status)d->status;
}

ssize_t
lzw_decode(struct lzw_decoder *d, const uint8_t *in, size_t inlen, uint8_t *out,
    size_t cap)
{
	size_t inpos = 0, outpos = 0;

	lzw_decode_init(d);
	if (lzw_decode_some(d, in, inlen, &inpos, out, cap, &outpos) != LZW_END)
		return -1;
	return (ssize_t)outpos;
}

/* The encoder's output. */
struct code_writer {
	uint8_t *p, *end;
	uint32_t bits; /* not written yet: nbits of them */
	unsigned nbits, width;
	unsigned newest; /* the highest code in use */
	bool full; /* the output did not fit */
};

static void
put_code(struct code_writer *o, unsigned code)
{
	o->bits |= code << o->nbits;
	for (o->nbits += o->width; o->nbits >= 8; o->nbits -= 8) {
		if (o->p == o->end)
			o->full = true;
		else
			*o->p++ = (uint8_t)o->bits;
		o->bits >>= 8;
	}
}

/*
 * Count the entry that the decoder adds. Returns false if the codes are used
 * up: a clear code was written, and the caller must empty the table.
 */
static bool
count_entry(struct code_writer *o)
{
	o->newest++;
	if (o->newest == 1u << o->width)
		o->width++;
	if (o->newest < CODE_MAX)
		return true;
	put_code(o, CODE_CLEAR);
	o->width = WIDTH_MIN;
	o->newest = CODE_END;
	return false;
}

/*
 * Find the slot for a code and the byte after it: either their entry, or an
 * empty slot. At most a quarter of the slots is in use, but a hostile member
 * can choose a text whose entries all collide. So the search gives up after
 * SLOT_TRIES_MAX slots and returns NULL. The entry then stays unused, which the
 * decoder does not notice.
 */
static uint32_t *
find_slot(struct lzw_encoder *e, unsigned code, uint8_t byte)
{
	uint32_t key = code << 8 | byte, h = code * 4 + byte * 0x9e5u;
	unsigned i;

	for (i = 0; i < SLOT_TRIES_MAX; i++, h++) {
		uint32_t *slot = &e->table[h & ((1u << TABLE_BITS) - 1)];

		if (*slot == 0 || *slot >> WIDTH_MAX == key)
			return slot;
	}
	return NULL;
}

/* Write the codes of a text that is not empty. */
static void
encode_body(struct lzw_encoder *e, struct code_writer *o, const uint8_t *in,
    size_t inlen)
{
	unsigned code = in[0];
	uint32_t *slot;
	size_t i;

	for (i = 1; i < inlen && !o->full; i++) {
		slot = find_slot(e, code, in[i]);
		if (slot != NULL && *slot != 0) {
			code = *slot & CODE_MAX;
			continue;
		}
		put_code(o, code);
		if (!count_entry(o))
			memset(e->table, 0, sizeof(e->table));
		else if (slot != NULL)
			*slot = (code << 8 | in[i]) << WIDTH_MAX | o->newest;
		code = in[i];
	}
	put_code(o, code);
	count_entry(o);
}

ssize_t
lzw_encode(struct lzw_encoder *e, const uint8_t *in, size_t inlen, uint8_t *out,
    size_t cap)
{
	struct code_writer o = {.p = out,
	    .end = cap == 0 ? out : out + cap,
	    .width = WIDTH_MIN,
	    .newest = CODE_END};

	memset(e->table, 0, sizeof(e->table));
	put_code(&o, CODE_CLEAR);
	if (inlen != 0)
		encode_body(e, &o, in, inlen);
	put_code(&o, CODE_END);
	/* Pad the last byte with zeros. */
	o.width = 7;
	put_code(&o, 0);
	return o.full ? -1 : (ssize_t)(o.p - out);
}
