/* The WireGuard private key, which goes only to its file and to the interface. */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include <sodium.h>

#include "priv/priv.h"

static uint8_t *secret; /* protected except during use */
static uint8_t own_key[WG_KEY_LEN];
static int key_file = -1;

static void
derive_public_key(uint8_t pub[WG_KEY_LEN])
{
	(void)crypto_scalarmult_base(own_key, secret);
	(void)sodium_mprotect_noaccess(secret);
	memcpy(pub, own_key, WG_KEY_LEN);
	wg_own_key = own_key;
	sodium_stackzero(WG_STACK_WIPED);
}

int
key_load(int fd, uint8_t pub[WG_KEY_LEN])
{
	char text[WGKEY_TEXT_LEN - 1];

	key_file = fd;
	sodium_free(secret);
	/* priv_files_key() has checked the text. */
	if ((secret = sodium_malloc(WG_KEY_LEN)) == NULL ||
	    pread(fd, text, sizeof(text), 0) != sizeof(text) ||
	    sodium_base642bin(secret, WG_KEY_LEN, text, sizeof(text), NULL,
		NULL, NULL, BASE64) != 0)
		return -1;
	sodium_memzero(text, sizeof(text));
	derive_public_key(pub);
	return 0;
}

int
key_set(unsigned ifindex, uint16_t port)
{
	int err;

	if (secret == NULL) /* --remove has no key */
		return OUT_OF_SCOPE;
	(void)sodium_mprotect_readonly(secret);
	err = wg_device_set(ifindex, secret, port);
	(void)sodium_mprotect_noaccess(secret);
	return err;
}

int
key_replace(unsigned ifindex, uint16_t port, uint8_t pub[WG_KEY_LEN])
{
	uint8_t key[WG_KEY_LEN];
	char text[WGKEY_TEXT_LEN];
	int err;

	if (key_file == -1)
		return -EBUSY;
	wgkey_make(key);
	wgkey_text(key, text);
	if ((err = file_patch(key_file, text, sizeof(text), 0)) == 0) {
		(void)sodium_mprotect_readwrite(secret);
		memcpy(secret, key, WG_KEY_LEN);
		derive_public_key(pub);
		/* If this fails, the next repair sets the key. */
		(void)key_set(ifindex, port);
		close(key_file);
		key_file = -1;
	}
	sodium_memzero(key, sizeof(key));
	sodium_memzero(text, sizeof(text));
	sodium_stackzero(WG_STACK_WIPED);
	return err;
}
