/*
 * What the nftables table of this mesh contains: wesher-priv(8), The table. The command
 * has written the chains that follow from the options. Nothing of the gossip process
 * reaches the table but this host's address and port, which wesher-priv has checked.
 */
#include <errno.h>
#include <string.h>

#include "common/log.h"
#include "priv/kernel/nftables.h"
#include "priv/priv.h"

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
	const struct priv *p = arg;

	if (p->env.pol->ranges.uses_exit_node) {
		nft_chain(n, NFT_OWN_CHAIN, NULL, 0, 0);
		write_own(n, &p->table.input);
	}
	nft_append(n, p->table.fixed, p->table.nfixed);
}

int
table_set(struct priv *p)
{
	struct table *t = &p->table;
	const struct table_input in = {{p->wgkey->port, p->wgkey->listening},
	    *policy_own_addr(&p->env), 0};
	int err;

	if (t->nfixed == 0 ||
	    (t->is_loaded && memcmp(&in, &t->input, sizeof(in)) == 0))
		return 0;
	t->input = in;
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
	if (!nftables_event_drain())
		return;
	p->table.is_loaded = false;
	if (!bucket_take(&p->rule_notices, p->env.now) || table_set(p) != 0)
		duty_net_changed(p);
	else if (bucket_take(&p->said, p->env.now))
		log_warnx("a different program changed the nftables table: "
			  "loaded again\tevent=repaired");
}
