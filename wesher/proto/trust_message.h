#ifndef WESHER_PROTO_TRUST_MESSAGE_H
#define WESHER_PROTO_TRUST_MESSAGE_H

#include "common/check.h"
#include "common/conf.h"
#include "wesher/proto/admission_bytes.h"
#include "wesher/proto/record_bytes.h"
#include "wesher/proto/user_message.h"

/*
 * The messages of expulsions and invitations: wesher-protocol(7), ADMISSION. Each
 * _put returns the length. Each _get returns false if the bytes are no such message
 * or have an invalid name. It checks no signature.
 */
#define EXPULSION_MAX (USER_HEADER_LEN + ADMISSION_BYTES + NAME_MAX_LEN)
#define INVITE_REQUEST_MAX \
	(USER_HEADER_LEN + sizeof(struct identity) + INVITED_MAC + NAME_MAX_LEN)
#define INVITE_REPLY_LEN (USER_HEADER_LEN + ADMISSION_BYTES)

/* by: the administrator's signature of the expelled name. */
size_t expulsion_put(
    const char *name, const struct admission *by, uint8_t b[EXPULSION_MAX]);
bool expulsion_get(const uint8_t *b, size_t len, char name[NAME_MAX_LEN + 1],
    struct admission *by);

/* An invited host asks the inviting member for its admission. */
struct invite_request {
	char name[NAME_MAX_LEN + 1];
	struct identity id;
	uint8_t proof[INVITED_MAC]; /* that the host has the invitation */
};
size_t invite_request_put(
    const struct invite_request *r, uint8_t b[INVITE_REQUEST_MAX]);
bool invite_request_get(const uint8_t *b, size_t len, struct invite_request *r);

/* The reply has the admission. */
size_t invite_reply_put(const struct admission *a, uint8_t b[INVITE_REPLY_LEN]);
bool invite_reply_get(const uint8_t *b, size_t len, struct admission *a);

/* The same on a stream, to any member. That member passes the request on to `by`. */
#define GUEST_REQUEST_MAX \
	(USER_HEADER_LEN + 1 + NAME_MAX_LEN + INVITE_REQUEST_MAX)
size_t guest_request_put(const struct invite_request *r, const char *by,
    uint8_t b[GUEST_REQUEST_MAX]);
bool guest_request_get(uint8_t type, const uint8_t *body, size_t len,
    struct invite_request *r, char by[NAME_MAX_LEN + 1]);

/* The reply has the admission. Without one, r is NULL or gets RECORD_NONE. */
#define GUEST_REPLY_MAX (USER_HEADER_LEN + RECORD_BYTES_MAX)
size_t guest_reply_put(const struct record *r, uint8_t b[GUEST_REPLY_MAX]);
bool guest_reply_get(
    uint8_t type, const uint8_t *body, size_t len, struct record *r);

#endif
