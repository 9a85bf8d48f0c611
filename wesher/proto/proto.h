#ifndef WESHER_PROTO_PROTO_H
#define WESHER_PROTO_PROTO_H

#include <sys/types.h>

#include <endian.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <sodium.h>

#include "common/boundary/boundary.h"
#include "common/signed/signed.h"
#include "common/values/values.h"

struct cipher;

/* The administrator's signature in messages and metadata: its time, and itself. */
#define ADMISSION_BYTES (4 + ADMIN_SIG_LEN)

/* lzw.c */

/*
 * LZW as Go's compress/lzw has it: least significant bit first, literals of 8
 * bits. Nothing is allocated, and output never exceeds cap.
 */

#define LZW_WIDE 16 /* bytes that are copied at once */

/* Decoder state, about 24 KiB; may be reused after lzw_decode_init. */
struct lzw_decoder {
	uint32_t at[4096]; /* where the text of a code begins in the output */
	uint16_t len[4096];
	uint8_t literal[256 + LZW_WIDE];
	struct lzw_state {
		uint64_t bits;
		unsigned nbits, width, hi;
		uint32_t last; /* where the last code began */
		unsigned lastlen; /* 0: there is none */
		unsigned code, done, left; /* what has not fitted yet */
		int status;
	} s;
};

/* Encoder state, a hash table. */
struct lzw_encoder {
	uint32_t table[16384];
};

/* msgpack.c */

/*
 * The subset of msgpack that memberlist's messages use: maps with string keys,
 * unsigned integers, bool, nil, strings and bytes. Other values can be skipped.
 */

/* A cursor over input. After a failure err stays set and all reads fail. */
struct mp_in {
	const uint8_t *p, *end;
	bool err;
};

struct slice {
	const uint8_t *p;
	size_t len;
};

/* buf[0..len) must stay valid while slices of it are used. */
void mp_in_init(struct mp_in *in, const void *buf, size_t len);

/* message.c */

/*
 * Messages and the layers around them, behind the encryption:
 * wesher-protocol(7), Transports and layers. No allocation, no clock, no I/O.
 * Slices point into the input, or for encoders at the caller's bytes.
 */
enum msg_type {
	MSG_PING = 0,
	MSG_INDIRECT_PING = 1,
	MSG_ACK = 2,
	MSG_SUSPECT = 3,
	MSG_ALIVE = 4,
	MSG_DEAD = 5,
	MSG_PUSHPULL = 6,
	MSG_COMPOUND = 7,
	MSG_USER = 8,
	MSG_COMPRESS = 9,
	MSG_ENCRYPT = 10,
	MSG_NACK = 11,
	MSG_CRC = 12,
	MSG_ERR = 13,
	MSG_LABEL = 244
};

#define MSG_PACKET_MAX	   1400 /* that this host sends, with all framing */
#define MSG_PLAIN_MAX	   (1400 - 1 - 12 - 16) /* the same before sealing */
#define MSG_INFLATE_PACKET 65536 /* caps of LZW output */
#define MSG_INFLATE_STREAM (40u << 20)
#define MSG_META_MAX	   512
#define MSG_COMPOUND_MAX   255

struct msg_ping {
	uint32_t seqno;
	struct slice node;
	/* Each of these is omitted when empty or 0. */
	struct slice src_addr;
	uint16_t src_port;
	struct slice src_node;
};

struct msg_indirect {
	uint32_t seqno;
	struct slice target; /* raw address bytes */
	uint16_t port;
	struct slice node;
	bool nack;
	struct slice src_addr; /* as in a ping */
	uint16_t src_port;
	struct slice src_node;
};

struct msg_ack {
	uint32_t seqno;
	struct slice payload; /* Go members send nil: p NULL */
};

/* suspect and dead have the same fields. */
struct msg_accuse {
	uint32_t incarnation;
	struct slice node;
	struct slice from;
};

struct msg_alive {
	uint32_t incarnation;
	struct slice node;
	struct slice addr; /* of any length: the core checks it */
	uint16_t port;
	struct slice meta;
	struct slice vsn;
};

enum msg_state { MSG_S_ALIVE, MSG_S_SUSPECT, MSG_S_DEAD, MSG_S_LEFT };

/* One entry of a push/pull. */
struct msg_node {
	struct slice name;
	struct slice addr;
	uint16_t port;
	struct slice meta;
	uint32_t incarnation;
	uint8_t state; /* as received, may be above MSG_S_LEFT */
	struct slice vsn;
};

struct msg_pushpull {
	bool join;
	uint32_t nodes; /* decoded: <= 1,000,000 and what the input can hold */
	uint32_t user_len; /* decoded: <= remaining input */
};

/*
 * Decoders take the message without its type byte and return 0, or -1 when it
 * is malformed. Bytes after the value are ignored, as Go members do.
 */
