#ifndef WESHER_CLI_PLAN_H
#define WESHER_CLI_PLAN_H

#include <stdio.h>

#include "common/ledger.h"
#include "wesher/cli/admin_key.h"
#include "wesher/cli/roster.h"

/*
 * The records that a command is about to sign. They follow from what the operator has
 * typed, and from the entries of the roster whose signatures are valid. The operator
 * sees them before the passphrase is asked for.
 */
struct plan {
	const struct roster *roster;
	struct admins trusted; /* whose signatures count */
	const struct ledger *ledger; /* root's on this host; or NULL */
	uint8_t signer[ADMIN_KEY_LEN];
	uint32_t now; /* s since 1970 */
	struct record
	    *v; /* malloc'ed; the last one says what the command does */
	size_t n;
};

/* Forget the records. */
void plan_clear(struct plan *p);

/* These add records. They return 0, or -1: logged. */
int plan_admit(struct plan *p, const char *name, const struct identity *id);
int plan_expel(struct plan *p, const char *name);
int plan_ticket(struct plan *p, const char *names, uint32_t seconds,
    const uint8_t key[SIGNING_KEY_LEN]);
/* which is a ticket's id or its pattern. With keep, admit the hosts that came by it. */
int plan_end_ticket(struct plan *p, const char *which, bool keep);
/* End the old format. With a successor, that key signs all that the signer has signed. */
int plan_upgrade(struct plan *p, const uint8_t *successor);

/*
 * Would a machine without this ledger sign something from the roster that the ledger
 * contradicts? With a name, only the admission of that host is in question. Returns 0, or
 * -1: logged.
 */
int plan_check_roster(struct plan *p, const char *name);
/* Is the last valid record of the name, in the roster or the ledger, an expulsion? */
bool plan_is_expelled(const struct plan *p, const char *name);
/* False if a key of the identity is zeros: in the old format that is an expulsion. */
bool plan_may_admit(const struct identity *id);

/* Print a line for each record. */
void plan_show(const struct plan *p, FILE *out);
/* Sign the records that are this key's. */
void plan_sign(struct plan *p, const uint8_t secret[ADMIN_SECRET_LEN]);
/* Sign one record, whose signer is set. */
void record_sign(struct record *r, const uint8_t secret[ADMIN_SECRET_LEN]);

/* "TIME SIGNATURE" of a record's twin: 10 digits, a blank, 88 characters, NUL. */
#define TWIN_TEXT 100
const char *twin_str(const struct record *r, char text[TWIN_TEXT]);
/* A time as 2026-12-25 14:30, in the local zone. */
#define DATE_TEXT 32
const char *date_str(int64_t seconds, char text[DATE_TEXT]);

#endif
