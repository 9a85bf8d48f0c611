/*
 * The operator's command: cluster keys as text. An error never shows a part of a
 * key, and copies are wiped.
 */
#include <stdio.h>
#include <string.h>

#include <sodium.h>

#include "common/base64.h"
#include "wesher/cli/option_value.h"

static const char letters[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
			      "abcdefghijklmnopqrstuvwxyz0123456789+/";

/*
 * Make strict base64 of what programs and people write: with the letters of
 * URLs, without "=", or with bits in the last letter that belong to no byte.
 * Returns the length.
 */
static size_t
normalize(const char *s, size_t len, char *out, size_t cap)
{
	size_t i, pad;
	const char *last;

	for (pad = 0; pad < 2 && len > 0 && s[len - 1] == '='; pad++)
		len--;
	if (len > cap)
		len = cap; /* far too long in any case */
	for (i = 0; i < len; i++)
		out[i] = s[i] == '-' ? '+' : s[i] == '_' ? '/' : s[i];
	if (len % 4 > 1 && (last = memchr(letters, out[len - 1], 64)) != NULL)
		out[len - 1] =
		    letters[(last - letters) & (len % 4 == 3 ? ~3 : ~15)];
	return len;
}

static int
key_add(const char *part, size_t len, struct conf *c, char *why, size_t whylen)
{
	char text[512];
	uint8_t bin[sizeof(text)];
	ssize_t n;
	uint32_t i;
	int ret = -1;

	len = normalize(part, len, text, sizeof(text));
	n = base64_decode(bin, sizeof(bin), text, len,
	    sodium_base64_VARIANT_ORIGINAL_NO_PADDING);
	if (n == -1) {
		snprintf(why, whylen, "expected %u bytes in base64",
		    CLUSTER_KEY_LEN);
		goto out;
	}
	if (n != CLUSTER_KEY_LEN) {
		snprintf(why, whylen, "expected a key of %u bytes, got %zd",
		    CLUSTER_KEY_LEN, n);
		goto out;
	}
	ret = 0;
	for (i = 0; i < c->nkeys; i++)
		if (sodium_memcmp(c->keys[i], bin, CLUSTER_KEY_LEN) == 0)
			goto out;
	if (c->nkeys == CONF_KEYS) {
		snprintf(why, whylen, "expected at most %u keys", CONF_KEYS);
		ret = -1;
		goto out;
	}
	memcpy(c->keys[c->nkeys++], bin, CLUSTER_KEY_LEN);
out:
	sodium_memzero(text, sizeof(text));
	sodium_memzero(bin, sizeof(bin));
	return ret;
}

int
value_keys(const char *s, struct conf *c, char *why, size_t whylen)
{
	const char *part;
	size_t len;

	sodium_memzero(c->keys, sizeof(c->keys));
	c->nkeys = 0;
	while ((part = value_part(&s, &len)) != NULL)
		if (key_add(part, len, c, why, whylen) == -1)
			return value_keys("", c, why, whylen), -1;
	return 0;
}