int msg_get_ping(const void *b, size_t len, struct msg_ping *out);
int msg_get_indirect(const void *b, size_t len, struct msg_indirect *out);
int msg_get_ack(const void *b, size_t len, struct msg_ack *out);
int msg_get_nack(const void *b, size_t len, uint32_t *seqno);
int msg_get_accuse(const void *b, size_t len, struct msg_accuse *out);
int msg_get_alive(const void *b, size_t len, struct msg_alive *out);
int msg_get_err(const void *b, size_t len, struct slice *text);
/*
 * Push/pull: the header, then header.nodes calls of msg_get_node on the same
 * cursor; user_len bytes follow. After -1 the rest of the stream is unusable.
 */
int msg_get_pushpull(struct mp_in *in, struct msg_pushpull *out);
int msg_get_node(struct mp_in *in, struct msg_node *out);

/*
 * Encoders write the type byte and the body, and return the length, or -1 when
 * cap is too small. A byte string (address, meta, vsn, payload) whose p is NULL
 * is written as nil, as Go members do; an empty one with another p as an empty
 * string. So a decoded message is encoded as it was.
 */
ssize_t msg_put_ping(void *b, size_t cap, const struct msg_ping *m);
ssize_t msg_put_indirect(void *b, size_t cap, const struct msg_indirect *m);
ssize_t msg_put_ack(void *b, size_t cap, const struct msg_ack *m);
ssize_t msg_put_nack(void *b, size_t cap, uint32_t seqno);
/* type is MSG_SUSPECT or MSG_DEAD. */
ssize_t msg_put_accuse(
    void *b, size_t cap, enum msg_type type, const struct msg_accuse *m);
ssize_t msg_put_alive(void *b, size_t cap, const struct msg_alive *m);
ssize_t msg_put_err(void *b, size_t cap, const char *text);
/* The type byte and the header; entries follow, without a type byte. */
ssize_t msg_put_pushpull(void *b, size_t cap, const struct msg_pushpull *m);
ssize_t msg_put_node(void *b, size_t cap, const struct msg_node *m);

/* A short clause, static. */
const char *msg_error_str(int err);

/* Scratch memory for one packet at a time. */
struct msg_scratch {
	struct lzw_decoder lzw;
	uint8_t buf[MSG_INFLATE_PACKET];
};

/* body has no type byte, and is valid during the call. */
typedef void
msg_message_fn(void *arg, uint8_t type, const uint8_t *body, size_t len);

/*
 * Take a decrypted packet apart and call fn for each message, after the framing
 * of the whole packet was checked. In a compound, messages of unknown types are
 * skipped if there are others, as Go members do. Returns 0, or a negative enum
 * msg_error; fn was not called then.
 */
int msg_packet(struct msg_scratch *ws, const void *plain, size_t len,
    msg_message_fn *fn, void *arg);

/* A compound that is being built in buf. */
struct msg_compound {
	uint8_t *buf;
	size_t cap, len; /* len: of the messages so far, without headers */
	unsigned n;
	uint16_t lens[MSG_COMPOUND_MAX];
};
/* The whole packet will have at most cap bytes. */
void msg_compound_init(struct msg_compound *c, void *buf, size_t cap);
/* How long another message may be; 0 when it is full. */
size_t msg_compound_room(const struct msg_compound *c);
/* Append one encoded message. 0, or -1 when it does not fit. */
int msg_compound_add(struct msg_compound *c, const void *msg, size_t len);
/* A single message gets no compound header. Returns the length of the packet,
 * which begins at *out inside buf; 0 when there is no message. */
size_t msg_compound_finish(struct msg_compound *c, uint8_t **out);

/*
 * Take the decrypted text of a stream apart. If it was compressed, *body is in
 * a buffer of at most cap bytes, and *owned is to be freed; else *owned is
 * NULL. Returns 0 or a negative enum msg_error; out of memory is MSG_E_INFLATE.
 */
int msg_stream_unwrap(const void *plain, size_t len, size_t cap, uint8_t *type,
    const uint8_t **body, size_t *bodylen, uint8_t **owned);

/*
 * wesher's own packets are user messages of memberlist. Each begins with MSG_USER,
 * the letter 'w' and its type.
 */
#define USER_HEADER_LEN 3

enum user_type {
	USER_NONE = 0, /* not a message of wesher */
	USER_RELAY_REQUEST = 'Y',
	USER_RELAY_REPLY = 'y',
	USER_PATH = 'P',
	USER_TCP_REQUEST = 'T', /* these two only on streams */
	USER_TCP_REPLY = 't',
	USER_DIGEST = 'D',
	USER_CLUSTER_KEY = 'K',
	USER_BOXED_KEY = 'k',
	USER_BOXED_LONG_KEY = 'L',
	USER_SUMMARY = 'H',
	USER_EXPULSION = 'X',
	USER_OFFER_REQUEST = 'O',
	USER_OFFER_REPLY = 'o',
	USER_RULES_NOTICE = 'R',
	USER_INVITE_REQUEST = 'I',
	USER_INVITE_REPLY = 'i',
	USER_SYNC_REQUEST = 'S', /* these six only on streams */
	USER_SYNC_REPLY = 's',
	USER_INVITEE_REQUEST = 'G',
	USER_INVITEE_REPLY = 'g',
	USER_RULES_REQUEST = 'F',
	USER_RULES_REPLY = 'f'
};

