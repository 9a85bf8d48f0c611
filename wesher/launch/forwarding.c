/*
 * The nftables chains of a subnet router or exit node, and the kill switch of a
 * host that uses an exit node: wesher-priv(8), The table. They depend only on
 * the options, so the command writes them and wesher-priv just passes them to
 * the kernel.
 */
#include <netinet/icmp6.h>
#include <netinet/tcp.h>

#include <stdlib.h>
#include <string.h>

#include "wesher/launch/launch_int.h"

#include <linux/rtnetlink.h>

/* The priorities that nft(8) calls mangle, dstnat, filter and srcnat. */
enum { MANGLE = -150, DSTNAT = -100, FILTER = 0, SRCNAT = 100 };

#define TCP_FLAGS_OFFSET 13
static const struct port_range dns_port = {53, 53}, dns_over_tls = {853, 853},
			       dhcp_client = {68, 68};
static const uint8_t transports[] = {IPPROTO_UDP, IPPROTO_TCP};

static const struct ipnet private_nets6[] = {
    {{16, {0xfc}}, 7}, {{16, {0xfe, 0x80}}, 10}, {{16, {0xff}}, 8}};

static int
by_address(const void *a, const void *b)
{
	return ipnet_cmp(a, b);
}

/* Get the first address after the network. Returns false if the network ends
 * with the last address of its family. */
static bool
first_addr_after(const struct ipnet *net, struct ipaddr *out)
{
	int i = (net->bits - 1) / 8;
	unsigned sum = 0x80U >> (net->bits - 1) % 8;

	for (*out = net->ip; i >= 0 && sum != 0; i--, sum >>= 8) {
		sum += out->b[i];
		out->b[i] = (uint8_t)sum;
	}
	return sum == 0;
}

/* Make a set of networks. The kernel refuses intervals that overlap. */
static void
set_of_nets(struct nft *n, const struct ipnet *nets, size_t count)
{
	struct ipnet v[ADVERTISED_MAX];
	struct ipaddr end;
	size_t i, last = 0;

	memcpy(v, nets, count * sizeof(*v));
	qsort(v, count, sizeof(*v), by_address);
	nft_set(n, v[0].ip.len, NFT_SET_INTERVAL);
	for (i = 0; i < count; i++) {
		if (i > 0 && ipnet_covers(&v[last], &v[i]))
			continue;
		last = i;
		nft_element(n, &v[i].ip, 0);
		if (first_addr_after(&v[i], &end))
			nft_element(n, &end, NFT_SET_ELEM_INTERVAL_END);
	}
}

/* Begin a rule for the packets from or to these networks. */
static void
rule_for_nets(struct nft *n, const char *chain, bool destination,
    const struct ipnet *nets, size_t count)
{
	set_of_nets(n, nets, count);
	nft_rule(n, chain);
	nft_load_addr(n, nets[0].ip.len, destination);
	nft_lookup(n, 0);
}

/* Compare the TCP flags, masked with `mask`, with SYN. */
static void
match_syn(struct nft *n, uint32_t op, uint8_t mask)
{
	nft_match(n, "meta", NFT_META_L4PROTO, IPPROTO_TCP);
	nft_payload(n, NFT_PAYLOAD_TRANSPORT_HEADER, TCP_FLAGS_OFFSET, 1);
	mask_bits(n, &mask, 1);
	nft_cmp(n, op, &(uint8_t){TH_SYN}, 1);
}

static void
match_user(struct nft *n, uint32_t user)
{
	nft_load(n, "meta", NFT_META_SKUID);
	nft_cmp(n, NFT_CMP_EQ, &user, sizeof(user));
}

static void
match_destination(struct nft *n, const struct ipaddr *a)
{
	nft_load_addr(n, a->len, true);
	nft_cmp(n, NFT_CMP_EQ, a->b, a->len);
}

