/*
 * How the gossip process follows this host's addresses. wesher-priv reads them
 * from the kernel; members have no influence on them.
 *
 * To move, this host leaves under the old address and returns under the new one
 * (swim.h), which takes two seconds. The tunnels do not wait for it: this host
 * sends into each of them at once, and the other ends follow by WireGuard's
 * roaming. Until NET arrives, packets to the new address are dropped and answers
 * go to the old one. That costs at most one probe, which is repeated by TCP
 * before a member is suspected.
 */
#include <string.h>

#include "common/log.h"
#include "wesher/lib/event.h"
#include "wesher/mesh/mesh_int.h"
#include "wesher/net/local_addr.h"

#define FORMER_ACCEPTED	    (60 * US_PER_S)
#define JOINS_MAX	    15 /* without a back-off, after a change of address */
#define SWAP_RETRY_INTERVAL (2 * US_PER_S)
#define ROUTE_WAIT	    (10 * US_PER_S)

bool
host_addr_reaches(const struct mesh *m, const struct ipaddr *ip)
{
	const struct host_addr *a = &m->addr;

	if (!m->ops.reaches(ip))
		return false;
	/* With --advertise-addr the host may have no address yet. */
	if (!a->has4 && !a->has6)
		return true;
	return ip->len == 4 ? a->has4 : a->has6;
}

void
host_addr_accept(struct mesh *m)
{
	struct local_filter_from f = {.conf = m->conf,
	    .net = &m->addr.net,
	    .announced = m->addr.announced,
	    .former = m->addr.former,
	    .former_other = m->addr.former_other,
	    .overlay = m->overlay.addr,
	    .tunnels = m->addr.tunnels};
	struct local_filter a;

	if (m->ops.accept == NULL)
		return;
	local_filter_fill(&a, &f);
	m->ops.accept(&a);
}

static void
learn_family(struct host_addr *h, const struct priv_ip *from)
{
	struct ipaddr a;

	if (!priv_ip_from(&a, from) || a.len == 0 || ipaddr_is_loopback(&a) ||
	    ipaddr_is_linklocal(&a))
		return;
	h->has4 = h->has4 || a.len == 4;
	h->has6 = h->has6 || a.len == 16;
}

/* A family is never unlearned: its last address may only be flapping. */
static void
learn_families(struct mesh *m, int64_t now)
{
	struct host_addr *a = &m->addr;
	bool had4 = a->has4, had6 = a->has6;
	unsigned i;

	for (i = 0; i < a->net.naddr && i < PRIV_NET_ADDRS; i++)
		learn_family(a, &a->net.addr[i]);
	learn_family(a, &a->net.def4);
	learn_family(a, &a->net.def6);
	if (m->peers != NULL && (had4 != a->has4 || had6 != a->has6))
		peers_recheck(m->peers, now);
}

static void
move(struct mesh *m, int64_t now, const struct ipaddr *to)
{
	char was[IPADDR_STRLEN], is[IPADDR_STRLEN];
	struct host_addr *a = &m->addr;

	/* During a move the others still know the first address. */
	if (a->former.len == 0 ||
	    now >= a->former_until - FORMER_ACCEPTED + SWIM_MOVE_MAX)
		a->former = a->announced;
	a->former_until = now + FORMER_ACCEPTED;
	a->announced = *to;
	a->joins = 0;
	m->reach.seen.len = 0;
	reach_again(m, now);
	if (m->swim == NULL)
		return;
	log_info("now announced at %s, before at %s\tevent=announced addr=%s",
	    ipaddr_str(to, is), ipaddr_str(&a->former, was), is);
	peers_moved(m->peers, now, true);
	host_addr_place(m, now);
	/* An inside host has the address in its metadata only. */
	if (a->inside)
		own_meta_announce(m, now);
	save_soon(m, now);
}

/* Behind a router that forwards, others see another address than this host's. A
 * public one needs nobody to confirm it. */
const struct ipaddr *
host_addr_outer(const struct mesh *m)
{
	const struct ipaddr *seen = &m->reach.seen;

	return m->conf->advertise_addr.len != 0 || seen->len == 0 ||
		       !ipaddr_is_private(&m->addr.announced) ||
		       local_addr_is_own(&m->addr.net, seen)
		   ? &m->addr.announced
		   : seen;
}

void
host_addr_place(struct mesh *m, int64_t now)
{
	swim_set_addr(m->swim, now,
	    m->addr.inside ? &m->overlay.addr : host_addr_outer(m),
	    m->conf->cluster_port);
}

void
host_addr_tunnels(struct mesh *m)
{
	if (m->addr.tunnels)
		return;
	m->addr.tunnels = true;
	host_addr_accept(m);
}

