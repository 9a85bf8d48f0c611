/*
 * The fixed routes of the prefixes that this host accepts, and the routes and
 * forwarding settings of a subnet router. Fixed routes are recognised by wesher's
 * protocol number and two metrics of this mesh, so a later run finds them whatever its
 * options are.
 */
#include <sys/socket.h>

#include <linux/if_link.h>
#include <linux/ip.h>
#include <linux/netconf.h>
#include <linux/rtnetlink.h>

#include <errno.h>
#include <string.h>

#include "priv/kernel/kernel_int.h"

#define METRIC(type) (RTNL_BACKSTOP_METRIC - ((type) == RTN_UNICAST))

static struct rtnl_fixed found[RTNL_FIXED_MAX];
static size_t nfound;

static int
fixed_cb(const struct nlmsghdr *nlh, void *protocol)
{
	const struct rtmsg *rtm = mnl_nlmsg_get_payload(nlh);
	struct rtnl_fixed f = {.dst = {{.len = 4}, rtm->rtm_dst_len},
	    .type = rtm->rtm_type,
	    .for_exit = rtm->rtm_table != RT_TABLE_MAIN};
	struct nlattr *tb[RTA_PRIORITY + 1];

	nl_attrs(nlh, sizeof(*rtm), tb, RTA_PRIORITY + 1);
	(void)nl_addr(tb[RTA_DST], &f.dst.ip);
	if (rtm->rtm_protocol == *(uint8_t *)protocol &&
	    nfound < RTNL_FIXED_MAX && !(rtm->rtm_flags & RTM_F_CLONED) &&
	    (rtm->rtm_protocol == RTNL_PROTOCOL
		    ? nl_u32(tb[RTA_PRIORITY]) == METRIC(f.type)
		    : !f.for_exit && tb[RTA_GATEWAY] != NULL))
		found[nfound++] = f;
	return MNL_CB_OK;
}

static struct nlmsghdr *
route_request(uint16_t type, uint16_t flags, uint8_t family, uint8_t protocol)
{
	struct nlmsghdr *nlh = nl_request(&rtnl_req, type, flags);
	struct rtmsg *rtm = mnl_nlmsg_put_extra_header(nlh, sizeof(*rtm));

	rtm->rtm_family = family;
	rtm->rtm_protocol = protocol;
	return nlh;
}

static void
collect_routes(uint8_t family, uint8_t protocol)
{
	(void)nl_dump(&rtnl_req,
	    route_request(RTM_GETROUTE, NLM_F_DUMP, family, protocol), fixed_cb,
	    NULL, &protocol);
}

/* A routing daemon may have a million routes, so its protocols are left out. */
const struct rtnl_fixed *
rtnl_gateway_routes(uint8_t family, size_t *n)
{
	static const uint8_t protocols[] = {
	    RTPROT_DHCP, RTPROT_RA, RTPROT_BOOT, RTPROT_STATIC};
	size_t i;

	for (nfound = i = 0; i < sizeof(protocols); i++)
		collect_routes(family, protocols[i]);
	*n = nfound;
	return found;
}

struct walk {
	uint8_t addrlen;
	unsigned skip;
	rtnl_visit *visit;
	void *arg;
};
static size_t nwalked;

/* The kernel keeps the local route of an address whose link is down, so its own
 * routes count only if they are unicast. */
static int
walk_cb(const struct nlmsghdr *nlh, void *arg)
{
	const struct rtmsg *rtm = mnl_nlmsg_get_payload(nlh);
	const struct walk *w = arg;
	struct ipnet dst = {{.len = w->addrlen}, rtm->rtm_dst_len};
	struct nlattr *tb[RTA_OIF + 1];

	nl_attrs(nlh, sizeof(*rtm), tb, RTA_OIF + 1);
	(void)nl_addr(tb[RTA_DST], &dst.ip);
	if (dst.ip.len == w->addrlen && rtm->rtm_protocol != RTNL_PROTOCOL &&
	    nl_u32(tb[RTA_OIF]) != w->skip && ++nwalked <= RTNL_WALK_MAX &&
	    rtm->rtm_type != RTN_THROW &&
	    (rtm->rtm_type == RTN_UNICAST ||
		rtm->rtm_protocol != RTPROT_KERNEL))
		w->visit(w->arg, &dst,
		    rtm->rtm_type <= RTN_LOCAL &&
			!(rtm->rtm_flags & RTNH_F_LINKDOWN));
	return MNL_CB_OK;
}

bool
rtnl_routes_walk(uint8_t addrlen, unsigned skip, rtnl_visit *visit, void *arg)
{
	const uint8_t family = addrlen == 4 ? AF_INET : AF_INET6;
	struct nlmsghdr *nlh = route_request(
	    RTM_GETROUTE, NLM_F_DUMP, family, 0);
	struct walk w = {addrlen, skip, visit, arg};

	if (nwalked > RTNL_WALK_MAX)
		return false;
	nwalked = 0;
	return nl_dump(&rtnl_req, nlh, walk_cb, NULL, &w) == 0 &&
	       nwalked <= RTNL_WALK_MAX;
}

