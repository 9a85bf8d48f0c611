#ifndef WESHER_LAUNCH_FORWARDING_H
#define WESHER_LAUNCH_FORWARDING_H

#include "common/handover.h"
#include "common/nft.h"

/* Write the chains that the options need, which may be none. user is that of the gossip
 * process. */
void forwarding_rules(struct nft *n, const struct policy *pol, uid_t user);

#endif
