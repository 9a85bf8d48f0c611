/*
 * The nftables chains for one document of access rules: wesher-priv(8), Access rules. Only
 * the groups that this host is in, or forwards to, get chains. The command has written the fixed ones.
 */
#include <stdio.h>

#include "common/nft/nft.h"
#include "priv/priv.h"

/* After reassembly and conntrack, and before DNAT. */
#define HOOK_PRIORITY (-150)
#define CHAIN_SIZE    32

enum side { SOURCES, DESTINATIONS, OWN_DEVICES };

struct writer {
	struct nft *n;
	struct priv *p;
	const struct rules *r;
	const char *base;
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

/* A gateway is also a source, for what it sends to its own devices. */
static bool
side_has_self(const struct policy *pol, enum side side)
{
	return side == SOURCES ? pol->ranges.is_gateway : side == DESTINATIONS;
}

/* An adopted peer has no name yet, and may be a device of this host. */
static bool
side_has_peer(const struct peer *q, enum side side)
{
	return side == SOURCES || (q->device && !q->remote) ||
	       (side == DESTINATIONS && q->adopted);
}

/* Make a set of a group's members on one side, and return false if there are none. */
static bool
add_member_set(struct writer *w, enum side side, unsigned group)
{
	struct policy_env *e = &w->p->env;
	const struct ipaddr *self = policy_own_addr(e);
	const uint32_t before = w->n->set;
	struct peer *q;

	if (side_has_self(e->pol, side) && self->len != 0 &&
	    rules_group_has(w->r, group, w->p->name, e->pubkey)) {
		nft_set(w->n, self->len, 0);
		nft_element(w->n, self, 0);
	}
	for (q = peers_from(&e->peers, NULL); q; q = peers_next(q)) {
		if (!side_has_peer(q, side) ||
		    !rules_group_has(w->r, group,
			policy_proven_name(e, w->r, q), policy_proven_key(q)))
			continue;
		if (w->n->set == before)
			nft_set(w->n, q->w.addr.len, 0);
		nft_element(w->n, &q->w.addr, 0);
	}
	return w->n->set != before;
}

/* Begin a rule that matches net, or the latest address set if net is NULL. */
static void
begin_addr_rule(
    struct writer *w, const char *chain, bool to, const struct ipnet *net)
{
	struct ipaddr last = net ? net->ip : w->p->env.pol->overlay.ip;
	unsigned i;

	nft_rule(w->n, chain);
	nft_load_addr(w->n, last.len, to);
	if (net == NULL) {
		nft_lookup(w->n, 0);
		return;
	}
	for (i = net->bits; i < last.len * 8U; i++)
		last.b[i / 8] |= 0x80 >> i % 8;
	nft_cmp(w->n, NFT_CMP_GTE, net->ip.b, last.len);
	nft_cmp(w->n, NFT_CMP_LTE, last.b, last.len);
}

/* Fill the chain that accepts the members of a group as sources, or with `to` the chain
 * of the pass rules that have the group as destination. */
static void
fill_chain(struct writer *w, bool to, unsigned group, const char *chain)
{
	const struct rule *x = &w->r->v[group];
	const bool is_net = x->kind == RULE_NETWORK;
	char from[CHAIN_SIZE];

	if (w->is_written[to][group])
		return;
	w->is_written[to][group] = true;
	/* Members never match a network, even if it contains their address. */
	if (!to &&
	    add_member_set(w, SOURCES, is_net ? RULES_EVERYBODY : group)) {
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
				nft_match_port(w->n, x->proto, true,
				    (struct port_range){
					ntohs(x->pass.ports.first),
					ntohs(x->pass.ports.last)});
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

/* Filter this gateway's own packets to its devices. They do not pass the
 * prerouting hook, and a device has no filter of its own. */
static void
filter_output(struct writer *w)
{
	char chain[CHAIN_SIZE];

	if (!add_member_set(w, OWN_DEVICES, RULES_EVERYBODY))
		return;
	snprintf(chain, sizeof(chain), "%s_output", w->base);
	nft_chain(w->n, chain, "filter", NF_INET_LOCAL_OUT, HOOK_PRIORITY);
	jump(w, chain, NFT_ANSWERS_CHAIN);
	begin_addr_rule(w, chain, true, NULL);
	nft_verdict(w->n, NFT_JUMP, w->members);
}

void
filter_write(
    struct nft *n, struct priv *p, const struct rules *r, const char *base)
{
	const struct ipnet self = ipnet_host(policy_own_addr(&p->env));
	struct writer w = {n, p, r, .base = base};
	unsigned i;

	snprintf(w.members, sizeof(w.members), "%s_members", base);
	nft_chain(n, w.members, NULL, 0, 0);
	nft_chain(n, base, "filter", NF_INET_PRE_ROUTING, HOOK_PRIORITY);
	if (self.ip.len != 0) {
		begin_addr_rule(&w, base, true, &self);
		nft_verdict(n, NFT_JUMP, NFT_SELF_CHAIN);
	}
	jump(&w, base, NFT_EXEMPT_CHAIN);
	jump(&w, base, w.members);
	filter_output(&w);
	for (i = 0; i < r->n; i++)
		if (ntohs(r->v[i].group) == i &&
		    add_member_set(&w, DESTINATIONS, i))
			add_destination(&w, i, NULL);
	if (add_member_set(&w, DESTINATIONS, RULES_EVERYBODY)) {
		begin_addr_rule(&w, w.members, true, NULL);
		nft_verdict(n, NFT_JUMP, NFT_PING_CHAIN);
	}
	jump(&w, base, NFT_TRANSIT_CHAIN);
	for (i = 0; i < r->n && host_forwards(&p->env.pol->ranges); i++)
		if (r->v[i].kind == RULE_NETWORK &&
		    rules_group_has(
			r, ntohs(r->v[i].other), p->name, p->env.pubkey))
			add_destination(&w, ntohs(r->v[i].group), &r->v[i].net);
	jump(&w, base, NFT_BLOCKED);
}
