#ifndef WESHER_PROTO_PROTO_INT_H
#define WESHER_PROTO_PROTO_INT_H

#include "wesher/proto/proto.h"

static inline void
admission_put(uint8_t *p, const struct admission *a)
{
	uint32_t time = htobe32(a->time);

	memcpy(p, &time, 4);
	memcpy(p + 4, a->sig, ADMIN_SIG_LEN);
}

static inline void
admission_get(const uint8_t *p, struct admission *a)
{
	memcpy(&a->time, p, 4);
	a->time = be32toh(a->time);
	memcpy(a->sig, p + 4, ADMIN_SIG_LEN);
}

/* lzw.c */

enum lzw_status {
	LZW_MORE, /* output is full or input is used up: call again */
	LZW_END, /* the end code was read */
	LZW_CORRUPT
};

void lzw_decode_init(struct lzw_decoder *d);
/*
 * Read from in[*inpos..inlen) and write into out[*outpos..cap); both positions
 * advance. out[0..*outpos) must hold the earlier output, but may have moved;
 * the bytes after it are scratch. Input without an end code ends as LZW_MORE,
 * which the caller treats as corrupt.
 */
enum lzw_status lzw_decode_some(struct lzw_decoder *d, const uint8_t *in,
    size_t inlen, size_t *inpos, uint8_t *out, size_t cap, size_t *outpos);
/* Decode at once. Returns the length, or -1 (corrupt, too long, no end). */
ssize_t lzw_decode(struct lzw_decoder *d, const uint8_t *in, size_t inlen,
    uint8_t *out, size_t cap);

/* Returns the compressed length, or -1 when it would exceed cap. */
ssize_t lzw_encode(struct lzw_encoder *e, const uint8_t *in, size_t inlen,
    uint8_t *out, size_t cap);

/* msgpack.c */

/* A cursor over output. err stays set when the room was too small. */
struct mp_out {
	uint8_t *p, *end;
	bool err;
};

/* Map header. Returns the number of pairs, or -1. */
long mp_map(struct mp_in *in);
/*
 * A string or byte string of any form. 0, or -1. nil has p NULL, an empty
 * string has not: mp_put_bytes writes both as they were.
 */
int mp_bytes(struct mp_in *in, struct slice *out);
/* An integer of any form, 0 to max. 0, or -1. */
int mp_uint(struct mp_in *in, uint64_t max, uint64_t *out);
/* 0, or -1. */
int mp_bool(struct mp_in *in, bool *out);
/* Skip one value of any kind. 0, or -1. */
int mp_skip(struct mp_in *in);

/* Write to buf[0..cap); out->p is where the next byte goes. */
void mp_out_init(struct mp_out *out, void *buf, size_t cap);
/* Map header; 2n values follow. */
void mp_put_map(struct mp_out *out, unsigned n);
/* A string or bytes, as fixraw, raw16 or raw32. */
void mp_put_raw(struct mp_out *out, const void *p, size_t len);
/* nil when p is NULL, else raw. */
void mp_put_bytes(struct mp_out *out, const void *p, size_t len);
/* The shortest form. */
void mp_put_uint(struct mp_out *out, uint64_t v);
void mp_put_bool(struct mp_out *out, bool v);

/* message.c */

/* The LZW text. -1 also for an algorithm other than 0. */
int msg_get_compress(const void *b, size_t len, struct slice *lzw);

/* Why a packet or stream was refused. */
enum msg_error {
	MSG_OK = 0,
	MSG_E_EMPTY = -1,
	MSG_E_CRC = -2, /* checksum wrong */
	MSG_E_INFLATE = -3, /* corrupt, or empty or too long when inflated */
	MSG_E_NESTING = -4, /* layers in a wrong order */
	MSG_E_COMPOUND = -5, /* no parts, or truncated or empty ones */
	MSG_E_TYPE = -6 /* unknown message type */
};

/*
 * Compress msg. Returns the length, or -1 when the result does not fit cap; it
 * is sent uncompressed then.
 */
ssize_t msg_put_compress(
    struct lzw_encoder *e, void *b, size_t cap, const void *msg, size_t len);

/* rules_message.c */

void rules_stamp_put(const struct rules_stamp *s, uint8_t b[RULES_STAMP_LEN]);
struct rules_stamp rules_stamp_get(const uint8_t b[RULES_STAMP_LEN]);

/* box.c */

/* The text of len bytes is at box + BOX_OVERHEAD. */
bool
box_close(uint8_t *box, size_t len, const uint8_t secret[SIGNING_SECRET_LEN],
    const uint8_t to[SIGNING_KEY_LEN]);
