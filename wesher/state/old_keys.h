#ifndef WESHER_STATE_OLD_KEYS_H
#define WESHER_STATE_OLD_KEYS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/conf.h"
#include "wesher/proto/seal.h"

/*
 * The cluster keys that were replaced, as the state file keeps them. Each is
 * accepted for --forget-after, so that members that were away can return. Its
 * id is kept longer, because an options file may still contain the key.
 */
#define OLD_KEYS_MAX	(SEAL_KEYS - 1)
#define FORMER_KEYS_MAX 64

struct old_key {
	uint8_t key[CLUSTER_KEY_LEN];
	/* The key is accepted until this time (wall s). 0: it comes from the
	 * options, and does not expire. */
	int64_t until;
};

struct old_keys {
	/* When a member made the key in use (wall s). 0: the key does not come
	 * from a rotation. */
	uint32_t since;
	unsigned n, nformer;
	struct old_key k[OLD_KEYS_MAX]; /* the newest first */
	/* The seal_key_id() of each replaced key, the newest first. */
	uint32_t former[FORMER_KEYS_MAX];
};

struct state;
/* Switch to the key that a member made at the time `since`. The previous key is
 * accepted until `until`. */
void old_keys_replace(struct state *s, const uint8_t key[CLUSTER_KEY_LEN],
    uint32_t since, int64_t until);
/* Drop the keys that have expired. Returns true if there were any. */
bool old_keys_expire(struct state *s, int64_t wall);

/*
 * Apply the n keys of the options at a start; they replace the saved keys.
 * Returns false and changes nothing if the members have already replaced the
 * first of them.
 */
bool old_keys_apply_options(
    struct state *s, const uint8_t (*keys)[CLUSTER_KEY_LEN], unsigned n);

/* Copy all keys that this host accepts, the one in use first. Returns their
 * number. */
unsigned
old_keys_all(const struct state *s, uint8_t all[SEAL_KEYS][CLUSTER_KEY_LEN]);

#endif
