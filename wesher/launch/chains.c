/* Building blocks of the nftables rules that the command writes. */
#include <string.h>

#include "wesher/launch/launch_int.h"

#include <linux/netfilter/nf_conntrack_tuple_common.h>

void
match_iface(struct nft *n, uint32_t key, uint32_t op, const char *name)
{
	char padded[IFNAMSIZ] = "";

	strlcpy(padded, name, sizeof(padded));
	nft_load(n, "meta", key);
	nft_cmp(n, op, padded, sizeof(padded));
}

void
rule_for_iface(struct nft *n, const char *chain, uint32_t key, uint32_t op,
    const char *name)
{
	nft_rule(n, chain);
	match_iface(n, key, op, name);
}

void
mask_bits(struct nft *n, const void *bits, size_t len)
{
	nft_expr(n, "bitwise");
	nft_u32(n, NFTA_BITWISE_SREG, NFT_REG_1);
	nft_u32(n, NFTA_BITWISE_DREG, NFT_REG_1);
	nft_u32(n, NFTA_BITWISE_LEN, (uint32_t)len);
	nft_data(n, NFTA_BITWISE_MASK, bits, len);
	nft_data(n, NFTA_BITWISE_XOR, &(uint32_t){0}, len);
}

void
match_ct_bit(struct nft *n, uint32_t key, uint32_t bit)
{
	nft_load(n, "ct", key);
	mask_bits(n, &bit, sizeof(bit));
	nft_cmp(n, NFT_CMP_NEQ, &(uint32_t){0}, sizeof(bit));
}

void
accept_packet(struct nft *n)
{
	nft_verdict(n, NF_ACCEPT, NULL);
}

void
accept_replies(struct nft *n, const char *chain)
{
	nft_rule(n, chain);
	nft_match(n, "ct", NFT_CT_DIRECTION, IP_CT_DIR_REPLY);
	accept_packet(n);
}

void
accept_ct_bit(struct nft *n, const char *chain, uint32_t key, uint32_t bit)
{
	nft_rule(n, chain);
	match_ct_bit(n, key, bit);
	accept_packet(n);
}

void
load_route(struct nft *n, uint32_t result)
{
	nft_expr(n, "fib");
	nft_u32(n, NFTA_FIB_DREG, NFT_REG_1);
	nft_u32(n, NFTA_FIB_RESULT, result);
	nft_u32(n, NFTA_FIB_FLAGS, NFTA_FIB_F_DADDR);
}
