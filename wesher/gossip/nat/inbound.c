/*
 * The evidence that this host is reachable, in the gossip process. A failed
 * dial-back shows only that one member cannot reach one address. A firewall may
 * admit other sources, the ports may be forwarded at a different address, or the
 * other family may be open. So detect.c asks here before it gives up the
 * WireGuard port and the relay that members are using.
 *
 * Only a TCP stream proves that a member can come in unasked, since a tunnel may
 * have been opened from this end. Members behind NAT open such a stream only to
 * join, so the proof lasts while they have a direct tunnel.
 */
#include "common/log.h"
#include "common/sys/sys.h"
#include "wesher/gossip/nat/nat_int.h"

/* A member has its tunnel within this time after a join or a restart. */
#define TUNNEL_GRACE_PERIOD (60 * US_PER_S)

static struct inbound_family *
family_of(struct nat *nat, unsigned len)
{
	return &nat->inbound.family[len == 16];
}

static struct inbound_family *
mark_reached(struct nat *nat, unsigned len)
{
	struct inbound_family *f = family_of(nat, len);

	f->own = underlay_own_addr(nat->addrs, len);
	f->was_reached = true;
	f->only_source.len = 0;
	return f;
}

void
inbound_restore(struct nat *nat, int64_t now, unsigned len)
{
	struct inbound_family *f = mark_reached(nat, len);
	const struct state_node *n = nat->state->nodes;
	size_t i;

	/* Members behind NAT, which announce their overlay address, need time to
	 * return. */
	for (i = 0; i < nat->state->nnodes; i++)
		if (ipaddr_eq(&n[i].addr.ip, &n[i].overlay))
			f->grace_until = now + TUNNEL_GRACE_PERIOD;
}

void
inbound_net_changed(struct nat *nat)
{
	struct inbound_family *f = nat->inbound.family;

	for (; f < nat->inbound.family + 2; f++)
		if (!local_addr_is_own(&nat->addrs->underlay.net, &f->own))
			*f = (struct inbound_family){.was_reached = false};
}

/* Is this the IPv6 address of a member behind this host's NAT router? A site can
 * have several IPv6 subnets behind one firewall. */
static bool
is_at_same_site(const struct nat *nat, const struct ipaddr *ip)
{
	const struct member_table *t = swim_members(nat->self->swim);
	const struct ipaddr *router = &nat->mapping.source[0];
	const struct member *m;
	struct meta meta;
	unsigned i;

	for (i = 0; ip->len == 16 && router->len != 0 && i < t->n; i++) {
		m = t->list[i];
		if (meta_decode_ext(member_meta(m), m->metalen, &meta) &&
		    (ipaddr_eq(ip, &m->at.ip) || ipaddr_eq(ip, &meta.other) ||
			ipaddr_eq(ip, &meta.lan)))
			return ipaddr_eq(router, &m->at.ip) ||
			       ipaddr_eq(router, &meta.other) ||
			       ipaddr_eq(router, &meta.outer.at.ip);
	}
	return false;
}

/*
 * With hairpinning, a neighbour appears at the NAT router's public address. A
 * public IPv4 address counts even in this host's subnet, as it does for a test:
 * servers of one provider often share a subnet.
 */
static bool
is_outside(const struct nat *nat, const struct ipaddr *ip)
{
	const struct policy_net *net = &nat->addrs->underlay.net;

	return local_addr_is_public(nat->conf, ip) &&
	       !local_addr_is_on_link(net, ip) && !local_addr_is_own(net, ip) &&
	       !ipaddr_is_loopback(ip) && !ipaddr_is_linklocal(ip) &&
	       !ipaddr_eq(ip, &nat->mapping.source[0]) &&
	       !ipaddr_eq(ip, &nat->mapping.router_addr) &&
	       !is_at_same_site(nat, ip);
}

bool
inbound_note_stream(struct nat *nat, int64_t now, const struct ipaddr *from)
{
	struct inbound_family *f = family_of(nat, from->len);
	const bool is_only = !f->was_reached ||
			     ipaddr_eq(from, &f->only_source);

	if (f->lacks_udp || !is_outside(nat, from))
		return false;
	if (!f->was_reached)
		self_save(nat->self, SAVE_SOON);
	mark_reached(nat, from->len)->is_confirmed = true;
	if (is_only)
		f->only_source = *from;
	f->grace_until = now + TUNNEL_GRACE_PERIOD;
	return true;
}

void
inbound_note_test(struct nat *nat, const struct nat_test *t, bool reached)
{
	struct inbound_family *f = family_of(nat, t->observed.len);

	f->lacks_udp = !reached && t->tcp;
	if (reached) {
		mark_reached(nat, t->observed.len)->is_confirmed = true;
		f->reached_by = t->tester;
		if (ipaddr_eq(&f->missed_by, &t->tester))
			f->missed_by.len = 0;
		return;
	}
	f->missed_by = t->tester;
	/* This tester came in before, so a port has been closed. */
	if (ipaddr_eq(&f->reached_by, &t->tester)) {
		f->reached_by.len = 0;
		f->is_confirmed = false;
		f->grace_until = 0;
	}
}

static bool
has_tunnel_from_outside(struct nat *nat, int64_t now, const struct member *m,
    unsigned len)
{
	struct ipport end;

	return !m->is_self && m->state <= MEMBER_SUSPECT &&
	       peers_observed_endpoint(nat->self->peers, now, m, &end) &&
	       end.ip.len == len && is_outside(nat, &end.ip);
}

bool
inbound_is_open(struct nat *nat, int64_t now, unsigned len)
{
	const struct member_table *t = swim_members(nat->self->swim);
	const struct inbound_family *f = family_of(nat, len);
	unsigned i;

	if (!f->was_reached || f->lacks_udp)
		return false;
	/* The member that has come in has turned out to be a neighbour. */
	if (is_at_same_site(nat,
		f->grace_until == 0 ? &f->reached_by : &f->only_source))
		return false;
	if (now < f->grace_until ||
	    (f->missed_by.len == 0 && is_outside(nat, &f->reached_by)))
		return true;
	for (i = 0; i < t->n; i++)
		if ((f->is_confirmed || t->list[i]->tunnel_only) &&
		    has_tunnel_from_outside(nat, now, t->list[i], len))
			return true;
	return false;
}

bool
inbound_was_tested_by(const struct nat *nat, const struct ipaddr *tester,
    bool reached)
{
	const struct inbound_family *f =
	    &nat->inbound.family[tester->len == 16];

	/* A neighbour always comes in, so its test would settle nothing. */
	if (reached && is_at_same_site(nat, tester))
		return false;
	return ipaddr_eq(tester, reached ? &f->reached_by : &f->missed_by);
}

void
inbound_publish(struct nat *nat, int64_t now)
{
	const struct inbound_family *f = family_of(nat, 4);
	bool is_partial;

	/* Closed IPv6 does not matter once a dial-back has come by IPv4. */
	if (f->missed_by.len == 0 && f->reached_by.len == 0)
		f = family_of(nat, 16);
	is_partial = !nat->self->behind_nat && f->missed_by.len != 0;
	if (is_partial == nat->inbound.is_partial)
		return;
	nat->inbound.is_partial = is_partial;
	if (is_partial) {
		log_info("the member at %s cannot connect to this host, but "
			 "others can: this host keeps its ports, and keeps its "
			 "tunnels open",
		    IPADDR_STR(&f->missed_by));
		underlay_accept_tunnels(nat->addrs);
	}
	peers_set_partly_reachable(nat->self->peers, now, is_partial);
	self_announce(nat->self);
}
