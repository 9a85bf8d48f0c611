/* The administrators' public keys as text. */
#include "wesher/lib/lib.h"

const char *
admins_str(const struct admins *a, char text[ADMINS_TEXT])
{
	uint32_t i;

	text[0] = '\0';
	for (i = 0; i < a->n; i++) {
		sodium_bin2base64(
		    text + i * 45, 45, a->key[i], ADMIN_KEY_LEN, BASE64);
		if (i + 1 < a->n)
			text[i * 45 + 44] = ',';
	}
	return text;
}
