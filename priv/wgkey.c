/*
 * WireGuard keys. The private key is read and written by root before the sandbox
 * is entered, and a file that others can read or write is refused. Public keys
 * come from the network.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <sodium.h>

#include "common/base64.h"
#include "common/fileio.h"
#include "priv/wgkey.h"

void
wgkey_make(uint8_t key[WG_KEY_LEN])
{
	randombytes_buf(key, WG_KEY_LEN);
	key[0] &= 248; /* as `wg genkey` does */
	key[31] = (uint8_t)((key[31] & 127) | 64);
}

void
wgkey_text(const uint8_t key[WG_KEY_LEN], char text[WGKEY_TEXT])
{
	sodium_bin2base64(text, WGKEY_TEXT, key, WG_KEY_LEN, BASE64);
	text[WGKEY_TEXT - 1] = '\n';
}

int
wgkey_parse(const char *text, size_t len, uint8_t key[WG_KEY_LEN])
{
	if (len > 0 && text[len - 1] == '\n')
		len--;
	return base64_decode(key, WG_KEY_LEN, text, len, BASE64) == WG_KEY_LEN
		   ? 0
		   : -1;
}

bool
wgkey_usable(const uint8_t key[WG_KEY_LEN])
{
	static const uint8_t one[WG_KEY_LEN] = {1};
	uint8_t q[WG_KEY_LEN];

	/* Fails for points of small order: the secret would be zero. */
	return !check_is_zero(key, WG_KEY_LEN) &&
	       crypto_scalarmult(q, one, key) == 0;
}

int
keyfile_read(int dir, const char *name, uint8_t key[WG_KEY_LEN])
{
	struct stat st;
	size_t n;
	char *text = file_read(dir, name, WGKEY_TEXT, &n, &st);
	bool ok;

	if (text == NULL)
		return errno == EFBIG ? -EINVAL : -errno;
	ok = st.st_uid == geteuid() && !(st.st_mode & 077) &&
	     wgkey_parse(text, n, key) == 0;
	sodium_memzero(text, n);
	free(text);
	return ok ? 0 : -EINVAL;
}

int
keyfile_write(int dir, const char *name, const uint8_t key[WG_KEY_LEN])
{
	char tmp[64], text[WGKEY_TEXT];
	int r;

	snprintf(tmp, sizeof(tmp), "%s~", name);
	wgkey_text(key, text);
	r = file_replace(dir, name, tmp, text, sizeof(text));
	sodium_memzero(text, sizeof(text));
	return r;
}