/* The type of a decrypted packet. A later release may send types not listed. */
static inline enum user_type
user_type(const uint8_t *b, size_t len)
{
	if (len < USER_HEADER_LEN || b[0] != MSG_USER || b[1] != 'w')
		return USER_NONE;
	return (enum user_type)b[2];
}

/* The same for a message on a stream, whose body lacks the first byte. */
#define USER_BODY_HEADER_LEN (USER_HEADER_LEN - 1)
static inline enum user_type
user_stream_type(uint8_t type, const uint8_t *body, size_t len)
{
	if (type != MSG_USER || len < USER_BODY_HEADER_LEN || body[0] != 'w')
		return USER_NONE;
	return (enum user_type)body[1];
}

/* Write the header. Returns where the body begins. */
static inline uint8_t *
user_header_put(uint8_t *b, enum user_type type)
{
	b[0] = MSG_USER;
	b[1] = 'w';
	b[2] = (uint8_t)type;
	return b + USER_HEADER_LEN;
}

/* offer.c */

/*
 * The prefixes and devices that one member routes: wesher-protocol(7), OFFERS. Its
 * metadata have only the digest. Other members fetch the bytes in parts.
 */
#define OFFER_DIGEST_LEN    12
#define GATEWAY_DEVICES_MAX 250
#define OFFER_BYTES_MAX	    49152
#define OFFER_PART_MAX	    1000 /* it passes a tunnel with the least MTU */

/* A WireGuard peer without wesher. */
struct offered_device {
	char name[RANGE_NAME_MAX + 1];
	uint8_t attempt; /* from which its overlay address is derived */
	uint8_t key[WG_KEY_LEN];
};

struct offer {
	struct ipnet *nets; /* malloc'ed; 0.0.0.0/0: it is an exit node */
	size_t nnets;
	struct offered_device *devices; /* likewise */
	size_t ndevices;
};

/* These write one item, and return where the next one begins. */
uint8_t *offer_put_net(uint8_t *b, const struct ipnet *net);
uint8_t *offer_put_device(uint8_t *b, const struct offered_device *d);
#define OFFER_NET_BYTES_MAX    (2 + 1 + 16)
#define OFFER_DEVICE_BYTES_MAX (2 + 1 + WG_KEY_LEN + RANGE_NAME_MAX)

/* Skips invalid and unknown items. Returns false when out of memory. */
bool offer_get(const uint8_t *b, size_t len, struct offer *o);
void offer_free(struct offer *o);
void offer_digest(const uint8_t *b, size_t len, uint8_t out[OFFER_DIGEST_LEN]);
/* Can a device have this name? */
bool device_name_is_valid(const char *name, size_t len);

/* A request names digest and offset. A reply also has the total, and the bytes there. */
struct offer_message {
	enum user_type type;
	uint8_t digest[OFFER_DIGEST_LEN];
	uint16_t offset, total;
	struct slice part;
};
/* A request with this offset only tests the tunnel. */
#define OFFER_PROBE	  UINT16_MAX
#define OFFER_HEAD_LEN	  (USER_HEADER_LEN + OFFER_DIGEST_LEN + 4)
#define OFFER_MESSAGE_MAX (OFFER_HEAD_LEN + OFFER_PART_MAX)

/* Returns the length. */
size_t
offer_message_put(const struct offer_message *m, uint8_t b[OFFER_MESSAGE_MAX]);
/* m->part points into b. */
bool offer_message_get(const uint8_t *b, size_t len, struct offer_message *m);

/* rules_message.c */

/* How access rules spread: wesher-protocol(7), ACCESS RULES. */

/* Names a document, and orders it. Zeros: there is none. */
struct rules_stamp {
	uint32_t version;
	uint32_t id; /* the first bytes of its signature */
};
#define RULES_STAMP_LEN 8

int rules_stamp_cmp(const struct rules_stamp *a, const struct rules_stamp *b);

/* The sender has that document. */
struct rules_notice {
	struct rules_stamp stamp;
	bool asks; /* for the receiver's announcement */
};
#define RULES_NOTICE_LEN (USER_HEADER_LEN + RULES_STAMP_LEN + 1)

size_t
rules_notice_put(const struct rules_notice *n, uint8_t b[RULES_NOTICE_LEN]);
bool rules_notice_get(const uint8_t *b, size_t len, struct rules_notice *n);

/* node_meta.c */

/*
 * Node metadata: Go's gob encoding of one struct, in two dialects, with the
 * extension field X.
 */
#define META_MAX  512
#define META_KEYS 4

enum meta_dialect {
	META_V03, /* OverlayAddr netip.Addr (v0.3 and newer) */
	META_V02 /* OverlayAddr net.IPNet (releases up to v0.2.6) */
};

