#ifndef WESHER_PROTO_DIGEST_MESSAGE_H
#define WESHER_PROTO_DIGEST_MESSAGE_H

#include "wesher/proto/user_message.h"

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

#endif
