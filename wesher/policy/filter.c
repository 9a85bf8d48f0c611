/*
 * The nftables chains for one document of access rules: wesher-priv(8), Access rules. Only
 * the groups that this host is in, or forwards to, get chains. The command has written the fixed ones.
 */
#include <stdio.h>

#include "common/nft/nft.h"
#include "wesher/policy/policy.h"

#include <linux/netfilter/nf_conntrack_tuple_common.h>

/* After reassembly and conntrack, and before DNAT. */
#define HOOK_PRIORITY	    (-150)
#define AFTER_SNAT_PRIORITY 150
#define CHAIN_SIZE	    32

enum side { SOURCES, NAMED_PEERS, DESTINATIONS, OWN_DEVICES };

struct writer {
	struct nft *n;
	struct priv *p;
	const struct rules *r;
	const char *base;
	/* Family 0 is that of the overlay network. Family 1 is IPv6 in an IPv4 mesh. */
	unsigned nfamilies,
	    nself; /* nself is 0 while the address is not known. */
	struct ipnet self[2];
	uint8_t set_addrlen; /* of the latest set */
	char members[CHAIN_SIZE]; /* for packets to this host or its devices */
	bool is_written[2][RULES_RECORDS_MAX]; /* indexed by [to][group] */
};

static void
add_group_chain(
    struct writer *w, bool to, unsigned group, char name[CHAIN_SIZE])
{
	snprintf(
	    name, CHAIN_SIZE, "%s_%s_%u", w->base, to ? "to" : "from", group);
	nft_chain(w->n, name, NULL, 0, 0);
}

static bool
has_self(const struct writer *w, unsigned group)
{
	return rules_group_has(w->r, group, w->p->name, w->p->env.pubkey);
}

/* An adopted peer has no name yet, and may be a device of this host. */
static bool
side_has_peer(const struct peer *q, enum side side)
{
	if (side == NAMED_PEERS)
		return q->is_admitted && !q->name_is_taken;
	return side == SOURCES || (q->device && !q->remote) ||
	       (side == DESTINATIONS && q->adopted);
}

/* Add an overlay address to a set that begins after the set `before`. */
static void
add_element(
    struct writer *w, unsigned family, const struct ipaddr *a, uint32_t before)
{
	const struct ipaddr element = family == 0 ? *a : overlay_ipv6(a);

	if (w->n->set == before)
		nft_set(w->n, w->set_addrlen = element.len, 0);
	nft_element(w->n, &element, 0);
}

/* Make a set of a group's members on one side, and return false if there are none. */
static bool
add_member_set(
    struct writer *w, unsigned family, enum side side, unsigned group)
{
	struct policy_env *e = &w->p->env;
	const uint32_t before = w->n->set;
	struct peer *q;

	if (family == w->nfamilies)
		return false;
	/* A gateway is also a source, for what it sends to its own devices. */
	if ((side == DESTINATIONS ||
		(side == SOURCES && e->pol->ranges.is_gateway)) &&
	    w->nself > 0 && has_self(w, group))
		add_element(w, family, &w->self[0].ip, before);
	for (q = peers_from(&e->peers, NULL); q; q = peers_next(q))
		if (side_has_peer(q, side) &&
		    rules_group_has(w->r, group, policy_proven_name(e, w->r, q),
			policy_proven_key(q)))
			add_element(w, family, &q->w.addr, before);
	return w->n->set != before;
}

/* Begin a rule that matches net, or the latest address set if net is NULL. */
static void
begin_addr_rule(
    struct writer *w, const char *chain, bool to, const struct ipnet *net)
{
	nft_rule(w->n, chain);
	nft_load_addr(w->n, net ? net->ip.len : w->set_addrlen, to);
	if (net == NULL)
		nft_lookup(w->n, 0);
	else
		nft_range(w->n, net->ip.b, ipnet_last(net).b, net->ip.len);
}

/* Jump to `target` for packets from, or with `to` for, anybody on one side. */
static void
jump_for_side(struct writer *w, const char *chain, bool to, enum side side,
    const char *target)
{
	unsigned f;

	for (f = 0; add_member_set(w, f, side, RULES_EVERYBODY); f++) {
		begin_addr_rule(w, chain, to, NULL);
		nft_verdict(w->n, NFT_JUMP, target);
	}
}

