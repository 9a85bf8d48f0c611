#ifndef WESHER_STATE_OLD_KEYS_H
#define WESHER_STATE_OLD_KEYS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/conf.h"
#include "wesher/proto/key_message.h"
#include "wesher/proto/seal.h"

/*
 * The cluster keys that were replaced, as the state file keeps them. Each is
 * accepted for --forget-after, so that members that were away can return. Its
 * id is kept longer, because an options file may still contain the key.
 */
#define OLD_KEYS_MAX \
	(SEAL_KEYS - 2) /* without the key in use and the door key */
#define FORMER_KEYS_MAX 64

struct old_key {
	uint8_t key[CLUSTER_KEY_LEN];
	/* The key is accepted until this time (wall s). 0: it comes from the
	 * options, and does not expire. */
	int64_t until;
};

struct old_keys {
	/* The number of the key in use, which rises with each rotation. 0: the key
	 * does not come from one. */
	uint32_t since;
	int64_t replaced; /* when this host got it (wall s), for display */
	/* The expelled hosts that cannot have it. Without has_basis, the key is from
	 * the options or from an older release. */
	bool has_basis;
	struct key_basis basis;
	unsigned n, nformer;
	struct old_key k[OLD_KEYS_MAX]; /* the newest first */
	/* The seal_key_id() of each replaced key, the newest first. */
	uint32_t former[FORMER_KEYS_MAX];
};

struct state;
/* Switch to the key with the number `since`. The previous key is
 * accepted until `until`. */
void old_keys_replace(struct state *s, const uint8_t key[CLUSTER_KEY_LEN],
    uint32_t since, int64_t until);
/* Drop the keys that have expired, and let none last longer than `most` seconds from
 * now. Returns true if any were dropped. */
bool old_keys_expire(struct state *s, int64_t wall, int64_t most);

/*
 * Apply the n keys of the options at a start; they replace the saved keys.
 * Returns false and changes nothing if the members have already replaced the
 * first of them.
 */
bool old_keys_apply_options(
    struct state *s, const uint8_t (*keys)[CLUSTER_KEY_LEN], unsigned n);

/* Has this host used the key, now or before? */
bool old_keys_know(const struct state *s, const uint8_t key[CLUSTER_KEY_LEN]);

/* Copy all keys that this host accepts, the one in use first and the door key last.
 * Returns their number. */
unsigned
old_keys_all(const struct state *s, uint8_t all[SEAL_KEYS][CLUSTER_KEY_LEN]);

#endif
