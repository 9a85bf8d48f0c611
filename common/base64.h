#ifndef COMMON_BASE64_H
#define COMMON_BASE64_H

#include <sys/types.h>

#include <sodium.h>

/* The usual variant of libsodium, and the room for n bytes in it with a NUL. */
#define BASE64	       sodium_base64_VARIANT_ORIGINAL
#define BASE64_SIZE(n) sodium_base64_ENCODED_LEN(n, BASE64)

/* Decode all of a text into at most cap bytes. Returns their number, or -1. */
ssize_t
base64_decode(void *out, size_t cap, const char *text, size_t len, int variant);
/* Decode exactly n bytes at the start of a string. Returns the rest, or NULL. */
const char *base64_take(void *out, size_t n, const char *text);

#endif