/* The routes do not have link scope, or the kernel would look for gateways
 * inside the tunnel. */
static int
change_route(uint16_t type, unsigned ifindex, const struct rtnl_fixed *f)
{
	struct nlmsghdr *nlh = route_request(type,
	    type == RTM_NEWROUTE ? NLM_F_CREATE : 0, rtnl_family(&f->dst.ip),
	    RTNL_PROTOCOL);
	struct rtmsg *rtm = mnl_nlmsg_get_payload(nlh);

	rtm->rtm_type = f->type;
	rtm->rtm_dst_len = f->dst.bits;
	mnl_attr_put_u32(
	    nlh, RTA_TABLE, f->for_exit ? RTNL_EXIT_TABLE : RT_TABLE_MAIN);
	mnl_attr_put(nlh, RTA_DST, f->dst.ip.len, f->dst.ip.b);
	mnl_attr_put_u32(nlh, RTA_PRIORITY, METRIC(f->type));
	if (f->type == RTN_UNICAST && type == RTM_NEWROUTE)
		mnl_attr_put_u32(nlh, RTA_OIF, ifindex);
	return nl_ack(&rtnl_req, nlh);
}

static bool
is_in_list(const struct rtnl_fixed *f, const struct rtnl_fixed *v, size_t n)
{
	while (n > 0 && memcmp(f, &v[n - 1], sizeof(*f)) != 0)
		n--;
	return n > 0;
}

int
rtnl_fixed_set(unsigned ifindex, const struct rtnl_fixed *want, size_t n)
{
	size_t i;
	int r, err = 0;

	/* If listing fails, the routes are simply added again. */
	nfound = 0;
	collect_routes(AF_UNSPEC, RTNL_PROTOCOL);
	/* A kernel without IPv6 has no such routes, and no such packets to leak. */
	for (i = 0; i < n; i++)
		if (!is_in_list(&want[i], found, nfound) &&
		    (r = change_route(RTM_NEWROUTE, ifindex, &want[i])) != 0 &&
		    r != -EEXIST && r != -ENETDOWN &&
		    (r != -EOPNOTSUPP || want[i].dst.ip.len == 4))
			err = r;
	for (i = 0; i < nfound; i++)
		if (!is_in_list(&found[i], want, n))
			(void)change_route(RTM_DELROUTE, ifindex, &found[i]);
	return err != 0 ? err : (int)nfound;
}

static int
netconf_cb(const struct nlmsghdr *nlh, void *on)
{
	struct nlattr *tb[NETCONFA_FORWARDING + 1];

	nl_attrs(nlh, sizeof(struct netconfmsg), tb, NETCONFA_FORWARDING + 1);
	*(bool *)on = nl_u32(tb[NETCONFA_FORWARDING]) != 0;
	return MNL_CB_OK;
}

bool
rtnl_forwards(uint8_t addrlen, unsigned ifindex)
{
	struct nlmsghdr *nlh = nl_request(&rtnl_req, RTM_GETNETCONF, NLM_F_ACK);
	struct netconfmsg *ncm = mnl_nlmsg_put_extra_header(nlh, sizeof(*ncm));
	bool on = false;

	ncm->ncm_family = addrlen == 4 ? AF_INET : AF_INET6;
	mnl_attr_put_u32(nlh, NETCONFA_IFINDEX,
	    ifindex != 0 ? ifindex : (uint32_t)NETCONFA_IFINDEX_ALL);
	(void)nl_dump(&rtnl_req, nlh, netconf_cb, NULL, &on);
	return on;
}

int
rtnl_link_set_forwarding(unsigned ifindex, uint32_t group, bool forwards)
{
	struct nlmsghdr *nlh = nl_request(&rtnl_req, RTM_NEWLINK, 0);
	struct ifinfomsg *ifi = mnl_nlmsg_put_extra_header(nlh, sizeof(*ifi));
	struct nlattr *nest[3];
	size_t i;

	ifi->ifi_index = (int)ifindex;
	mnl_attr_put_u32(nlh, IFLA_GROUP, group);
	nest[0] = mnl_attr_nest_start(nlh, IFLA_AF_SPEC);
	nest[1] = mnl_attr_nest_start(nlh, AF_INET);
	nest[2] = mnl_attr_nest_start(nlh, IFLA_INET_CONF);
	mnl_attr_put_u32(nlh, IPV4_DEVCONF_FORWARDING, forwards);
	for (i = 0; i < 3; i++)
		mnl_attr_nest_end(nlh, nest[i]);
	return nl_ack(&rtnl_req, nlh);
}
