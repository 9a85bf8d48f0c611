#ifndef COMMON_RULES_H
#define COMMON_RULES_H

#include <arpa/inet.h>

#include "common/ledger.h"

/*
 * Access rules as the command compiles them: wesher-protocol(7), ACCESS RULES. A document
 * is a head, records, the text, and a signature over all three. Numbers are big-endian.
 */
#define RULES_MAGIC	  "wesher rules 1"
#define RULES_BYTES_MAX	  (512 * 1024)
#define RULES_RECORDS_MAX 4096
#define RULE_NAME_MAX	  64
#define RULES_EVERYBODY	  UINT16_MAX /* in place of a group */

struct rules_head {
	char magic[16];
	uint8_t mesh[MESH_ID_LEN];
	uint8_t signer[ADMIN_KEY_LEN];
	uint32_t version, nrecords, textlen;
};

enum rule_kind {
	RULE_NAME = 1,
	RULE_PREFIX,
	RULE_KEY,
	RULE_NETWORK,
	RULE_PASS
};

/* The records of a group follow each other: its members, then what may reach them. */
struct rule {
	uint8_t kind; /* enum rule_kind */
	uint8_t proto; /* RULE_PASS; 0: all protocols */
	uint16_t group; /* the index of the first record of its group */
	/* RULE_PASS: the group of the sources; RULE_NETWORK: that of its routers */
	uint16_t other;
	union {
		char name[RULE_NAME_MAX + 2];
		uint8_t key[WG_KEY_LEN];
		struct ipnet net;
		struct {
			struct port_range ports;
			uint16_t
			    line[2]; /* in the text; the upper half first */
		} pass;
	};
};

/* A document in the memory of the caller. Zeros: there is none. */
struct rules {
	const struct rules_head *head;
	const struct rule *v;
	size_t n, len;
	uint32_t version;
};

/* Root's file begins with a number, and has two slots for a document. */
#define RULES_SUFFIX	 ".rules"
#define RULES_SLOT(slot) (4096 + (slot)*RULES_BYTES_MAX)

static inline const uint8_t *
rules_signature(const struct rules *r)
{
	return (const uint8_t *)r->head + r->len - ADMIN_SIG_LEN;
}

/* Find a well-formed document at the start of b, which is aligned as its head. */
bool rules_parse(struct rules *r, const void *b, size_t len);
/* Has its signer signed it? */
bool rules_is_signed(const struct rules *r);
/* May r, which one of these keys has signed, replace the present document? */
bool rules_replace(const struct rules *r, const struct rules *present,
    const struct admins *by);

/* Does a record name this member? name or key is NULL if it is not known. */
bool rule_names(const struct rule *x, const char *name, const uint8_t *key);
bool rules_group_has(const struct rules *r, unsigned group, const char *name,
    const uint8_t *key);
/* Do the words `via` let this member route the prefix? */
bool rules_allow_route(const struct rules *r, const struct ipnet *prefix,
    const char *name, const uint8_t *key);

#endif
