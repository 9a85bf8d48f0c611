#ifndef WESHER_PROTO_REPLAY_H
#define WESHER_PROTO_REPLAY_H

#include <stdbool.h>
#include <stdint.h>

#include <sodium.h>

#include "wesher/proto/seal.h"

/* The nonces of the last blocks that opened. */
#define REPLAY_NONCES 4096
#define REPLAY_CHAINS 1024

/* It fills from the front, so a quiet host touches few pages. */
struct replay {
	bool used;
	unsigned at; /* the next to be written */
	uint8_t key[crypto_shorthash_KEYBYTES];
	uint16_t head[REPLAY_CHAINS]; /* index + 1, like next */
	struct {
		uint8_t nonce[SEAL_NONCE_LEN];
		uint16_t next;
	} ring[REPLAY_NONCES];
};

void replay_init(struct replay *r);

/*
 * Was this nonce among the last REPLAY_NONCES? If not, it is added. Call it
 * only for blocks that have opened, so that no other can displace them.
 */
bool replay_seen(struct replay *r, const uint8_t nonce[SEAL_NONCE_LEN]);

#endif
