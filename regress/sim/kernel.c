/*
 * wesher-policy of a simulated host, and its kernel. The boundary code is
 * production's: dispatch, apply, policy and the table of peers. Messages
 * between the two processes take a moment. A model replaces netlink. It never
 * refuses, so the table of peers is also the kernel's. A peer's counters grow
 * while its tunnel works, as with light traffic that never stops. In a cluster
 * with routers tunnels.c has the kernel's side, with all packets.
 */
#include <sys/mman.h>

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "common/sys/sys.h"
#include "common/values/values.h"
#include "priv/kernel/kernel.h"
#include "wesher/policy/policy.h"
#include "wesher/gossip/net/net.h"
#include "regress/lib/tables.h"
#include "regress/sim/underlay.h"

#define BOUNDARY 200 /* us, and up to as much again */
#define REKEY	 120 /* seconds after which a used session is renewed */

struct kernel {
	struct ledger *ledger; /* as wesher-policy has left it; or NULL */
	uint8_t *rules; /* the same for the signed rules */
	size_t rules_len;
	struct host *h;
	struct root_conf pol;
	struct policyd *p;
	union policy_msg *in; /* requests on their way */
	size_t nin, capin;
	uint8_t *out; /* answers, one record after the other */
	size_t nout, capout;
	uint32_t seq;
	struct ipaddr self; /* the interface's address */
	struct wgkey key; /* its port is wanted */
	uint16_t port; /* of WireGuard */
};

static struct kernel *current; /* the host whose wesher-policy runs */

static void *
grown(void *p, size_t *cap, size_t need, size_t size)
{
	if (need <= *cap)
		return p;
	*cap = need * 2;
	p = reallocarray(p, *cap, size);
	sim_assert(p != NULL);
	return p;
}

uint32_t
local_parcel(struct node *n, enum parcel_kind kind)
{
	uint32_t what = parcel_new(&n->c->q);
	struct parcel *p = parcel(&n->c->q, what);

	p->kind = (uint8_t)kind;
	p->from = p->to = n->i;
	p->life = n->life;
	return what;
}

/* Send something to the other process of the same host. */
static void
boundary_put(struct node *n, enum parcel_kind kind, uint8_t *big, size_t len)
{
	uint32_t what = local_parcel(n, kind);
	struct parcel *p = parcel(&n->c->q, what);

	p->big = big;
	p->len = (uint32_t)len;
	queue_put(&n->c->q, what,
	    n->c->now + BOUNDARY + (int64_t)(sim_next(&n->seed) % BOUNDARY));
}

/* The daemon's end, in the place of policy_client.c. */
uint32_t
policy_request(union policy_msg *m, enum policy_type type)
{
	struct kernel *k = host_current->host->k;

	sim_assert(type != POLICY_ALIVE ||
		   m->alive.alive + m->alive.failed <= m->alive.members);
	m->h = (struct policy_hdr){.type = (uint16_t)type, .seq = ++k->seq};
	k->in = grown(k->in, &k->capin, k->nin + 1, sizeof(*k->in));
	k->in[k->nin++] = *m;
	if (k->nin == 1)
		boundary_put(host_current, P_ASK, NULL, 0);
	return k->seq;
}

/* These replace common/sys/seqpacket.c. */
ssize_t
seqpacket_recv(int fd, void *buf, size_t cap)
{
	(void)fd;
	(void)buf;
	(void)cap;
	errno = EAGAIN;
	return -1;
}

int
seqpacket_send(int fd, const void *buf, size_t len)
{
	struct kernel *k = current;

	(void)fd;
	k->out = grown(k->out, &k->capout, k->nout + len, 1);
	memcpy(k->out + k->nout, buf, len);
	k->nout += len;
	return 0;
}

/* These replace netlink, and what reads it. */
int
rtnl_addr_set(unsigned ifindex, const struct ipaddr *addr)
{
	(void)ifindex;
	current->self = *addr;
	return 0;
}

int
rtnl_addr_has(unsigned ifindex, const struct ipaddr *addr)
{
	(void)ifindex;
	return ipaddr_eq(&current->self, addr);
}

