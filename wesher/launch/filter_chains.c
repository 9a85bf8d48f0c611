/*
 * The nftables chains that all access rules share: wesher-priv(8), Access
 * rules. They depend only on the options. priv/filter.c jumps to them in the
 * order of this file. packet_verdict() must predict what they do.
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

/* The chain that counts and drops. A named counter survives a change of the
 * rules. */
static void
blocked_chain(struct nft *n)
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

/* Accept replies. Established connections get no shortcut, so that removing a
 * rule ends its connections. */
static void
answers_chain(struct nft *n)
{
	nft_chain(n, NFT_ANSWERS_CHAIN, NULL, 0, 0);
	accept_answers(n, NFT_ANSWERS_CHAIN);
}

static void
jump_to_answers(struct nft *n, const char *c)
{
	nft_rule(n, c);
	nft_verdict(n, NFT_JUMP, NFT_ANSWERS_CHAIN);
}

/* A name that ends with a star stands for all names that begin like it. */
static void
accept_trusted(struct nft *n, const char *c, const char *name)
{
	const size_t len = strcspn(name, "*");

	nft_rule(n, c);
	if (name[len] == '*') {
		nft_load(n, "meta", IIF);
		nft_cmp(n, NFT_CMP_EQ, name, len);
	} else
		match_iface(n, IIF, NFT_CMP_EQ, name);
	accept_packet(n);
}

/* Packets to this host's overlay address. A neighbour in the LAN could send
 * them without a tunnel. */
static void
self_chain(struct nft *n, const struct conf *conf)
{
	const struct port_range gossip = {
	    conf->cluster_port, conf->cluster_port};
	const char *c = "outside";
	size_t i;

	nft_chain(n, c, NULL, 0, 0);
	accept_trusted(n, c, "lo");
	for (i = 0; i < TRUSTED_IFACES_MAX && conf->trusted[i][0] != '\0'; i++)
		accept_trusted(n, c, conf->trusted[i]);
	jump_to_answers(n, c);
	block_the_rest(n, c);

	nft_chain(n, c = NFT_SELF_CHAIN, NULL, 0, 0);
	rule_for_iface(n, c, IIF, NFT_CMP_NEQ, conf->interface);
	nft_verdict(n, NFT_GOTO, "outside");
	for (i = 0; i < 2; i++) {
		nft_rule(n, c);
		nft_match_port(n, i ? IPPROTO_UDP : IPPROTO_TCP, true, gossip);
		accept_packet(n);
	}
}

/* The UDP replies that need no rule: see check_udp_replies() in priv/filter.c. */
static void
udp_exempt_chain(struct nft *n, uint16_t cluster_port)
{
	const char *const c = NFT_UDP_EXEMPT_CHAIN;

	nft_chain(n, c, NULL, 0, 0);
	accept_ct_bit(n, c, NFT_CT_STATUS, IPS_EXPECTED);
	nft_rule(n, c);
	nft_match_port(n, IPPROTO_UDP, false,
	    (struct port_range){cluster_port, cluster_port});
	accept_packet(n);
}

static void
exempt_chain(struct nft *n, const char *interface)
{
	nft_chain(n, NFT_EXEMPT_CHAIN, NULL, 0, 0);
	rule_for_iface(n, NFT_EXEMPT_CHAIN, IIF, NFT_CMP_NEQ, interface);
	accept_packet(n);
	jump_to_answers(n, NFT_EXEMPT_CHAIN);
}

/*
 * Packets to a member that no rule allows: only ping is accepted. wesher's own
 * one-byte datagram, which only triggers a handshake, is dropped without being
 * counted.
 */
