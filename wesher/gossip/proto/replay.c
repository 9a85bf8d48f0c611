/*
 * Replay protection for packets and streams, in the gossip process. An attacker
 * on the network can record what a member sent and send it again. The copy
 * decrypts correctly, and only its nonce shows that it is old.
 *
 * Members choose their nonces, so the hash is keyed: no member can make the
 * chains long. A message that is older than the ring of nonces is recognised by
 * its incarnation.
 */
#include "wesher/gossip/proto/proto_int.h"

void
replay_init(struct replay *r)
{
	/*
	 * A new filter is not cleared, because untouched pages take no memory.
	 */
	if (r->used)
		memset(r, 0, sizeof(*r));
	randombytes_buf(r->key, sizeof(r->key));
}

static uint16_t *
chain_head(struct replay *r, const uint8_t *nonce)
{
	uint8_t h[crypto_shorthash_BYTES];

	crypto_shorthash(h, nonce, CIPHER_NONCE_LEN, r->key);
	return &r->head[(h[0] | (unsigned)h[1] << 8) % REPLAY_CHAINS];
}

/* The newest entry has age 1. i is an index + 1. */
static unsigned
entry_age(const struct replay *r, unsigned i)
{
	return (r->at + REPLAY_NONCES - i) % REPLAY_NONCES + 1;
}

/*
 * A chain goes from newer entries to older ones. An overwritten entry breaks that
 * order and ends the chain, so no entry has to be unlinked.
 */
bool
replay_seen(struct replay *r, const uint8_t nonce[CIPHER_NONCE_LEN])
{
	uint16_t *head = chain_head(r, nonce);
	unsigned i, last = 0;

	for (i = *head; i != 0 && entry_age(r, i) > last;
	     i = r->ring[i - 1].next) {
		if (memcmp(r->ring[i - 1].nonce, nonce, CIPHER_NONCE_LEN) == 0)
			return true;
		last = entry_age(r, i);
	}
	r->used = true;
	memcpy(r->ring[r->at].nonce, nonce, CIPHER_NONCE_LEN);
	r->ring[r->at].next = *head;
	*head = (uint16_t)(r->at + 1);
	r->at = (r->at + 1) % REPLAY_NONCES;
	return false;
}
