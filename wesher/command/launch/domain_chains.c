/*
 * The nftables chains that catch the UDP queries of this host and its containers for the
 * domains of --domain: man/dns.md, How it works. A caught query has a conntrack zone of its
 * own, because a resolver may use the same source port for other names.
 */
#include <sys/param.h>

#include <string.h>

#include "wesher/command/launch/launch_int.h"

#include <linux/netfilter/nf_conntrack_tuple_common.h>

#define CATCH_CHAIN	"dns_catch"
#define NAME_OFFSET	(8 + 12) /* after the headers of UDP and DNS */
#define NAME_PREFIX_MAX 100 /* bytes before the domain */
#define CASE_BIT	0x20

static const struct port_range dns_port = {DNS_PORT, DNS_PORT};

/* The zone has the number of the forwarder's port, so that each mesh has its own. */
void
match_caught_query(struct nft *n, const struct policy *pol, uint32_t op)
{
	nft_load(n, "ct", NFT_CT_ZONE);
	nft_attr(n, NFTA_CT_DIRECTION, &(uint8_t){IP_CT_DIR_ORIGINAL}, 1);
	nft_cmp(n, op, &pol->dns_port, sizeof(pol->dns_port));
}

static void
set_zone(struct nft *n, uint16_t zone)
{
	load_value(n, NFT_REG_1, &zone, sizeof(zone));
	nft_expr(n, "ct");
	nft_u32(n, NFTA_CT_KEY, NFT_CT_ZONE);
	nft_u32(n, NFTA_CT_SREG, NFT_REG_1);
	nft_attr(n, NFTA_CT_DIRECTION, &(uint8_t){IP_CT_DIR_ORIGINAL}, 1);
}

/* Compare the bytes at that position of the name with the domain, in any letter case. */
static void
match_domain(struct nft *n, size_t position, const char *domain)
{
	const size_t len = strlen(domain) + 2;
	uint8_t wire[1 + DOMAIN_SIZE], mask[NFT_REG_SIZE];
	size_t i, part;

	for (i = 0; i < len; i++) {
		const bool is_length = i == 0 || domain[i - 1] == '.';

		wire[i] = (uint8_t)(is_length ? strcspn(domain + i, ".")
					      : (size_t)domain[i - 1]);
		wire[i] &= (uint8_t)~CASE_BIT;
	}
	memset(mask, ~CASE_BIT, sizeof(mask));
	for (i = 0; i < len; i += part) {
		part = MIN(len - i, NFT_REG_SIZE);
		nft_payload(n, NFT_PAYLOAD_TRANSPORT_HEADER,
		    (uint32_t)(NAME_OFFSET + position + i), (uint32_t)part);
		replace_bits(n, mask, (uint8_t[NFT_REG_SIZE]){0}, part);
		nft_cmp(n, NFT_CMP_EQ, wire + i, part);
	}
}

/* nftables cannot search a packet, so each position of the domain needs a rule. */
static void
catch_domain(struct nft *n, const char *domain, uint16_t zone)
{
	size_t position;

	for (position = 0; position <= NAME_PREFIX_MAX; position++) {
		nft_rule(n, CATCH_CHAIN);
		match_domain(n, position, domain);
		set_zone(n, zone);
	}
}

static void
sort_queries(struct nft *n, const char *c, uint32_t hook, const char *to)
{
	nft_chain(n, c, "filter", hook, RAW);
	nft_rule(n, c);
	nft_match_port(n, IPPROTO_UDP, true, dns_port);
	nft_verdict(n, NFT_GOTO, to);
}

/* Only caught queries get to the rules that follow in this chain. */
static void
begin_redirection(
    struct nft *n, const char *c, uint32_t hook, const struct policy *pol)
{
	nft_chain(n, c, "nat", hook, DSTNAT - 30);
	nft_rule(n, c);
	match_caught_query(n, pol, NFT_CMP_NEQ);
	accept_packet(n);
}

void
domain_chains(struct nft *n, const struct policy *pol, uid_t user)
{
	const struct dns_domains *d = &pol->ranges.domains;
	size_t i;

	nft_chain(n, CATCH_CHAIN, NULL, 0, 0);
	nft_rule(n, CATCH_CHAIN);
	match_user(n, user);
	accept_packet(n);
	for (i = 0; i < d->n; i++)
		catch_domain(n, d->v[i].name, pol->dns_port);
	/* A cloud's names in the members' domain must outlast the daemon. */
	if (d->members[0] != '\0' && !pol->ranges.uses_exit_node) {
		nft_rule(n, CATCH_CHAIN);
		match_stopped_forwarder(n);
		accept_packet(n);
	}
	if (d->members[0] != '\0')
		catch_domain(n, d->members, pol->dns_port);

	sort_queries(n, "dns_sort_output", NF_INET_LOCAL_OUT, CATCH_CHAIN);
	begin_redirection(n, "dns_caught_output", NF_INET_LOCAL_OUT, pol);
	redirect_to_forwarder(n, "dns_caught_output", pol->dns_port);

	containers_chain(n, "dns_from_containers", IIF, CATCH_CHAIN);
	sort_queries(
	    n, "dns_sort_input", NF_INET_PRE_ROUTING, "dns_from_containers");
	begin_redirection(n, "dns_caught_input", NF_INET_PRE_ROUTING, pol);
	nft_rule(n, "dns_caught_input");
	nft_match_port(n, IPPROTO_UDP, true, dns_port);
	redirect_to_port(n, pol->dns_port);
}
