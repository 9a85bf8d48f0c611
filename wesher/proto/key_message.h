#ifndef WESHER_PROTO_KEY_MESSAGE_H
#define WESHER_PROTO_KEY_MESSAGE_H

#include "common/conf.h"
#include "wesher/proto/announcement.h"
#include "wesher/proto/user_message.h"

/*
 * The message with a new cluster key, as it is or in a box from one admitted
 * member to another: wesher-protocol(7), CLUSTER KEYS and ADMISSION.
 */
#define KEY_MESSAGE_LEN (3 + 4 + 1 + 4 + CLUSTER_KEY_LEN)
#define KEY_BOX_HEAD	(3 + 24 + 16 + KEY_MESSAGE_LEN) /* a name follows */
#define KEY_BOX_MAX	(KEY_BOX_HEAD + NAME_MAX_LEN)

struct key_message {
	uint32_t since; /* s since 1970: the key was made */
	bool at_once; /* the former keys end with it */
	uint32_t expelled; /* the sum of the sender's expulsions */
	uint8_t key[CLUSTER_KEY_LEN];
};

/* Returns the length. */
size_t key_message_put(const struct key_message *k, uint8_t b[KEY_MESSAGE_LEN]);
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