/* Bits of caps. */
#define META_SUPPORTS_NAT 0x01 /* it knows inside members */
#define META_RELAYS	  0x02 /* it relays the tunnels of others */
#define META_ADMITS	  0x08 /* it knows the administrator's key */
#define META_BOUND_GOSSIP \
	0x04 /* its gossip comes to one address, not by tunnels */
#define META_PATHS	  0x10 /* it understands path messages */
#define META_SHIELDED	  0x40 /* no member reaches its address */
#define META_ACCEPTS_TCP  0x20 /* it accepts the connections of TCP paths */
#define META_DIGEST	  0x80 /* it answers digests of the table of members */
#define META_DUAL_STACK	  0x100 /* it has both families, whichever it announces */
#define META_RECORDS	  0x200 /* its release knows records */
#define META_REQUIRES	  0x400 /* it runs with --admission require */
#define META_RULES	  0x800 /* it takes signed access rules */
#define META_LOCAL_RULES  0x1000 /* it has a --rules-file */
#define META_DEFAULT_DENY 0x2000 /* it waits for a later version of the rules */
#define META_UPGRADED \
	0x4000 /* it had its name under a release that ignored case */

/* Where members see the WireGuard of an inside member. */
struct outer {
	/* ip.len 0: unknown; port 0: each of them sees another one */
	struct ipport at;
	uint32_t from; /* s since 1970: direct paths to it begin then */
};

struct meta {
	/* Decoded: of the overlay field; META_V03 without one. */
	enum meta_dialect dialect;
	struct ipaddr overlay; /* len 0: missing or the zero netip.Addr */
	uint8_t pubkey[32];
	bool has_pubkey; /* false: missing, empty or not base64 of 32 bytes */
	bool has_ext; /* a valid extension was found, or is to be written */
	uint8_t attempt; /* type 1 */
	bool has_wgport;
	uint16_t wgport; /* type 2, never 0 */
	bool is_static; /* type 3 */
	bool has_caps;
	uint32_t caps; /* type 4 */
	/* type 5: an address of the family that the member does not announce;
	 * len 0: none */
	struct ipaddr other;
	/* type 6: a random number, if this run of the member has made its
	 * WireGuard interface; else 0 */
	uint16_t link;
	/* Of an inside member. Type 7: where members see its WireGuard; ip.len 0:
	 * unknown. Type 8: its address behind the router; len 0: unknown. */
	struct outer outer;
	struct ipaddr lan;
	/* Type 9: its cluster keys by cipher_key_id(), the one in use first, and
	 * the number of that key (0: it was given by hand). */
	uint32_t key_since, key_id[META_KEYS];
	unsigned nkeys; /* 0: it cannot replace them */
	struct admission admission; /* type 10; time 0: none */
	uint32_t expelled; /* type 11: the sum of its expulsions */
	/* Type 12, written with type 10 or 13. Serial and signature are zeros until
	 * announcement_sign() fills them in. */
	uint8_t signing_key[SIGNING_KEY_LEN];
	uint32_t serial;
	size_t serial_at; /* decoded: its offset; 0: there is no such item */
	/* Type 13: the signature of its admission's record, without the signer; or
	 * RECORD_NONE. */
	struct signature record;
	uint8_t offer
	    [OFFER_DIGEST_LEN]; /* type 14: its digest; zeros: it has none */
	struct rules_stamp rules; /* type 15: those that it enforces */
	uint32_t psk_id; /* type 16: names its --psk-file; 0: it has none */
};

/*
 * Read a WireGuard key in base64 as Go does: line ends are skipped, and the
 * unused bits of the last digit are ignored. Returns 0, or -1 when it has not
 * 32 bytes.
 */
int meta_key_parse(const char *s, size_t len, uint8_t key[32]);

/*
 * Decode either dialect. An invalid extension is ignored alone. Returns 0, or
 * -1 when the buffer is unusable; *out is zero then.
 */
int meta_decode(const void *buf, size_t len, struct meta *out);

/* The admission in either format, as struct chain has it; or zeros. */
struct signature meta_admission(const struct meta *m);

/* Decode metadata with a valid extension. Returns false for other metadata,
 * usually without decoding them. */
bool meta_decode_ext(const void *buf, size_t len, struct meta *out);

/*
 * Encode in m->dialect. Without has_ext the bytes are those of Go wesher; with
 * it the extension has items 1 and 4, and the others if they are set. Returns the
 * length (at most META_MAX), or -1 when cap is too small or overlay is missing.
 */
ssize_t meta_encode(const struct meta *m, void *buf, size_t cap);

/* announcement.c */

/*
 * An admitted member signs its address and its metadata: wesher-protocol(7),
 * Announcements.
 */
#define SIGNING_SECRET_LEN 64

/* Fill in serial and signature. False: the metadata have no item for them. */
bool announcement_sign(const uint8_t secret[SIGNING_SECRET_LEN],
    uint32_t serial, const struct ipport *at, uint8_t *meta, size_t len);
