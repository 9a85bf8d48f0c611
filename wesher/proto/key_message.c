/*
 * Messages with a new cluster key, in the gossip process. They travel under the
 * old key, which an expelled host still has. That host can neither read nor
 * write a box.
 */
#include <arpa/inet.h>
#include <string.h>

#include <sodium.h>

#include "wesher/proto/key_message.h"

#define AT_ONCE 0x01
#define NONCE	3 /* offsets in a box */
#define SEALED	(NONCE + crypto_box_NONCEBYTES)

size_t
key_message_put(const struct key_message *k, uint8_t b[KEY_MESSAGE_LEN])
{
	const uint32_t since = htonl(k->since), expelled = htonl(k->expelled);

	(void)user_header_put(b, USER_CLUSTER_KEY);
	memcpy(b + 3, &since, 4);
	b[7] = k->at_once ? AT_ONCE : 0;
	memcpy(b + 8, &expelled, 4);
	memcpy(b + 12, k->key, CLUSTER_KEY_LEN);
	return KEY_MESSAGE_LEN;
}

bool
key_message_get(const uint8_t *b, size_t len, struct key_message *k)
{
	if (len != KEY_MESSAGE_LEN || user_type(b, len) != USER_CLUSTER_KEY)
		return false;
	memcpy(&k->since, b + 3, 4);
	k->since = ntohl(k->since);
	k->at_once = b[7] & AT_ONCE;
	memcpy(&k->expelled, b + 8, 4);
	k->expelled = ntohl(k->expelled);
	memcpy(k->key, b + 12, CLUSTER_KEY_LEN);
	return true;
}

/* What has to be wiped after the work on a box. */
struct secrets {
	uint8_t own[crypto_box_SECRETKEYBYTES];
	uint8_t shared[crypto_box_BEFORENMBYTES];
	uint8_t plain[KEY_MESSAGE_LEN];
};

static bool
agree(struct secrets *s, const uint8_t secret[SIGNING_SECRET_LEN],
    const uint8_t other[SIGNING_KEY_LEN])
{
	uint8_t pub[crypto_box_PUBLICKEYBYTES];

	return crypto_sign_ed25519_pk_to_curve25519(pub, other) == 0 &&
	       crypto_sign_ed25519_sk_to_curve25519(s->own, secret) == 0 &&
	       crypto_box_beforenm(s->shared, pub, s->own) == 0;
}

size_t
key_box_put(const struct key_message *k, const char *sender,
    const uint8_t secret[SIGNING_SECRET_LEN], const uint8_t to[SIGNING_KEY_LEN],
    uint8_t b[KEY_BOX_MAX])
{
	const size_t len = strnlen(sender, NAME_MAX_LEN);
	struct secrets s;
	bool ok;

	(void)user_header_put(b, USER_BOXED_KEY);
	randombytes_buf(b + NONCE, crypto_box_NONCEBYTES);
	memcpy(b + KEY_BOX_HEAD, sender, len);
	ok = agree(&s, secret, to) &&
	     crypto_box_easy_afternm(b + SEALED, s.plain,
		 key_message_put(k, s.plain), b + NONCE, s.shared) == 0;
	sodium_memzero(&s, sizeof(s));
	return ok ? KEY_BOX_HEAD + len : 0;
}

bool
key_box_sender(const uint8_t *b, size_t len, struct slice *name)
{
	if (len <= KEY_BOX_HEAD || len > KEY_BOX_MAX ||
	    user_type(b, len) != USER_BOXED_KEY)
		return false;
	*name = (struct slice){b + KEY_BOX_HEAD, len - KEY_BOX_HEAD};
	return true;
}

bool
key_box_get(const uint8_t *b, const uint8_t secret[SIGNING_SECRET_LEN],
    const uint8_t from[SIGNING_KEY_LEN], struct key_message *k)
{
	struct secrets s;
	bool ok = agree(&s, secret, from) &&
		  crypto_box_open_easy_afternm(s.plain, b + SEALED,
		      KEY_BOX_HEAD - SEALED, b + NONCE, s.shared) == 0 &&
		  key_message_get(s.plain, sizeof(s.plain), k);

	sodium_memzero(&s, sizeof(s));
	return ok;
}