int
key_set(unsigned ifindex, uint16_t port)
{
	(void)ifindex;
	(void)port;
	return 0;
}

/* No machine is cloned here. */
int
key_replace(unsigned ifindex, uint16_t port, uint8_t pub[WG_KEY_LEN])
{
	(void)ifindex;
	(void)port;
	(void)pub;
	return -EBUSY;
}

int
rtnl_route_lookup(const struct ipaddr *dst, uint16_t port)
{
	(void)port;
	(void)dst;
	return -ENETUNREACH;
}

unsigned
rtnl_route_bits(const struct ipaddr *dst, unsigned skip)
{
	(void)dst;
	(void)skip;
	return 0;
}

int
rtnl_routes(unsigned ifindex, const struct ipaddr *src,
    const struct rtnl_change *ch, size_t n, int *err)
{
	(void)ifindex;
	(void)src;
	(void)ch;
	memset(err, 0, n * sizeof(*err));
	return 0;
}

int
wg_apply(unsigned ifindex, const struct wg_change *ch, size_t n, int *err)
{
	struct host *h = current->h;
	size_t i;
	int j;

	(void)ifindex;
	/* A throw-away peer has a random key and changes no tunnel. */
	for (i = 0; i < n; i++)
		h->changes += host_in_key(ch[i].peer.key) < h->n->c->n;
	for (i = 0; i < n && h->n->c->underlay != NULL; i++)
		tunnels_change(h->n, &ch[i]);
	for (i = 0; i < n && h->change != NULL; i++)
		if ((j = host_of_key(h->n->c, ch[i].peer.key)) != -1)
			h->change(h->n->c, h->n->i, (unsigned)j);
	memset(err, 0, n * sizeof(*err));
	return 0;
}

void
schedule_hosts(struct policyd *p)
{
	(void)p;
}

void
schedule_members(struct policyd *p)
{
	(void)p;
}

void
schedule_net(struct policyd *p)
{
	(void)p;
}

/* Access rules are checked and kept, but filter nothing. */
void
steps_add(const struct table_step *s)
{
	(void)s;
}

int
steps_load(void)
{
	return 0;
}

int
nftables_delete(void)
{
	return 0;
}

void
device_remove_peers(unsigned ifindex)
{
	(void)ifindex;
	sim_assert(!"the table of this kernel always loads");
}

void
nftables_dump_set(const char *name, netfilter_cb *cb, void *arg)
{
	(void)name;
	(void)cb;
	(void)arg;
}

void
conntrack_dump_usage(netfilter_cb *cb, void *arg)
{
	(void)cb;
	(void)arg;
}

bool
nftables_counter(const char *name, uint64_t *packets)
{
	(void)name;
	(void)packets;
	return false;
}

bool
nftables_event_drain(void)
{
	return false;
}

/* The keys here are random bytes, not points of the curve. */
bool
wgkey_usable(const uint8_t key[WG_KEY_LEN])
{
	return !check_is_zero(key, WG_KEY_LEN);
}

/* As device_cache_peer() does. */
static void
read_tunnel(struct policyd *p, const struct node *n, struct kernel_peer *q)
{
	memcpy(q->k.key, q->w.key, WG_KEY_LEN);
	tunnels_stat(n, &q->k);
	if (ipnet_contains(&p->env.pol->overlay, &q->k.endpoint.ip))
		p->env.peers.inside = true;
}

static bool
carries(struct node *n, struct kernel_peer *q)
{
	int i;

	if (n->c->lean && q->k.handshake != 0)
		return !net_is_cut(n->c, n, &n->c->node[host_in_key(q->w.key)]);
	if ((i = host_of_key(n->c, q->w.key)) == -1)
		return false;
	if (n->host->counters != NULL)
		n->host->counters(n->c, n->i, (unsigned)i, &q->k);
	return host_reaches(n->c, n->i, (unsigned)i);
}

