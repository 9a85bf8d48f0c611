#ifndef WESHER_LAUNCH_CHAINS_H
#define WESHER_LAUNCH_CHAINS_H

#include "common/handover.h"
#include "common/nft.h"

#include <linux/netfilter/nf_conntrack_common.h>

/* The nftables chains that follow from the options. */

/* Those of routers and of the kill switch, if any. user is that of the gossip process. */
void forwarding_chains(struct nft *n, const struct policy *pol, uid_t user);
/* Those that all access rules share. */
void filter_chains(struct nft *n, const struct conf *conf);

/* Their parts. An interface is IIF or OIF; a key of conntrack is its state or status. */
#define IIF NFT_META_IIFNAME
#define OIF NFT_META_OIFNAME
void match_iface(struct nft *n, uint32_t key, uint32_t op, const char *name);
void match_ct_bit(struct nft *n, uint32_t key, uint32_t bit);
void mask_bits(struct nft *n, const void *bits, size_t len);
/* Load an NFT_FIB_RESULT_* of the route to the destination. */
void load_route(struct nft *n, uint32_t result);
void pass(struct nft *n);
/* These begin a rule, and the last two also end it. */
void rule_for_iface(struct nft *n, const char *chain, uint32_t key, uint32_t op,
    const char *name);
void pass_replies(struct nft *n, const char *chain);
void pass_ct_bit(struct nft *n, const char *chain, uint32_t key, uint32_t bit);

#endif
