#ifndef COMMON_SIGNED_SIGNED_H
#define COMMON_SIGNED_SIGNED_H

#include <arpa/inet.h>

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/values/values.h"

/* admission.c */

/*
 * The administrator signs admissions, by name and identity, and expulsions, by
 * name. Both programs check them, with the public keys of
 * --admin-key (wesher-protocol(7), ADMISSION).
 */
#define ADMIN_KEYS    4
#define ADMIN_KEY_LEN 32
#define ADMIN_SIG_LEN 64

struct admins {
	uint32_t n; /* 0: nobody has to be admitted */
	uint8_t key[ADMIN_KEYS][ADMIN_KEY_LEN];
};

struct admission {
	uint32_t time; /* s since 1970; 0: none */
	uint8_t sig[ADMIN_SIG_LEN];
};

/* The public keys of a member. */
#define SIGNING_KEY_LEN 32
struct identity {
	uint8_t wireguard[WG_KEY_LEN];
	uint8_t signing[SIGNING_KEY_LEN]; /* Ed25519, for its announcements */
};

/* Of an expulsion, which ends all admissions of that name up to its time. */
extern const struct identity identity_none;

/* What is signed. */
#define ADMISSION_TEXT (16 + 4 + sizeof(struct identity) + NAME_MAX_LEN)
size_t admission_text(uint8_t text[ADMISSION_TEXT], uint32_t time,
    const struct identity *id, const char *name, size_t len);

/* Has one of them signed this name with this identity? */
bool admission_valid(const struct admins *by, const struct admission *a,
    const struct identity *id, const char *name, size_t len);

/* KEY[,KEY] in base64. */
#define ADMINS_TEXT (ADMIN_KEYS * 45)
bool admins_parse(const char *text, struct admins *out);

/* record.c */

/*
 * What an administrator signs for one mesh: wesher-protocol(7), RECORDS. Both
 * programs check the signatures. admission.h has the old format, which names no mesh.
 */
#define MESH_ID_LEN 16
/* Bytes that are shown: the whole id opens the door, and output is pasted into bug
 * reports. */
#define MESH_ID_SHOWN	4
#define RECORDS_MAX	16384
#define SUCCESSIONS_MAX 32
/* Places beyond RECORDS_MAX, so that a full mesh can still expel a host or end a ticket. */
#define RECORDS_RESERVE 1024
/* Each succession, and the end of the old format, has a place in any case. */
#define RECORDS_TOTAL_MAX (RECORDS_MAX + RECORDS_RESERVE + SUCCESSIONS_MAX + 1)
#define TICKET_NAMES	  64 /* the size of a pattern, with its NUL */

enum record_kind {
	RECORD_NONE, /* a name and an identity without a signature */
	RECORD_ADMISSION,
	RECORD_EXPULSION, /* the subject is the last known identity, or zeros */
	/* These two have the ticket's key as subject.signing, its expiry as number
	 * and its pattern as name. */
	RECORD_TICKET,
	RECORD_TICKET_END,
	RECORD_SUCCESSION, /* subject.signing replaces the signer */
	RECORD_UPGRADE, /* ends the old format; the number counts such records */
	/* An admission that a ticket's key has signed. The number is the ticket's id. */
	RECORD_BY_TICKET,
	/* These two have only a signature of the old format. */
	RECORD_V1_ADMISSION,
	RECORD_V1_EXPULSION,
	RECORD_KINDS
};

/*
 * Of the admissions and expulsions of a name, the one with the greatest number counts.
 * The upper half counts the expulsions, and the lower half the admissions since the last.
 * So an admission outlives an expulsion only if its signer knew of it.
 */
#define RECORD_EXPULSIONS(number) ((uint32_t)((number) >> 32))

struct signature {
	uint64_t number;
	uint32_t
	    time; /* s since 1970; it orders only signatures of the old format */
	uint8_t kind; /* enum record_kind */
	uint8_t has_v1_sig; /* the same was signed in the old format, too */
	uint8_t pad[2];
	uint8_t signer[ADMIN_KEY_LEN];
	uint8_t bytes[ADMIN_SIG_LEN];
};

struct record {
	struct signature sig;
	uint8_t mesh[MESH_ID_LEN];
	struct identity subject;
	char name[NAME_MAX_LEN + 1];
	uint8_t v1_sig[ADMIN_SIG_LEN]; /* the signature in the old format */
};

/* The signatures from an administrator to a member. */
struct chain {
	/* RECORD_V1_ADMISSION has only a time, and its signature as bytes. */
	struct signature admission;
	/* Only for RECORD_BY_TICKET, whose signer is the subject of this one. */
	struct signature ticket;
	char names[TICKET_NAMES];
};