void
device_refresh(struct policyd *p)
{
	struct node *n = current->h->n;
	struct kernel_peer *q;

	if (p->dumped_at != 0 && p->env.now - p->dumped_at < DUMP_MAX_AGE(p))
		return;
	p->dumped_at = p->env.now;
	for (q = peers_from(&p->env.peers, NULL); q; q = peers_next(q)) {
		if (n->c->underlay != NULL) {
			read_tunnel(p, n, q);
			continue;
		}
		if (!carries(n, q))
			continue;
		q->k.endpoint = q->w.endpoint;
		q->k.rx += 148;
		q->k.tx += 148;
		if (q->k.handshake == 0 ||
		    p->env.wall - q->k.handshake >= REKEY ||
		    q->k.handshake > p->env.wall)
			q->k.handshake = p->env.wall;
	}
}

static void
set_clock(struct kernel *k)
{
	current = k;
	k->p->env.now = host_since_boot(k->h->n) / 1000;
	k->p->env.wall = host_wall(k->h->n);
}

static void
tell(struct node *n)
{
	struct kernel *k = n->host->k;

	sim_assert(dispatch_write(k->p) == 0);
	if (k->nout == 0)
		return;
	boundary_put(n, P_TELL, k->out, k->nout);
	k->out = NULL;
	k->nout = k->capout = 0;
}

static void tell_net(struct node *n);

/* Change the port, and greet all peers, as repair() does. */
static void
set_port(struct node *n)
{
	struct kernel *k = n->host->k;
	struct wg_change ch = {.op = WG_ADD};
	struct kernel_peer *q;

	k->port = k->key.port;
	if (n->c->underlay == NULL)
		return;
	for (q = peers_from(&k->p->env.peers, NULL); q; q = peers_next(q)) {
		ch.peer = q->w;
		memset(&ch.peer.endpoint, 0, sizeof(ch.peer.endpoint));
		ch.peer.keepalive = 1;
		tunnels_change(n, &ch);
		ch.peer.keepalive = q->w.keepalive;
		tunnels_change(n, &ch);
	}
}

void
kernel_take(struct node *n)
{
	struct kernel *k = n->host->k;
	size_t i, many = k->nin;

	set_clock(k);
	k->nin = 0;
	for (i = 0; i < many; i++)
		sim_assert(dispatch_one(k->p, &k->in[i],
			       policy_type_size(k->in[i].h.type)) == 0);
	apply_flush(k->p);
	free(k->in);
	k->in = NULL;
	k->capin = 0;
	if (k->port != k->key.port) {
		set_port(n);
		tell_net(n);
	}
	tell(n);
}

void
kernel_answers(struct node *n, struct parcel *p)
{
	union policy_msg m;
	size_t at, len;

	for (at = 0; at < p->len && n->host->mesh != NULL; at += len) {
		memcpy(&m.h, p->big + at, sizeof(m.h));
		len = policy_type_size(m.h.type);
		memcpy(&m, p->big + at, len);
		host_record(n, &m);
	}
}

struct kernel *
kernel_new(struct host *h, const struct root_conf *pol)
{
	struct kernel *k = calloc(1, sizeof(*k));

	sim_assert(k != NULL);
	k->h = h;
	k->pol = *pol;
	k->port = k->key.port = pol->wireguard_port;
	return k;
}

static void
copy_ledger(struct ledger *to, const struct ledger *from)
{
	const size_t n = (size_t)from->head.nentries[0] << 8 |
			 from->head.nentries[1];

	memcpy(to, from,
	    offsetof(struct ledger, entry) + n * sizeof(from->entry[0]));
}

const struct ledger *
kernel_ledger(const struct kernel *k)
{
	return k->p != NULL ? &k->p->env.ledger : k->ledger;
}

const struct rules *
kernel_rules(const struct kernel *k)
{
	return &k->p->env.rules[RULES_SIGNED];
}

bool
kernel_filters(const struct kernel *k)
{
	return k->p->table.has_filter;
}

static void
save_rules(struct kernel *k, const struct rules *r)
{
	free(k->rules);
	sim_assert((k->rules = malloc(r->len)) != NULL);
	memcpy(k->rules, r->head, k->rules_len = r->len);
}

