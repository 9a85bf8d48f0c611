#ifndef WESHER_PROTO_TCP_MESSAGE_H
#define WESHER_PROTO_TCP_MESSAGE_H

#include "common/check.h"
#include "wesher/proto/user_message.h"

/*
 * The two messages that turn a stream into a connection for WireGuard's packets:
 * wesher-protocol(7), TCP. Each _put writes a whole message and returns its length.
 * Each _get takes what msg_stream_unwrap() returned, and is false if that is no
 * such message.
 */
#define TCP_REQUEST_LEN (USER_HEADER_LEN + 2 * WG_KEY_LEN)
#define TCP_REPLY_LEN	(USER_HEADER_LEN + 1)

/* The WireGuard keys of the two ends. */
struct tcp_request {
	uint8_t client[WG_KEY_LEN], relay[WG_KEY_LEN];
};
size_t tcp_request_put(const struct tcp_request *r, uint8_t b[TCP_REQUEST_LEN]);
bool tcp_request_get(
    uint8_t type, const uint8_t *body, size_t len, struct tcp_request *r);

/* A later release may refuse with a different number. */
enum tcp_answer {
	TCP_ACCEPTED,
	TCP_NOT_OFFERED, /* this host is not that relay, or has no carrier */
	TCP_NO_MEMBER, /* the client is no living member */
	TCP_FULL
};
size_t tcp_reply_put(enum tcp_answer answer, uint8_t b[TCP_REPLY_LEN]);
bool
tcp_reply_get(uint8_t type, const uint8_t *body, size_t len, uint8_t *answer);

#endif
