/*
 * The bytes of expulsions and invitations, in the gossip process. Any holder of the
 * cluster key can send them, also a host that is not admitted. A name is the last
 * field and ends with the packet.
 */
#include <string.h>

#include <arpa/inet.h>

#include <sodium.h>

#include "wesher/proto/proto_int.h"

#define EXPULSION_NAME_OFFSET (EXPULSION_MAX - NAME_MAX_LEN)
#define REQUEST_NAME_OFFSET   (INVITE_REQUEST_MAX - NAME_MAX_LEN)
#define REQUEST_PROOF_OFFSET  (REQUEST_NAME_OFFSET - INVITED_MAC)

/* Returns the length of the message. */
static size_t
put_name(uint8_t *b, size_t offset, const char *name)
{
	const size_t len = strnlen(name, NAME_MAX_LEN);

	memcpy(b + offset, name, len);
	return offset + len;
}

static bool
get_name(
    const uint8_t *b, size_t len, size_t offset, char name[NAME_MAX_LEN + 1])
{
	if (len <= offset || len - offset > NAME_MAX_LEN)
		return false;
	memcpy(name, b + offset, len - offset);
	name[len - offset] = '\0';
	return check_name(name, len - offset);
}

size_t
expulsion_put(
    const char *name, const struct admission *by, uint8_t b[EXPULSION_MAX])
{
	admission_put(user_header_put(b, USER_EXPULSION), by);
	return put_name(b, EXPULSION_NAME_OFFSET, name);
}

bool
expulsion_get(const uint8_t *b, size_t len, char name[NAME_MAX_LEN + 1],
    struct admission *by)
{
	if (user_type(b, len) != USER_EXPULSION ||
	    !get_name(b, len, EXPULSION_NAME_OFFSET, name))
		return false;
	admission_get(b + USER_HEADER_LEN, by);
	return true;
}

size_t
invite_request_put(
    const struct invite_request *r, uint8_t b[INVITE_REQUEST_MAX])
{
	memcpy(user_header_put(b, USER_INVITE_REQUEST), &r->id, sizeof(r->id));
	memcpy(b + REQUEST_PROOF_OFFSET, r->proof, sizeof(r->proof));
	return put_name(b, REQUEST_NAME_OFFSET, r->name);
}

bool
invite_request_get(const uint8_t *b, size_t len, struct invite_request *r)
{
	if (user_type(b, len) != USER_INVITE_REQUEST ||
	    !get_name(b, len, REQUEST_NAME_OFFSET, r->name))
		return false;
	memcpy(&r->id, b + USER_HEADER_LEN, sizeof(r->id));
	memcpy(r->proof, b + REQUEST_PROOF_OFFSET, sizeof(r->proof));
	return true;
}

size_t
invite_reply_put(const struct admission *a, uint8_t b[INVITE_REPLY_LEN])
{
	admission_put(user_header_put(b, USER_INVITE_REPLY), a);
	return INVITE_REPLY_LEN;
}

bool
invite_reply_get(const uint8_t *b, size_t len, struct admission *a)
{
	if (user_type(b, len) != USER_INVITE_REPLY || len != INVITE_REPLY_LEN)
		return false;
	admission_get(b + USER_HEADER_LEN, a);
	return true;
}

size_t
invitee_request_put(const struct invite_request *r, const char *by,
    uint8_t b[INVITEE_REQUEST_MAX])
{
	const size_t at = put_name(b, USER_HEADER_LEN + 1, by);

	*user_header_put(b, USER_INVITEE_REQUEST) =
	    (uint8_t)(at - USER_HEADER_LEN - 1);
	return at + invite_request_put(r, b + at);
}

bool
invitee_request_get(uint8_t type, const uint8_t *body, size_t len,
    struct invite_request *r, char by[NAME_MAX_LEN + 1])
{
	const size_t by_at = USER_BODY_HEADER_LEN + 1;
	size_t at;

	if (user_stream_type(type, body, len) != USER_INVITEE_REQUEST ||
	    len < by_at)
		return false;
	at = by_at + body[by_at - 1];
	return at <= len && get_name(body, at, by_at, by) &&
	       invite_request_get(body + at, len - at, r);
}

size_t
invitee_reply_put(const struct record *r, uint8_t b[INVITEE_REPLY_MAX])
{
	uint8_t *p = user_header_put(b, USER_INVITEE_REPLY);

	return USER_HEADER_LEN + (r == NULL ? 0 : record_put(r, p));
}

bool
invitee_reply_get(
    uint8_t type, const uint8_t *body, size_t len, struct record *r)
{
	if (user_stream_type(type, body, len) != USER_INVITEE_REPLY)
		return false;
	if (record_get(body + USER_BODY_HEADER_LEN, len - USER_BODY_HEADER_LEN,
		r) == 0)
		r->sig.kind = RECORD_NONE;
	return true;
}

/* Messages with a new cluster key, in the gossip process. */

#define AT_ONCE 0x01

size_t
key_message_put(const struct key_message *k, uint8_t b[KEY_MESSAGE_MAX])
{
	const uint32_t since = htonl(k->since), sum = htonl(k->basis.v1_sum);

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
	memcpy(&k->basis.v1_sum, b + 8, 4);
	k->basis.v1_sum = ntohl(k->basis.v1_sum);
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
