/*
 * The interface through rtnetlink: its link, its address, and notifications of
 * changes. No socket can be created after rtnl_open(), so if_nametoindex(3)
 * cannot be used. Only the interface that the caller names is changed, and
 * every request is idempotent.
 */
#include <sys/socket.h>

#include <netinet/in.h>
#include <net/if.h> /* before <linux/if.h>, which then omits its names */
#include <linux/if.h>
#include <linux/if_addr.h>
#include <linux/if_link.h>
#include <linux/rtnetlink.h>

#include <errno.h>
#include <string.h>

#include "priv/kernel/kernel_int.h"

#define ADDRS_BATCH 32 /* addresses removed at a time */

struct nl rtnl_req;
static struct nl events;

int
rtnl_open(const char *interface)
{
	static const int groups[] = {RTNLGRP_LINK, RTNLGRP_IPV4_IFADDR,
	    RTNLGRP_IPV6_IFADDR, RTNLGRP_IPV4_ROUTE, RTNLGRP_IPV6_ROUTE,
	    RTNLGRP_IPV4_RULE, RTNLGRP_IPV6_RULE, RTNLGRP_IPV4_NETCONF,
	    RTNLGRP_IPV6_NETCONF};
	size_t i, n = sizeof(groups) / sizeof(groups[0]);
	int g, saved;

	rtnl_mesh_id = mesh_number(interface);
	if (nl_open(&rtnl_req, NETLINK_ROUTE) == -1)
		return -errno;
	if (nl_open(&events, NETLINK_ROUTE) == 0) {
		for (i = 0; i < n; i++) {
			g = groups[i];
			if (mnl_socket_setsockopt(events.sock,
				NETLINK_ADD_MEMBERSHIP, &g, sizeof(g)) == -1)
				break;
		}
		if (i == n)
			return 0;
	}
	saved = errno;
	rtnl_close();
	return -saved;
}

void
rtnl_close(void)
{
	nl_close(&rtnl_req);
	nl_close(&events);
}

/* A request for a link, by name unless that is NULL. */
static struct nlmsghdr *
link_request(
    uint16_t type, uint16_t flags, const char *name, struct ifinfomsg **ifi)
{
	struct nlmsghdr *nlh = nl_request(&rtnl_req, type, flags);

	*ifi = mnl_nlmsg_put_extra_header(nlh, sizeof(**ifi));
	if (name != NULL)
		mnl_attr_put_strz(nlh, IFLA_IFNAME, name);
	return nlh;
}

static int
link_cb(const struct nlmsghdr *nlh, void *arg)
{
	const struct ifinfomsg *ifi = mnl_nlmsg_get_payload(nlh);
	struct rtnl_link *out = arg;
	struct nlattr *tb[IFLA_GROUP + 1];
	const struct nlattr *kind;

	nl_attrs(nlh, sizeof(*ifi), tb, IFLA_GROUP + 1);
	out->ifindex = (unsigned)ifi->ifi_index;
	out->up = (ifi->ifi_flags & IFF_UP) != 0;
	out->mtu = nl_u32(tb[IFLA_MTU]);
	out->group = nl_u32(tb[IFLA_GROUP]);
	kind = nl_nested(tb[IFLA_LINKINFO], IFLA_INFO_KIND);
	if (kind != NULL && mnl_attr_validate(kind, MNL_TYPE_NUL_STRING) == 0)
		strlcpy(out->kind, mnl_attr_get_str(kind), sizeof(out->kind));
	return MNL_CB_OK;
}

int
rtnl_link_get(const char *name, struct rtnl_link *out)
{
	struct ifinfomsg *ifi;
	struct nlmsghdr *nlh = link_request(RTM_GETLINK, NLM_F_ACK, name, &ifi);

	memset(out, 0, sizeof(*out));
	return nl_dump(&rtnl_req, nlh, link_cb, NULL, out);
}

