/*
 * What the nftables table of this mesh contains: wesher-priv(8), The table. The command
 * has written the chains that follow from the options. Nothing of the gossip process
 * reaches the table but what wesher-priv has checked: addresses, a port and signed rules.
 */
#include <errno.h>
#include <string.h>

#include "common/log.h"
#include "priv/kernel/nftables.h"
#include "priv/priv.h"

/* After a restart, access rules need the names of the adopted peers. Those of devices
 * come last, with the offers of their gateways. */
#define HOLD_UNNAMED 5000 /* ms */
#define HOLD_NAMED   1000

/* WireGuard's packets have no user. Packets from the overlay address belong to
 * connections through the exit node, and must not leave when its route is lost. */
static void
write_own(struct nft *n, const struct table_input *in)
{
	size_t i;

	for (i = 0; i < 2; i++) {
		nft_rule(n, NFT_OWN_CHAIN);
		nft_match_port(n, IPPROTO_UDP, false,
		    (struct port_range){in->ports[i], in->ports[i]});
		nft_verdict(n, NF_ACCEPT, NULL);
	}
	nft_rule(n, NFT_OWN_CHAIN);
	nft_load_addr(n, 4, false);
	nft_cmp(n, NFT_CMP_EQ, in->self.b, 4);
	nft_verdict(n, NF_DROP, NULL);
}

static void
write_table(struct nft *n, void *arg)
{
	static const struct rules closed;
	struct priv *p = arg;
	const struct rules *r = p->env.rules;

	if (p->env.pol->ranges.uses_exit_node) {
		nft_chain(n, NFT_OWN_CHAIN, NULL, 0, 0);
		write_own(n, &p->table.input);
	}
	nft_append(n, p->table.routes, p->table.nroutes);
	n->set = NFT_FIXED_SETS_MAX;
	if (policy_filters(&p->env))
		nft_append(n, p->table.rules, p->table.nrules);
	if (r[RULES_SIGNED].version < p->env.pol->required_rules)
		filter_write(n, p, &closed, "signed");
	else if (r[RULES_SIGNED].head != NULL)
		filter_write(n, p, &r[RULES_SIGNED], "signed");
	if (r[RULES_LOCAL].head != NULL)
		filter_write(n, p, &r[RULES_LOCAL], "local");
}

int
table_set(struct priv *p)
{
	struct table *t = &p->table;
	const struct table_input in = {{p->wgkey->port, p->wgkey->listening},
	    *policy_own_addr(&p->env), 0};

	t->is_loaded &= memcmp(&in, &t->input, sizeof(in)) == 0;
	t->input = in;
	if (t->held != 0)
		t->at = t->held +
			(p->env.peers.nadopted > 0 ? HOLD_UNNAMED : HOLD_NAMED);
	return t->is_loaded || p->env.now < t->at ? 0 : table_load(p);
}

int
table_load(struct priv *p)
{
	struct table *t = &p->table;
	int err = 0;

	t->held = t->at = 0;
	if (t->nroutes > 0 || policy_filters(&p->env))
		err = nftables_load(write_table, p);
	if (err != 0 && err != t->error && p->state != PS_START)
		log_warnx(
		    "cannot load the nftables table: %s; tried again until "
		    "it works\tevent=kernel-error",
		    strerror(-err));
	t->is_loaded = err == 0;
	return t->error = err;
}

/* The limit is for a program that answers each change with its own. */
void
table_notices(struct priv *p)
{
	if (!nftables_event_drain() ||
	    (p->table.nroutes == 0 && !policy_filters(&p->env)))
		return;
	p->table.is_loaded = false;
	if (!bucket_take(&p->rule_notices, p->env.now) || table_load(p) != 0)
		duty_net_changed(p);
	else if (bucket_take(&p->said, p->env.now))
		log_warnx("a different program changed the nftables table: "
			  "loaded again\tevent=repaired");
}
