/*
 * The bytes of expulsions and invitations, in the gossip process. Any holder of the
 * cluster key can send them, also a host that is not admitted. A name is the last
 * field and ends with the packet.
 */
#include <string.h>

#include "wesher/proto/trust_message.h"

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
guest_request_put(const struct invite_request *r, const char *by,
    uint8_t b[GUEST_REQUEST_MAX])
{
	const size_t at = put_name(b, USER_HEADER_LEN + 1, by);

	*user_header_put(b, USER_GUEST_REQUEST) =
	    (uint8_t)(at - USER_HEADER_LEN - 1);
	return at + invite_request_put(r, b + at);
}

bool
guest_request_get(uint8_t type, const uint8_t *body, size_t len,
    struct invite_request *r, char by[NAME_MAX_LEN + 1])
{
	const size_t by_at = USER_BODY_HEADER_LEN + 1;
	size_t at;

	if (user_stream_type(type, body, len) != USER_GUEST_REQUEST ||
	    len < by_at)
		return false;
	at = by_at + body[by_at - 1];
	return at <= len && get_name(body, at, by_at, by) &&
	       invite_request_get(body + at, len - at, r);
}

size_t
guest_reply_put(const struct record *r, uint8_t b[GUEST_REPLY_MAX])
{
	uint8_t *p = user_header_put(b, USER_GUEST_REPLY);

	return USER_HEADER_LEN + (r == NULL ? 0 : record_put(r, p));
}

bool
guest_reply_get(uint8_t type, const uint8_t *body, size_t len, struct record *r)
{
	if (user_stream_type(type, body, len) != USER_GUEST_REPLY)
		return false;
	if (record_get(body + USER_BODY_HEADER_LEN, len - USER_BODY_HEADER_LEN,
		r) == 0)
		r->sig.kind = RECORD_NONE;
	return true;
}
