#ifndef WESHER_PROTO_SEAL_H
#define WESHER_PROTO_SEAL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "common/conf.h"

/*
 * AES-256-GCM with the cluster keys. A block is [1][nonce 12][ciphertext][tag
 * 16]. Call seal_init before the sandbox, since it may open libcrypto with
 * dlopen.
 */
#define SEAL_VERSION	  1
#define SEAL_OVERHEAD	  (1 + 12 + 16)
#define SEAL_NONCE_OFFSET 1 /* of the 12 bytes, in a block */
#define SEAL_NONCE_LEN	  12
#define SEAL_TEXT_OFFSET  (SEAL_NONCE_OFFSET + SEAL_NONCE_LEN)

struct seal;

enum seal_backend { SEAL_SODIUM, SEAL_LIBCRYPTO };

/*
 * Choose and test the back-end. Returns 0, or -1 and a static sentence in *why
 * that says what is missing and what to install.
 */
int seal_init(bool force_libcrypto, const char **why);
enum seal_backend seal_backend(void);

#define SEAL_KEYS 9

/* 1 to SEAL_KEYS keys, each of which can open. NULL when out of memory. */
struct seal *seal_new(const uint8_t keys[][CLUSTER_KEY_LEN], unsigned nkeys);
void seal_free(struct seal *s); /* wipes */
/* Replace all keys. */
void seal_set_keys(
    struct seal *s, const uint8_t keys[][CLUSTER_KEY_LEN], unsigned nkeys);

/* The name of a key among others, which does not give it away; never 0. */
uint32_t seal_key_id(const uint8_t key[CLUSTER_KEY_LEN]);
/* Seal with this key from now on; if there is none of that name, with the
 * first. */
void seal_with(struct seal *s, uint32_t id);
/* The key that opened the last block. */
uint32_t seal_opened_by(const struct seal *s);

/*
 * Seal len bytes of plain with additional data ad (may be NULL) into out, which
 * has room for len + SEAL_OVERHEAD bytes and does not overlap plain. Returns
 * the length of the block, or -1.
 */
ssize_t seal_close(struct seal *s, const void *plain, size_t len,
    const void *ad, size_t adlen, uint8_t *out, size_t cap);

/*
 * Seal len bytes in place: they are at block + SEAL_TEXT_OFFSET, and block has
 * len + SEAL_OVERHEAD bytes. Returns its length, or -1.
 */
ssize_t seal_close_here(
    struct seal *s, uint8_t *block, size_t len, const void *ad, size_t adlen);

/*
 * Open a block into out, which has room for len - SEAL_OVERHEAD bytes and does
 * not overlap (but see seal_opens_here). Returns the length of the text, or -1;
 * out must not be used then.
 */
ssize_t seal_open(struct seal *s, const void *block, size_t len, const void *ad,
    size_t adlen, uint8_t *out, size_t cap);

/* May out be block + SEAL_TEXT_OFFSET? Only with a single key. */
bool seal_opens_here(const struct seal *s);

/*
 * Open a block in place; *plain is where the text begins. After -1 the block
 * must not be used.
 */
ssize_t seal_open_here(struct seal *s, void *block, size_t len, const void *ad,
    size_t adlen, uint8_t **plain);

/* How many blocks were sealed. */
uint64_t seal_count(const struct seal *s);

#endif
