/*
 * The blocks of a TCP stream, in the gossip process. The length of a received one is
 * a stranger's claim, so memory grows only with the bytes that came.
 */
#include <stdlib.h>
#include <unistd.h>

#include <event2/buffer.h>
#include <event2/bufferevent.h>

#include "wesher/net/net_int.h"

#define READ_PIECE 4096 /* libevent's */
#define READ_MOST  65536
#define READ_TURNS 16 /* before other streams have their turn */

void
stream_block_free(struct stream_block *b)
{
	free(b->data);
	b->data = NULL;
	b->have = b->room = 0;
}

/* Make room for the next piece of a block, an eighth of what is there. */
static int
grow(struct stream_block *b)
{
	size_t total = FRAME_HEAD + (size_t)b->need, piece = b->have / 8;
	uint8_t *p;

	if (b->have < b->room)
		return 0;
	if (piece < READ_PIECE)
		piece = READ_PIECE;
	if (piece > READ_MOST)
		piece = READ_MOST;
	if (piece > total - b->have)
		piece = total - b->have;
	if ((p = realloc(b->data, b->have + piece)) == NULL)
		return -1;
	b->data = p;
	b->room = b->have + piece;
	return 0;
}

/* libevent would read 4 KiB at a time, and copy a large block at the end. */
int
stream_block_read(struct stream_block *b, struct bufferevent *bev)
{
	struct evbuffer *in = bufferevent_get_input(bev);
	size_t total = FRAME_HEAD + (size_t)b->need, want;
	evutil_socket_t fd = bufferevent_getfd(bev);
	unsigned turns;
	ssize_t n = 1;

	for (turns = 0; b->have < total && n > 0 && turns < READ_TURNS;
	     turns++) {
		if (grow(b) == -1)
			return -1;
		want = b->room - b->have;
		if (evbuffer_get_length(in) > 0)
			n = evbuffer_remove(in, b->data + b->have, want);
		else
			n = read(fd, b->data + b->have, want);
		if (n > 0)
			b->have += (size_t)n;
	}
	return 0;
}

static void
sent_free(const void *p, size_t len, void *block)
{
	(void)p;
	(void)len;
	free(block);
}

int
stream_block_write(struct bufferevent *bev, struct cipher *cipher,
    const uint8_t *msg, size_t len)
{
	static struct lzw_encoder lzw;
	struct evbuffer *out = bufferevent_get_output(bev);
	size_t n;
	uint8_t *block = frame_encrypt(cipher, &lzw, msg, len, &n);

	if (block == NULL)
		return -1;
	if (evbuffer_add_reference(out, block, n, sent_free, block) == 0)
		return 0;
	free(block);
	return -1;
}
