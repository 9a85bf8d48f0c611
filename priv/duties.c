/*
 * What wesher-priv does by time: NET, the hosts lines, and the watchdog for the
 * gossip process.
 */
#include <string.h>

#include "priv/priv.h"

void
duty_hosts_changed(struct priv *p)
{
	p->hosts_look = false;
	if (p->hosts_at == 0)
		p->hosts_at = p->env.now + HOSTS_DELAY;
}

void
duty_net_changed(struct priv *p)
{
	if (p->net_at == 0)
		p->net_at = p->env.now +
			    (bucket_take(&p->net_notices, p->env.now)
				    ? NET_SETTLE
				    : NET_DELAY);
}

void
duty_meddled(struct priv *p)
{
	int64_t at = p->meddled + NET_DELAY;

	if (at < p->env.now)
		at = p->env.now;
	/* repair_at is 0 before READY */
	if (at < p->repair_at && p->repair_wait == 0)
		p->repair_at = p->meddled = at;
}

/* The order of addresses in NET: those of the uplinks, others, those of tunnels,
 * deprecated ones. -1: it is left out. */
static int
net_round(const struct rtnl_host *h, const struct rtnl_own *o)
{
	if (o->hidden)
		return o->deprecated ? 3 : -1;
	return rtnl_is_uplink(h, o->ifindex) ? 0 : 1 + o->tunnel;
}

static void
net_addrs(const struct priv *p, struct priv_net *n)
{
	const struct rtnl_host *h = &p->env.host;
	const char *iface = p->env.pol->bind_iface;
	const struct rtnl_own *o;
	struct rtnl_link link = {0};
	uint16_t count = 0;
	int round;

	if (iface[0] != '\0' && rtnl_link_get(iface, &link) != 0)
		return;
	n->bind_ifindex = link.ifindex;
	for (round = 0; round < 4; round++) {
		for (o = h->own; o < h->own + h->nown; o++) {
			if (count < PRIV_NET_ADDRS &&
			    round == net_round(h, o) &&
			    (iface[0] == '\0' || o->ifindex == link.ifindex))
				priv_ip_to(&n->addr[count++], &o->net.ip);
		}
		if (round == 0)
			n->nuplink = count;
		if (round == 2)
			n->naddr = count;
	}
	n->ndeprecated = count - n->naddr;
}

/* With --mtu auto: WireGuard adds 80 bytes to packets over IPv6. */
static void
follow_mtu(const struct policy_env *e)
{
	const uint32_t least = e->pol->overlay.ip.len == 16 ? 1280 : 576;
	uint32_t mtu = e->host.mtu;
	struct rtnl_link link;

	if (e->pol->mtu != 0 || rtnl_link_get(e->pol->interface, &link) != 0)
		return;
	mtu = mtu == 0 || mtu > MTU_MAX + 80 ? MTU_MAX : mtu - 80;
	mtu = mtu < least ? least : mtu;
	if (mtu != link.mtu && rtnl_link_up(link.ifindex, mtu) == 0)
		log_info("%s: the MTU is %u", e->pol->interface, mtu);
}

/* Warn once each time that the host enters such a network. */
static void
warn_wide_lan(const struct priv *p, struct priv_net *n)
{
	const struct policy_env *e = &p->env;
	const struct ipnet *lan = policy_wide_lan(e);
	char own[IPNET_STRLEN], net[IPNET_STRLEN];

	n->wide_lan = lan != NULL;
	if (lan != NULL && !p->net.wide_lan)
		log_warnx(
		    "the local network of %s covers the overlay network "
		    "%s: tunnels hide local hosts that have a member's "
		    "address; if this host stays here, choose a different "
		    "--overlay-net\tevent=overlap",
		    ipnet_str(lan, own), ipnet_str(&e->pol->overlay, net));
}

void
duty_net(struct priv *p)
{
	struct policy_env *e = &p->env;
	struct priv_net n = {.h = {.type = PRIV_NET},
	    .wgport = p->wgkey->port,
	    .ifindex = e->ifindex,
	    .layers = p->layers,
	    .landlock = p->landlock,
	    .hosts_fails = p->names.error != 0};
	struct ipaddr dns[RESOLV_MAX];
	struct rtnl_host host;
	int err, routing;

	/* The rules of a VPN may hide the uplink until ours are ahead of them. */
	routing = routing_set(p);
	p->net_at = 0;
	/* On an error keep the old state and try again. */
	if ((err = rtnl_host_get(e->ifindex, &host)) != 0) {
		log_warnx("cannot read the addresses of this host: %s",
		    strerror(-err));
		duty_net_changed(p);
		return;
	}
	memcpy(dns, e->dns, sizeof(dns));
	resolv_get(e->dns, RESOLV_MAX, &e->ndns);
	if (memcmp(dns, e->dns, sizeof(dns)) != 0 ||
	    memcmp(&e->host, &host, sizeof(host)) != 0) {
		e->host = host;
		(void)repair_unreachable(p);
		apply_flush(p);
		(void)subnets_set(p);
		routing = routing_set(p);
	} else if (e->pol->ranges.n > 0)
		(void)subnets_set(p);
	routing_report(p, routing);
	warn_wide_lan(p, &n);
	subnets_fill_net(p, &n);
	follow_mtu(e);
	net_addrs(p, &n);
	if (e->pol->bind_iface[0] == '\0') {
		priv_ip_to(&n.def4, &e->host.up[0].path.src);
		priv_ip_to(&n.def6, &e->host.up[1].path.src);
	}
	if (memcmp(&n, &p->net, sizeof(n)) == 0 || p->state == PS_LEAVING)
		return;
	p->net = n;
	dispatch_put(p, &n);
}

static bool
due(const struct priv *p, int64_t at)
{
	return at != 0 && p->env.now >= at;
}

int
duties_run(struct priv *p)
{
	const int64_t limit = p->env.now - PRIV_SILENCE_MAX * 1000;

	if (p->state == PS_LEAVING)
		return 0;
	if (p->heard < limit || p->sent < limit) {
		log_errorx("the gossip process %s for %d s\tevent=silent",
		    p->heard < limit ? "was silent" : "did not read",
		    PRIV_SILENCE_MAX);
		return -1;
	}
	if (due(p, p->net_at) && !p->adopting)
		duty_net(p);
	if (due(p, p->repair_at))
		repair(p);
	if (due(p, p->table.at))
		(void)table_set(p);
	if (due(p, p->hosts_at) && !p->names.is_waiting)
		names_send(p);
	if (p->names.is_waiting)
		names_answered(p);
	if (due(p, p->names.late_at))
		names_late(p);
	return 0;
}

int
duties_wait(const struct priv *p)
{
	const int64_t silence = PRIV_SILENCE_MAX * 1000 + 1;
	const int64_t at[] = {p->net_at, p->repair_at,
	    p->names.is_waiting ? p->names.late_at : p->hosts_at, p->table.at,
	    p->heard + silence, p->nout > 0 ? p->sent + silence : 0};
	int64_t wait = WAIT_MAX;
	size_t i;

	if (p->state == PS_LEAVING)
		return 1000;
	for (i = 0; i < sizeof(at) / sizeof(at[0]); i++)
		if (at[i] != 0 && at[i] - p->env.now < wait)
			wait = at[i] - p->env.now;
	return wait < 0 ? 0 : (int)wait;
}
