/*
 * The bounds-checked reader that all decoders share. Their input is hostile, so
 * every read goes through cursor_take().
 */
#include "wesher/shared/formats/formats.h"

void
cursor_init(struct cursor *c, const void *buf, size_t len)
{
	c->p = buf;
	c->end = len == 0 ? c->p : c->p + len;
	c->err = false;
}

void
cursor_copy(struct cursor *c, void *to, size_t len)
{
	const uint8_t *p = cursor_take(c, len);

	if (p != NULL)
		memcpy(to, p, len);
}

uint64_t
cursor_number(struct cursor *c, unsigned width)
{
	const uint8_t *p = cursor_take(c, width);
	uint64_t n = 0;

	while (p != NULL && width-- > 0)
		n = n << 8 | *p++;
	return n;
}

bool
cursor_bool(struct cursor *c)
{
	const uint8_t n = cursor_u8(c);

	c->err |= n > 1;
	return n == 1;
}

bool
cursor_ipaddr(struct cursor *c, size_t len, struct ipaddr *ip)
{
	const uint8_t *p = cursor_take(c, len);

	return p != NULL && ipaddr_from_bytes(p, len, ip) == 0;
}

bool
cursor_item(struct cursor *c, uint8_t *type, struct cursor *item)
{
	const uint8_t *value;
	size_t len;

	*type = cursor_u8(c);
	len = cursor_u8(c);
	if ((value = cursor_take(c, len)) == NULL)
		return false;
	cursor_init(item, value, len);
	return true;
}