int
rtnl_link_create(const char *name)
{
	struct ifinfomsg *ifi;
	struct nlmsghdr *nlh = link_request(
	    RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL, name, &ifi);
	struct nlattr *info = mnl_attr_nest_start(nlh, IFLA_LINKINFO);

	mnl_attr_put_strz(nlh, IFLA_INFO_KIND, "wireguard");
	mnl_attr_nest_end(nlh, info);
	return nl_ack(&rtnl_req, nlh);
}

int
rtnl_link_delete(const char *name)
{
	struct ifinfomsg *ifi;

	return nl_ack(&rtnl_req, link_request(RTM_DELLINK, 0, name, &ifi));
}

int
rtnl_link_up(unsigned ifindex, uint32_t mtu)
{
	struct ifinfomsg *ifi;
	struct nlmsghdr *nlh = link_request(RTM_NEWLINK, 0, NULL, &ifi);

	ifi->ifi_index = (int)ifindex;
	ifi->ifi_flags = ifi->ifi_change = IFF_UP;
	if (mtu != 0)
		mnl_attr_put_u32(nlh, IFLA_MTU, mtu);
	return nl_ack(&rtnl_req, nlh);
}

/* An address of the interface, with the fields that are needed to delete it. */
struct link_addr {
	uint8_t bits;
	struct ipaddr local, peer;
};

struct addr_scan {
	unsigned ifindex;
	const struct ipaddr *want;
	bool found;
	size_t n;
	struct link_addr other[ADDRS_BATCH];
};

static int
addr_cb(const struct nlmsghdr *nlh, void *arg)
{
	const struct ifaddrmsg *ifa = mnl_nlmsg_get_payload(nlh);
	struct addr_scan *s = arg;
	struct nlattr *tb[IFA_LOCAL + 1];
	struct link_addr a = {.bits = ifa->ifa_prefixlen};
	const struct ipaddr second = overlay_ipv6(s->want);

	nl_attrs(nlh, sizeof(*ifa), tb, IFA_LOCAL + 1);
	if (ifa->ifa_index != s->ifindex || ifa->ifa_scope >= RT_SCOPE_LINK ||
	    !nl_addr(tb[IFA_ADDRESS], &a.peer))
		return MNL_CB_OK;
	if (!nl_addr(tb[IFA_LOCAL], &a.local))
		a.local = a.peer;
	if (ipaddr_eq(&a.local, s->want) && ipaddr_eq(&a.peer, s->want) &&
	    a.bits == a.local.len * 8 && ifa->ifa_scope == RT_SCOPE_UNIVERSE)
		s->found = true;
	else if (!ipaddr_is_linklocal(&a.local) &&
		 !ipaddr_eq(&a.local, &second) && s->n < ADDRS_BATCH)
		s->other[s->n++] = a;
	return MNL_CB_OK;
}

static void
addr_restart(void *arg)
{
	struct addr_scan *s = arg;

	s->found = false;
	s->n = 0;
}

static int
addr_dump(struct addr_scan *s)
{
	struct nlmsghdr *nlh = nl_request(&rtnl_req, RTM_GETADDR, NLM_F_DUMP);
	struct ifaddrmsg *ifa = mnl_nlmsg_put_extra_header(nlh, sizeof(*ifa));

	ifa->ifa_index = s->ifindex;
	addr_restart(s);
	return nl_dump(&rtnl_req, nlh, addr_cb, addr_restart, s);
}

static int
addr_change(
    uint16_t type, uint16_t flags, unsigned ifindex, const struct link_addr *a)
{
	struct nlmsghdr *nlh = nl_request(&rtnl_req, type, flags);
	struct ifaddrmsg *ifa = mnl_nlmsg_put_extra_header(nlh, sizeof(*ifa));

	ifa->ifa_family = rtnl_family(&a->local);
	ifa->ifa_prefixlen = a->bits;
	ifa->ifa_index = ifindex;
	mnl_attr_put(nlh, IFA_LOCAL, a->local.len, a->local.b);
	mnl_attr_put(nlh, IFA_ADDRESS, a->peer.len, a->peer.b);
	if (type == RTM_NEWADDR && a->local.len == 16)
		mnl_attr_put_u32(
		    nlh, IFA_FLAGS, IFA_F_NODAD | IFA_F_NOPREFIXROUTE);
	return nl_ack(&rtnl_req, nlh);
}