/* Has the signing key in the metadata signed them, with this address? */
bool
announcement_valid(const struct ipport *at, const uint8_t *meta, size_t len);

/* box.c */

/*
 * libsodium's crypto_box between the signing keys of two hosts. A box is a nonce, a tag
 * and the text. Both functions work in place, and return false if the other host's key
 * is unusable.
 */
#define BOX_OVERHEAD (24 + 16)

/* cipher.c */

/*
 * AES-256-GCM with the cluster keys. A block is [1][nonce 12][ciphertext][tag
 * 16]. Call cipher_init before the sandbox, since it may open libcrypto with
 * dlopen.
 */
#define CIPHER_VERSION	    1
#define CIPHER_OVERHEAD	    (1 + 12 + 16)
#define CIPHER_NONCE_OFFSET 1 /* of the 12 bytes, in a block */
#define CIPHER_NONCE_LEN    12
#define CIPHER_TEXT_OFFSET  (CIPHER_NONCE_OFFSET + CIPHER_NONCE_LEN)

enum cipher_backend { CIPHER_SODIUM, CIPHER_LIBCRYPTO };

/*
 * Choose and test the back-end. Returns 0, or -1 and a static sentence in *why
 * that says what is missing and what to install.
 */
int cipher_init(bool force_libcrypto, const char **why);
enum cipher_backend cipher_backend(void);

#define CIPHER_KEYS_MAX 9

/* 1 to CIPHER_KEYS_MAX keys, each of which can open. NULL when out of memory. */
struct cipher *
cipher_new(const uint8_t keys[][CLUSTER_KEY_LEN], unsigned nkeys);
void cipher_free(struct cipher *s); /* wipes */
/* Replace all keys. */
void cipher_set_keys(
    struct cipher *s, const uint8_t keys[][CLUSTER_KEY_LEN], unsigned nkeys);

/* The name of a key among others, which does not give it away; never 0. */
uint32_t cipher_key_id(const uint8_t key[CLUSTER_KEY_LEN]);
/* Seal with this key from now on; if there is none of that name, with the
 * first. */
void cipher_use_key(struct cipher *s, uint32_t id);
/* The key that opened the last block. */
uint32_t cipher_decrypted_by(const struct cipher *s);

/*
 * Seal len bytes of plain with additional data ad (may be NULL) into out, which
 * has room for len + CIPHER_OVERHEAD bytes and does not overlap plain. Returns
 * the length of the block, or -1.
 */
ssize_t cipher_encrypt(struct cipher *s, const void *plain, size_t len,
    const void *ad, size_t adlen, uint8_t *out, size_t cap);

/*
 * Open a block into out, which has room for len - CIPHER_OVERHEAD bytes and does
 * not overlap. Returns the length of the text, or -1;
 * out must not be used then.
 */
ssize_t cipher_decrypt(struct cipher *s, const void *block, size_t len,
    const void *ad, size_t adlen, uint8_t *out, size_t cap);

/* How many blocks were sealed. */
uint64_t cipher_count(const struct cipher *s);

/* digest_message.c */

/* The digest of a table of members: wesher-protocol(7), Digests. */
#define DIGEST_NONCE_LEN   4
#define DIGEST_LEN	   8
#define DIGEST_MESSAGE_LEN (USER_HEADER_LEN + 1 + DIGEST_NONCE_LEN + DIGEST_LEN)

struct digest_message {
	bool is_reply;
	uint8_t nonce[DIGEST_NONCE_LEN];
	uint8_t digest[DIGEST_LEN]; /* zeros: the sender wants a push/pull */
};

/* Returns the length. */
size_t digest_message_put(
    const struct digest_message *d, uint8_t b[DIGEST_MESSAGE_LEN]);
/* Returns false if the bytes are no such message. */
bool digest_message_get(const uint8_t *b, size_t len, struct digest_message *d);

/* trust_message.c */

/*
 * The message with a new cluster key, as it is or in a box from one admitted
 * member to another: wesher-protocol(7), CLUSTER KEYS and ADMISSION.
 */

/* The expulsions that the maker of a cluster key knew. Zeros: none. */
struct key_basis {
	uint32_t v1_sum; /* of those in the old format */
	uint8_t digest[16]; /* of the others */
};

/* A message has the digest only if it is not zeros. */
#define KEY_MESSAGE_LEN (3 + 4 + 1 + 4 + CLUSTER_KEY_LEN)
#define KEY_MESSAGE_MAX (KEY_MESSAGE_LEN + 16)
#define KEY_BOX_MAX \
	(USER_HEADER_LEN + BOX_OVERHEAD + KEY_MESSAGE_MAX + NAME_MAX_LEN)

struct key_message {
	uint32_t since; /* the number of the key */
	bool at_once; /* the former keys end with it */
	struct key_basis basis;
	uint8_t key[CLUSTER_KEY_LEN];
};

