#ifndef WESHER_SELF_TUNNEL_ADDR_H
#define WESHER_SELF_TUNNEL_ADDR_H

#include "common/addr.h"

/*
 * An inside host sends its gossip through tunnels as soon as they work, so that
 * members see it come from its own address. All else goes to the address that a
 * member announces, or to its other one (other_family.h).
 */
struct member;
struct self;

/* Where packets to this announced address go. */
void tunnel_addr_to(struct self *self, struct ipport *to);
/* The announced address of the member that has sent from there. */
void tunnel_addr_from(const struct self *self, struct ipport *from);
/* The member that has this address, outside or in its tunnel; or NULL. */
const struct member *
tunnel_addr_member(const struct self *self, const struct ipport *a);

#endif
