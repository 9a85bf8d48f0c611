/* Reads the running rules of all tables, each with the tool that has written it. */
#include <net/if.h>

#include <stdio.h>
#include <unistd.h>

#include "common/nft/nft.h"
#include "common/pathnames.h"
#include "wesher/command/firewall/firewall_int.h"
#include "wesher/command/kernel/kernel.h"

#define IPTABLES_TABLES "filter nat mangle raw security"

static const char *
family_name(uint8_t family)
{
	switch (family) {
	case NFPROTO_IPV4:
		return "ip";
	case NFPROTO_IPV6:
		return "ip6";
	case NFPROTO_INET:
		return "inet";
	case NFPROTO_NETDEV:
		return "netdev";
	default:
		return NULL;
	}
}

static void
add_listing(struct plan *p, const char *text, const char *tool,
    const char *table, uint8_t addrlen)
{
	const struct iptables_listing l = iptables_parse(
	    &p->ruleset, text, tool, table, addrlen);

	if (l.is_malformed)
		plan_fail(p, pool_printf("%s -t %s -S", tool, table),
		    "its output is not understood");
	else if (value_eq(table, "filter") && p->nfilters < COUNT(p->filters))
		p->filters[p->nfilters++] = l;
}

/* Returns the plain name if that is the wanted kind of iptables. */
static const char *
iptables_tool(struct plan *p, uint8_t addrlen, bool is_legacy)
{
	const char *plain = addrlen == 4 ? "iptables" : "ip6tables";
	const char **version = &p->iptables_versions[addrlen == 16];

	if (*version == NULL && tool_exists(plain))
		*version = plan_ask(p, "%s -V", plain);
	if (*version != NULL &&
	    (strstr(*version, "(nf_tables)") == NULL) == is_legacy)
		return plain;
	return pool_printf("%s-%s", plain, is_legacy ? "legacy" : "nft");
}

/* Listing a table that does not exist would create it. */
static void
load_legacy(struct plan *p, uint8_t addrlen)
{
	FILE *f = fopen(addrlen == 4 ? "/proc/net/ip_tables_names"
				     : "/proc/net/ip6_tables_names",
	    "re");
	const char *tool, *table;
	char line[64];

	if (f == NULL)
		return;
	while (fgets(line, sizeof(line), f) != NULL) {
		table = pool_copy(line, strcspn(line, "\n"));
		if (tool_exists(tool = iptables_tool(p, addrlen, true)))
			add_listing(p,
			    plan_ask(p, "%s -w -t %s -S", tool, table), tool,
			    table, addrlen);
		else
			plan_defer(p,
			    "cannot read the legacy table %s: install %s",
			    table, tool);
	}
	(void)fclose(f);
}

static bool
is_builtin(const char *chain)
{
	return is_one_of(chain, "INPUT FORWARD OUTPUT PREROUTING POSTROUTING");
}

static unsigned
count_chains(const struct kernel_table *t, bool builtin)
{
	const struct kernel_chain *c;
	unsigned n = 0;

	for (c = t->chains; c != NULL; c = c->next)
		n += is_builtin(c->name) == builtin;
	return n;
}

/* Returns false if the table has rules that only nft can express. */
static bool
load_with_iptables(struct plan *p, const struct kernel_table *t)
{
	const uint8_t addrlen = t->family == NFPROTO_IPV4 ? 4 : 16;
	const char *tool, *line, *text;

	if ((t->family != NFPROTO_IPV4 && t->family != NFPROTO_IPV6) ||
	    !is_one_of(t->name, IPTABLES_TABLES) ||
	    count_chains(t, true) == 0 ||
	    (t->has_sets && count_chains(t, false) == 0) ||
	    !tool_exists(tool = iptables_tool(p, addrlen, false)))
		return false;
	line = pool_printf("%s -w -t %s -S", tool, t->name);
	if (tool_run(line, &text) == 0)
		add_listing(p, text, tool, t->name, addrlen);
	else if (strstr(text, "incompatible") != NULL ||
		 strstr(text, "Parsing nftables rule") != NULL)
		return false;
	else
		plan_fail(p, line, text);
	return true;
}

static void
load_with_nft(struct plan *p, const struct kernel_table *t, bool skips_builtin)
{
	const char *what = pool_printf(
	    "list table %s %s", family_name(t->family), shell_quote(t->name));
	json_t *listing = plan_ask_json(
	    p, pool_printf("nft -j -p -t %s", what));
	struct fw_ruleset one = p->ruleset;
	const struct kernel_chain *known;
	struct fw_chain *c;

	one.chains = NULL;
	p->loading = t;
	nftables_parse(&one, listing, plan_ask(p, "nft -a -s -t %s", what));
	json_decref(listing);
	while ((c = one.chains) != NULL) {
		one.chains = c->next;
		for (known = t->chains; known != NULL; known = known->next)
			if (value_eq(known->name, c->name))
				c->devices = split(known->devices, " ");
		if (!skips_builtin || !is_builtin(c->name))
			fw_add_base_chain(&p->ruleset, c);
	}
}

/* An administrator's table may have a similar name. */
static bool
is_of_a_mesh(const struct plan *p, const struct kernel_table *t)
{
	const char *interface;

	if (t->family != NFPROTO_INET ||
	    !starts_with(t->name, NFT_TABLE_PREFIX))
		return false;
	interface = t->name + strlen(NFT_TABLE_PREFIX);
	return value_eq(interface, p->interface) ||
	       access(pool_printf(STATE_DIR "/%s", interface), F_OK) == 0;
}

static void
load_table(struct plan *p, const struct kernel_table *t)
{
	const bool is_of_iptables = load_with_iptables(p, t);

	if (is_of_iptables && count_chains(t, false) == 0)
		return;
	if (tool_exists("nft"))
		load_with_nft(p, t, is_of_iptables);
	else
		p->has_unread_table = true;
}

void
load_rules(struct plan *p)
{
	struct kernel_table *t;
	const int err = kernel_list_tables(&t);

	p->ruleset = (struct fw_ruleset){
	    NULL, p->tag, sets_load_ipset, sets_load_nft, p};
	p->nfilters = 0;
	p->is_stale = false;
	if (err != 0)
		plan_fail(p, "nft list tables", strerror(-err));
	for (; t != NULL; t = t->next)
		if (t->chains != NULL && family_name(t->family) != NULL &&
		    !is_of_a_mesh(p, t))
			load_table(p, t);
	load_legacy(p, 4);
	load_legacy(p, 16);
}
