/*
 * AES-256-GCM from BearSSL, for static programs, which cannot load libcrypto. These
 * implementations of AES and GHASH neither branch on secrets nor index tables by them.
 */
#include <string.h>

#include <bearssl.h>
#include <sodium.h>

#include "wesher/gossip/proto/gcm.h"
#include "wesher/gossip/proto/proto.h"

/* This holds the expanded key, so it lives for one block and is then wiped. */
struct context {
	br_aes_ct_ctr_keys aes;
	br_gcm_context gcm;
};

static void
run(struct context *c, const uint8_t *key, const struct gcm *g, bool encrypts)
{
	br_aes_ct_ctr_init(&c->aes, key, CLUSTER_KEY_LEN);
	br_gcm_init(&c->gcm, &c->aes.vtable, br_ghash_ctmul);
	br_gcm_reset(&c->gcm, g->nonce, CIPHER_NONCE_LEN);
	if (g->adlen != 0)
		br_gcm_aad_inject(&c->gcm, g->ad, g->adlen);
	br_gcm_flip(&c->gcm);
	if (g->len != 0) {
		/* BearSSL works only in place. */
		memmove(g->out, g->in, g->len);
		br_gcm_run(&c->gcm, encrypts, g->out, g->len);
	}
}

int
gcm_fallback_init(const char **why)
{
	(void)why;
	return 0;
}

int
gcm_fallback_encrypt(const uint8_t *key, const struct gcm *g)
{
	struct context c;

	run(&c, key, g, true);
	br_gcm_get_tag(&c.gcm, g->out + g->len);
	sodium_memzero(&c, sizeof(c));
	return 0;
}

int
gcm_fallback_decrypt(const uint8_t *key, const struct gcm *g)
{
	struct context c;
	bool is_authentic;

	run(&c, key, g, false);
	is_authentic = br_gcm_check_tag(&c.gcm, g->in + g->len) == 1;
	sodium_memzero(&c, sizeof(c));
	return is_authentic ? 0 : -1;
}
