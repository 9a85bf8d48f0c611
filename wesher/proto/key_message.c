/* Messages with a new cluster key, in the gossip process. */
#include <arpa/inet.h>
#include <string.h>

#include <sodium.h>

#include "wesher/proto/key_message.h"

#define AT_ONCE 0x01

size_t
key_message_put(const struct key_message *k, uint8_t b[KEY_MESSAGE_MAX])
{
	const uint32_t since = htonl(k->since), sum = htonl(k->basis.old_sum);

	(void)user_header_put(b, USER_CLUSTER_KEY);
	memcpy(b + 3, &since, 4);
	b[7] = k->at_once ? AT_ONCE : 0;
	memcpy(b + 8, &sum, 4);
	memcpy(b + 12, k->key, CLUSTER_KEY_LEN);
	if (check_is_zero(k->basis.digest, sizeof(k->basis.digest)))
		return KEY_MESSAGE_LEN;
	memcpy(b + KEY_MESSAGE_LEN, k->basis.digest, sizeof(k->basis.digest));
	return KEY_MESSAGE_MAX;
}

bool
key_message_get(const uint8_t *b, size_t len, struct key_message *k)
{
	if ((len != KEY_MESSAGE_LEN && len != KEY_MESSAGE_MAX) ||
	    user_type(b, len) != USER_CLUSTER_KEY)
		return false;
	memset(k, 0, sizeof(*k));
	memcpy(&k->since, b + 3, 4);
	k->since = ntohl(k->since);
	k->at_once = b[7] & AT_ONCE;
	memcpy(&k->basis.old_sum, b + 8, 4);
	k->basis.old_sum = ntohl(k->basis.old_sum);
	memcpy(k->key, b + 12, CLUSTER_KEY_LEN);
	memcpy(k->basis.digest, b + KEY_MESSAGE_LEN, len - KEY_MESSAGE_LEN);
	return true;
}

/* The type tells the length, since the sender's name follows the box. */
static size_t
box_length(enum user_type type)
{
	return BOX_OVERHEAD +
	       (type == USER_BOXED_KEY ? KEY_MESSAGE_LEN : KEY_MESSAGE_MAX);
}

size_t
key_box_put(const struct key_message *k, const char *sender,
    const uint8_t secret[SIGNING_SECRET_LEN], const uint8_t to[SIGNING_KEY_LEN],
    uint8_t b[KEY_BOX_MAX])
{
	const size_t namelen = strnlen(sender, NAME_MAX_LEN);
	uint8_t *box = b + USER_HEADER_LEN;
	const size_t len = key_message_put(k, box + BOX_OVERHEAD);

	(void)user_header_put(
	    b, len == KEY_MESSAGE_LEN ? USER_BOXED_KEY : USER_BOXED_LONG_KEY);
	memcpy(box + BOX_OVERHEAD + len, sender, namelen);
	if (box_close(box, len, secret, to))
		return USER_HEADER_LEN + BOX_OVERHEAD + len + namelen;
	sodium_memzero(b, KEY_BOX_MAX);
	return 0;
}

bool
key_box_sender(const uint8_t *b, size_t len, struct slice *name)
{
	const enum user_type type = user_type(b, len);
	const size_t head = USER_HEADER_LEN + box_length(type);

	if ((type != USER_BOXED_KEY && type != USER_BOXED_LONG_KEY) ||
	    len <= head || len - head > NAME_MAX_LEN)
		return false;
	*name = (struct slice){b + head, len - head};
	return true;
}

bool
key_box_get(const uint8_t *b, const uint8_t secret[SIGNING_SECRET_LEN],
    const uint8_t from[SIGNING_KEY_LEN], struct key_message *k)
{
	const size_t len = box_length(user_type(b, USER_HEADER_LEN));
	uint8_t box[BOX_OVERHEAD + KEY_MESSAGE_MAX];
	bool ok;

	memcpy(box, b + USER_HEADER_LEN, len);
	ok = box_open(box, len, secret, from) &&
	     key_message_get(box + BOX_OVERHEAD, len - BOX_OVERHEAD, k);
	sodium_memzero(box, sizeof(box));
	return ok;
}
