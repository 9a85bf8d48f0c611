#ifndef WESHER_SELF_TUNNEL_ADDR_H
#define WESHER_SELF_TUNNEL_ADDR_H

#include "common/addr.h"

/*
 * A host behind NAT sends its gossip through its tunnels as soon as they work.
 * Members then see it come from the overlay address, which that host announces.
 * Gossip also takes a tunnel that does not end at the member's announced address.
 * All other gossip goes to a member's announced address, or to its second
 * address (other_family.h).
 */
struct member;
struct self;

/* Replace an announced address with the address to send to. */
void tunnel_addr_to(struct self *self, struct ipport *to);
/* The same for a stream. */
void tunnel_addr_stream_to(struct self *self, struct ipport *to);
/* Replace a packet's source with the address that its sender announces. */
void tunnel_addr_from(const struct self *self, struct ipport *from);
/* Returns the member with this underlay or overlay address, or NULL. */
const struct member *
tunnel_addr_member(const struct self *self, const struct ipport *a);

#endif
