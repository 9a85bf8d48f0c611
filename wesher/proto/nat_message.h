#ifndef WESHER_PROTO_NAT_MESSAGE_H
#define WESHER_PROTO_NAT_MESSAGE_H

#include "common/addr.h"
#include "common/check.h"
#include "wesher/proto/user_message.h"

/*
 * The messages for hosts behind NAT: wesher-protocol(7), INSIDE MEMBERS. Each _put
 * returns the length. Each _get returns false if the bytes are no such message.
 */
#define DIAL_BACK_MAX	      (3 + 16)
#define OBSERVED_ENDPOINT_MAX (4 + 16)
#define RELAY_MESSAGE_LEN     (USER_HEADER_LEN + 2 + WG_KEY_LEN)

/* The payload of the ack that answers a dial-back request, and of a dial-back. */
struct dial_back {
	bool behind_nat; /* the sender is, and so does not dial back */
	struct ipaddr observed; /* the source address of the request */
};
size_t dial_back_put(const struct dial_back *d, uint8_t b[DIAL_BACK_MAX]);
bool dial_back_get(const uint8_t *b, size_t len, struct dial_back *d);

/* The payload of an ack: the receiver's WireGuard endpoint, as the sender sees it. */
size_t observed_endpoint_put(
    const struct ipport *endpoint, uint8_t b[OBSERVED_ENDPOINT_MAX]);
bool
observed_endpoint_get(const uint8_t *b, size_t len, struct ipport *endpoint);

/* One end of a tunnel asks a relay for a port, or the relay replies. */
struct relay_message {
	bool is_reply;
	uint16_t port; /* at the relay; 0 in a request and in a refusal */
	uint8_t key[WG_KEY_LEN]; /* the WireGuard key of the other end */
};
size_t
relay_message_put(const struct relay_message *r, uint8_t b[RELAY_MESSAGE_LEN]);
bool relay_message_get(const uint8_t *b, size_t len, struct relay_message *r);

#endif
