/*
 * The ways through routers. A packet passes the sender's routers when it is
 * sent, and the receiver's when it arrives: it matters who was first. Hosts in
 * the internet have the addresses of sim.c, routers 80.x, and hosts in a LAN
 * 192.168.x, which two LANs may share. A router does not send to itself what its
 * own hosts send to its outer address (hairpin).
 */
#include <stdlib.h>
#include <string.h>

#include "regress/sim/underlay.h"

#define ROUTER_NET 80
#define LAN_NETS   100
#define LAN_FIRST  2
#define LAN_US	   300
#define CALL_PORT  40000

static struct ipaddr
address(unsigned a, unsigned b, unsigned c, unsigned d)
{
	return (struct ipaddr){
	    4, {(uint8_t)a, (uint8_t)b, (uint8_t)c, (uint8_t)d}};
}

static struct underlay *
underlay(struct cluster *c)
{
	struct underlay *u = c->underlay;
	unsigned i;

	if (u != NULL)
		return u;
	for (i = 0; i < c->n; i++)
		sim_assert(c->node[i].host != NULL && c->node[i].s == NULL &&
			   !c->node[i].is_go);
	u = c->underlay = calloc(1, sizeof(*u));
	sim_assert(u != NULL);
	u->where = malloc(c->n * sizeof(*u->where));
	sim_assert(u->where != NULL);
	memset(u->where, 0xff, c->n * sizeof(*u->where));
	u->tunnels = tunnels_new(c);
	return u;
}

void
underlay_free(struct cluster *c)
{
	struct underlay *u = c->underlay;
	unsigned i;

	if (u == NULL)
		return;
	for (i = 0; i < u->nrouters; i++)
		nat_clear(&u->router[i].nat);
	connections_free(u);
	tunnels_free(c, u->tunnels);
	free(u->relay);
	free(u->router);
	free(u->where);
	free(u);
	c->underlay = NULL;
}

unsigned
router_new(struct cluster *c, enum nat_kind kind, int outside)
{
	struct underlay *u = underlay(c);
	unsigned r = u->nrouters++, k;
	struct router *new;

	u->router = reallocarray(u->router, u->nrouters, sizeof(*u->router));
	sim_assert(u->router != NULL && outside < (int)r && r < INT16_MAX);
	new = &u->router[r];
	memset(new, 0, sizeof(*new));
	new->nat.kind = kind;
	new->nat.life = NAT_LIFE;
	new->nat.seed = c->seed ^ r;
	new->nat.outer = address(ROUTER_NET, 1, r >> 8, r & 255);
	new->outside = outside;
	for (k = 0; k < LAN_HOSTS; k++)
		new->host[k] = -1;
	return r;
}

void
router_life(struct cluster *c, unsigned r, int64_t us)
{
	sim_assert(r < underlay(c)->nrouters);
	c->underlay->router[r].nat.life = us;
}

void
router_reboot(struct cluster *c, unsigned r)
{
	sim_assert(r < underlay(c)->nrouters);
	nat_clear(&c->underlay->router[r].nat);
}

void
router_readdress(struct cluster *c, unsigned r)
{
	router_reboot(c, r);
	c->underlay->router[r].nat.outer.b[1]++;
}

static void
lan_leave(struct underlay *u, unsigned i)
{
	unsigned k;

	if (u->where[i] == -1)
		return;
	for (k = 0; k < LAN_HOSTS; k++)
		if (u->router[u->where[i]].host[k] == (int)i)
			u->router[u->where[i]].host[k] = -1;
}

void
host_behind(struct cluster *c, unsigned i, int r)
{
	struct underlay *u = underlay(c);
	struct node *n = cluster_node(c, i);
	unsigned k = 0, id = i + 1;

	sim_assert(r < (int)u->nrouters);
	lan_leave(u, i);
	u->where[i] = (int16_t)r;
	n->addr.ip = address(SIM_NET, id >> 16, id >> 8 & 255, id & 255);
	if (r != -1) {
		struct router *at = &u->router[r];

		while (k < LAN_HOSTS && at->host[k] != -1)
			k++;
		sim_assert(k < LAN_HOSTS);
		at->host[k] = (int)i;
		if (at->nat.kind != NAT_FIREWALL)
			n->addr.ip = address(
			    192, 168, (unsigned)r % LAN_NETS, LAN_FIRST + k);
		if (k == 0)
			at->nat.forward = n->addr.ip;
	}
	if (n->host->mesh != NULL)
		kernel_net(n);
}