/* What is signed. */
#define RECORD_TEXT_HEAD 16
#define RECORD_TEXT                                                   \
	(RECORD_TEXT_HEAD + 2 + 8 + 4 + MESH_ID_LEN + ADMIN_KEY_LEN + \
	    sizeof(struct identity) + 1 + NAME_MAX_LEN)
size_t record_text(const struct record *r, uint8_t text[RECORD_TEXT]);
/* Has its signer signed it? The twin is not checked. */
bool record_is_signed(const struct record *r);
/* The same, and is the signer one of these? */
bool record_valid(const struct admins *by, const struct record *r);
/* Does this record exist only in meshes that have ended the old format? */
bool record_ends_v1(const struct record *r, const char *own_name);

bool admins_have(const struct admins *a, const uint8_t key[ADMIN_KEY_LEN]);
/* Replace a key by its successor. Returns false if it is none of them. */
bool admins_replace(struct admins *a, const uint8_t retired[ADMIN_KEY_LEN],
    const uint8_t successor[ADMIN_KEY_LEN]);

/* Does a ticket's pattern cover the name? It covers only host names, and a '*'
 * stands for any characters. */
bool ticket_covers(const char *pattern, const char *name);

/* ledger.c */

/*
 * What root has seen of the records, so that the gossip process cannot undo it. The
 * file has a constant size, so a full disk loses nothing: wesher-priv(8), FILES.
 * wesher-priv writes it while it runs, and root's commands read it.
 */
#define LEDGER_SUFFIX  ".ledger"
#define LEDGER_ENTRIES (RECORDS_MAX + RECORDS_RESERVE)

struct ledger_head {
	char magic[16];
	uint8_t mesh[MESH_ID_LEN]; /* zeros: not known yet */
	uint8_t v1_ended;
	uint8_t nretired;
	uint8_t nentries[2]; /* big-endian */
	/* The mesh has signed access rules. Their own file may be lost. */
	uint8_t has_rules;
	uint8_t pad[25];
	/* Entries beyond RECORDS_MAX, big-endian. Release 1.0 ignores them. */
	uint8_t nreserve[2];
	struct {
		uint8_t key[ADMIN_KEY_LEN], successor[ADMIN_KEY_LEN];
	} retired[SUCCESSIONS_MAX]; /* the oldest first */
};

/*
 * The greatest number that one key has signed for a name or an ended ticket. A name with
 * capital letters has a second entry, in lower case and with the number 0, while there is
 * room for that.
 */
struct ledger_entry {
	uint8_t hash[16];
	uint8_t signer[8]; /* the first bytes of that key */
	uint64_t number; /* big-endian */
};

struct ledger {
	int fd;
	struct ledger_head head;
	struct ledger_entry entry[LEDGER_ENTRIES];
};

/* Behind the entries is the signed record of each succession. */
#define LEDGER_PROOF(i)                                    \
	(sizeof(struct ledger_head) +                      \
	    LEDGER_ENTRIES * sizeof(struct ledger_entry) + \
	    (i) * sizeof(struct record))

/* Read an open file. 0, or -errno: EBADMSG if it is damaged. */
int ledger_load(struct ledger *l, int fd);
/* The same for root, who takes only the successions that it can verify. With `writable`
 * the file is made if it is missing, loses the other successions, and stays open. */
int ledger_open(struct ledger *l, int dir, const char *file, bool writable);
/* Write l->head after a change. 0, or -errno. */
int ledger_save_head(const struct ledger *l);

/* Replace each retired key of a by its successor. */
void ledger_follow(const struct ledger *l, struct admins *a);
bool
ledger_is_retired(const struct ledger *l, const uint8_t key[ADMIN_KEY_LEN]);

/* The greatest number that one of these keys has signed for the name; 0: none. */
uint64_t ledger_number(
    const struct ledger *l, const struct admins *by, const char *name);
/* Has one of these keys signed for the name, in any letter case? */
bool ledger_has_name(
    const struct ledger *l, const struct admins *by, const char *name);
/* Has one of these keys ended the ticket? */
bool ledger_ticket_ended(const struct ledger *l, const struct admins *by,
    const uint8_t key[SIGNING_KEY_LEN]);
/* Note a valid admission, expulsion or end of a ticket. If the file is full, an entry
 * of a different key than these gives way. 0, or -errno. */
int
ledger_note(struct ledger *l, const struct admins *by, const struct record *r);

/* rules.c */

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
