/* The administrator of a simulated mesh, with real signatures. */
#include <string.h>

#include "common/base64.h"
#include "regress/sim/host_int.h"

#define REMEMBERED 65536

/* Replaces libsodium's name for this function: all hosts verify the same
 * signatures, so the valid ones are remembered. */
int
crypto_sign_verify_detached(const uint8_t *sig, const uint8_t *text,
    unsigned long long len, const uint8_t *key)
{
	static uint8_t valid[REMEMBERED][16];
	uint8_t *slot = valid[sig[0] << 8 | sig[1]], hash[16];
	crypto_generichash_state s;

	crypto_generichash_init(&s, sig, crypto_sign_BYTES, sizeof(hash));
	crypto_generichash_update(&s, key, crypto_sign_PUBLICKEYBYTES);
	crypto_generichash_update(&s, text, len);
	crypto_generichash_final(&s, hash, sizeof(hash));
	if (memcmp(slot, hash, sizeof(hash)) != 0 &&
	    crypto_sign_ed25519_verify_detached(sig, text, len, key) != 0)
		return -1;
	memcpy(slot, hash, sizeof(hash));
	return 0;
}

static struct admission
sign(struct node *n, const struct identity *id)
{
	static const uint8_t seed[crypto_sign_SEEDBYTES] = {1};
	uint8_t secret[crypto_sign_SECRETKEYBYTES], text[ADMISSION_TEXT];
	struct admission a = {.time = (uint32_t)host_wall(n)};

	crypto_sign_seed_keypair(n->host->conf.admins.key[0], secret, seed);
	crypto_sign_detached(a.sig, NULL, text,
	    admission_text(text, a.time, id, n->name, strlen(n->name)), secret);
	return a;
}

/* Its WireGuard key is the seed of its signing key. */
static struct identity
identity_of(const struct node *n)
{
	uint8_t secret[crypto_sign_SECRETKEYBYTES];
	struct identity id;

	memcpy(id.wireguard, n->host->pubkey, WG_KEY_LEN);
	crypto_sign_seed_keypair(id.signing, secret, n->host->pubkey);
	return id;
}

void
admin_enrol(struct node *n, struct policy *pol)
{
	const struct identity id = identity_of(n);
	struct state st = {.admission = sign(n, &id)};
	struct host *h = n->host;

	h->conf.admission = ADMISSION_REQUIRE;
	h->conf.admins.n = 1;
	pol->admins = h->conf.admins;
	memcpy(st.signing_seed, h->pubkey, sizeof(st.signing_seed));
	h->text = state_format(&st, &h->textlen);
	sim_assert(h->text != NULL);
}

static const char *
signed_text(struct node *n, const struct identity *id)
{
	const struct admission a = sign(n, id);
	char sig[BASE64_SIZE(ADMIN_SIG_LEN)];

	return sim_fmt("%u %s", a.time,
	    sodium_bin2base64(sig, sizeof(sig), a.sig, sizeof(a.sig), BASE64));
}

void
host_expel(struct cluster *c, unsigned by, unsigned i)
{
	struct node *n = cluster_node(c, by), *out = cluster_node(c, i);
	const char *line = sim_fmt(
	    "%s %s", signed_text(out, &identity_none), out->name);
	char words[256];

	host_current = n;
	sim_assert(
	    mesh_expel(n->host->mesh, host_now(n), line, words, sizeof(words)));
	sim_rearm(n);
}

void
host_admit(struct cluster *c, unsigned i)
{
	struct node *n = cluster_node(c, i);
	const struct identity id = identity_of(n);
	char words[256], id64[BASE64_SIZE(sizeof(id))];

	sodium_bin2base64(
	    id64, sizeof(id64), (const uint8_t *)&id, sizeof(id), BASE64);
	host_current = n;
	sim_assert(mesh_admitted(n->host->mesh, host_now(n),
	    sim_fmt("%s %s", id64, signed_text(n, &id)), words, sizeof(words)));
	sim_rearm(n);
}