/* The host with this address behind router `scope` (-1: in the internet), or
 * -1. */
static int
host_at(const struct cluster *c, int scope, const struct ipaddr *a)
{
	const struct underlay *u = c->underlay;
	unsigned k = a->b[3] - LAN_FIRST;
	int i = -1;

	if (a->len != 4)
		return -1;
	if (a->b[0] == SIM_NET)
		i = (a->b[1] << 16 | a->b[2] << 8 | a->b[3]) - 1;
	else if (scope != -1 && k < LAN_HOSTS)
		i = u->router[scope].host[k];
	return i >= 0 && i < (int)c->n && u->where[i] == scope &&
		       ipaddr_eq(a, &c->node[i].addr.ip)
		   ? i
		   : -1;
}

/* The router at this address there, or the firewall before it; or -1. */
static int
router_at(const struct cluster *c, int scope, const struct ipaddr *a)
{
	const struct underlay *u = c->underlay;
	int r = -1, i;

	if (a->len != 4)
		return -1;
	if (a->b[0] == ROUTER_NET) {
		r = a->b[2] << 8 | a->b[3];
		if (r >= (int)u->nrouters ||
		    !ipaddr_eq(a, &u->router[r].nat.outer))
			return -1;
	} else if (a->b[0] == SIM_NET) {
		i = (a->b[1] << 16 | a->b[2] << 8 | a->b[3]) - 1;
		r = i >= 0 && i < (int)c->n ? u->where[i] : -1;
		if (r != -1 && u->router[r].nat.kind != NAT_FIREWALL)
			return -1;
	}
	return r != -1 && u->router[r].outside == scope ? r : -1;
}

/* Pass the routers of host i. *scope: the network that the packet is in then. */
static bool
go_out(
    struct cluster *c, unsigned i, struct nat_packet *p, int *scope, bool look)
{
	struct underlay *u = c->underlay;
	int r;

	for (r = u->where[i]; r != -1; r = u->router[r].outside) {
		if (host_at(c, r, &p->dst.ip) != -1 ||
		    router_at(c, r, &p->dst.ip) != -1)
			break;
		if (ipaddr_eq(&p->dst.ip, &u->router[r].nat.outer) ||
		    !nat_out(&u->router[r].nat, c->now, p, look))
			return false;
	}
	*scope = r;
	return true;
}

/* Pass the routers before the receiver. Returns it, or -1. */
static int
go_in(struct cluster *c, int scope, struct nat_packet *p, bool look)
{
	int i;

	while ((i = host_at(c, scope, &p->dst.ip)) == -1) {
		scope = router_at(c, scope, &p->dst.ip);
		if (scope == -1 ||
		    !nat_in(&c->underlay->router[scope].nat, c->now, p, look))
			return -1;
	}
	return i;
}

/* The number of a place for net_latency(). */
static unsigned
place(const struct cluster *c, unsigned i)
{
	int r = c->underlay->where[i];

	if (r == -1)
		return i;
	while (c->underlay->router[r].outside != -1)
		r = c->underlay->router[r].outside;
	return c->n + (unsigned)r;
}

static int64_t
latency(struct cluster *c, unsigned i, int scope, const struct ipaddr *to)
{
	int j = host_at(c, -1, to), r;

	if (scope != -1)
		return LAN_US;
	if (j != -1)
		return net_latency(c, place(c, i), (unsigned)j);
	r = router_at(c, -1, to);
	return r == -1 ? LAN_US
		       : net_latency(c, place(c, i), c->n + (unsigned)r);
}

