/* The nftables chains that redirect DNS queries: wesher-priv(8), The table. */
#include "wesher/launch/launch_int.h"

#include <linux/rtnetlink.h>

static const struct port_range dns_port = {53, 53}, dns_over_tls = {853, 853};
static const uint8_t transports[] = {IPPROTO_UDP, IPPROTO_TCP};

static void
match_destination(struct nft *n, const struct ipaddr *a)
{
	nft_load_addr(n, a->len, true);
	nft_cmp(n, NFT_CMP_EQ, a->b, a->len);
}

void
kill_switch_dns(struct nft *n, const char *c, const struct policy *pol)
{
	const struct ipaddr *dns = &pol->ranges.dns;
	size_t i;

	/*
	 * The output hook still sees the interface from before the redirection.
	 * A query that is addressed to a private nameserver anyway is not
	 * redirected.
	 */
	if (dns->len != 0) {
		nft_rule(n, c);
		match_destination(n, dns);
		if (!in_private_nets(dns))
			match_ct_bit(n, NFT_CT_STATUS, IPS_DST_NAT);
		accept_packet(n);
	}
	for (i = 0; i < 2 * sizeof(transports); i++) {
		nft_rule(n, c);
		nft_match_port(n, transports[i / 2], true,
		    i % 2 ? dns_over_tls : dns_port);
		nft_verdict(n, NFT_GOTO, "refuse");
	}
}

static void
redirect_queries(struct nft *n, const char *c, const struct ipaddr *dns)
{
	size_t i;

	for (i = 0; i < sizeof(transports); i++) {
		nft_rule(n, c);
		nft_match(n, "meta", NFT_META_NFPROTO, NFPROTO_IPV4);
		nft_match_port(n, transports[i], true, dns_port);
		nft_expr(n, "immediate");
		nft_u32(n, NFTA_IMMEDIATE_DREG, NFT_REG_1);
		nft_data(n, NFTA_IMMEDIATE_DATA, dns->b, dns->len);
		translate_destination(n, dns->len);
	}
}

/* The prerouting hook cannot tell that a frame is bridged. A query is taken as bridged if
 * its nameserver is on the same bridge, or if this host has no route back to its source. */
static void
accept_bridged_queries(struct nft *n, const char *c)
{
	rule_for_iface(n, c, NFT_META_IIFKIND, NFT_CMP_EQ, "bridge");
	load_route(n, NFTA_FIB_F_DADDR | NFTA_FIB_F_IIF, NFT_FIB_RESULT_OIF);
	nft_cmp(n, NFT_CMP_NEQ, &(uint32_t){0}, sizeof(uint32_t));
	accept_packet(n);
	rule_for_iface(n, c, NFT_META_IIFKIND, NFT_CMP_EQ, "bridge");
	load_route(n, NFTA_FIB_F_SADDR | NFTA_FIB_F_IIF, NFT_FIB_RESULT_OIF);
	nft_cmp(n, NFT_CMP_EQ, &(uint32_t){0}, sizeof(uint32_t));
	accept_packet(n);
}

/* Redirect DNS queries by NAT. resolv.conf is not changed, so this works with
 * every resolver and after a crash. */
static void
redirect_dns(struct nft *n, const struct policy *pol, uid_t user)
{
	const struct ipaddr *dns = &pol->ranges.dns;
	const char *c = "dns_output";

	nft_chain(n, c, "nat", NF_INET_LOCAL_OUT, DSTNAT);
	rule_for_iface(n, c, OIF, NFT_CMP_EQ, "lo");
	accept_packet(n);
	nft_rule(n, c);
	match_user(n, user);
	accept_packet(n);
	rule_for_nets(n, c, true, private_nets, PRIVATE_NETS);
	match_iface(n, OIF, NFT_CMP_EQ, pol->interface);
	accept_packet(n);
	redirect_queries(n, c, dns);

	nft_chain(
	    n, c = "dns_forward", "nat", NF_INET_PRE_ROUTING, DSTNAT + 10);
	rule_for_iface(n, c, IIF, NFT_CMP_EQ, pol->interface);
	accept_packet(n);
	nft_rule(n, c);
	match_addr_type(n, NFTA_FIB_F_DADDR, NFT_CMP_EQ, RTN_LOCAL);
	accept_packet(n);
	if (kernel_tells_link_kinds())
		accept_bridged_queries(n, c);
	redirect_queries(n, c, dns);

	nft_chain(n, c = "dns_source", "nat", NF_INET_POST_ROUTING, SRCNAT);
	rule_for_iface(n, c, OIF, NFT_CMP_EQ, pol->interface);
	match_destination(n, dns);
	match_ct_bit(n, NFT_CT_STATUS, IPS_DST_NAT);
	nft_expr(n, "masq");

	nft_chain(n, c = "dns_guard", "filter", NF_INET_POST_ROUTING, FILTER);
	rule_for_nets(n, c, true, private_nets, PRIVATE_NETS);
	accept_packet(n);
	rule_for_iface(n, c, OIF, NFT_CMP_NEQ, pol->interface);
	match_destination(n, dns);
	match_ct_bit(n, NFT_CT_STATUS, IPS_DST_NAT);
	nft_verdict(n, NF_DROP, NULL);
}

void
dns_chains(struct nft *n, const struct policy *pol, uid_t user)
{
	if (pol->ranges.uses_exit_node && pol->ranges.dns.len != 0)
		redirect_dns(n, pol, user);
}
