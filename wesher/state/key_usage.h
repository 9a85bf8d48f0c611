#ifndef WESHER_STATE_KEY_USAGE_H
#define WESHER_STATE_KEY_USAGE_H

#include <stdint.h>

/*
 * How many messages the members sealed under the cluster key. AES-GCM with
 * random nonces allows 2^32 for one key. Each member counts its own messages
 * and assumes that every other member sealed as many.
 */
#define KEY_USAGE_MAX (UINT64_C(1) << 32)
/* The count is saved when this host has sealed this many more messages. */
#define KEY_USAGE_UNSAVED_MAX 65536

struct key_usage {
	uint64_t own, all; /* by this host and by all members; both are saved */
	uint64_t counted; /* messages of this run that were added so far */
	uint64_t saved; /* the value of `own` at the last save */
	unsigned warned; /* 1: at half of the maximum, 2: at the maximum */
};

/* Count n more messages that this host sealed. `members` is the number of
 * living members, including this host. */
void key_usage_add(struct key_usage *u, uint64_t n, unsigned members);

#endif