static struct port_range
ports_of(const struct rule *x)
{
	return (struct port_range){
	    ntohs(x->pass.ports.first), ntohs(x->pass.ports.last)};
}

/* Fill the chain that accepts the members of a group as sources, or with `to` the chain
 * of the pass rules that have the group as destination. */
static void
fill_chain(struct writer *w, bool to, unsigned group, const char *chain)
{
	const struct rule *x = &w->r->v[group];
	const bool is_net = x->kind == RULE_NETWORK;
	const unsigned members = is_net ? RULES_EVERYBODY : group;
	char from[CHAIN_SIZE];
	unsigned f;

	if (w->is_written[to][group])
		return;
	w->is_written[to][group] = true;
	/* Members never match a network, even if it contains their address. */
	for (f = 0; !to && add_member_set(w, f, SOURCES, members); f++) {
		begin_addr_rule(w, chain, false, NULL);
		nft_verdict(w->n, is_net ? NFT_RETURN : NF_ACCEPT, NULL);
	}
	for (; x < w->r->v + w->r->n && ntohs(x->group) == group; x++)
		if (!to && x->kind == RULE_NETWORK) {
			begin_addr_rule(w, chain, false, &x->net);
			nft_verdict(w->n, NF_ACCEPT, NULL);
		} else if (to && x->kind == RULE_PASS) {
			add_group_chain(w, false, ntohs(x->other), from);
			fill_chain(w, false, ntohs(x->other), from);
			nft_rule(w->n, chain);
			if (x->proto != 0)
				nft_match_port(
				    w->n, x->proto, true, ports_of(x));
			nft_verdict(w->n, NFT_JUMP, from);
		}
}

static void
add_destination(struct writer *w, unsigned group, const struct ipnet *net)
{
	char chain[CHAIN_SIZE];

	add_group_chain(w, true, group, chain);
	begin_addr_rule(w, net ? w->base : w->members, true, net);
	nft_verdict(w->n, NFT_JUMP, chain);
	fill_chain(w, true, group, chain);
}

static void
jump(struct writer *w, const char *from, const char *to)
{
	nft_rule(w->n, from);
	nft_verdict(w->n, NFT_JUMP, to);
}

/* A device has no filter of its own, so filter all that this gateway sends to it. After
 * SNAT, a container has the address of its host, and so its rights. A device
 * needs no rule for its nameserver. */
static void
filter_to_devices(struct writer *w)
{
	char chain[CHAIN_SIZE];

	jump_for_side(w, w->base, false, OWN_DEVICES, NFT_DNS_CHAIN);
	snprintf(chain, sizeof(chain), "%s_devices", w->base);
	nft_chain(
	    w->n, chain, "filter", NF_INET_POST_ROUTING, AFTER_SNAT_PRIORITY);
	jump(w, chain, NFT_ANSWERS_CHAIN);
	jump_for_side(w, chain, true, OWN_DEVICES, w->members);
}

/*
 * A subnet router's own address in a network needs a rule for that network, which the base
 * chain checks, and also one for the host. `selector` accepts all other packets.
 */
static void
filter_own_addresses(struct writer *w, const char *selector, uint32_t hook)
{
	char chain[CHAIN_SIZE], to[CHAIN_SIZE];
	unsigned i;

	snprintf(chain, sizeof(chain), "%s_%s", w->base, selector);
	nft_chain(w->n, chain, "filter", hook, HOOK_PRIORITY);
	jump(w, chain, NFT_EXEMPT_CHAIN);
	for (i = 0; hook == NF_INET_PRE_ROUTING && i < w->nself; i++) {
		begin_addr_rule(w, chain, true, &w->self[i]);
		nft_verdict(w->n, NF_ACCEPT, NULL);
	}
	jump(w, chain, selector);
	for (i = 0; i < w->r->n; i++)
		if (has_self(w, i)) {
			add_group_chain(w, true, i, to);
			jump(w, chain, to);
		}
	jump(w, chain, NFT_PING_CHAIN);
}

