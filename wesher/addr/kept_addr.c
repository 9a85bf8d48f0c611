/*
 * The announced address across an upgrade, in the gossip process. Go wesher and
 * earlier releases announce a public address of any interface, which may be the
 * only one that members reach. They do not save it, so the first run after an
 * upgrade asks a member before it joins. The member may be hostile, but it can
 * only choose among this host's addresses.
 *
 * The address may also be that of a VPN. So it is given up when members do not
 * reach this host directly, and a later run keeps it only if a private address
 * would be announced otherwise.
 */
#include "wesher/mesh/mesh_int.h"
#include "wesher/net/local_addr.h"

static bool
has_public_members(const struct mesh *m)
{
	const struct state_node *n = m->state.nodes;
	size_t i;

	for (i = 0; i < m->state.nnodes; i++)
		if (local_addr_is_public(m->conf, &n[i].addr.ip))
			return true;
	return false;
}

void
kept_addr_init(struct mesh *m)
{
	const struct conf *c = m->conf;

	if (c->advertise_addr.len != 0 ||
	    (c->bind_addr.len != 0 && !ipaddr_is_any(&c->bind_addr)))
		return;
	m->kept.asking = m->state.announced.len == 0 && m->state.nnodes > 0;
	m->kept.addr = m->state.kept;
}

static bool
is_usable(const struct mesh *m, const struct ipaddr *ip)
{
	return local_addr_is_own(&m->addr.net, ip) &&
	       local_addr_is_usable(ip, m->ops.reaches);
}

void
kept_addr_prefer(const struct mesh *m, struct ipaddr *pick)
{
	if (ipaddr_is_private(pick) &&
	    local_addr_is_public(m->conf, &m->kept.addr) &&
	    is_usable(m, &m->kept.addr))
		*pick = m->kept.addr;
}

/* No member remembers the earlier run: choose as it did. len 0: no other. */
static struct ipaddr
guess(const struct mesh *m)
{
	const struct priv_net *net = &m->addr.net;
	struct ipaddr a;
	unsigned i;

	if (ipaddr_is_private(&m->addr.announced) && has_public_members(m))
		for (i = 0; i < net->naddr && i < PRIV_NET_ADDRS; i++)
			if (priv_ip_from(&a, &net->addr[i]) &&
			    local_addr_is_public(m->conf, &a) &&
			    is_usable(m, &a))
				return a;
	return (struct ipaddr){0};
}

/* Is it a different address, at which a running host would stay? */
static bool
may_keep(const struct mesh *m, const struct ipaddr *ip)
{
	const struct host_addr *a = &m->addr;

	return is_usable(m, ip) && !ipaddr_eq(ip, &a->announced) &&
	       local_addr_keep(ip, &a->announced, &a->net, &a->net);
}

bool
kept_addr_asks(const struct mesh *m)
{
	const struct priv_net *net = &m->addr.net;
	struct ipaddr a;
	unsigned i;

	for (i = 0; m->kept.asking && i < net->naddr && i < PRIV_NET_ADDRS; i++)
		if (priv_ip_from(&a, &net->addr[i]) && may_keep(m, &a))
			return true;
	return false;
}

void
kept_addr_answer(struct mesh *m, const struct swim_join_result *res)
{
	struct ipaddr was = res->self_at.ip;

	if (!m->kept.asking || res->only_self || res->members == 0)
		return;
	if (res->query && kept_addr_asks(m))
		host_addr_join_soon(m, m->now);
	m->kept.asking = false;
	/* That entry is of this run, if a member joined this host first. */
	if (was.len == 0 ||
	    (res->listed && res->self_inc >= m->conflict.first_inc))
		was = guess(m);
	if (!may_keep(m, &was))
		return;
	m->kept.addr = was;
	m->kept.due = true;
}

/* A member has joined this host first, so this host may never join one. */
static void
ask_member(struct mesh *m, int64_t now)
{
	const struct member_table *t = swim_members(m->swim);
	const struct member *mb;
	unsigned i;

	m->kept.asked = true;
	m->kept.asking = kept_addr_asks(m);
	for (i = 0; m->kept.asking && i < t->n; i++) {
		mb = t->list[i];
		if (!mb->is_self && !mb->inside && mb->state == MEMBER_ALIVE &&
		    mesh_connects(m, &mb->at)) {
			(void)swim_join(m->swim, now, &mb->at, SWIM_JOIN_QUERY);
			return;
		}
	}
}

void
kept_addr_follow_up(struct mesh *m, int64_t now)
{
	if (m->kept.asking && !m->kept.asked && swim_living(m->swim) > 1)
		ask_member(m, now);
	if (!m->kept.due)
		return;
	m->kept.due = false;
	host_addr_move(m, now, &m->kept.addr);
}

void
kept_addr_tested(struct mesh *m, int64_t now)
{
	const struct ipaddr seen = m->reach.seen;
	struct ipaddr pick;

	if (m->kept.addr.len == 0 ||
	    !ipaddr_eq(&m->kept.addr, &m->addr.announced) ||
	    (m->reach.state == REACH_OPEN &&
		local_addr_is_own(&m->addr.net, &m->reach.seen)))
		return;
	m->kept.addr.len = 0;
	save_soon(m, now);
	if (!local_addr_pick(m->conf, &m->addr.net, m->ops.reaches, &pick) ||
	    ipaddr_eq(&pick, &m->addr.announced))
		return;
	host_addr_move(m, now, &pick);
	/* The network is the same, so the result of the test stays true. */
	m->reach.seen = seen;
	host_addr_place(m, now);
}

void
kept_addr_save(struct mesh *m)
{
	/* Without an answer the next run has to ask, too. */
	if (m->kept.asking)
		return;
	m->state.announced = m->addr.announced;
	m->state.kept = m->kept.addr;
}
