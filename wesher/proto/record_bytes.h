#ifndef WESHER_PROTO_RECORD_BYTES_H
#define WESHER_PROTO_RECORD_BYTES_H

#include "common/base64.h"
#include "common/record.h"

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
struct admission record_twin(const struct record *r);
/* Is that signature one of these keys'? */
bool record_twin_valid(const struct admins *by, const struct record *r);
/* Make a record of a signature of the old format. Without one it is RECORD_NONE. */
void record_from_old(struct record *r, const struct admission *a,
    const struct identity *id, const char *name, size_t len);

/* The id of the ticket with this key, and the room for it in hexadecimal. */
uint64_t ticket_id(const uint8_t key[SIGNING_KEY_LEN]);
#define TICKET_ID_TEXT 17
const char *ticket_id_str(uint64_t id, char text[TICKET_ID_TEXT]);

#endif
