/* Checks of values that cross a trust boundary. Both programs use them, so the
 * gossip process knows what wesher-policy would refuse. */

#include <sodium.h>

#include "common/values/values.h"

bool
check_name(const char *name, size_t len)
{
	size_t i;

	if (len == 0 || len > NAME_MAX_LEN)
		return false;
	for (i = 0; i < len; i++) {
		unsigned char c = (unsigned char)name[i];

		if (c < 0x20 || c == 0x7f)
			return false;
	}
	return true;
}

bool
check_uint64(const char *s, uint64_t max, uint64_t *out)
{
	const char *p = s;

	for (*out = 0; *p >= '0' && *p <= '9'; p++)
		if (__builtin_mul_overflow(*out, 10U, out) ||
		    __builtin_add_overflow(*out, (unsigned)(*p - '0'), out))
			return false;
	return p != s && *p == '\0' && *out <= max;
}

bool
check_is_zero(const void *p, size_t len)
{
	return sodium_is_zero(p, len) == 1;
}

bool
check_endpoint(const struct ipport *ep)
{
	const struct ipaddr *a = &ep->ip;

	if (a->len == 0 || ep->port == 0)
		return false;
	if (a->len == 4 && a->b[0] == 0)
		return false; /* "this network", RFC 1122 */
	return !ipaddr_is_any(a) && !ipaddr_is_loopback(a) &&
	       !ipaddr_is_linklocal(a) && !ipaddr_is_multicast(a);
}

bool
check_overlay_host(const struct ipnet *net, const struct ipaddr *a)
{
	bool zeros = true, ones = true;
	unsigned bit;

	if (!ipnet_contains(net, a))
		return false;
	for (bit = net->bits; bit < a->len * 8u; bit++) {
		if (a->b[bit / 8] & (0x80 >> (bit % 8)))
			zeros = false;
		else
			ones = false;
	}
	/* All zeros is the network, or the subnet-router anycast address of
	 * IPv6. */
	return !zeros && !(ones && a->len == 4);
}