void
host_addr_reached(struct mesh *m, int64_t now)
{
	struct host_addr *a = &m->addr;
	struct event_news ev = {.kind = EVENT_REACH, .level = LOG_L_INFO};
	uint16_t port = m->conf->wireguard_port;
	char buf[IPADDR_STRLEN];
	bool was = a->inside;

	a->inside = m->reach.state == REACH_INSIDE;
	if (a->inside)
		host_addr_tunnels(m);
	/* A port that the operator chose may be forwarded. */
	if (a->inside && port == DEF_WIREGUARD_PORT)
		port = priv_own_port(m->id.wireguard);
	if (port != m->wgport_asked) {
		m->wgport = m->wgport_asked = port;
		overlay_addr_repeat(m, now);
		own_meta_announce(m, now);
	}
	peers_set_inside(m->peers, now, a->inside);
	ipaddr_str(&m->reach.seen, buf);
	if (a->inside)
		event_sayf(&ev,
		    "others cannot reach this host, which they see at %s: it "
		    "keeps its tunnels open",
		    buf);
	else if (was)
		event_sayf(&ev, "others reach this host at %s", buf);
	host_addr_place(m, now);
}

static bool
has_default(const struct priv_net *n)
{
	return n->def4.len != 0 || n->def6.len != 0;
}

static bool
default_changed(const struct priv_net *was, const struct priv_net *is)
{
	return memcmp(&was->def4, &is->def4, sizeof(is->def4)) != 0 ||
	       memcmp(&was->def6, &is->def6, sizeof(is->def6)) != 0;
}

static bool
address_gone(const struct priv_net *was, const struct priv_net *is)
{
	struct ipaddr a;
	unsigned i;

	for (i = 0; i < was->naddr && i < PRIV_NET_ADDRS; i++)
		if (priv_ip_from(&a, &was->addr[i]) &&
		    !local_addr_is_own(is, &a))
			return true;
	return false;
}

/* The announced address stays. Tunnels may have used one that is gone; the
 * kernel's WireGuard finds another source by itself. */
static void
stay(struct mesh *m, int64_t now, const struct priv_net *before)
{
	const struct priv_net *net = &m->addr.net;
	bool surely = m->addr.offline || default_changed(before, net);

	if (m->swim == NULL)
		return;
	if (surely || address_gone(before, net))
		peers_moved(m->peers, now, surely || m->userspace);
	if (m->addr.offline)
		reconnect_all(m, now);
}

/* Are the default route and its source, the announced address, both gone? */
static bool
lost_route(const struct mesh *m, const struct priv_net *was)
{
	const struct host_addr *h = &m->addr;
	struct ipaddr a;

	if (m->swim == NULL || has_default(&h->net) ||
	    local_addr_is_own(&h->net, &h->announced))
		return false;
	return (priv_ip_from(&a, &was->def4) && ipaddr_eq(&a, &h->announced)) ||
	       (priv_ip_from(&a, &was->def6) && ipaddr_eq(&a, &h->announced));
}

/*
 * DHCP removes address and route, and adds new ones a moment later. Do not
 * announce another address meanwhile: it may be that of a container's bridge.
 */
static bool
waits(struct mesh *m, int64_t now, const struct priv_net *was)
{
	struct host_addr *a = &m->addr;

	if (a->route_at == NEVER) {
		if (lost_route(m, was))
			a->route_at = now + ROUTE_WAIT;
	} else if (now >= a->route_at || has_default(&a->net) ||
		   local_addr_is_own(&a->net, &a->announced))
		a->route_at = NEVER;
	return a->route_at != NEVER;
}

static void
no_address(struct mesh *m)
{
	if (m->swim == NULL)
		log_warnx("this host has no address to announce yet: waiting "
			  "for one (or use --advertise-addr)\tevent=offline");
	else if (!m->addr.offline)
		log_warnx("this host has no address any more: waiting for one"
			  "\tevent=offline");
	m->addr.offline = m->swim != NULL;
	m->addr.route_at = NEVER;
}

static bool
is_v4(const struct ipaddr *ip)
{
	return ip->len == 4;
}

static bool
is_v6(const struct ipaddr *ip)
{
	return ip->len == 16;
}

/* For members that lack the family of the announced address. */
static void
learn_other(struct mesh *m, int64_t now)
{
	struct host_addr *a = &m->addr;
	const struct ipaddr was = a->other;
	const struct conf *c = m->conf;

	a->other.len = 0;
	if (c->advertise_addr.len != 0 ||
	    (c->bind_addr.len != 0 && !ipaddr_is_any(&c->bind_addr)))
		return;
	if (!local_addr_pick(
		c, &a->net, is_v4(&a->announced) ? is_v6 : is_v4, &a->other) ||
	    !m->ops.reaches(&a->other))
		a->other.len = 0;
	if (m->swim == NULL || ipaddr_eq(&was, &a->other))
		return;
	if (was.len != 0) {
		a->former_other = was;
		a->former_other_until = now + FORMER_ACCEPTED;
	}
	own_meta_announce(m, now);
}

void
host_addr_move(struct mesh *m, int64_t now, const struct ipaddr *to)
{
	move(m, now, to);
	learn_other(m, now);
	host_addr_accept(m);
}

