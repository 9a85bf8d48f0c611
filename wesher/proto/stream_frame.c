/*
 * The frame around a message on a TCP stream, in the gossip process. A received
 * length is a stranger's claim: it allocates nothing.
 */
#include <endian.h>

#include <stdlib.h>
#include <string.h>

#include "wesher/proto/proto_int.h"

uint32_t
frame_length(const uint8_t head[FRAME_HEAD])
{
	uint32_t n;

	memcpy(&n, head + 1, sizeof(n));
	return be32toh(n);
}

/* Frame and seal len bytes in place. 0, or -1. */
static int
close_frame(struct cipher *s, uint8_t *out, size_t len)
{
	uint32_t total = (uint32_t)(len + CIPHER_OVERHEAD), be = htobe32(total);

	out[0] = MSG_ENCRYPT;
	memcpy(out + 1, &be, sizeof(be));
	return cipher_encrypt_in_place(
		   s, out + FRAME_HEAD, len, out, FRAME_HEAD) == -1
		   ? -1
		   : 0;
}

uint8_t *
frame_encrypt(struct cipher *s, struct lzw_encoder *e, const uint8_t *msg,
    size_t len, size_t *n)
{
	size_t around = FRAME_HEAD + CIPHER_OVERHEAD;
	uint8_t *out = malloc(around + len), *small, *text;
	ssize_t packed = -1;

	if (out == NULL)
		return NULL;
	text = out + FRAME_HEAD + CIPHER_TEXT_OFFSET;
	if (len >= FRAME_COMPRESS)
		packed = msg_put_compress(e, text, len, msg, len);
	if (packed > 0)
		len = (size_t)packed;
	else
		memcpy(text, msg, len);
	if (close_frame(s, out, len) == -1) {
		free(out);
		return NULL;
	}
	*n = around + len;
	small = packed > 0 ? realloc(out, *n) : NULL;
	return small != NULL ? small : out;
}
