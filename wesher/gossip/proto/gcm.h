/*
 * AES-256-GCM for the CPUs on which libsodium has none. AES_FALLBACK in the Makefile
 * chooses gcm_libcrypto.c or gcm_bearssl.c.
 */
#ifndef WESHER_GOSSIP_PROTO_GCM_H
#define WESHER_GOSSIP_PROTO_GCM_H

#include <stddef.h>
#include <stdint.h>

#define GCM_TAG_LEN 16

/* A block to encrypt or decrypt, without the version byte. */
struct gcm {
	const uint8_t *in;
	size_t len; /* without the tag */
	const uint8_t *ad;
	size_t adlen;
	const uint8_t *nonce;
	uint8_t *out;
};

/* Call this before the sandbox. Returns 0, or -1 and a static sentence in *why. */
int gcm_fallback_init(const char **why);
/* These return 0 or -1. The tag follows the ciphertext. A failure may leave text in g->out. */
int gcm_fallback_encrypt(const uint8_t *key, const struct gcm *g);
int gcm_fallback_decrypt(const uint8_t *key, const struct gcm *g);

#endif