static void
ping_chain(struct nft *n, bool v6)
{
	const char *const c = NFT_PING_CHAIN;

	nft_chain(n, c, NULL, 0, 0);
	nft_rule(n, c);
	nft_match(
	    n, "meta", NFT_META_L4PROTO, v6 ? IPPROTO_ICMPV6 : IPPROTO_ICMP);
	nft_payload(n, NFT_PAYLOAD_TRANSPORT_HEADER, 0, 1);
	nft_cmp(
	    n, NFT_CMP_EQ, &(uint8_t){v6 ? ICMP6_ECHO_REQUEST : ICMP_ECHO}, 1);
	accept_packet(n);
	nft_rule(n, c);
	nft_match_port(n, IPPROTO_UDP, true,
	    (struct port_range){DISCARD_PORT, DISCARD_PORT});
	nft_payload(n, NFT_PAYLOAD_TRANSPORT_HEADER, UDP_LENGTH_OFFSET, 2);
	nft_cmp(n, NFT_CMP_EQ, &(uint16_t){htons(8 + 1)}, 2);
	nft_verdict(n, NF_DROP, NULL);
	block_the_rest(n, c);
}

/*
 * A rule for a network must give access neither to broadcasts, which the subnet router
 * would receive itself, nor to other members. A gateway forwards packets with their source
 * intact, so the receiving member applies its own rules.
 */
static void
transit_chain(struct nft *n, const struct conf *conf)
{
	const char *const c = NFT_TRANSIT_CHAIN;
	char padded[IFNAMSIZ] = "";
	uint8_t len;

	nft_chain(n, c, NULL, 0, 0);
	if (!host_forwards(&conf->ranges))
		return;
	/* The routes know nothing of a mapped network's offered prefix. */
	for (len = 4; len <= 16; len += 12)
		if (rule_for_mapped(n, c, &conf->ranges, len))
			nft_verdict(n, NFT_RETURN, NULL);
	nft_rule(n, c);
	match_addr_type(n, NFTA_FIB_F_DADDR, NFT_CMP_NEQ, RTN_UNICAST);
	match_addr_type(n, NFTA_FIB_F_DADDR, NFT_CMP_NEQ, RTN_LOCAL);
	block(n);
	nft_rule(n, c);
	load_route(n, NFTA_FIB_F_DADDR, NFT_FIB_RESULT_OIFNAME);
	strlcpy(padded, conf->interface, sizeof(padded));
	nft_cmp(n, NFT_CMP_EQ, padded, sizeof(padded));
	if (conf->ranges.is_gateway)
		accept_packet(n);
	else
		block(n);
}

/*
 * These two chains return only the packets from members to this host's own addresses. In a
 * mapped network that shows only after the translation, at the input hook.
 */
static void
own_address_chains(struct nft *n, const struct route_options *r)
{
	const char *c = NFT_OWN_ADDRESS_CHAIN;
	uint8_t len;

	nft_chain(n, c, NULL, 0, 0);
	nft_rule(n, c);
	match_addr_type(n, NFTA_FIB_F_DADDR, NFT_CMP_NEQ, RTN_LOCAL);
	accept_packet(n);
	if (r->nmapped == 0)
		return;
	nft_chain(n, c = NFT_OWN_MAPPED_CHAIN, NULL, 0, 0);
	for (len = 4; len <= 16; len += 12) {
		if (!rule_for_mapped(n, c, r, len))
			continue;
		match_addr_type(n, NFTA_FIB_F_DADDR, NFT_CMP_NEQ, RTN_LOCAL);
		block(n);
		(void)rule_for_mapped(n, c, r, len);
		match_ct_bit(n, NFT_CT_STATUS, IPS_DST_NAT);
		nft_verdict(n, NFT_RETURN, NULL);
	}
	nft_rule(n, c);
	accept_packet(n);
}

void
filter_chains(struct nft *n, const struct conf *conf)
{
	blocked_chain(n);
	answers_chain(n);
	self_chain(n, conf);
	udp_exempt_chain(n, conf->cluster_port);
	exempt_chain(n, conf->interface);
	ping_chain(n, conf->overlay.ip.len == 16);
	transit_chain(n, conf);
	if (host_forwards(&conf->ranges))
		own_address_chains(n, &conf->ranges);
}
