#ifndef WESHER_STATE_OLD_KEYS_H
#define WESHER_STATE_OLD_KEYS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/conf.h"
#include "wesher/proto/seal.h"

/*
 * The cluster keys that were replaced, in the state file. Each is accepted for
 * --forget-after, so that members that were away can return. Its name is kept
 * longer: an options file may still have the key.
 */
#define OLD_KEYS    (SEAL_KEYS - 1)
#define FORMER_KEYS 64

struct old_key {
	uint8_t key[CLUSTER_KEY_LEN];
	int64_t until; /* wall s; 0: the options name it, too */
};

struct old_keys {
	uint32_t since; /* wall s: the key in use was made; 0: by hand */
	unsigned n, nformer;
	struct old_key k[OLD_KEYS]; /* the newest first */
	uint32_t former[FORMER_KEYS]; /* by seal_key_id(), the newest first */
};

struct state;
/* Use another key, which members made at that time. The present one is accepted
 * until then. */
void old_keys_replace(struct state *s, const uint8_t key[CLUSTER_KEY_LEN],
    uint32_t since, int64_t until);
/* Drop what is over; true if there was any. */
bool old_keys_expire(struct state *s, int64_t wall);

/*
 * The options have n keys at a start. Those replace the saved ones, unless the
 * first was replaced by members: then this returns false.
 */
bool old_keys_options(
    struct state *s, const uint8_t (*keys)[CLUSTER_KEY_LEN], unsigned n);

/* All keys that this host accepts, the one in use first. Returns how many. */
unsigned
old_keys_all(const struct state *s, uint8_t all[SEAL_KEYS][CLUSTER_KEY_LEN]);

#endif
