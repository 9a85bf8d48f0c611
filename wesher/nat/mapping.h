#ifndef WESHER_NAT_MAPPING_H
#define WESHER_NAT_MAPPING_H

#include <stddef.h>
#include <stdint.h>

#include "common/addr.h"
#include "wesher/proto/node_meta.h"
#include "wesher/swim/member.h"

/*
 * A host behind NAT cannot know the endpoint to which its router maps its
 * WireGuard port. Members report the endpoint that they observe: see
 * wesher-protocol(7), INSIDE MEMBERS.
 */
struct nat;

struct mapping {
	struct outer mapped; /* the endpoint that this host announces */
	struct ipport observed; /* the report to compare later ones with */
	uint32_t by; /* the name hash of the member that reported it */
	int64_t observed_at;
	int64_t changed_at; /* when `mapped` last changed */
};

/* Encode the endpoint that this host observes for a member behind NAT. Returns
 * the length, or 0 if there is nothing to report. */
size_t
mapping_put_observed(struct nat *nat, const struct member *of, uint8_t *buf);
/* A member reports the endpoint that it observes for this host. */
void mapping_recv_observed(
    struct nat *nat, const struct member *by, const uint8_t *p, size_t len);

#endif
