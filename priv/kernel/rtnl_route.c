/*
 * Routes to the peers, and unreachable routes to the same addresses, in the
 * main table. Only routes to the caller's interface, and unreachable routes
 * with this mesh's metric, are changed. If another VPN is active, the mesh's
 * own table has copies, so that a rule can select these routes and no others.
 */
#include <sys/socket.h>

#include <linux/rtnetlink.h>

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "priv/kernel/kernel_int.h"

#define ROUTES_BATCH 64 /* changes in one write */

uint32_t rtnl_mesh_id;
static bool mirrored; /* the mesh's table has copies of the routes */

static bool
is_unreachable_of_ours(const struct rtmsg *rtm, struct nlattr *const *tb)
{
	return rtm->rtm_type == RTN_UNREACHABLE &&
	       rtm->rtm_protocol == RTNL_PROTOCOL &&
	       nl_u32(tb[RTA_PRIORITY]) == rtnl_mesh_id;
}

bool
rtnl_route_is_ours(const struct nlmsghdr *nlh, unsigned ifindex)
{
	const struct rtmsg *rtm = mnl_nlmsg_get_payload(nlh);
	struct nlattr *tb[RTA_TABLE + 1];

	nl_attrs(nlh, sizeof(*rtm), tb, RTA_TABLE + 1);
	return nl_u32(tb[RTA_OIF]) == ifindex ||
	       nl_u32(tb[RTA_TABLE]) == rtnl_mesh_id ||
	       nl_u32(tb[RTA_PRIORITY]) == RTNL_BACKSTOP_METRIC ||
	       is_unreachable_of_ours(rtm, tb);
}

/* Write a change into the buffer at off. Returns the next offset. */
static size_t
put_route(size_t off, uint32_t table, unsigned ifindex,
    const struct ipaddr *src, const struct rtnl_change *c)
{
	const uint16_t how = c->unreachable ? NLM_F_EXCL : NLM_F_REPLACE;
	struct nlmsghdr *nlh = nl_request_at(&rtnl_req, off,
	    c->del ? RTM_DELROUTE : RTM_NEWROUTE,
	    c->del ? NLM_F_ACK : NLM_F_ACK | NLM_F_CREATE | how);
	struct rtmsg *rtm = mnl_nlmsg_put_extra_header(nlh, sizeof(*rtm));

	rtm->rtm_family = rtnl_family(&c->dst);
	rtm->rtm_dst_len = c->bits != 0 ? c->bits : (uint8_t)(c->dst.len * 8);
	rtm->rtm_scope = c->del ? RT_SCOPE_NOWHERE : RT_SCOPE_LINK;
	mnl_attr_put_u32(nlh, RTA_TABLE, table);
	mnl_attr_put(nlh, RTA_DST, c->dst.len, c->dst.b);
	if (c->unreachable) {
		rtm->rtm_protocol = RTNL_PROTOCOL;
		rtm->rtm_type = RTN_UNREACHABLE;
		mnl_attr_put_u32(nlh, RTA_PRIORITY, rtnl_mesh_id);
		return off + MNL_ALIGN(nlh->nlmsg_len);
	}
	mnl_attr_put_u32(nlh, RTA_OIF, ifindex);
	if (!c->del) {
		rtm->rtm_protocol = RTPROT_STATIC;
		rtm->rtm_type = RTN_UNICAST;
		if (src != NULL && src->len == c->dst.len)
			mnl_attr_put(nlh, RTA_PREFSRC, src->len, src->b);
	}
	return off + MNL_ALIGN(nlh->nlmsg_len);
}

/* Send one batch, and repeat each change whose answer was lost. */
static int
route_batch(uint32_t table, unsigned ifindex, const struct ipaddr *src,
    const struct rtnl_change *ch, size_t n, int *err)
{
	size_t i, len = 0;
	int r;

	for (i = 0; i < n; i++)
		len = put_route(len, table, ifindex, src, &ch[i]);
	r = nl_batch(&rtnl_req, len, n, err);
	for (i = 0; i < n; i++) {
		if (err[i] == -ENOBUFS)
			r = nl_batch(&rtnl_req,
			    put_route(0, table, ifindex, src, &ch[i]), 1,
			    &err[i]);
		if (err[i] == (ch[i].del ? -ESRCH : -EEXIST))
			err[i] = 0;
	}
	return r;
}

int
rtnl_routes(unsigned ifindex, const struct ipaddr *src,
    const struct rtnl_change *ch, size_t n, int *err)
{
	size_t i, k;
	int r = 0;

	for (i = 0; i < n; i += k) {
		k = n - i < ROUTES_BATCH ? n - i : ROUTES_BATCH;
		/*
		 * A copy has no source address, because the kernel would not
		 * delete the copy together with that address. The next repair
		 * retries what fails here.
		 */
		if (r == 0 && mirrored)
			(void)route_batch(
			    rtnl_mesh_id, ifindex, NULL, ch + i, k, err + i);
		if (r == 0)
			r = route_batch(
			    RT_TABLE_MAIN, ifindex, src, ch + i, k, err + i);
		else
			for (k = 0; i + k < n; k++)
				err[i + k] = r;
	}
	return r;
}

struct route_list {
	uint8_t family;
	uint32_t table;
	unsigned ifindex; /* 0: unreachable routes */
	struct rtnl_change *v;
	size_t n, cap, base; /* base: first route of the current family */
};