/* Match locally generated packets, which have no incoming interface. */
static void
match_local(struct nft *n)
{
	nft_load(n, "meta", NFT_META_IIF);
	nft_cmp(n, NFT_CMP_EQ, &(uint32_t){0}, sizeof(uint32_t));
}

static void
drop_the_rest(struct nft *n, const char *chain)
{
	nft_rule(n, chain);
	nft_verdict(n, NF_DROP, NULL);
}

/* Clamp the TCP MSS, because hosts outside the mesh may never get the ICMP
 * error about the tunnel's MTU. */
static void
clamp_mss(struct nft *n, const char *interface, uint32_t key)
{
	rule_for_iface(n, "mss", key, NFT_CMP_EQ, interface);
	match_syn(n, NFT_CMP_EQ, TH_SYN | TH_RST);
	nft_load(n, "rt", NFT_RT_TCPMSS);
	nft_expr(n, "byteorder");
	nft_u32(n, NFTA_BYTEORDER_SREG, NFT_REG_1);
	nft_u32(n, NFTA_BYTEORDER_DREG, NFT_REG_1);
	nft_u32(n, NFTA_BYTEORDER_OP, NFT_BYTEORDER_HTON);
	nft_u32(n, NFTA_BYTEORDER_LEN, 2);
	nft_u32(n, NFTA_BYTEORDER_SIZE, 2);
	nft_expr(n, "exthdr");
	nft_u32(n, NFTA_EXTHDR_SREG, NFT_REG_1);
	nft_attr(n, NFTA_EXTHDR_TYPE, &(uint8_t){TCPOPT_MAXSEG}, 1);
	nft_u32(n, NFTA_EXTHDR_OFFSET, 2);
	nft_u32(n, NFTA_EXTHDR_LEN, 2);
	nft_u32(n, NFTA_EXTHDR_OP, NFT_EXTHDR_OP_TCPOPT);
}

/* Filter what is forwarded from the mesh, because a member can send any
 * destination address into its tunnel. */
static void
from_mesh_chain(
    struct nft *n, const char *interface, const struct route_options *r)
{
	const char *const c = "from_mesh";

	nft_chain(n, c, "filter", NF_INET_FORWARD, FILTER);
	rule_for_iface(n, c, IIF, NFT_CMP_NEQ, interface);
	accept_packet(n);
	rule_for_iface(n, c, OIF, NFT_CMP_EQ, interface);
	nft_verdict(n, r->is_gateway ? NF_ACCEPT : NF_DROP, NULL);
	if (r->nadvertised > 0) {
		rule_for_nets(n, c, true, r->advertised, r->nadvertised);
		accept_packet(n);
	}
	accept_replies(n, c);
	accept_ct_bit(n, c, NFT_CT_STATE, NF_CT_STATE_BIT(IP_CT_RELATED));
	/* Ports that containers publish. */
	accept_ct_bit(n, c, NFT_CT_STATUS, IPS_DST_NAT);
	if (r->is_exit_node) {
		set_of_nets(n, private_nets, PRIVATE_NETS);
		nft_rule(n, c);
		nft_load_addr(n, 4, true);
		nft_lookup(n, NFT_LOOKUP_F_INV);
		accept_packet(n);
	}
	drop_the_rest(n, c);
}

static void
masquerade(struct nft *n, const char *interface, const struct route_options *r)
{
	const char *const c = "source_nat";

	nft_chain(n, c, "nat", NF_INET_POST_ROUTING, SRCNAT);
	if (r->no_snat) {
		rule_for_nets(n, c, true, r->advertised, r->nadvertised);
		accept_packet(n);
	}
	accept_ct_bit(n, c, NFT_CT_STATUS, IPS_DST_NAT);
	rule_for_iface(n, c, IIF, NFT_CMP_EQ, interface);
	match_iface(n, OIF, NFT_CMP_NEQ, interface);
	nft_expr(n, "masq");
}

/*
 * Filter what is forwarded into the mesh. Members accept the advertised
 * networks as sources, so hosts there could otherwise open connections.
 * Containers pass, because their own rules have masqueraded them.
 */
