/*
 * What udp.c and tcp.c share: the gossip process in any state, and a sender without the
 * cluster key. libsodium and OpenSSL are stubs that check their buffers and fail to decrypt.
 */
#include "regress/proofs/proof.h"

#include "common/values/addr.c"
#include "common/values/ipport.c"
#include "common/values/member_check.c"
#include "wesher/gossip/net/local_addr.c"
#include "wesher/gossip/net/pktinfo.c"
#include "wesher/gossip/net/udp.c"
#include "wesher/gossip/proto/cipher.c"
#include "wesher/gossip/proto/gcm_libcrypto.c"

#define AES_KEY_BYTES	32
#define GCM_NONCE_BYTES 12
#define GCM_TAG_BYTES	16
#define CMSGS		3
#define CMSG_BYTES	40

int
crypto_aead_aes256gcm_decrypt_afternm(uint8_t *plain,
    unsigned long long *plain_len, uint8_t *unused, const uint8_t *in,
    unsigned long long len, const uint8_t *ad, unsigned long long ad_len,
    const uint8_t *nonce, const crypto_aead_aes256gcm_state *key)
{
	MARK("libsodium");
	must(len >= GCM_TAG_BYTES);
	must_be_readable(in, len);
	must_be_readable(ad, ad_len);
	must_be_readable(nonce, GCM_NONCE_BYTES);
	must_be_readable(key, sizeof(*key));
	must_be_writable(plain, len - GCM_TAG_BYTES);
	return -1;
}

int
crypto_shorthash(uint8_t *hash, const uint8_t *in, unsigned long long len,
    const uint8_t *key)
{
	must_be_readable(in, len);
	must_be_readable(key, crypto_shorthash_KEYBYTES);
	fill(hash, crypto_shorthash_BYTES);
	return 0;
}

void
sodium_memzero(void *const p, const size_t len)
{
	must_be_writable(p, len);
}

static char evp_object;

static void *
evp_new(void)
{
	return EITHER() ? &evp_object : NULL;
}

static void
evp_free(void *ctx)
{
	must_be_readable(ctx, 1);
}

static const void *
evp_cipher(void)
{
	return &evp_object;
}

static int
evp_ctrl(void *ctx, int op, int len, void *tag)
{
	fill(tag, len);
	return EITHER();
}

static int
evp_begin(void *ctx, const void *type, void *engine, const uint8_t *key,
    const uint8_t *nonce, int encrypts)
{
	must_be_readable(key, AES_KEY_BYTES);
	must_be_readable(nonce, GCM_NONCE_BYTES);
	return EITHER();
}

static int
evp_update(void *ctx, uint8_t *out, int *out_len, const uint8_t *in, int len)
{
	must_be_readable(in, len);
	if (out != NULL)
		must_be_writable(out, len);
	*out_len = len;
	return EITHER();
}

static int
evp_final(void *ctx, uint8_t *out, int *out_len)
{
	MARK("openssl");
	must_be_writable(out, GCM_TAG_BYTES);
	return 0;
}

/* The clock counts microseconds since the boot, so this is over a thousand years. */
int64_t
clock_now(void)
{
	return 1 + (int64_t)UP_TO(1ULL << 55);
}

void
event_sayf(struct event_news *ev, const char *fmt, ...)
{
	must_be_readable(ev, sizeof(*ev));
}

void
log_debug(const char *fmt, ...)
{
}

char *
strerror(int error)
{
	return "error";
}

const char *
msg_error_str(int error)
{
	return "error";
}

const char *
inet_ntop(int af, const void *addr, char *s, socklen_t size)
{
	must_be_readable(addr, af == AF_INET ? 4 : 16);
	(void)fill_string(s, size);
	return EITHER() ? s : NULL;
}

/* The kernel writes up to three control messages of any type, with 17 to 24 bytes of data. */
static size_t
put_cmsgs(char *control)
{
	struct cmsghdr *c;
	size_t i;

	fill(control, PKTINFO_CMSG_MAX);
	/*@ loop unroll CMSGS; */
	for (i = 0; i < CMSGS; i++) {
		c = (struct cmsghdr *)(control + i * CMSG_BYTES);
		c->cmsg_len = CMSG_LEN(17 + UP_TO(7));
	}
	return UP_TO(CMSGS) * CMSG_BYTES;
}

static struct cipher *
any_cipher(void)
{
	static union cipher_key keys[CIPHER_KEYS_MAX];
	static struct cipher c;

	ANY(keys);
	ANY(c);
	c.keys = keys;
	c.nkeys = 1 + UP_TO(CIPHER_KEYS_MAX - 1);
	c.backend = EITHER();
	evp.ctx_new = evp_new;
	evp.ctx_free = evp_free;
	evp.ctx_ctrl = evp_ctrl;
	evp.cipher = evp_cipher;
	evp.begin = evp_begin;
	evp.update = evp_update;
	evp.final = evp_final;
	return &c;
}

/* Choose any counters, any filter of local addresses, and any earlier refusals. */
static void
choose_net_state(void)
{
	ANY(net.count);
	ANY(net.filter);
	net.filter.ready = EITHER();
	net.filter.bound = EITHER();
	net.filter.all = EITHER();
	net.filter.tunnels = EITHER();
	net.filter.n = UP_TO(LOCAL_FILTER_MAX);
	/*@ loop unroll 0; */
	while (EITHER())
		net.refused[UP_TO(REFUSAL_LOG_SLOTS - 1)] = (struct refused){
		    clock_now(), UP_TO(SIZE_MAX)};
}