/* Returns the length. */
size_t key_message_put(const struct key_message *k, uint8_t b[KEY_MESSAGE_MAX]);
/* False: this is no such message. */
bool key_message_get(const uint8_t *b, size_t len, struct key_message *k);

/* Returns the length; 0: the receiver's signing key is unusable. */
size_t key_box_put(const struct key_message *k, const char *sender,
    const uint8_t secret[SIGNING_SECRET_LEN], const uint8_t to[SIGNING_KEY_LEN],
    uint8_t b[KEY_BOX_MAX]);
/* The name that a box gives as its sender. False: this is no box. */
bool key_box_sender(const uint8_t *b, size_t len, struct slice *name);
/* Open what key_box_sender() accepted. False: it is not between these keys. */
bool key_box_get(const uint8_t *b, const uint8_t secret[SIGNING_SECRET_LEN],
    const uint8_t from[SIGNING_KEY_LEN], struct key_message *k);

/* nat_message.c */

/*
 * The messages for hosts behind NAT: wesher-protocol(7), MEMBERS BEHIND NAT. Each _put
 * returns the length. Each _get returns false if the bytes are no such message.
 */
#define DIAL_BACK_MAX	      (3 + 16)
#define OBSERVED_ENDPOINT_MAX (4 + 16)
#define RELAY_MESSAGE_LEN     (USER_HEADER_LEN + 2 + WG_KEY_LEN)

/* The payload of the ack that answers a dial-back request, and of a dial-back. */
struct dial_back {
	bool behind_nat; /* the sender is, and so does not dial back */
	struct ipaddr observed; /* the source address of the request */
};
size_t dial_back_put(const struct dial_back *d, uint8_t b[DIAL_BACK_MAX]);
bool dial_back_get(const uint8_t *b, size_t len, struct dial_back *d);

/* The payload of an ack: the receiver's WireGuard endpoint, as the sender sees it. */
size_t observed_endpoint_put(
    const struct ipport *endpoint, uint8_t b[OBSERVED_ENDPOINT_MAX]);
bool
observed_endpoint_get(const uint8_t *b, size_t len, struct ipport *endpoint);

/* One end of a tunnel asks a relay for a port, or the relay replies. */
struct relay_message {
	bool is_reply;
	uint16_t port; /* at the relay; 0 in a request and in a refusal */
	uint8_t key[WG_KEY_LEN]; /* the WireGuard key of the other end */
};
size_t
relay_message_put(const struct relay_message *r, uint8_t b[RELAY_MESSAGE_LEN]);
bool relay_message_get(const uint8_t *b, size_t len, struct relay_message *r);

/* The message by which two members find a path: wesher-protocol(7), PATHS. */
enum path_kind {
	PATH_ECHO = 1, /* through the tunnel: does it work? */
	PATH_ECHO_REPLY,
	PATH_OBSERVED, /* the sender sees the receiver at this endpoint */
	PATH_OFFER, /* the sender wants to punch, and lists its endpoints */
	PATH_ANSWER,
	PATH_SYNC, /* punch now */
	/* The following are about the tunnel to a third member. */
	PATH_RELAY_REQUEST,
	PATH_RELAY_REPLY,
	PATH_RELAY_NOTICE, /* the third member has got this port */
	PATH_RELAY_PAUSE,
	PATH_RELAY_PAUSED
};

#define PATH_F_FORWARDED  0x01 /* a helper has passed it on */
#define PATH_F_NO_SESSION 0x02 /* the sender's WireGuard has none */
#define PATH_F_OBSERVE	  0x04 /* the sender asks for PATH_OBSERVED */
#define PATH_F_SECOND	  0x08 /* the receiver has just had its turn to punch */
#define PATH_F_RENEW	  0x10 /* the relayed tunnel works, and keeps its port */

#define ENDPOINTS_MAX 8

/* The endpoints at which a host's WireGuard may be reached. */
struct endpoints {
	unsigned n;
	struct endpoint {
		struct ipport at;
		bool observed; /* false: the host has this address */
	} e[ENDPOINTS_MAX];
};

struct path_message {
	enum path_kind kind;
	uint8_t flags;
	/* WireGuard keys. `about` is the third member of the relay kinds. */
	uint8_t from[WG_KEY_LEN], to[WG_KEY_LEN], about[WG_KEY_LEN];
	uint32_t nonce, stamp; /* a reply repeats both */
	/* The tag of an echo, the port at a relay, or the ms of a pause. */
	uint16_t number;
	struct endpoints endpoints;
};

#define PATH_MESSAGE_MAX \
	(USER_HEADER_LEN + 13 + 3 * WG_KEY_LEN + ENDPOINTS_MAX * 19)

/* Returns the length. */
size_t
path_message_put(const struct path_message *m, uint8_t b[PATH_MESSAGE_MAX]);
/* Returns false if the bytes are no such message. */
bool path_message_get(const uint8_t *b, size_t len, struct path_message *m);

