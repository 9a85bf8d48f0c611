#ifndef WESHER_PROTO_NODE_META_H
#define WESHER_PROTO_NODE_META_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "common/addr.h"
#include "common/record.h"
#include "wesher/proto/offer.h"
#include "wesher/proto/rules_message.h"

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
#define META_SEES_INSIDE 0x01 /* it knows inside members */
#define META_RELAYS	 0x02 /* it relays the tunnels of others */
#define META_ADMITS	 0x08 /* it knows the administrator's key */
#define META_BOUND	 0x04 /* its gossip comes to one address, not by tunnels */
#define META_PATHS	 0x10 /* it understands path messages */
#define META_SHIELDED	 0x40 /* no member reaches its address */
#define META_CARRIES	 0x20 /* it accepts the connections of TCP paths */
#define META_DIGEST	 0x80 /* it answers digests of the table of members */
#define META_DUAL_STACK	 0x100 /* it has both families, whichever it announces */
#define META_RECORDS	 0x200 /* its release knows records */
#define META_REQUIRES	 0x400 /* it runs with --admission require */
#define META_RULES	 0x800 /* it takes signed access rules */
#define META_LOCAL_RULES 0x1000 /* it has a --rules-file */
#define META_CLOSED	 0x2000 /* it waits for a later version of the rules */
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
	/* Type 9: its cluster keys by seal_key_id(), the one in use first, and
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

#endif
