#ifndef WESHER_PROTO_PATH_MESSAGE_H
#define WESHER_PROTO_PATH_MESSAGE_H

#include "common/addr.h"
#include "common/check.h"
#include "wesher/proto/user_message.h"

/* The message by which two members find a path: wesher-protocol(7), PATHS. */
enum path_kind {
	PATH_ECHO = 1, /* through the tunnel: does it work? */
	PATH_ECHO_REPLY,
	PATH_OBSERVED, /* the sender sees the receiver at this endpoint */
	PATH_OFFER, /* the sender wants to punch, and lists its endpoints */
	PATH_ANSWER,
	PATH_SYNC, /* punch now */
	/* The following are about the tunnel to a third member. */
	PATH_RELAY_REQUEST,
	PATH_RELAY_REPLY,
	PATH_RELAY_NOTICE, /* the third member has got this port */
	PATH_RELAY_PAUSE,
	PATH_RELAY_PAUSED
};

#define PATH_F_FORWARDED  0x01 /* a helper has passed it on */
#define PATH_F_NO_SESSION 0x02 /* the sender's WireGuard has none */
#define PATH_F_OBSERVE	  0x04 /* the sender asks for PATH_OBSERVED */
#define PATH_F_SECOND	  0x08 /* the receiver has just had its turn to punch */
#define PATH_F_RENEW	  0x10 /* the relayed tunnel works, and keeps its port */

#define ENDPOINTS_MAX 8

/* The endpoints at which a host's WireGuard may be reached. */
struct endpoints {
	unsigned n;
	struct endpoint {
		struct ipport at;
		bool observed; /* false: the host has this address */
	} e[ENDPOINTS_MAX];
};

struct path_message {
	enum path_kind kind;
	uint8_t flags;
	/* WireGuard keys. `about` is the third member of the relay kinds. */
	uint8_t from[WG_KEY_LEN], to[WG_KEY_LEN], about[WG_KEY_LEN];
	uint32_t nonce, stamp; /* a reply repeats both */
	/* The tag of an echo, the port at a relay, or the ms of a pause. */
	uint16_t number;
	struct endpoints endpoints;
};

#define PATH_MESSAGE_MAX \
	(USER_HEADER_LEN + 13 + 3 * WG_KEY_LEN + ENDPOINTS_MAX * 19)

/* Returns the length. */
size_t
path_message_put(const struct path_message *m, uint8_t b[PATH_MESSAGE_MAX]);
/* Returns false if the bytes are no such message. */
bool path_message_get(const uint8_t *b, size_t len, struct path_message *m);

#endif
