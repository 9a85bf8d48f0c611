/*
 * What the command does before wesher-priv removes the routes of an exit node: see
 * wesher-priv(8), Turning an exit node off. The connections through it keep the tunnel's
 * address as their source, so they would hang and retransmit to the local network.
 */
#include <net/if.h>

#include <ifaddrs.h>
#include <stdlib.h>
#include <string.h>

#include "common/log.h"
#include "common/netlink/netlink.h"
#include "common/sys/sys.h"
#include "wesher/command/chains/chains.h"
#include "wesher/command/launch/launch_int.h"

#include <linux/fib_rules.h>
#include <linux/rtnetlink.h>

#define BLOCKING_METRIC 1 /* wins over the routes of wesher-priv */

/* The addresses of sockets that could not be ended. */
static struct ipaddr guarded[2];
static size_t nguarded;

static void
keep(struct exit_path *p, struct ipnet net)
{
	if (net.bits <= global_unicast.bits)
		return;
	if ((p->kept = reallocarray(p->kept, p->nkept + 1, sizeof(net))) ==
	    NULL)
		fatalx("out of memory");
	p->kept[p->nkept++] = net;
}

/* Each of wesher's other routes is for addresses that bypass the exit node. */
static int
note_route(const struct nlmsghdr *nlh, void *arg)
{
	const struct rtmsg *m = mnl_nlmsg_get_payload(nlh);
	struct exit_path *p = arg;
	struct ipnet dst = {0};
	uint32_t table;
	struct nlattr *tb[RTA_MAX + 1];

	nl_attrs(nlh, sizeof(*m), tb, RTA_MAX + 1);
	if (m->rtm_protocol != RTNL_PROTOCOL)
		return MNL_CB_OK;
	dst.ip.len = m->rtm_family == AF_INET ? 4 : 16;
	dst.bits = m->rtm_dst_len;
	(void)nl_get(tb[RTA_DST], dst.ip.b, dst.ip.len);
	table = nl_u32(tb[RTA_TABLE]);
	p->is_routed |= dst.bits == 0 && table == p->table;
	keep(p, dst);
	return MNL_CB_OK;
}

/* If the interface is gone, `expected` is the address that it probably had. */
static void
find_addresses(
    struct exit_path *p, const char *interface, struct ipaddr expected)
{
	struct ifaddrs *list, *i;
	struct ipport a;

	if (getifaddrs(&list) == -1)
		return;
	for (i = list; i != NULL; i = i->ifa_next) {
		if (i->ifa_addr == NULL ||
		    ipport_from_sockaddr(
			i->ifa_addr, sizeof(struct sockaddr_in6), &a) == -1)
			continue;
		keep(p, ipnet_host(&a.ip));
		if (a.ip.len == 4 && strcmp(i->ifa_name, interface) == 0) {
			expected = a.ip;
			p->has_address = true;
		} else if (!p->has_address && ipaddr_eq(&a.ip, &expected))
			expected.len = 0;
	}
	freeifaddrs(list);
	if (expected.len == 4) {
		p->own[p->nown++] = expected;
		p->own[p->nown++] = overlay_ipv6(&expected);
	}
}

static struct exit_path
find_path(const char *interface, struct ipaddr expected)
{
	const struct rtmsg ours = {.rtm_protocol = RTNL_PROTOCOL};
	struct exit_path p = {.table = EXIT_TABLE(mesh_number(interface))};
	struct nl_message r;

	nl_begin(&r, RTM_GETROUTE, NLM_F_DUMP, &ours, sizeof(ours));
	(void)nl_ask(NETLINK_ROUTE, &r, note_route, &p);
	find_addresses(&p, interface, expected);
	return p;
}

/* Add or delete the exit node's route to the internet in both families: the one to
 * ifindex, or with 0 the blocking one. */
static void
change_default(const char *interface, uint16_t type, uint32_t ifindex)
{
	static const uint8_t families[] = {AF_INET, AF_INET6};
	const uint32_t table = EXIT_TABLE(mesh_number(interface));
	struct rtmsg m = {.rtm_protocol = RTNL_PROTOCOL,
	    .rtm_type = ifindex != 0 ? RTN_UNICAST : RTN_UNREACHABLE};
	struct nl_message r;
	size_t i;

	for (i = 0; i < sizeof(families); i++) {
		m.rtm_family = families[i];
		m.rtm_dst_len = m.rtm_family == AF_INET6 ? global_unicast.bits
							 : 0;
		nl_begin(&r, type, type == RTM_NEWROUTE ? NLM_F_CREATE : 0, &m,
		    sizeof(m));
		mnl_attr_put_u32(&r.head, RTA_TABLE, table);
		if (m.rtm_family == AF_INET6)
			mnl_attr_put(&r.head, RTA_DST, 16, global_unicast.ip.b);
		if (ifindex != 0)
			mnl_attr_put_u32(&r.head, RTA_OIF, ifindex);
		else
			mnl_attr_put_u32(
			    &r.head, RTA_PRIORITY, BLOCKING_METRIC);
		(void)nl_ask(NETLINK_ROUTE, &r, NULL, NULL);
	}
}

