#ifndef WESHER_PROTO_USER_MESSAGE_H
#define WESHER_PROTO_USER_MESSAGE_H

#include "wesher/proto/message.h"

/*
 * wesher's own packets are user messages of memberlist. Each begins with MSG_USER,
 * the letter 'w' and its type.
 */
#define USER_HEADER_LEN 3

enum user_type {
	USER_NONE = 0, /* not a message of wesher */
	USER_RELAY_REQUEST = 'Y',
	USER_RELAY_REPLY = 'y',
	USER_PATH = 'P',
	USER_TCP_REQUEST = 'T', /* these two only on streams */
	USER_TCP_REPLY = 't',
	USER_DIGEST = 'D',
	USER_CLUSTER_KEY = 'K',
	USER_BOXED_KEY = 'k',
	USER_BOXED_LONG_KEY = 'L',
	USER_SUMMARY = 'H',
	USER_EXPULSION = 'X',
	USER_OFFER_REQUEST = 'O',
	USER_OFFER_REPLY = 'o',
	USER_RULES_NOTICE = 'R',
	USER_INVITE_REQUEST = 'I',
	USER_INVITE_REPLY = 'i',
	USER_SYNC_REQUEST = 'S', /* these six only on streams */
	USER_SYNC_REPLY = 's',
	USER_GUEST_REQUEST = 'G',
	USER_GUEST_REPLY = 'g',
	USER_RULES_REQUEST = 'F',
	USER_RULES_REPLY = 'f'
};

/* The type of a decrypted packet. A later release may send types not listed. */
static inline enum user_type
user_type(const uint8_t *b, size_t len)
{
	if (len < USER_HEADER_LEN || b[0] != MSG_USER || b[1] != 'w')
		return USER_NONE;
	return (enum user_type)b[2];
}

/* The same for a message on a stream, whose body lacks the first byte. */
#define USER_BODY_HEADER_LEN (USER_HEADER_LEN - 1)
static inline enum user_type
user_stream_type(uint8_t type, const uint8_t *body, size_t len)
{
	if (type != MSG_USER || len < USER_BODY_HEADER_LEN || body[0] != 'w')
		return USER_NONE;
	return (enum user_type)body[1];
}

/* Write the header. Returns where the body begins. */
static inline uint8_t *
user_header_put(uint8_t *b, enum user_type type)
{
	b[0] = MSG_USER;
	b[1] = 'w';
	b[2] = (uint8_t)type;
	return b + USER_HEADER_LEN;
}

#endif
