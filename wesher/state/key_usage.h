#ifndef WESHER_STATE_KEY_USAGE_H
#define WESHER_STATE_KEY_USAGE_H

#include <stdint.h>

/*
 * How many messages the members sealed under the cluster key. AES-GCM with
 * random nonces allows 2^32 for one key. Each member counts its own messages and
 * assumes that every other member sealed as many.
 */
#define KEY_USAGE_MAX  (UINT64_C(1) << 32)
#define KEY_USAGE_SAVE 65536 /* own messages after which the count is saved */

struct key_usage {
	uint64_t own, all; /* saved and read again */
	uint64_t counted; /* of this run's messages */
	uint64_t saved; /* own, when it was last saved */
	unsigned warned; /* 1: at half of the maximum, 2: at the maximum */
};

/* This host sealed n more while so many members were alive, itself included. */
void key_usage_add(struct key_usage *u, uint64_t n, unsigned members);

#endif