/* The first pass lets the resets reach the servers. The second one ends what was opened
 * before the blocking route took effect. */
static void
block_and_end(const struct exit_path *p, const char *interface)
{
	struct exit_survivors s = exit_flows_end(p, false);

	if (p->is_routed) {
		change_default(interface, RTM_NEWROUTE, 0);
		s = exit_flows_end(p, true);
	}
	if (s.error != 0)
		log_info("cannot close the sockets that used the exit node: %s",
		    strerror(-s.error));
	memcpy(guarded, p->own, sizeof(guarded));
	nguarded = s.error != 0 || s.has_bound_socket ? p->nown : 0;
}

void
exit_off_block(const char *interface)
{
	const struct exit_path p = find_path(interface, (struct ipaddr){0});

	if (p.is_routed)
		block_and_end(&p, interface);
	free(p.kept);
}

void
exit_off_finish(const char *interface)
{
	const uint32_t mesh = mesh_number(interface);
	const struct fib_rule_hdr h = {.family = AF_INET6,
	    .dst_len = global_unicast.bits,
	    .action = FR_ACT_UNREACHABLE};
	struct nl_message r;

	change_default(interface, RTM_DELROUTE, 0);
	/* The daemon leaves this rule, since it cannot know that the sockets were ended. */
	nl_begin(&r, RTM_DELRULE, 0, &h, sizeof(h));
	mnl_attr_put(&r.head, FRA_DST, 16, global_unicast.ip.b);
	mnl_attr_put_u32(&r.head, FRA_FWMARK, mesh);
	mnl_attr_put_u32(&r.head, FRA_FWMASK, 0);
	(void)nl_ask(NETLINK_ROUTE, &r, NULL, NULL);
}

static void
end_previous_run(const struct policy *pol)
{
	struct ipaddr expected = pol->overlay_addr;
	struct exit_path p;
	size_t i;

	if (expected.len == 0)
		overlay_addr(&pol->overlay, pol->hostname,
		    strlen(pol->hostname), 0, &expected);
	p = find_path(pol->interface, expected);
	keep(&p, pol->overlay);
	for (i = 0; i < pol->ranges.n; i++)
		keep(&p, pol->ranges.v[i].net);
	/* After a leave by a signal, sockets would wake up when their address returns. */
	if (p.is_routed || (!p.has_address && p.nown > 0))
		block_and_end(&p, pol->interface);
	/* The kill switch's unreachable route then blocks, until wesher-priv removes it. */
	if (p.is_routed)
		change_default(pol->interface, RTM_DELROUTE,
		    if_nametoindex(pol->interface));
	free(p.kept);
}

void
exit_off_prepare(const struct policy *pol)
{
	if (pol->ranges.uses_exit_node)
		exit_flows_forget_dns();
	else
		end_previous_run(pol);
	/* An interrupted `wesher down` may have left the blocking route, too. */
	change_default(pol->interface, RTM_DELROUTE, 0);
}

void
exit_off_chains(struct nft *n, const char *interface)
{
	const char *const c = "former_exit";
	size_t i;

	if (nguarded == 0)
		return;
	refuse_chain(n);
	nft_chain(n, c, "filter", NF_INET_LOCAL_OUT, FILTER);
	accept_iface(n, c, OIF, NFT_CMP_EQ, interface);
	accept_iface(n, c, OIF, NFT_CMP_EQ, "lo");
	accept_nets(n, c, true, private_nets, PRIVATE_NETS);
	for (i = 0; i < nguarded; i++) {
		nft_rule(n, c);
		nft_load_addr(n, guarded[i].len, false);
		nft_cmp(n, NFT_CMP_EQ, guarded[i].b, guarded[i].len);
		nft_verdict(n, NFT_GOTO, "refuse");
		/* The IPv6 address is gone, so a reset for it would name the server on the uplink. */
		nft_rule(n, c);
		nft_load_addr(n, guarded[i].len, true);
		nft_cmp(n, NFT_CMP_EQ, guarded[i].b, guarded[i].len);
		nft_verdict(n, NF_DROP, NULL);
	}
}
