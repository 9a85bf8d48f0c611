/*
 * The nftables chains that all access rules share: wesher-priv(8), Access rules. They
 * follow from the options alone. priv/filter.c leads to them in the order of this file.
 */
#include <netinet/icmp6.h>
#include <netinet/ip_icmp.h>

#include <string.h>

#include "wesher/launch/launch_int.h"
#include "wesher/net/net.h"

#include <linux/rtnetlink.h>

#define UDP_LENGTH_OFFSET 4

static void
block(struct nft *n)
{
	nft_verdict(n, NFT_GOTO, NFT_BLOCKED);
}

static void
block_the_rest(struct nft *n, const char *c)
{
	nft_rule(n, c);
	block(n);
}

/* A counter with a name outlasts a change of the rules. */
static void
blocked(struct nft *n)
{
	nft_message(n, NFT_MSG_NEWOBJ, NLM_F_CREATE);
	nft_str(n, NFTA_OBJ_NAME, NFT_BLOCKED);
	nft_u32(n, NFTA_OBJ_TYPE, NFT_OBJECT_COUNTER);
	nft_attr(n, NFTA_OBJ_DATA | NLA_F_NESTED, "", 0);
	nft_chain(n, NFT_BLOCKED, NULL, 0, 0);
	nft_rule(n, NFT_BLOCKED);
	nft_expr(n, "objref");
	nft_u32(n, NFTA_OBJREF_IMM_TYPE, NFT_OBJECT_COUNTER);
	nft_str(n, NFTA_OBJREF_IMM_NAME, NFT_BLOCKED);
	nft_verdict(n, NF_DROP, NULL);
}

/* Established connections get no shortcut, so that they end with their rule. */
static void
answers(struct nft *n)
{
	const char *const c = NFT_ANSWERS_CHAIN;

	nft_chain(n, c, NULL, 0, 0);
	pass_replies(n, c);
	pass_ct_bit(n, c, NFT_CT_STATE, NF_CT_STATE_BIT(IP_CT_RELATED));
}

static void
pass_answers(struct nft *n, const char *c)
{
	nft_rule(n, c);
	nft_verdict(n, NFT_JUMP, NFT_ANSWERS_CHAIN);
}

/* A neighbour in the LAN could reach the overlay address without a tunnel. */
static void
to_self(struct nft *n, const struct conf *conf)
{
	const struct port_range gossip = {
	    conf->cluster_port, conf->cluster_port};
	const char *c = "outside";
	size_t i;

	nft_chain(n, c, NULL, 0, 0);
	rule_for_iface(n, c, IIF, NFT_CMP_EQ, "lo");
	pass(n);
	for (i = 0; i < TRUSTED_IFACES_MAX && conf->trusted[i][0] != '\0';
	     i++) {
		rule_for_iface(n, c, IIF, NFT_CMP_EQ, conf->trusted[i]);
		pass(n);
	}
	pass_answers(n, c);
	block_the_rest(n, c);

	nft_chain(n, c = NFT_SELF_CHAIN, NULL, 0, 0);
	rule_for_iface(n, c, IIF, NFT_CMP_NEQ, conf->interface);
	nft_verdict(n, NFT_GOTO, "outside");
	for (i = 0; i < 2; i++) {
		nft_rule(n, c);
		nft_match_port(n, i ? IPPROTO_UDP : IPPROTO_TCP, true, gossip);
		pass(n);
	}
}

static void
exempt(struct nft *n, const char *interface)
{
	nft_chain(n, NFT_EXEMPT_CHAIN, NULL, 0, 0);
	rule_for_iface(n, NFT_EXEMPT_CHAIN, IIF, NFT_CMP_NEQ, interface);
	pass(n);
	pass_answers(n, NFT_EXEMPT_CHAIN);
}

/* No rule is for this packet to a member. wesher's own datagram of one byte, which only
 * starts a handshake, is not counted. */
static void
ping(struct nft *n, bool v6)
{
	const char *const c = NFT_PING_CHAIN;

	nft_chain(n, c, NULL, 0, 0);
	nft_rule(n, c);
	nft_match(
	    n, "meta", NFT_META_L4PROTO, v6 ? IPPROTO_ICMPV6 : IPPROTO_ICMP);
	nft_payload(n, NFT_PAYLOAD_TRANSPORT_HEADER, 0, 1);
	nft_cmp(
	    n, NFT_CMP_EQ, &(uint8_t){v6 ? ICMP6_ECHO_REQUEST : ICMP_ECHO}, 1);
	pass(n);
	nft_rule(n, c);
	nft_match_port(n, IPPROTO_UDP, true,
	    (struct port_range){DISCARD_PORT, DISCARD_PORT});
	nft_payload(n, NFT_PAYLOAD_TRANSPORT_HEADER, UDP_LENGTH_OFFSET, 2);
	nft_cmp(n, NFT_CMP_EQ, &(uint16_t){htons(8 + 1)}, 2);
	nft_verdict(n, NF_DROP, NULL);
	block_the_rest(n, c);
}

/* A rule for a network must open neither the router's own addresses nor other members.
 * What a gateway passes on keeps its source, so the next member decides. */
static void
transit(struct nft *n, const struct conf *conf)
{
	const char *const c = NFT_TRANSIT_CHAIN;
	char padded[IFNAMSIZ] = "";

	nft_chain(n, c, NULL, 0, 0);
	if (!ranges_forward(&conf->ranges))
		return;
	nft_rule(n, c);
	load_route(n, NFT_FIB_RESULT_ADDRTYPE);
	nft_cmp(n, NFT_CMP_EQ, &(uint32_t){RTN_LOCAL}, sizeof(uint32_t));
	block(n);
	nft_rule(n, c);
	load_route(n, NFT_FIB_RESULT_OIFNAME);
	strlcpy(padded, conf->interface, sizeof(padded));
	nft_cmp(n, NFT_CMP_EQ, padded, sizeof(padded));
	if (conf->ranges.is_gateway)
		pass(n);
	else
		block(n);
}

void
filter_chains(struct nft *n, const struct conf *conf)
{
	blocked(n);
	answers(n);
	to_self(n, conf);
	exempt(n, conf->interface);
	ping(n, conf->overlay.ip.len == 16);
	transit(n, conf);
}