static void
to_mesh_chain(
    struct nft *n, const char *interface, const struct route_options *r)
{
	const char *const c = "to_mesh";

	nft_chain(n, c, "filter", NF_INET_POST_ROUTING, 2 * SRCNAT);
	rule_for_iface(n, c, OIF, NFT_CMP_NEQ, interface);
	accept_packet(n);
	accept_replies(n, c);
	nft_rule(n, c);
	match_local(n);
	accept_packet(n);
	rule_for_iface(n, c, IIF, NFT_CMP_EQ, interface);
	accept_packet(n);
	accept_ct_bit(n, c, NFT_CT_STATUS, IPS_SRC_NAT);
	if (r->no_snat) {
		rule_for_nets(n, c, false, r->advertised, r->nadvertised);
		accept_packet(n);
	}
	drop_the_rest(n, c);
}

/* The exit node accepts only this host's address as a source, so a LAN behind
 * this host is masqueraded. */
static void
masquerade_for_exit(struct nft *n, const struct policy *pol)
{
	struct ipnet kept[PRIVATE_NETS + 1 + ACCEPTED_MAX] = {pol->overlay};
	const char *const c = "exit_source";
	size_t i, count = 1 + PRIVATE_NETS;

	memcpy(kept + 1, private_nets, sizeof(private_nets));
	for (i = 0; i < pol->ranges.n; i++)
		if (pol->ranges.v[i].net.bits != 0)
			kept[count++] = pol->ranges.v[i].net;
	nft_chain(n, c, "nat", NF_INET_POST_ROUTING, SRCNAT);
	rule_for_nets(n, c, true, kept, count);
	accept_packet(n);
	nft_rule(n, c);
	match_local(n);
	accept_packet(n);
	rule_for_iface(n, c, OIF, NFT_CMP_EQ, pol->interface);
	match_iface(n, IIF, NFT_CMP_NEQ, pol->interface);
	nft_expr(n, "masq");
}

/* Reject instead of dropping, so that a program tries its next address at
 * once. */
static void
refuse_chain(struct nft *n)
{
	nft_chain(n, "refuse", NULL, 0, 0);
	nft_rule(n, "refuse");
	nft_match(n, "meta", NFT_META_L4PROTO, IPPROTO_TCP);
	nft_expr(n, "reject");
	nft_u32(n, NFTA_REJECT_TYPE, NFT_REJECT_TCP_RST);
	nft_rule(n, "refuse");
	nft_expr(n, "reject");
	nft_u32(n, NFTA_REJECT_TYPE, NFT_REJECT_ICMPX_UNREACH);
	nft_attr(n, NFTA_REJECT_ICMP_CODE,
	    &(uint8_t){NFT_REJECT_ICMPX_ADMIN_PROHIBITED}, 1);
}

static bool
is_private(const struct ipaddr *a)
{
	size_t i;

	for (i = 0; i < PRIVATE_NETS; i++)
		if (ipnet_contains(&private_nets[i], a))
			return true;
	return false;
}