/* Root's files are not modelled, so this only imitates the check of saved_rules_read(). */
static void
restore_rules(struct kernel *k, struct policyd *p)
{
	uint8_t *b = p->access.document[!p->access.slot];
	struct admins heir = {.n = 1};
	struct rules r;

	memcpy(b, k->rules, k->rules_len);
	sim_assert(rules_parse(&r, b, k->rules_len));
	memcpy(heir.key[0], r.head->signer, ADMIN_KEY_LEN);
	ledger_update_admins(&p->env.ledger, &heir);
	if (!admins_have(&k->pol.admins, heir.key[0]))
		return;
	p->env.rules[RULES_SIGNED] = r;
	mesh_restore_rules(k->h->mesh, b, r.len);
}

static void
kernel_drop(struct kernel *k)
{
	if (k->p == NULL)
		return;
	if (k->pol.admins.n > 0) {
		if (k->ledger == NULL)
			sim_assert((k->ledger = calloc(1,
					sizeof(*k->ledger))) != NULL);
		copy_ledger(k->ledger, &k->p->env.ledger);
	}
	if (k->h->n->c->keeps_rules && kernel_rules(k)->head != NULL)
		save_rules(k, kernel_rules(k));
	tables_clear(&k->p->env);
	(void)munmap(k->p, sizeof(*k->p));
	k->p = NULL;
}

void
kernel_wipe(struct kernel *k)
{
	kernel_drop(k);
	if (k->h->n->c->underlay != NULL)
		tunnels_wipe(k->h->n);
	memset(&k->self, 0, sizeof(k->self));
	k->port = k->key.port = k->pol.wireguard_port;
}

void
kernel_forget_ledger(struct kernel *k)
{
	free(k->ledger);
	free(k->rules);
	k->ledger = NULL;
	k->rules = NULL;
}

void
kernel_free(struct kernel *k)
{
	kernel_wipe(k);
	kernel_forget_ledger(k);
	free(k->in);
	free(k->out);
	free(k);
}

/* Adopt the peers in the kernel, as repair_adopt() does. */
static void
adopt(const struct node *n, struct policyd *p, struct policyd *old)
{
	struct wg_peer w;
	struct kernel_peer *q, *mine;

	if (old == NULL)
		return;
	for (q = peers_from(&old->env.peers, NULL); q; q = peers_next(q)) {
		if (n->c->underlay != NULL)
			read_tunnel(p, n, q);
		w = q->w;
		w.handshake = q->k.handshake;
		w.rx = q->k.rx;
		w.tx = q->k.tx;
		if (q->k.endpoint.ip.len != 0)
			w.endpoint = q->k.endpoint;
		w.nallowed = 1;
		mine = peers_add(&p->env.peers, &w, NULL, 0);
		sim_assert(mine != NULL);
		mine->k = w;
	}
}

/* The addresses of the default routes come first, as in timers_read_net(). */
static void
list_links(const struct node *n, struct policy_net *net)
{
	const struct sim_underlay *u = n->c->underlay;
	const struct sim_link *up[FAMILIES] = {
	    link_default(u, n->i, V4), link_default(u, n->i, V6)};
	const struct sim_link *l;
	unsigned f;

	for (l = u->link[n->i]; l < u->link[n->i] + LINKS; l++) {
		for (f = 0; f < FAMILIES; f++)
			if (l->addr[f].len != 0)
				policy_ip_to(&net->addr[net->naddr++],
				    &l->addr[f]);
		if (l == up[V4] || l == up[V6])
			net->nuplink = net->naddr;
	}
	for (l = u->link[n->i]; l < u->link[n->i] + LINKS; l++)
		if (ipaddr_cmp(&l->source[V6], &l->addr[V6]) != 0)
			policy_ip_to(&net->addr[net->naddr +
						net->ndeprecated++],
			    &l->source[V6]);
	if (up[V4] != NULL)
		policy_ip_to(&net->def4, &up[V4]->addr[V4]);
	if (up[V6] != NULL)
		policy_ip_to(&net->def6, &up[V6]->addr[V6]);
}

