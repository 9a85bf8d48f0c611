#ifndef WESHER_PROTO_KEY_MESSAGE_H
#define WESHER_PROTO_KEY_MESSAGE_H

#include "common/conf.h"
#include "wesher/proto/box.h"
#include "wesher/proto/user_message.h"

/*
 * The message with a new cluster key, as it is or in a box from one admitted
 * member to another: wesher-protocol(7), CLUSTER KEYS and ADMISSION.
 */

/* The expulsions that the maker of a cluster key knew. Zeros: none. */
struct key_basis {
	uint32_t old_sum; /* of those in the old format */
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

#endif
