/* Keys and signatures in base64. libsodium 1.0.18 accepts any byte above 127 as
 * a digit, so a garbled key would decode to a different key. */

#include "common/values/values.h"

ssize_t
base64_decode(void *out, size_t cap, const char *text, size_t len, int variant)
{
	size_t n;

	for (n = 0; n < len; n++)
		if (text[n] & 0x80)
			return -1;
	if (sodium_base642bin(out, cap, text, len, NULL, &n, NULL, variant))
		return -1;
	return (ssize_t)n;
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
