#ifndef WESHER_PROTO_RULES_MESSAGE_H
#define WESHER_PROTO_RULES_MESSAGE_H

#include "wesher/proto/user_message.h"

/* How access rules spread: wesher-protocol(7), ACCESS RULES. */

/* Names a document, and orders it. Zeros: there is none. */
struct rules_stamp {
	uint32_t version;
	uint32_t id; /* the first bytes of its signature */
};
#define RULES_STAMP_LEN 8

void rules_stamp_put(const struct rules_stamp *s, uint8_t b[RULES_STAMP_LEN]);
struct rules_stamp rules_stamp_get(const uint8_t b[RULES_STAMP_LEN]);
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

#endif