/* An address that this host has lost must not pass for that of its router. */
static void
forget_seen(struct mesh *m, int64_t now, const struct priv_net *before)
{
	if (!local_addr_is_own(before, &m->reach.seen) ||
	    local_addr_is_own(&m->addr.net, &m->reach.seen))
		return;
	m->reach.seen.len = 0;
	reach_again(m, now);
}

/* wesher-priv takes a different port if the one that was asked for is in use. */
static void
learn_port(struct mesh *m, int64_t now, uint16_t port)
{
	if (port == 0 || port == m->wgport)
		return;
	m->wgport = port;
	if (m->swim != NULL)
		own_meta_announce(m, now);
}

void
mesh_net(struct mesh *m, int64_t now, const struct priv_net *net)
{
	struct host_addr *a = &m->addr;
	const struct priv_net before = a->net;
	struct ipaddr addr;

	m->now = now;
	if (m->leaving)
		return;
	if (net != &a->net) /* else it was seen before */
		learn_port(m, now, net->wgport);
	a->net = *net;
	learn_families(m, now);
	forget_seen(m, now, &before);
	if (!local_addr_pick(m->conf, net, m->ops.reaches, &addr)) {
		no_address(m);
		learn_other(m, now);
		return;
	}
	kept_addr_prefer(m, &addr);
	if (ipaddr_eq(&addr, &a->announced))
		a->route_at = NEVER;
	else if (waits(m, now, &before)) {
		a->offline = true;
		learn_other(m, now);
		return;
	}
	if (ipaddr_eq(&addr, &a->announced) ||
	    local_addr_keep(&a->announced, &addr, &before, net))
		stay(m, now, &before);
	else
		move(m, now, &addr);
	a->offline = false;
	learn_other(m, now);
	host_addr_accept(m);
	mesh_up(m, now);
}

/* Is a different member listed at this host's address? */
static bool
is_swapped(const struct mesh *m)
{
	const struct ipport here = {m->addr.announced, m->conf->cluster_port};
	const struct member_table *t = swim_members(m->swim);
	unsigned i;

	for (i = 0; m->addr.former.len != 0 && i < t->n; i++)
		if (!t->list[i]->is_self && t->list[i]->state != MEMBER_LEFT &&
		    ipport_cmp(&t->list[i]->at, &here) == 0)
			return true;
	return false;
}

void
host_addr_join_soon(struct mesh *m, int64_t at)
{
	if (m->addr.joins < JOINS_MAX)
		m->addr.join_at = earlier(m->addr.join_at, at);
}

void
host_addr_returned(struct mesh *m)
{
	if (is_swapped(m))
		host_addr_join_soon(m, m->now);
}

static void
join_again(struct mesh *m, int64_t now)
{
	const struct ipport former = {m->addr.former, m->conf->cluster_port};

	m->addr.join_at = NEVER;
	m->addr.joins++;
	if (m->leaving)
		return;
	seeds_hurry(m->seeds, now);
	/* Saved members are not tried once one of them was joined. */
	if (seeds_any(m->seeds) && m->addr.stale.ip.len != 0)
		(void)swim_join(m->swim, now, &m->addr.stale, 0);
	m->addr.stale.ip.len = 0;
	/* After a swap there may be no third member to tell the two hosts. */
	if (!is_swapped(m) || !mesh_connects(m, &former))
		return;
	(void)swim_join(m->swim, now, &former, 0);
	/* The other host does not answer while it is moving itself. */
	host_addr_join_soon(m, now + SWAP_RETRY_INTERVAL);
}

/* wesher-priv leaves a recently used tunnel its endpoint, which may be wrong at
 * both ends. */
void
host_addr_follow_up(struct mesh *m, int64_t now)
{
	if (!m->addr.renumbered || !m->met || m->announce_at != NEVER ||
	    !peers_settled(m->peers))
		return;
	m->addr.renumbered = false;
	peers_moved(m->peers, now, true);
}

void
host_addr_tick(struct mesh *m, int64_t now)
{
	struct host_addr *a = &m->addr;

	if (a->former.len != 0 && now >= a->former_until) {
		a->former.len = 0;
		host_addr_accept(m);
	}
	if (a->former_other.len != 0 && now >= a->former_other_until) {
		a->former_other.len = 0;
		host_addr_accept(m);
	}
	if (now >= a->join_at)
		join_again(m, now);
	if (now >= a->route_at && !m->leaving)
		mesh_net(m, now, &a->net);
}

int64_t
host_addr_deadline(const struct mesh *m)
{
	const struct host_addr *a = &m->addr;
	int64_t d = a->former.len != 0 ? a->former_until : NEVER;

	if (a->former_other.len != 0)
		d = earlier(d, a->former_other_until);
	d = earlier(d, a->join_at);
	return a->route_at < d && !m->leaving ? a->route_at : d;
}