/* len is that of the whole box. Also returns false if it is not between these keys. */
bool
box_open(uint8_t *box, size_t len, const uint8_t secret[SIGNING_SECRET_LEN],
    const uint8_t from[SIGNING_KEY_LEN]);

/* cipher.c */

/*
 * Seal len bytes in place: they are at block + CIPHER_TEXT_OFFSET, and block has
 * len + CIPHER_OVERHEAD bytes. Returns its length, or -1.
 */
ssize_t cipher_encrypt_in_place(
    struct cipher *s, uint8_t *block, size_t len, const void *ad, size_t adlen);

/* packet.c */

/* CRC-32 of IEEE 802.3 over len bytes. */
uint32_t crc32_ieee(const uint8_t *p, size_t len);

/* gob.c */

/*
 * A reader for one value of Go's gob encoding. It keeps the type definitions of
 * the stream in fixed tables and can skip any value by its definition.
 */
#define GOB_TYPES  64 /* definitions in one stream */
#define GOB_FIELDS 128 /* fields of all of them together */
#define GOB_DEPTH  32 /* values within values */

/* Ids that need no definition; others start at GOB_USER. */
enum gob_builtin {
	GOB_BOOL = 1,
	GOB_INT,
	GOB_UINT,
	GOB_FLOAT,
	GOB_BYTES,
	GOB_STRING,
	GOB_COMPLEX,
	GOB_INTERFACE,
	GOB_USER = 64
};

/* Kinds of definitions, in the order of their fields in the stream. */
enum gob_kind {
	GOB_K_NONE,
	GOB_K_ARRAY,
	GOB_K_SLICE,
	GOB_K_STRUCT,
	GOB_K_MAP,
	GOB_K_GOB, /* GobEncoder */
	GOB_K_BINARY, /* BinaryMarshaler */
	GOB_K_TEXT /* TextMarshaler */
};

/* Points into the input. */
struct gob_bytes {
	const uint8_t *p;
	size_t len;
};

struct gob_field {
	struct gob_bytes name;
	int32_t id;
};

struct gob_type {
	int32_t id;
	enum gob_kind kind;
	bool checked;
	int32_t key, elem; /* map; array, slice and map */
	int64_t len; /* array */
	const struct gob_field *field; /* struct */
	unsigned nfields;
};

struct gob {
	const uint8_t *p, *end; /* messages not yet opened */
	const uint8_t *mp, *mend; /* the open message */
	unsigned ntypes, nfields;
	struct gob_type types[GOB_TYPES];
	struct gob_field fields[GOB_FIELDS];
};

/* buf (not NULL) must outlive g and what is read from it. */
void gob_init(struct gob *g, const void *buf, size_t len);

/*
 * Read definitions up to the first value. Returns its type, which is a
 * struct, with the message open at its first field; or NULL.
 */
const struct gob_type *gob_value(struct gob *g);

/* The definition of id, or NULL (none, or an id that needs none). */
const struct gob_type *gob_type(const struct gob *g, int32_t id);

/*
 * Check that all that a type refers to is defined and that every struct field
 * has a name. Go checks this before it reads a value. Returns 0, or -1.
 */
int gob_check(struct gob *g, int32_t id);

/*
 * Step through a struct of n fields. *field starts at -1 and becomes the number
 * of the next field that was sent. Returns 1, 0 at the end, or -1. The caller
 * reads or skips the value before the next call.
 */
int gob_next(struct gob *g, unsigned n, int *field);

/* Read a string, bytes or the payload of a marshaler. Returns 0, or -1. */
int gob_bytes(struct gob *g, struct gob_bytes *out);

/* Skip a value of a type that passed gob_check. Returns 0, or -1. */
int gob_skip(struct gob *g, int32_t id);

#define KEY_TEXT 44 /* base64 of 32 bytes */

#define X_VERSION     1
#define OUTER_HEAD    6 /* from and port, before the address */
#define SIGNATURE_LEN (SIGNING_KEY_LEN + 4 + ADMIN_SIG_LEN)
#define X_RECORD_LEN \
	(1 + 8 + 4 + ADMIN_SIG_LEN) /* kind, number, time, signature */
enum x_type {
	X_ATTEMPT = 1,
	X_WGPORT,
	X_STATIC,
	X_CAPS,
	X_OTHER,
	X_LINK,
	X_OUTER,
	X_LAN,
	X_KEYS,
	X_ADMISSION,
	X_EXPELLED,
	X_SIGNATURE,
	X_RECORD,
	X_OFFER,
	X_RULES,
	X_PSK
};

#endif
