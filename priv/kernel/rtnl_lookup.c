/* Asks the kernel which route a packet would take. No packet is sent. */
#include <sys/socket.h>

#include <linux/rtnetlink.h>

#include <arpa/inet.h>
#include <errno.h>
#include <string.h>

#include "priv/kernel/rtnl.h"
#include "priv/kernel/rtnl_priv.h"

static int
lookup_cb(const struct nlmsghdr *nlh, void *arg)
{
	const struct rtmsg *rtm = mnl_nlmsg_get_payload(nlh);
	struct rtnl_via via;
	struct rtnl_route *l = arg;
	struct nlattr *tb[RTA_VIA + 1];

	nl_attrs(nlh, sizeof(*rtm), tb, RTA_VIA + 1);
	l->oif = nl_u32(tb[RTA_OIF]);
	(void)nl_addr(tb[RTA_PREFSRC], &l->src);
	(void)nl_addr(tb[RTA_GATEWAY], &l->gw);
	if (nl_get(tb[RTA_VIA], &via, sizeof(via)))
		(void)ipaddr_from_bytes(via.addr, sizeof(via.addr), &l->gw);
	l->mtu = nl_u32(nl_nested(tb[RTA_METRICS], RTAX_MTU));
	l->is_entry = rtm->rtm_type == RTN_UNICAST &&
		      !(rtm->rtm_flags & RTM_F_CLONED);
	l->by_source = rtm->rtm_src_len != 0;
	l->bits = rtm->rtm_dst_len;
	l->table = nl_u32(tb[RTA_TABLE]);
	l->metric = nl_u32(tb[RTA_PRIORITY]);
	return MNL_CB_OK;
}

int
rtnl_route_get(const struct rtnl_query *q, struct rtnl_route *l)
{
	struct nlmsghdr *nlh = nl_request(&rtnl_req, RTM_GETROUTE, NLM_F_ACK);
	struct rtmsg *rtm = mnl_nlmsg_put_extra_header(nlh, sizeof(*rtm));

	memset(l, 0, sizeof(*l));
	rtm->rtm_family = rtnl_family(&q->dst);
	rtm->rtm_dst_len = (uint8_t)(q->dst.len * 8);
	rtm->rtm_src_len = (uint8_t)(q->src.len * 8);
	if (q->entry)
		rtm->rtm_flags = RTM_F_FIB_MATCH;
	if (q->entry && q->dst.len == 4) /* IPv6 always tells the table */
		rtm->rtm_flags |= RTM_F_LOOKUP_TABLE;
	mnl_attr_put(nlh, RTA_DST, q->dst.len, q->dst.b);
	/* WireGuard's socket is root's, and rules may name users. */
	mnl_attr_put_u32(nlh, RTA_UID, 0);
	if (q->src.len != 0)
		mnl_attr_put(nlh, RTA_SRC, q->src.len, q->src.b);
	if (q->oif != 0)
		mnl_attr_put_u32(nlh, RTA_OIF, q->oif);
	if (q->marked)
		mnl_attr_put_u32(nlh, RTA_MARK, rtnl_owner);
	if (q->port != 0) {
		mnl_attr_put_u8(nlh, RTA_IP_PROTO, IPPROTO_UDP);
		mnl_attr_put_u16(nlh, RTA_SPORT, htons(q->port));
	}
	return nl_dump(&rtnl_req, nlh, lookup_cb, NULL, l);
}

int
rtnl_route_lookup(const struct ipaddr *dst, uint16_t port)
{
	struct rtnl_route l;
	int r = rtnl_route_get(
	    &(struct rtnl_query){.dst = *dst, .port = port}, &l);

	return r != 0 ? r : l.oif != 0 ? (int)l.oif : -ENETUNREACH;
}

unsigned
rtnl_route_bits(const struct ipaddr *dst, unsigned skip)
{
	const struct rtnl_query q = {.dst = *dst, .entry = true};
	struct rtnl_route l;

	if (rtnl_route_get(&q, &l) != 0 || !l.is_entry || l.oif == skip)
		return 0;
	return l.bits;
}
