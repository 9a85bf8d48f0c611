#ifndef COMMON_RECORD_H
#define COMMON_RECORD_H

#include "common/admission.h"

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
	RECORD_OLD_ADMISSION,
	RECORD_OLD_EXPULSION,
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
	uint8_t has_twin; /* the same was signed in the old format, too */
	uint8_t pad[2];
	uint8_t signer[ADMIN_KEY_LEN];
	uint8_t bytes[ADMIN_SIG_LEN];
};

struct record {
	struct signature sig;
	uint8_t mesh[MESH_ID_LEN];
	struct identity subject;
	char name[NAME_MAX_LEN + 1];
	uint8_t twin[ADMIN_SIG_LEN]; /* the signature in the old format */
};

/* The signatures from an administrator to a member. */
struct chain {
	/* RECORD_OLD_ADMISSION has only a time, and its signature as bytes. */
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
bool record_ends_old_format(const struct record *r, const char *own_name);

bool admins_have(const struct admins *a, const uint8_t key[ADMIN_KEY_LEN]);
/* Replace a key by its successor. Returns false if it is none of them. */
bool admins_replace(struct admins *a, const uint8_t retired[ADMIN_KEY_LEN],
    const uint8_t successor[ADMIN_KEY_LEN]);

/* Does a ticket's pattern cover the name? It covers only host names, and a '*'
 * stands for any characters. */
bool ticket_covers(const char *pattern, const char *name);

#endif