int
rtnl_addr_set(unsigned ifindex, const struct ipaddr *addr)
{
	struct link_addr a = {(uint8_t)(addr->len * 8), *addr, *addr};
	struct addr_scan s = {.ifindex = ifindex, .want = addr};
	size_t i;
	int r;

	do {
		if ((r = addr_dump(&s)) != 0)
			return r;
		for (i = 0; i < s.n; i++) {
			r = addr_change(RTM_DELADDR, 0, ifindex, &s.other[i]);
			/* The kernel deletes secondary addresses with the
			 * primary one. */
			if (r != 0 && r != -EADDRNOTAVAIL)
				return r;
		}
	} while (s.n == ADDRS_BATCH);
	if (s.found)
		return 0;
	return addr_change(
	    RTM_NEWADDR, NLM_F_CREATE | NLM_F_REPLACE, ifindex, &a);
}

bool
rtnl_addr_set_ipv6(unsigned ifindex, const struct ipaddr *addr, bool on)
{
	const struct link_addr a = {
	    128, overlay_ipv6(addr), overlay_ipv6(addr)};
	const int r = addr_change(
	    on ? RTM_NEWADDR : RTM_DELADDR, 0, ifindex, &a);

	return on && (r == 0 || r == -EEXIST);
}

int
rtnl_addr_has(unsigned ifindex, const struct ipaddr *addr)
{
	struct addr_scan s = {.ifindex = ifindex, .want = addr};
	int r = addr_dump(&s);

	return r != 0 ? r : s.found;
}

struct ipaddr
rtnl_addr_get(unsigned ifindex)
{
	const struct ipaddr none = {0};
	struct addr_scan s = {.ifindex = ifindex, .want = &none};

	return addr_dump(&s) == 0 ? s.other[0].local : none;
}

int
rtnl_event_fd(void)
{
	return nl_fd(&events);
}

/*
 * Does this notification call for a repair? Any change of the link does,
 * because the kernel does not report the routes that it deletes when a link
 * goes down.
 */
static bool
needs_repair(const struct nlmsghdr *nlh, unsigned ifindex)
{
	const struct ifinfomsg *ifi = mnl_nlmsg_get_payload(nlh);

	if (nlh->nlmsg_type == RTM_NEWLINK)
		return ifi->ifi_index == (int)ifindex;
	return nlh->nlmsg_type == RTM_DELROUTE &&
	       rtnl_route_is_ours(nlh, ifindex);
}

struct rtnl_notices
rtnl_event_drain(unsigned ifindex)
{
	const struct nlmsghdr *nlh;
	struct rtnl_notices got = {0};
	ssize_t n;
	int len;

	while ((n = nl_receive(&events, 0)) != -EAGAIN) {
		if (n < 0) {
			got.changed = true;
			if (n != -ENOBUFS && n != -EMSGSIZE)
				break;
			continue;
		}
		nlh = (const struct nlmsghdr *)(const void *)events.buf;
		len = (int)n;
		for (; mnl_nlmsg_ok(nlh, len);
		     nlh = mnl_nlmsg_next(nlh, &len)) {
			if (nlh->nlmsg_pid == rtnl_req.portid)
				continue;
			got.changed = true;
			got.rules |= nlh->nlmsg_type == RTM_NEWRULE ||
				     nlh->nlmsg_type == RTM_DELRULE;
			got.needs_repair |= needs_repair(nlh, ifindex);
		}
	}
	return got;
}
