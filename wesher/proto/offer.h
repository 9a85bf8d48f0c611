#ifndef WESHER_PROTO_OFFER_H
#define WESHER_PROTO_OFFER_H

#include "common/check.h"
#include "common/ranges.h"
#include "wesher/proto/user_message.h"

/*
 * The prefixes and devices that one member routes: wesher-protocol(7), OFFERS. Its
 * metadata have only the digest. Other members fetch the bytes in parts.
 */
#define OFFER_DIGEST_LEN    12
#define GATEWAY_DEVICES_MAX 250
#define OFFER_BYTES_MAX	    49152
#define OFFER_PART_MAX	    1000 /* it passes a tunnel with the least MTU */

/* A WireGuard peer without wesher. */
struct offered_device {
	char name[RANGE_NAME_MAX + 1];
	uint8_t attempt; /* from which its overlay address is derived */
	uint8_t key[WG_KEY_LEN];
};

struct offer {
	struct ipnet *nets; /* malloc'ed; 0.0.0.0/0: it is an exit node */
	size_t nnets;
	struct offered_device *devices; /* likewise */
	size_t ndevices;
};

/* These write one item, and return where the next one begins. */
uint8_t *offer_put_net(uint8_t *b, const struct ipnet *net);
uint8_t *offer_put_device(uint8_t *b, const struct offered_device *d);
#define OFFER_NET_BYTES_MAX    (2 + 1 + 16)
#define OFFER_DEVICE_BYTES_MAX (2 + 1 + WG_KEY_LEN + RANGE_NAME_MAX)

/* Skips invalid and unknown items. Returns false when out of memory. */
bool offer_get(const uint8_t *b, size_t len, struct offer *o);
void offer_free(struct offer *o);
void offer_digest(const uint8_t *b, size_t len, uint8_t out[OFFER_DIGEST_LEN]);
/* Can a device have this name? */
bool device_name_is_valid(const char *name, size_t len);

/* A request names digest and offset. A reply also has the total, and the bytes there. */
struct offer_message {
	enum user_type type;
	uint8_t digest[OFFER_DIGEST_LEN];
	uint16_t offset, total;
	struct slice part;
};
/* A request with this offset only tests the tunnel. */
#define OFFER_PROBE	  UINT16_MAX
#define OFFER_HEAD_LEN	  (USER_HEADER_LEN + OFFER_DIGEST_LEN + 4)
#define OFFER_MESSAGE_MAX (OFFER_HEAD_LEN + OFFER_PART_MAX)

/* Returns the length. */
size_t
offer_message_put(const struct offer_message *m, uint8_t b[OFFER_MESSAGE_MAX]);
/* m->part points into b. */
bool offer_message_get(const uint8_t *b, size_t len, struct offer_message *m);

#endif