void
underlay_send(struct node *n, uint32_t what)
{
	struct cluster *c = n->c;
	struct parcel *p = parcel(&c->q, what);
	struct nat_packet np = {p->tcp, p->src, p->dst};
	int scope;

	n->sent++;
	if (!go_out(c, n->i, &np, &scope, false) || net_loses(c, n, n)) {
		parcel_free(&c->q, what);
		return;
	}
	p->wire = true;
	p->from = p->to = n->i;
	p->scope = (int16_t)scope;
	p->src = np.src;
	p->dst = np.dst;
	queue_put(&c->q, what, c->now + latency(c, n->i, scope, &np.dst.ip));
}

bool
underlay_leads(
    struct cluster *c, unsigned i, const struct ipport *to, unsigned j)
{
	struct nat_packet np = {
	    .src = {c->node[i].addr.ip, kernel_port(c->node[i].host->k)},
	    .dst = *to};
	int scope, at;

	if (to->ip.len == 0 || !go_out(c, i, &np, &scope, true))
		return false;
	at = go_in(c, scope, &np, true);
	if (at == -1 || at == (int)j)
		return at != -1;
	if (!relay_leads(&c->node[at], &np, &np.dst))
		return false;
	np.src = (struct ipport){c->node[at].addr.ip, to->port};
	return go_out(c, (unsigned)at, &np, &scope, true) &&
	       go_in(c, scope, &np, true) == (int)j;
}

/* Handle what has passed all routers. False: it is freed or was handled. */
static bool
arrived(struct cluster *c, uint32_t what)
{
	struct parcel *p = parcel(&c->q, what);

	if (p->kind == P_WIREGUARD &&
	    p->dst.port == kernel_port(c->node[p->to].host->k))
		return tunnel_arrive(c, what);
	if (p->kind == P_WIREGUARD && relay_forward(&c->node[p->to], p)) {
		underlay_send(&c->node[p->to], what);
		return false;
	}
	if (p->kind == P_PACKET && p->dst.port == SIM_PORT)
		return true;
	if (p->kind == P_SYN && p->dst.port == SIM_PORT)
		connection_arrive(c, p->to, p);
	parcel_free(&c->q, what);
	return false;
}

bool
underlay_arrive(struct cluster *c, uint32_t what)
{
	struct parcel *p = parcel(&c->q, what);
	struct nat_packet np;
	int i;

	if (p->kind == P_SYN_AGAIN) {
		connection_again(c, p->id, p->life);
		parcel_free(&c->q, what);
		return false;
	}
	if (!p->wire)
		return true;
	p->wire = false;
	np = (struct nat_packet){p->tcp, p->src, p->dst};
	i = go_in(c, p->scope, &np, false);
	if (i == -1 || net_is_cut(c, &c->node[p->from], &c->node[i])) {
		parcel_free(&c->q, what);
		return false;
	}
	p->to = (uint32_t)i;
	p->dst = np.dst;
	return arrived(c, what);
}

static void
put_gossip(struct node *n, uint16_t port, const struct ipport *to,
    const uint8_t *plain, size_t len)
{
	uint32_t what = parcel_new(&n->c->q);
	struct parcel *p = parcel(&n->c->q, what);

	p->kind = P_PACKET;
	p->tcp = false;
	p->key = host_seals(n, to);
	p->len = (uint32_t)len;
	memcpy(p->small, plain, len);
	p->src = (struct ipport){n->addr.ip, port};
	p->dst = *to;
	if (ipnet_contains(&n->host->conf.overlay, &to->ip)) {
		p->head.inner = INNER_GOSSIP;
		tunnel_send(n, &to->ip, what);
	} else {
		underlay_send(n, what);
	}
}

void
underlay_gossip(
    struct node *n, const struct ipport *to, const uint8_t *plain, size_t len)
{
	put_gossip(n, SIM_PORT, to, plain, len);
}

void
underlay_call(
    struct node *n, const struct ipport *to, const uint8_t *plain, size_t len)
{
	put_gossip(n, CALL_PORT, to, plain, len);
}

void
underlay_trigger(struct node *n, const struct ipaddr *overlay)
{
	uint32_t what = parcel_new(&n->c->q);
	struct parcel *p = parcel(&n->c->q, what);

	p->len = 1;
	p->head.inner = INNER_TRIGGER;
	tunnel_send(n, overlay, what);
}
