/* The lines in the answer of a userspace WireGuard, which may be hostile. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "priv/kernel/uapi.h"

/* Decimal digits alone, at most max. */
static bool
number(const char *s, uint64_t max, uint64_t *out)
{
	if (s[0] == '\0' || s[strspn(s, "0123456789")] != '\0')
		return false;
	errno = 0;
	*out = strtoull(s, NULL, 10);
	return errno == 0 && *out <= max;
}

static bool
parse_key(const char *s, uint8_t key[WG_KEY_LEN])
{
	size_t len;

	return strlen(s) == 2 * WG_KEY_LEN &&
	       sodium_hex2bin(
		   key, WG_KEY_LEN, s, 2 * WG_KEY_LEN, NULL, &len, NULL) == 0 &&
	       len == WG_KEY_LEN;
}

/* wesher never sets an endpoint with a zone; leave it unknown. */
static bool
parse_endpoint(const char *s, struct ipport *out)
{
	memset(out, 0, sizeof(*out));
	return strchr(s, '%') != NULL || ipport_parse(s, out) == 0;
}

static int
parse_allowed(char *value, struct wg_dump *s)
{
	struct ipnet net;
	uint64_t bits;

	if (ipaddr_parse(strsep(&value, "/"), &net.ip) == -1 || value == NULL ||
	    !number(value, 128, &bits))
		return -EPROTO;
	net.bits = (uint8_t)bits;
	return wg_dump_allowed(s, &net) ? 0 : -ENOMEM;
}

/* Read a line about a peer. Unknown keys are ignored. */
static bool
peer_line(struct wg_peer *p, const char *key, char *value)
{
	uint8_t psk[WG_KEY_LEN];
	uint64_t n = 0;

	if (strcmp(key, "preshared_key") == 0 && parse_key(value, psk)) {
		wg_dump_psk(p, psk);
		sodium_memzero(psk, sizeof(psk));
	}
	if (strcmp(key, "endpoint") == 0)
		return parse_endpoint(value, &p->endpoint);
	if (strcmp(key, "rx_bytes") == 0)
		return number(value, UINT64_MAX, &p->rx);
	if (strcmp(key, "tx_bytes") == 0)
		return number(value, UINT64_MAX, &p->tx);
	if (strcmp(key, "last_handshake_time_sec") == 0) {
		if (!number(value, INT64_MAX, &n))
			return false;
		p->handshake = (int64_t)n;
	} else if (strcmp(key, "persistent_keepalive_interval") == 0) {
		if (!number(value, UINT16_MAX, &n))
			return false;
		p->keepalive = (uint16_t)n;
	}
	return true;
}

static bool
device_line(struct wg_device *d, const char *key, const char *value)
{
	uint8_t priv[WG_KEY_LEN];
	uint64_t n = 0;
	bool ok = true;

	if (strcmp(key, "private_key") == 0) {
		ok = parse_key(value, priv);
		/*
		 * A device without a key reports zeros, and has no public key.
		 */
		if (ok && !check_is_zero(priv, sizeof(priv)))
			ok = crypto_scalarmult_base(d->pubkey, priv) == 0;
		sodium_memzero(priv, sizeof(priv));
		sodium_stackzero(WG_STACK_WIPED);
	} else if (strcmp(key, "listen_port") == 0) {
		ok = number(value, UINT16_MAX, &n);
		d->port = (uint16_t)n;
	}
	return ok;
}

int
uapi_answer_line(struct wg_dump *s, struct wg_peer **p, char *line, int *error)
{
	char *value = strchr(line, '=');
	uint8_t key[WG_KEY_LEN];
	uint64_t n;
	bool ok;

	if (value == NULL)
		return -EPROTO;
	*value++ = '\0';
	if (strcmp(line, "errno") == 0) {
		value += *value == '-'; /* wireguard-go reports negative ones */
		ok = *error == 1 && number(value, 4095, &n);
		if (ok)
			*error = -(int)n;
	} else if (s == NULL || *error != 1) {
		ok = false;
	} else if (strcmp(line, "public_key") == 0) {
		if ((ok = parse_key(value, key)) &&
		    (*p = wg_dump_peer(s, key)) == NULL)
			return -ENOMEM;
	} else if (*p != NULL && strcmp(line, "allowed_ip") == 0) {
		return parse_allowed(value, s);
	} else if (*p != NULL) {
		ok = peer_line(*p, line, value);
	} else {
		ok = device_line(s->d, line, value);
	}
	return ok ? 0 : -EPROTO;
}
