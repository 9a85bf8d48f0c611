#ifndef COMMON_NFT_NFT_H
#define COMMON_NFT_NFT_H

#include <sys/socket.h>

#include <net/if.h>
#include <netinet/in.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netlink.h>

#include "common/values/values.h"

/*
 * Writes the netlink messages for one nftables table of the family inet into memory.
 * A part is complete after each call, so a message or a rule needs no end. All
 * expressions work on register 1.
 */
#define NFT_TABLE_PREFIX "wesher-"
/* wesher-priv fills this chain, since only it knows this host's port and address. */
#define NFT_OWN_CHAIN "own"
/* The command writes these for the access rules: see launch/filter_chains.c. */
#define NFT_SELF_CHAIN	  "self"
#define NFT_ANSWERS_CHAIN "answers"
#define NFT_EXEMPT_CHAIN  "exempt"
#define NFT_PING_CHAIN	  "ping"
#define NFT_TRANSIT_CHAIN "transit"
#define NFT_BLOCKED	  "blocked" /* a chain, and its counter */

/* The sets of one batch need different ids, and the command has used some up to this. */
#define NFT_FIXED_SETS_MAX 1000

#define NFT_DEPTH_MAX 6
struct nft {
	char table[sizeof(NFT_TABLE_PREFIX) + IFNAMSIZ];
	uint8_t *b; /* malloc'ed */
	size_t len, cap;
	bool failed; /* out of memory */
	size_t open[NFT_DEPTH_MAX]; /* the message, then its open attributes */
	unsigned depth;
	uint32_t set; /* the id of the last set */
};

void nft_init(struct nft *n, const char *interface);
/* Append whole messages. */
void nft_append(struct nft *n, const void *messages, size_t len);
/* type is NFT_MSG_*, or the beginning or the end of a batch. */
void nft_message(struct nft *n, uint16_t type, uint16_t flags);
void nft_attr(struct nft *n, uint16_t type, const void *p, size_t len);
void nft_u32(struct nft *n, uint16_t type, uint32_t value);
void nft_str(struct nft *n, uint16_t type, const char *s);
/* An attribute that wraps a value. */
void nft_data(struct nft *n, uint16_t type, const void *p, size_t len);

/* type is "filter" or "nat"; or NULL for a chain without a hook. */
void nft_chain(struct nft *n, const char *name, const char *type, uint32_t hook,
    int32_t priority);

/* Begin a set of addresses, which exactly one later rule uses. */
void nft_set(struct nft *n, uint8_t addrlen, uint32_t flags);
void nft_element(struct nft *n, const struct ipaddr *a, uint32_t flags);

void nft_rule(struct nft *n, const char *chain);
/* Begin an expression; its attributes follow. */
void nft_expr(struct nft *n, const char *name);
/* Load a key of "meta", "ct" or "rt". */
void nft_load(struct nft *n, const char *from, uint32_t key);
void nft_payload(struct nft *n, uint32_t base, uint32_t offset, uint32_t len);
/* Load the source or the destination, in packets of that family. */
void nft_load_addr(struct nft *n, uint8_t addrlen, bool destination);
void nft_cmp(struct nft *n, uint32_t op, const void *p, size_t len);
/* Is it in the last set? flags is 0 or NFT_LOOKUP_F_INV. */
void nft_lookup(struct nft *n, uint32_t flags);
/* Match a key of one byte. */
void nft_match(struct nft *n, const char *from, uint32_t key, uint8_t value);
void nft_match_port(
    struct nft *n, uint8_t proto, bool destination, struct port_range ports);
/* chain is NULL unless code is NFT_JUMP or NFT_GOTO. */
void nft_verdict(struct nft *n, int32_t code, const char *chain);

#endif
