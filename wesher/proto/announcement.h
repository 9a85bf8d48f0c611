#ifndef WESHER_PROTO_ANNOUNCEMENT_H
#define WESHER_PROTO_ANNOUNCEMENT_H

#include "wesher/proto/node_meta.h"

/*
 * An admitted member signs its address and its metadata: wesher-protocol(7),
 * Announcements.
 */
#define SIGNING_SECRET_LEN 64

/* Fill in serial and signature. False: the metadata have no item for them. */
bool announcement_sign(const uint8_t secret[SIGNING_SECRET_LEN],
    uint32_t serial, const struct ipport *at, uint8_t *meta, size_t len);
/* Has the signing key in the metadata signed them, with this address? */
bool
announcement_valid(const struct ipport *at, const uint8_t *meta, size_t len);

#endif
