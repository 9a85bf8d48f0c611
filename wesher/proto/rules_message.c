/* The bytes of the notices about access rules. Any holder of the cluster key can send them. */
#include <arpa/inet.h>

#include <string.h>

#include "wesher/proto/proto_int.h"

void
rules_stamp_put(const struct rules_stamp *s, uint8_t b[RULES_STAMP_LEN])
{
	const uint32_t both[] = {htonl(s->version), htonl(s->id)};

	memcpy(b, both, sizeof(both));
}

struct rules_stamp
rules_stamp_get(const uint8_t b[RULES_STAMP_LEN])
{
	uint32_t both[2];

	memcpy(both, b, sizeof(both));
	return (struct rules_stamp){ntohl(both[0]), ntohl(both[1])};
}

int
rules_stamp_cmp(const struct rules_stamp *a, const struct rules_stamp *b)
{
	if (a->version != b->version)
		return a->version > b->version ? 1 : -1;
	return (a->id > b->id) - (a->id < b->id);
}

size_t
rules_notice_put(const struct rules_notice *n, uint8_t b[RULES_NOTICE_LEN])
{
	rules_stamp_put(&n->stamp, user_header_put(b, USER_RULES_NOTICE));
	b[RULES_NOTICE_LEN - 1] = n->asks;
	return RULES_NOTICE_LEN;
}

/* Bytes after the known ones are ignored: a later release may add some. */
bool
rules_notice_get(const uint8_t *b, size_t len, struct rules_notice *n)
{
	if (user_type(b, len) != USER_RULES_NOTICE || len < RULES_NOTICE_LEN)
		return false;
	n->stamp = rules_stamp_get(b + USER_HEADER_LEN);
	n->asks = b[RULES_NOTICE_LEN - 1] & 1;
	return true;
}