/* record_bytes.c */

/* A record in messages, files and lines: wesher-protocol(7), RECORDS. */
#define RECORD_BYTES_MAX (RECORD_TEXT - RECORD_TEXT_HEAD + 2 * ADMIN_SIG_LEN)
#define RECORD_BASE64	 BASE64_SIZE(RECORD_BYTES_MAX)

/* Returns the length. */
size_t record_put(const struct record *r, uint8_t b[RECORD_BYTES_MAX]);
/* Read the record at the start of b. Returns its length, or 0 if it is malformed. No
 * signature is checked. */
size_t record_get(const uint8_t *b, size_t len, struct record *r);

/* The same in base64. record_str() returns text. */
const char *record_str(const struct record *r, char text[RECORD_BASE64]);
bool record_parse(const char *text, struct record *r);

/* Members tell records apart by the first bytes of their signatures. */
#define RECORD_ID_LEN 8
const uint8_t *record_id(const struct record *r);

/* The signature of the old format that a record has; time 0: none. */
struct admission record_v1_admission(const struct record *r);
/* Is that signature one of these keys'? */
bool record_v1_sig_is_valid(const struct admins *by, const struct record *r);
/* Make a record of a signature of the old format. Without one it is RECORD_NONE. */
void record_from_v1(struct record *r, const struct admission *a,
    const struct identity *id, const char *name, size_t len);

/* The id of the ticket with this key, and the room for it in hexadecimal. */
uint64_t ticket_id(const uint8_t key[SIGNING_KEY_LEN]);
#define TICKET_ID_TEXT 17
const char *ticket_id_str(uint64_t id, char text[TICKET_ID_TEXT]);

/* replay.c */

/* The nonces of the last blocks that opened. */
#define REPLAY_NONCES 4096
#define REPLAY_CHAINS 1024

/* It fills from the front, so a quiet host touches few pages. */
struct replay {
	bool used;
	unsigned at; /* the next to be written */
	uint8_t key[crypto_shorthash_KEYBYTES];
	uint16_t head[REPLAY_CHAINS]; /* index + 1, like next */
	struct {
		uint8_t nonce[CIPHER_NONCE_LEN];
		uint16_t next;
	} ring[REPLAY_NONCES];
};

void replay_init(struct replay *r);

/*
 * Was this nonce among the last REPLAY_NONCES? If not, it is added. Call it
 * only for blocks that have opened, so that no other can displace them.
 */
bool replay_seen(struct replay *r, const uint8_t nonce[CIPHER_NONCE_LEN]);

/* stream_frame.c */

/*
 * A message on a TCP stream: [10][length, 4 bytes][sealed block]. The first
 * five bytes are authenticated with the block.
 */
#define FRAME_HEAD     5
#define FRAME_COMPRESS 4096 /* smaller messages are sent as they are */

/* The declared length of the block. */
uint32_t frame_length(const uint8_t head[FRAME_HEAD]);

/*
 * Compress msg if that makes it smaller, seal and frame it. Returns a malloc'ed
 * buffer with *n bytes, or NULL when out of memory.
 */
uint8_t *frame_encrypt(struct cipher *s, struct lzw_encoder *e,
    const uint8_t *msg, size_t len, size_t *n);

/* sync_message.c */

/*
 * The messages by which hosts compare and exchange records: wesher-protocol(7),
 * Exchanging records. Each _get returns false if the bytes are no such message. It
 * checks no signature of a record.
 */
#define RECORDS_DIGEST_LEN 16
#define MESH_PASS_LEN	   16

/* A packet: what its sender has, and perhaps the record that it has just learned. */
struct summary {
	uint8_t digest[RECORDS_DIGEST_LEN];
	bool asks; /* for the receiver's announcement */
	bool is_reply; /* to the summary of a host that is no member */
	bool has_record;
	struct record record;
};
#define SUMMARY_MAX \
	(USER_HEADER_LEN + 1 + RECORDS_DIGEST_LEN + RECORD_BYTES_MAX)
size_t summary_put(const struct summary *s, uint8_t b[SUMMARY_MAX]);
bool summary_get(const uint8_t *b, size_t len, struct summary *s);

/* What a host is to a member. The numbers are part of the protocol. */
enum admission_status {
	HOST_ADMITTED,
	HOST_UNSIGNED,
	HOST_EXPELLED,
	HOST_REPLACED,
	HOST_TICKET_ENDED,
	HOST_TICKET_EXPIRED,
	HOST_NAME_IN_USE,
	HOST_HAS_V1_SIGNATURE,
	HOST_OF_OTHER_MESH,
	ADMISSION_STATUSES
};

/* A request or a reply on a stream. */
struct sync_message {
	bool is_reply;
	bool boxed; /* only the receiver can read the fields from `pass` on */
	bool has_mesh; /* its sender has records of that mesh */
	bool
	    name_alive; /* a reply: a different living member has the asker's name */
	uint8_t status; /* a reply: the asker's enum admission_status */
	uint8_t mesh[MESH_ID_LEN];
	uint8_t
	    pass_proof[MESH_PASS_LEN]; /* that its sender was a member before */
	struct record sender; /* its name and identity, with its admission */

