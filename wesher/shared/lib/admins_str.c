/* The administrators' public keys as text. */
#include "wesher/shared/lib/lib.h"

const char *
key_str(const uint8_t key[WG_KEY_LEN], char text[KEY_STRLEN])
{
	return sodium_bin2base64(text, KEY_STRLEN, key, WG_KEY_LEN, BASE64);
}

const char *
admins_str(const struct admins *a, char text[ADMINS_TEXT])
{
	uint32_t i;

	text[0] = '\0';
	for (i = 0; i < a->n; i++) {
		key_str(a->key[i], text + i * 45);
		if (i + 1 < a->n)
			text[i * 45 + 44] = ',';
	}
	return text;
}
