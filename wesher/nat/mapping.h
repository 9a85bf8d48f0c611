#ifndef WESHER_NAT_MAPPING_H
#define WESHER_NAT_MAPPING_H

#include <stddef.h>
#include <stdint.h>

#include "common/addr.h"
#include "wesher/proto/node_meta.h"
#include "wesher/swim/member.h"

/* Where others see the WireGuard of an inside member, which cannot know that
 * itself: wesher-protocol(7), INSIDE MEMBERS. */
struct nat;

struct mapping {
	struct outer outer; /* of this host */
	struct ipport told; /* by that member, */
	uint32_t by; /* the hash of its name, */
	int64_t at; /* then */
	int64_t since; /* the last change of outer */
};

/* What this host sees of an inside member. Returns the length. */
size_t
mapping_put_observed(struct nat *nat, const struct member *of, uint8_t *buf);
/* A member tells what it sees of this host. */
void mapping_recv_observed(
    struct nat *nat, const struct member *by, const uint8_t *p, size_t len);

#endif
