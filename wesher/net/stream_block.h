#ifndef WESHER_NET_STREAM_BLOCK_H
#define WESHER_NET_STREAM_BLOCK_H

#include <stddef.h>
#include <stdint.h>

struct stream_block {
	uint32_t need; /* block length, 0 = header not seen */
	uint8_t *data; /* the part received, with its header */
	size_t have, room;
};

struct bufferevent;
struct seal;

/*
 * Read what has arrived of it. End of file and errors are left to libevent. 0, or
 * -1 when out of memory.
 */
int stream_block_read(struct stream_block *b, struct bufferevent *bev);
void stream_block_free(struct stream_block *b);

/* Seal a message and queue its block. 0, or -1. */
int stream_block_write(
    struct bufferevent *bev, struct seal *seal, const uint8_t *msg, size_t len);

#endif