	uint8_t pass[MESH_PASS_LEN];
	bool has_key;
	struct key_message key;
	/* A request has the ids of all records of its sender. A reply has those of
	 * them that its sender lacks. */
	struct slice ids;
	struct slice records; /* one after the other */
};

/* Returns the message, malloc'ed; or NULL when out of memory, or if no box can be made
 * for the signing key `to`. secret and to are used only with m->boxed. */
uint8_t *sync_message_put(const struct sync_message *m,
    const uint8_t secret[SIGNING_SECRET_LEN], const uint8_t *to, size_t *len);
/* Read what msg_stream_unwrap() returned. The slices of m point into *owned, which the
 * caller frees after a success. The caller wipes m. */
bool sync_message_get(uint8_t type, const uint8_t *body, size_t len,
    const uint8_t secret[SIGNING_SECRET_LEN], struct sync_message *m,
    uint8_t **owned);

/* nat_message.c */

/*
 * The two messages that turn a stream into a connection for WireGuard's packets:
 * wesher-protocol(7), TCP. Each _put writes a whole message and returns its length.
 * Each _get takes what msg_stream_unwrap() returned, and is false if that is no
 * such message.
 */
#define TCP_REQUEST_LEN (USER_HEADER_LEN + 2 * WG_KEY_LEN)
#define TCP_REPLY_LEN	(USER_HEADER_LEN + 1)

/* The WireGuard keys of the two ends. */
struct tcp_request {
	uint8_t client[WG_KEY_LEN], relay[WG_KEY_LEN];
};
size_t tcp_request_put(const struct tcp_request *r, uint8_t b[TCP_REQUEST_LEN]);
bool tcp_request_get(
    uint8_t type, const uint8_t *body, size_t len, struct tcp_request *r);

/* A later release may refuse with a different number. */
enum tcp_answer {
	TCP_ACCEPTED,
	TCP_NOT_OFFERED, /* this host is not that relay, or has no carrier */
	TCP_NO_MEMBER, /* the client is no living member */
	TCP_FULL
};
size_t tcp_reply_put(enum tcp_answer answer, uint8_t b[TCP_REPLY_LEN]);
bool
tcp_reply_get(uint8_t type, const uint8_t *body, size_t len, uint8_t *answer);

/* trust_message.c */

/*
 * The messages of expulsions and invitations: wesher-protocol(7), ADMISSION. Each
 * _put returns the length. Each _get returns false if the bytes are no such message
 * or have an invalid name. It checks no signature.
 */
#define EXPULSION_MAX (USER_HEADER_LEN + ADMISSION_BYTES + NAME_MAX_LEN)
#define INVITE_REQUEST_MAX \
	(USER_HEADER_LEN + sizeof(struct identity) + INVITED_MAC + NAME_MAX_LEN)
#define INVITE_REPLY_LEN (USER_HEADER_LEN + ADMISSION_BYTES)

/* by: the administrator's signature of the expelled name. */
size_t expulsion_put(
    const char *name, const struct admission *by, uint8_t b[EXPULSION_MAX]);
bool expulsion_get(const uint8_t *b, size_t len, char name[NAME_MAX_LEN + 1],
    struct admission *by);

/* An invited host asks the inviting member for its admission. */
struct invite_request {
	char name[NAME_MAX_LEN + 1];
	struct identity id;
	uint8_t proof[INVITED_MAC]; /* that the host has the invitation */
};
size_t invite_request_put(
    const struct invite_request *r, uint8_t b[INVITE_REQUEST_MAX]);
bool invite_request_get(const uint8_t *b, size_t len, struct invite_request *r);

/* The reply has the admission. */
size_t invite_reply_put(const struct admission *a, uint8_t b[INVITE_REPLY_LEN]);
bool invite_reply_get(const uint8_t *b, size_t len, struct admission *a);

/* The same on a stream, to any member. That member passes the request on to `by`. */
#define INVITEE_REQUEST_MAX \
	(USER_HEADER_LEN + 1 + NAME_MAX_LEN + INVITE_REQUEST_MAX)
size_t invitee_request_put(const struct invite_request *r, const char *by,
    uint8_t b[INVITEE_REQUEST_MAX]);
bool invitee_request_get(uint8_t type, const uint8_t *body, size_t len,
    struct invite_request *r, char by[NAME_MAX_LEN + 1]);

/* The reply has the admission. Without one, r is NULL or gets RECORD_NONE. */
#define INVITEE_REPLY_MAX (USER_HEADER_LEN + RECORD_BYTES_MAX)
size_t invitee_reply_put(const struct record *r, uint8_t b[INVITEE_REPLY_MAX]);
bool invitee_reply_get(
    uint8_t type, const uint8_t *body, size_t len, struct record *r);

#endif