static void
tell_net(struct node *n)
{
	struct policy_net net = {.h.type = POLICY_NET,
	    .ifindex = SIM_IFINDEX,
	    .wgport = n->host->k->port,
	    .forwards = host_forwards(&n->host->conf.routing)};
	struct policyd *p = n->host->k->p;
	unsigned i;

	if (n->c->underlay != NULL) {
		list_links(n, &net);
	} else {
		policy_ip_to(&net.addr[net.naddr++], &n->addr.ip);
		policy_ip_to(&net.def4, &n->addr.ip);
	}
	p->env.host.nown = net.naddr;
	for (i = 0; i < net.naddr; i++)
		(void)policy_ip_from(&p->env.host.own[i].net.ip, &net.addr[i]);
	dispatch_put(p, &net);
}

void
kernel_net(struct node *n)
{
	set_clock(n->host->k);
	tell_net(n);
	tell(n);
}

void
kernel_links_changed(struct node *n)
{
	queue_put(&n->c->q, local_parcel(n, P_LINKS),
	    n->c->now + NET_QUICK * US_PER_MS);
}

/* All hosts write their expulsions here, and none reads them. */
static int
scratch_file(void)
{
	static int fd = -1;

	if (fd == -1)
		fd = memfd_create("sim", MFD_CLOEXEC);
	sim_assert(fd != -1);
	return fd;
}

void
kernel_start(struct node *n)
{
	struct host *h = n->host;
	struct kernel *k = h->k;
	/* Most of it is a queue that is never touched. */
	struct policyd *p = mmap(NULL, sizeof(*p), PROT_READ | PROT_WRITE,
	    MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

	sim_assert(p != MAP_FAILED);
	p->boundary = -1;
	if (h->conf.admins.n > 0 && kernel_ledger(k) != NULL)
		copy_ledger(&p->env.ledger, kernel_ledger(k));
	p->env.expelled.fd = p->env.ledger.fd = p->access.fd = scratch_file();
	k->pol.admins = h->conf.admins;
	k->pol.only_warn = h->conf.admission == ADMISSION_WARN;
	p->wgkey = &k->key;
	k->pol.fallback_port = n->c->underlay != NULL ? FALLBACK_PORT : 0;
	p->env.pol = &k->pol;
	p->env.ifindex = SIM_IFINDEX;
	p->log_limit = (struct bucket){.rate = 1, .burst = 100};
	p->changes = (struct bucket){.rate = 1000, .burst = MAX_PEERS};
	p->vacants = p->changes;
	memcpy(p->env.pubkey, h->pubkey, WG_KEY_LEN);
	strlcpy(p->name, n->name, sizeof(p->name));
	adopt(n, p, k->p);
	kernel_drop(k);
	if (k->rules != NULL)
		restore_rules(k, p);
	k->p = p;
	k->nin = k->nout = 0;
	set_clock(k);
	dispatch_hello(p);
	tell_net(n);
	tell(n);
	host_current = n;
	(void)policy_ready();
}

uint16_t
kernel_port(const struct kernel *k)
{
	return k->port;
}

struct ipaddr
kernel_self(const struct kernel *k)
{
	return k->self;
}

bool
kernel_peer(struct kernel *k, const uint8_t key[WG_KEY_LEN],
    struct ipaddr *addr, struct ipport *endpoint)
{
	struct kernel_peer *q;

	if (k->p == NULL || (q = peers_by_key(&k->p->env.peers, key)) == NULL)
		return false;
	*addr = q->w.addr;
	*endpoint = q->w.endpoint;
	return true;
}

bool
kernel_route(struct kernel *k, const struct ipaddr *addr,
    uint8_t key[WG_KEY_LEN])
{
	struct kernel_peer *q;

	if (k->p == NULL || (q = peers_by_addr(&k->p->env.peers, addr)) == NULL)
		return false;
	memcpy(key, q->w.key, WG_KEY_LEN);
	return true;
}

/* No simulated host uses an exit node. */
void
subnets_follow_prefixes(struct policyd *priv)
{
	(void)priv;
}

/* Nor has any a table, for which the leak filter would call these two. */
uint8_t
subnets_route_bits(const struct policy_env *e, const struct ipnet *prefix)
{
	(void)e;
	return prefix->bits;
}

bool
subnets_overrides(const struct policy_env *e, const struct ipnet *dst)
{
	(void)e;
	(void)dst;
	return false;
}
