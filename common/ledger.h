#ifndef COMMON_LEDGER_H
#define COMMON_LEDGER_H

#include "common/record.h"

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
	uint8_t old_format_ended;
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

#endif