/*
 * If two members send to each other from fixed UDP ports, conntrack on each takes the
 * other's packets for replies. So a UDP reply counts only if the rules, which both share,
 * let the request pass. Any other is judged like a new packet.
 */
static void
check_udp_replies(struct writer *w)
{
	const char *const chain = "udp_replies";
	char from[CHAIN_SIZE];
	const struct rule *x;
	unsigned f;

	nft_chain(w->n, chain, NULL, 0, 0);
	for (f = 0; add_member_set(w, f, NAMED_PEERS, RULES_EVERYBODY); f++) {
		begin_addr_rule(w, w->base, true, &w->self[f]);
		nft_match(w->n, "meta", NFT_META_L4PROTO, IPPROTO_UDP);
		nft_match(w->n, "ct", NFT_CT_DIRECTION, IP_CT_DIR_REPLY);
		nft_load_addr(w->n, w->set_addrlen, false);
		nft_lookup(w->n, 0);
		nft_verdict(w->n, NFT_JUMP, chain);
	}
	jump(w, chain, NFT_UDP_EXEMPT_CHAIN);
	for (x = w->r->v; x < w->r->v + w->r->n; x++)
		if (x->kind == RULE_PASS && x->proto != IPPROTO_TCP &&
		    has_self(w, ntohs(x->other))) {
			add_group_chain(w, false, ntohs(x->group), from);
			fill_chain(w, false, ntohs(x->group), from);
			nft_rule(w->n, chain);
			nft_match_port(w->n, IPPROTO_UDP, false, ports_of(x));
			nft_verdict(w->n, NFT_JUMP, from);
		}
	jump(w, chain, w->members);
}

static void
add_networks(struct writer *w, bool internet6)
{
	const struct rule *x;

	for (x = w->r->v; x < w->r->v + w->r->n; x++)
		if (x->kind == RULE_NETWORK && has_self(w, ntohs(x->other)) &&
		    (x->proto == RULE_INTERNET6) == internet6)
			add_destination(w, ntohs(x->group), &x->net);
}

void
filter_write(
    struct nft *n, struct priv *p, const struct rules *r, const char *base)
{
	const struct route_options *roles = &p->env.pol->ranges;
	const struct ipaddr *self = policy_own_addr(&p->env);
	struct writer w = {n, p, r, base,
	    1 + is_dual_stack(roles, &p->env.pol->overlay),
	    .self = {ipnet_host(self), {overlay_ipv6(self), 128}}};
	unsigned i, f;

	w.nself = self->len != 0 ? w.nfamilies : 0;
	snprintf(w.members, sizeof(w.members), "%s_members", base);
	nft_chain(n, w.members, NULL, 0, 0);
	nft_chain(n, base, "filter", NF_INET_PRE_ROUTING, HOOK_PRIORITY);
	for (f = 0; f < w.nself; f++) {
		begin_addr_rule(&w, base, true, &w.self[f]);
		nft_verdict(n, NFT_JUMP, NFT_SELF_CHAIN);
	}
	if (w.nself > 0 && r == &p->env.rules[RULES_SIGNED])
		check_udp_replies(&w);
	jump(&w, base, NFT_EXEMPT_CHAIN);
	jump(&w, base, w.members);
	if (roles->is_gateway)
		filter_to_devices(&w);
	for (i = 0; i < r->n; i++)
		for (f = 0; ntohs(r->v[i].group) == i &&
			    add_member_set(&w, f, DESTINATIONS, i);
		     f++)
			add_destination(&w, i, NULL);
	jump_for_side(&w, w.members, true, DESTINATIONS, NFT_PING_CHAIN);
	jump(&w, base, NFT_TRANSIT_CHAIN);
	if (host_forwards(roles) && r->n > 0) {
		add_networks(&w, false);
		jump(&w, base, NFT_ADVERTISED_CHAIN);
		add_networks(&w, true);
		filter_own_addresses(
		    &w, NFT_OWN_ADDRESS_CHAIN, NF_INET_PRE_ROUTING);
		if (roles->nmapped > 0)
			filter_own_addresses(
			    &w, NFT_OWN_MAPPED_CHAIN, NF_INET_LOCAL_IN);
	}
	jump(&w, base, NFT_NO_RULE_CHAIN);
}