static void
kill_switch_dns(struct nft *n, const char *c, const struct ipaddr *dns)
{
	size_t i;

	/*
	 * The output hook still sees the interface from before the redirection.
	 * A query that is addressed to a private nameserver anyway is not
	 * redirected.
	 */
	if (dns->len != 0) {
		nft_rule(n, c);
		match_destination(n, dns);
		if (!is_private(dns))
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

/* Allow what keeps this host connected: DHCP, gossip, neighbour discovery and
 * WireGuard. */
static void
kill_switch_exemptions(struct nft *n, const char *c, const struct policy *pol)
{
	const struct port_range ports[] = {
	    dhcp_client, {pol->cluster_port, pol->cluster_port}};
	size_t i;

	for (i = 0; i < sizeof(ports) / sizeof(ports[0]); i++) {
		nft_rule(n, c);
		match_local(n);
		nft_match_port(n, IPPROTO_UDP, false, ports[i]);
		accept_packet(n);
	}
	nft_rule(n, c);
	nft_match(n, "meta", NFT_META_L4PROTO, IPPROTO_ICMPV6);
	nft_payload(n, NFT_PAYLOAD_TRANSPORT_HEADER, 0, 1);
	nft_cmp(n, NFT_CMP_GTE, &(uint8_t){ND_ROUTER_SOLICIT}, 1);
	nft_cmp(n, NFT_CMP_LTE, &(uint8_t){ND_REDIRECT}, 1);
	accept_packet(n);
	nft_rule(n, c);
	match_local(n);
	nft_verdict(n, NFT_JUMP, NFT_OWN_CHAIN);
}

static void
kill_switch(struct nft *n, const struct policy *pol, uid_t user)
{
	const struct route_options *r = &pol->ranges;
	const char *const c = "guard";

	refuse_chain(n);
	nft_chain(n, c, NULL, 0, 0);
	rule_for_iface(n, c, OIF, NFT_CMP_EQ, pol->interface);
	accept_packet(n);
	rule_for_iface(n, c, OIF, NFT_CMP_EQ, "lo");
	accept_packet(n);
	rule_for_iface(n, c, IIF, NFT_CMP_EQ, pol->interface);
	nft_verdict(n, host_forwards(r) ? NF_ACCEPT : NFT_CONTINUE, NULL);
	nft_rule(n, c);
	match_user(n, user);
	accept_packet(n);
	kill_switch_dns(n, c, &r->dns);
	rule_for_nets(n, c, true, private_nets, PRIVATE_NETS);
	accept_packet(n);
	rule_for_nets(n, c, true, private_nets6,
	    sizeof(private_nets6) / sizeof(private_nets6[0]));
	accept_packet(n);
	kill_switch_exemptions(n, c, pol);
	accept_replies(n, c);
	/* An ssh session may have been opened before connection tracking
	 * began. */
	nft_rule(n, c);
	match_syn(n, NFT_CMP_NEQ, TH_SYN | TH_ACK);
	accept_packet(n);
	nft_rule(n, c);
	nft_verdict(n, NFT_GOTO, "refuse");
	nft_chain(n, "guard_output", "filter", NF_INET_LOCAL_OUT, FILTER);
	nft_rule(n, "guard_output");
	nft_verdict(n, NFT_GOTO, c);
	nft_chain(n, "guard_forward", "filter", NF_INET_FORWARD, FILTER);
	nft_rule(n, "guard_forward");
	nft_verdict(n, NFT_GOTO, c);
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
		nft_expr(n, "nat");
		nft_u32(n, NFTA_NAT_TYPE, NFT_NAT_DNAT);
		nft_u32(n, NFTA_NAT_FAMILY, NFPROTO_IPV4);
		nft_u32(n, NFTA_NAT_REG_ADDR_MIN, NFT_REG_1);
	}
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
	load_route(n, NFT_FIB_RESULT_ADDRTYPE);
	nft_cmp(n, NFT_CMP_EQ, &(uint32_t){RTN_LOCAL}, sizeof(uint32_t));
	accept_packet(n);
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
forwarding_chains(struct nft *n, const struct policy *pol, uid_t user)
{
	const struct route_options *r = &pol->ranges;

	if (!host_forwards(r) && !r->uses_exit_node)
		return;
	nft_chain(n, "mss", "filter", NF_INET_FORWARD, MANGLE);
	clamp_mss(n, pol->interface, IIF);
	clamp_mss(n, pol->interface, OIF);
	if (host_forwards(r)) {
		from_mesh_chain(n, pol->interface, r);
		to_mesh_chain(n, pol->interface, r);
	}
	if (r->is_exit_node || (r->nadvertised > 0 && !r->no_snat))
		masquerade(n, pol->interface, r);
	if (!r->uses_exit_node)
		return;
	masquerade_for_exit(n, pol);
	kill_switch(n, pol, user);
	if (r->dns.len != 0)
		redirect_dns(n, pol, user);
}