static bool
is_listed(const struct route_list *l, const struct rtmsg *rtm,
    struct nlattr *const *tb, const struct ipaddr *dst)
{
	if (rtm->rtm_family != l->family || nl_u32(tb[RTA_TABLE]) != l->table ||
	    (rtm->rtm_flags & RTM_F_CLONED))
		return false;
	if (l->ifindex == 0)
		return is_unreachable_of_ours(rtm, tb);
	return rtm->rtm_type == RTN_UNICAST &&
	       rtm->rtm_protocol != RTPROT_KERNEL &&
	       rtm->rtm_protocol != RTNL_PROTOCOL &&
	       nl_u32(tb[RTA_OIF]) == l->ifindex &&
	       rtm->rtm_dst_len == dst->len * 8;
}

static int
list_cb(const struct nlmsghdr *nlh, void *arg)
{
	const struct rtmsg *rtm = mnl_nlmsg_get_payload(nlh);
	struct route_list *l = arg;
	struct nlattr *tb[RTA_TABLE + 1];
	struct ipaddr dst;
	struct rtnl_change *v;

	nl_attrs(nlh, sizeof(*rtm), tb, RTA_TABLE + 1);
	if (!nl_addr(tb[RTA_DST], &dst) || !is_listed(l, rtm, tb, &dst))
		return MNL_CB_OK;
	if (l->n == l->cap) {
		v = reallocarray(l->v, l->cap * 2 + 64, sizeof(*v));
		if (v == NULL)
			return MNL_CB_ERROR;
		l->v = v;
		l->cap = l->cap * 2 + 64;
	}
	l->v[l->n++] = (struct rtnl_change){.del = true,
	    .unreachable = l->ifindex == 0,
	    .bits = rtm->rtm_dst_len,
	    .dst = dst};
	return MNL_CB_OK;
}

static void
list_restart(void *arg)
{
	struct route_list *l = arg;

	l->n = l->base;
}

/* Old kernels ignore the filter, and one without IPv6 answers for AF_INET6 with all
 * families, so list_cb() checks again. */
static int
list_family(struct route_list *l, uint8_t family)
{
	struct nlmsghdr *nlh = nl_request(&rtnl_req, RTM_GETROUTE, NLM_F_DUMP);
	struct rtmsg *rtm = mnl_nlmsg_put_extra_header(nlh, sizeof(*rtm));
	int r;

	rtm->rtm_family = l->family = family;
	mnl_attr_put_u32(nlh, RTA_TABLE, l->table);
	if (l->ifindex == 0) {
		rtm->rtm_protocol = RTNL_PROTOCOL;
		rtm->rtm_type = RTN_UNREACHABLE;
	} else
		mnl_attr_put_u32(nlh, RTA_OIF, l->ifindex);
	l->base = l->n;
	r = nl_dump(&rtnl_req, nlh, list_cb, list_restart, l);
	/* A table does not exist before its first route. */
	return r == -ENOENT ? 0 : r;
}

static int
list_routes(
    uint32_t table, unsigned ifindex, struct rtnl_change **out, size_t *n)
{
	struct route_list l = {.table = table, .ifindex = ifindex};
	int r;

	if ((r = list_family(&l, AF_INET)) != 0 ||
	    (r = list_family(&l, AF_INET6)) != 0) {
		free(l.v);
		memset(&l, 0, sizeof(l));
	}
	*out = l.v;
	*n = l.n;
	return r;
}

int
rtnl_routes_get(unsigned ifindex, struct rtnl_change **out, size_t *n)
{
	return list_routes(RT_TABLE_MAIN, ifindex, out, n);
}

static int
by_destination(const void *a, const void *b)
{
	const struct rtnl_change *x = a, *y = b;

	return x->bits != y->bits ? x->bits - y->bits
				  : ipaddr_cmp(&x->dst, &y->dst);
}

/* Synchronise the copies of the routes to the interface, or of the unreachable
 * routes if ifindex is 0. */
static void
sync_copies(unsigned ifindex)
{
	struct rtnl_change *want = NULL, *have, *found;
	size_t i, nwant = 0, nhave;
	int err;

	if (list_routes(rtnl_mesh_id, ifindex, &have, &nhave) != 0 ||
	    (mirrored && rtnl_routes_get(ifindex, &want, &nwant) != 0))
		nhave = 0;
	if (nhave > 0)
		qsort(have, nhave, sizeof(*have), by_destination);
	for (i = 0; i < nwant; i++) {
		found = nhave == 0 ? NULL
				   : bsearch(&want[i], have, nhave,
					 sizeof(*have), by_destination);
		want[i].del = false;
		if (found != NULL)
			found->del = false;
		else
			(void)route_batch(
			    rtnl_mesh_id, ifindex, NULL, &want[i], 1, &err);
	}
	for (i = 0; i < nhave; i++)
		if (have[i].del)
			(void)route_batch(
			    rtnl_mesh_id, ifindex, NULL, &have[i], 1, &err);
	free(want);
	free(have);
}

void
rtnl_mirror_repair(unsigned ifindex)
{
	sync_copies(ifindex);
	sync_copies(0);
}

void
rtnl_mirror_set(unsigned ifindex, bool on)
{
	if (mirrored == on)
		return;
	mirrored = on;
	rtnl_mirror_repair(ifindex);
}

int
rtnl_unreachable_clear(void)
{
	struct rtnl_change *v;
	int r, *err;
	size_t i, n;

	if ((r = rtnl_routes_get(0, &v, &n)) != 0 || n == 0)
		return r;
	r = -ENOMEM;
	if ((err = calloc(n, sizeof(*err))) != NULL)
		r = rtnl_routes(0, NULL, v, n, err);
	for (i = 0; i < n && r == 0; i++)
		r = err[i];
	free(err);
	free(v);
	return r;
}
