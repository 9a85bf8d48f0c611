#ifndef WESHER_PROTO_BOX_H
#define WESHER_PROTO_BOX_H

#include "wesher/proto/announcement.h"

/*
 * libsodium's crypto_box between the signing keys of two hosts. A box is a nonce, a tag
 * and the text. Both functions work in place, and return false if the other host's key
 * is unusable.
 */
#define BOX_OVERHEAD (24 + 16)

/* The text of len bytes is at box + BOX_OVERHEAD. */
bool
box_close(uint8_t *box, size_t len, const uint8_t secret[SIGNING_SECRET_LEN],
    const uint8_t to[SIGNING_KEY_LEN]);
/* len is that of the whole box. Also returns false if it is not between these keys. */
bool
box_open(uint8_t *box, size_t len, const uint8_t secret[SIGNING_SECRET_LEN],
    const uint8_t from[SIGNING_KEY_LEN]);

#endif
