/*
 * A simulated daemon: the production mesh, called as the gossip process calls
 * it. The simulator's network replaces its sockets. It has its own resolver,
 * and a state file that is kept in memory as text. Its time stands still while
 * it is paused, like the daemon's clock.
 */
#include <malloc.h>
#include <stdlib.h>
#include <string.h>

#include "common/values/values.h"
#include "wesher/gossip/gossip_int.h"
#include "wesher/gossip/proto/proto.h"
#include "wesher/shared/lib/random.h"
#include "wesher/shared/state/state_int.h"
#include "wesher/gossip/net/net_int.h"
#include "regress/sim/underlay.h"
#include "regress/unit/rig/operator.h"

#define DNS_MAX 16
#define ASLEEP	(5 * SEC) /* SUSPEND_THRESHOLD of the gossip process */
#define RESOLVE (2 * US_PER_MS)

struct hosts {
	struct hosts_config cfg;
	struct ipnet overlay;
	struct {
		char name[CONF_JOINLEN];
		unsigned i;
	} dns[DNS_MAX];
	unsigned ndns;
};

struct node *host_current;

/* Replaces wesher/shared/lib/random.c: each host has its own random sequence. */
uint32_t
random_u32(void)
{
	return (uint32_t)(sim_next(&host_current->seed) >> 32);
}

/* Replaces the C library's, which would search the memory of all hosts. */
int
malloc_trim(size_t pad)
{
	(void)pad;
	return 0;
}

/*
 * A host's first daemon has been running for the host's uptime. So it reads the clock of
 * that start while it makes its core, whose incarnation is the time.
 */
static int64_t
on_wall(void)
{
	const struct node *n = host_current;
	const struct mesh *m = n->host->mesh;
	const bool makes_first_core = n->life == 1 && m != NULL &&
				      m->self.peers != NULL &&
				      m->self.swim == NULL;

	return host_wall_us(n) - (makes_first_core ? n->host->uptime : 0);
}

static void
on_send(const struct ipport *to, const uint8_t *plain, size_t len)
{
	struct node *n = host_current;
	int peer;

	if (n->c->hosts->cfg.tunnels_carry_gossip &&
	    (peer = host_route(n->c, n->i, &to->ip)) != -1 &&
	    host_reaches(n->c, n->i, (unsigned)peer))
		to = &cluster_node(n->c, (unsigned)peer)->addr;
	node_send(n, to, plain, len);
}

static void
on_call(const struct ipport *to, const uint8_t *plain, size_t len)
{
	if (host_current->c->underlay != NULL)
		underlay_call(host_current, to, plain, len);
	else
		node_send(host_current, to, plain, len);
}

static int
on_relay(const struct relay_request *r)
{
	if (host_current->c->underlay != NULL)
		relay_set(host_current, r);
	return 0;
}

static bool
on_relay_has_port(uint16_t port)
{
	(void)port;
	return true;
}

static uint16_t
on_fallback_port(void)
{
	return host_current->c->underlay != NULL ? FALLBACK_PORT : 0;
}

static int
on_carry(uint32_t conn, bool accepted)
{
	const struct parcel *stream = host_current->host->stream;

	sim_assert(stream != NULL && accepted == (stream->kind == P_REQUEST));
	return fallback_take(host_current, stream, conn);
}

static void
on_carry_end(uint32_t conn)
{
	fallback_close(host_current, conn);
}

/* The simulated TCP fallback asks the kernel for the port. */
static void
on_carry_to(uint16_t wgport)
{
	(void)wgport;
}

static void
on_stream(uint32_t id, const struct ipport *to, const uint8_t *msg, size_t len)
{
	node_stream(host_current, id, SWIM_STREAM_PUSHPULL, to, msg, len);
}

static void
on_resolve(unsigned target, const char *name)
{
	struct node *n = host_current;
	uint32_t what = parcel_new(&n->c->q);
	struct parcel *p = parcel(&n->c->q, what);

	p->kind = P_NAME;
	p->from = p->to = n->i;
	p->life = n->life;
	p->id = target;
	p->len = (uint32_t)strlen(name);
	sim_assert(p->len < sizeof(p->small));
	memcpy(p->small, name, p->len + 1);
	queue_put(&n->c->q, what, n->c->now + RESOLVE);
}

static void
on_trigger(const struct ipaddr *overlay)
{
	if (host_current->c->underlay != NULL)
		underlay_trigger(host_current, overlay);
}

static int
on_save(const struct state *s)
{
	struct host *h = host_current->host;

	host_current->saves++;
	if (host_current->c->lean || host_current->skips_saves)
		return 0;
	free(h->text);
	h->text = state_format(s, &h->textlen);
	sim_assert(h->text != NULL);
	host_current->saved_bytes += h->textlen;
	return 0;
}

static bool
on_reaches(const struct ipaddr *ip)
{
	return ip->len == 4 || host_current->c->underlay != NULL;
}

static void
on_use_keys(const struct state *s)
{
	uint8_t all[CIPHER_KEYS_MAX][CLUSTER_KEY_LEN];
	struct host *h = host_current->host;
	unsigned i;

	h->nkeys = old_keys_all(s, all);
	for (i = 0; i < h->nkeys; i++)
		h->cluster_key[i] = cipher_key_id(all[i]);
	sim_assert((h->had = reallocarray(h->had, h->nhad + 1,
			sizeof(*h->had))) != NULL);
	h->had[h->nhad++] = h->cluster_key[0];
}

static uint32_t
on_opened_by(void)
{
	return host_current->host->heard;
}

uint32_t
host_seals(const struct node *n, const struct ipport *to)
{
	uint32_t key;

	if (!node_is_host(n) || n->host->mesh == NULL)
		return 0;
	key = mesh_key_for(n->host->mesh, to);
	return key != 0 ? key : n->host->cluster_key[0];
}

bool
host_opens(const struct node *n, uint32_t key)
{
	unsigned i;

	if (key == 0 || !node_is_host(n))
		return true;
	for (i = 0; i < n->host->nkeys; i++)
		if (n->host->cluster_key[i] == key)
			return true;
	return false;
}

static void
on_checked(uint32_t id, const char *doc)
{
	(void)id;
	strlcpy(host_current->host->answer, doc,
	    sizeof(host_current->host->answer));
}

static void
on_accept(const struct local_filter *filter)
{
	host_current->host->filter = *filter;
}

bool
host_accepts(const struct node *n, const struct ipaddr *at, bool tunnel,
    bool stream)
{
	const char *why;

	return local_filter_accepts(&n->host->filter, at,
	    tunnel ? SIM_IFINDEX : 1, stream, &why);
}

void
host_confine(struct cluster *c, unsigned i)
{
	c->node[i].host->is_confined = true;
}

static bool
on_connects(const struct ipport *to)
{
	(void)to;
	return !host_current->host->is_confined;
}

/* A simulated host has no cipher. */
static uint64_t
on_sealed(void)
{
	return 0;
}

/* It makes no reports either, so it needs neither layers nor net. */
static struct ipaddr
on_source(const struct ipport *to)
{
	const struct node *n = host_current;
	const struct sim_link *l;

	if (n->c->underlay == NULL ||
	    ipnet_contains(&n->host->conf.overlay, &to->ip) ||
	    (l = link_towards(n->c->underlay, n->i, &to->ip)) == NULL)
		return (struct ipaddr){.len = 0};
	return l->source[family_of(&to->ip)];
}

static void
on_preconnect(const struct ipport *to)
{
	if (host_current->c->underlay == NULL)
		return;
	host_current->streams++;
	underlay_stream(host_current, 0, to, NULL, 0);
}

static const struct self_ops host_ops = {
    .accept = on_accept,
    .connects = on_connects,
    .encrypted_count = on_sealed,
    .command_done = on_checked,
    .use_keys = on_use_keys,
    .decrypted_by = on_opened_by,
    .send = on_send,
    .dial_back = on_call,
    .relay = on_relay,
    .relay_has_port = on_relay_has_port,
    .fallback_port = on_fallback_port,
    .fallback_take_stream = on_carry,
    .fallback_end = on_carry_end,
    .fallback_set_wgport = on_carry_to,
    .stream = on_stream,
    .preconnect = on_preconnect,
    .resolve = on_resolve,
    .trigger = on_trigger,
    .save = on_save,
    .reaches = on_reaches,
    .source = on_source,
    .wall = on_wall,
};

static void
on_line(enum log_level level, const char *tag, const char *line)
{
	struct node *n = host_current;

	(void)tag;
	if (n == NULL || n->host == NULL)
		return;
	n->host->lines[level]++;
	if (n->c->hosts->cfg.log != NULL)
		n->c->hosts->cfg.log(n->c, n->i, level, line);
}

void
host_key(struct cluster *c, unsigned i, unsigned nth, uint8_t key[WG_KEY_LEN])
{
	uint64_t s = c->seed ^ ((uint64_t)nth << 32 | i) ^ 0x6b6579;
	unsigned k;

	for (k = 0; k + 8 <= WG_KEY_LEN; k += 8) {
		uint64_t word = sim_next(&s);

		memcpy(key + k, &word, sizeof(word));
	}
	memcpy(key + WG_KEY_LEN - sizeof(i), &i, sizeof(i));
}

unsigned
host_in_key(const uint8_t key[WG_KEY_LEN])
{
	unsigned i;

	memcpy(&i, key + WG_KEY_LEN - sizeof(i), sizeof(i));
	return i;
}

int
host_of_key(const struct cluster *c, const uint8_t key[WG_KEY_LEN])
{
	unsigned i = host_in_key(key);

	if (i >= c->n || memcmp(c->node[i].host->pubkey, key, WG_KEY_LEN) != 0)
		return -1;
	return (int)i;
}

/* After each call the mesh may have started, moved or ended its core. */
static void
follow(struct node *n)
{
	struct mesh_view v;

	mesh_view(n->host->mesh, &v);
	n->s = v.swim;
	if (!mesh_finished(n->host->mesh))
		return;
	n->leave_done = true;
	crash_member(n->c, n->i);
	kernel_wipe(n->host->k);
}

/* As the command wesher and start_state_load() do. All hosts have one first key. */
static void
choose_keys(struct host *h, struct state *st)
{
	const struct ledger *l = kernel_ledger(h->k);
	struct conf *conf = &h->conf;

	if (l != NULL && !check_is_zero(l->head.mesh, MESH_ID_LEN)) {
		ledger_update_admins(l, &conf->admins);
		memcpy(conf->mesh, l->head.mesh, MESH_ID_LEN);
		conf->v1_ended |= l->head.v1_ended;
	}
	if (start_state_choose_mesh(conf,
		conf->nkeys > 0 ? conf->keys[0] : NULL, st))
		host_key(h->n->c, h->n->i, UINT32_MAX,
		    st->key); /* from the seed */
	else if (conf->nkeys > 0)
		(void)old_keys_apply_options(st, conf->keys, 1);
	else if (!st->has_key) {
		st->has_key = true;
		memset(st->key, 1, sizeof(st->key));
	}
}

void
host_start(struct node *n)
{
	struct host *h = n->host;
	struct state st;
	char why[STATE_WHY_SIZE];

	host_current = n;
	memset(&st, 0, sizeof(st));
	if (h->text != NULL)
		sim_assert(state_parse(h->text, h->textlen, &st, why,
			       sizeof(why)) == 0);
	choose_keys(h, &st);
	on_use_keys(&st);
	h->slept = 0;
	h->off = h->filter.ready = false;
	h->mesh = mesh_new(&h->conf, &host_ops, &st);
	sim_assert(h->mesh != NULL);
	kernel_start(n);
	mesh_prepare(h->mesh);
}

void
host_stop(struct node *n)
{
	host_current = n;
	mesh_free(n->host->mesh);
	n->host->conf.invitation.is_new = false;
	if (n->c->underlay != NULL) {
		fallback_close(n, 0);
		relay_end(n);
	}
	n->host->mesh = NULL;
	n->s = NULL;
}

void
host_leave(struct node *n)
{
	host_current = n;
	mesh_leave(n->host->mesh, host_now(n));
	follow(n);
}

void
host_tick(struct node *n)
{
	host_current = n;
	if (n->host->mesh == NULL || mesh_deadline(n->host->mesh) > host_now(n))
		return;
	mesh_tick(n->host->mesh, host_now(n));
	follow(n);
}

void
host_pause(struct node *n)
{
	n->host->paused_at = n->c->now;
	n->host->paused_at_age = cluster_age(n->c);
}

void
host_wake(struct node *n)
{
	int64_t slept = cluster_age(n->c) - n->host->paused_at_age;

	if (slept < ASLEEP)
		return;
	n->host->slept += slept;
	host_current = n;
	mesh_woke(n->host->mesh, host_now(n), slept);
	follow(n);
}

bool
host_rotate(struct cluster *c, unsigned i, bool at_once)
{
	struct node *n = cluster_node(c, i);
	char words[256];
	bool ok;

	host_current = n;
	ok = operator_start(n->host->mesh, host_now(n), "rotate-key",
		 at_once ? "now" : NULL, words, sizeof(words)) != 0;
	sim_rearm(n);
	return ok;
}

int64_t
host_deadline(const struct node *n)
{
	int64_t d = NEVER;

	if (n->host->mesh != NULL)
		d = mesh_deadline(n->host->mesh);
	return d == NEVER ? NEVER : d - host_now(n) + n->c->now;
}

/* The host that a name resolves to, or -1. */
static int
lookup(const struct cluster *c, const char *name)
{
	unsigned i;

	for (i = c->hosts->ndns; i-- > 0;)
		if (strcmp(c->hosts->dns[i].name, name) == 0)
			return c->hosts->dns[i].i < c->n
				   ? (int)c->hosts->dns[i].i
				   : -1;
	for (i = 0; i < c->n; i++)
		if (strcmp(c->node[i].name, name) == 0)
			return (int)i;
	return -1;
}

/* Returns the number of addresses of host i that its name has. */
static size_t
addresses(const struct cluster *c, unsigned i, struct ipaddr ip[FAMILIES])
{
	size_t n = 0;
	unsigned f;

	if (c->underlay == NULL) {
		ip[0] = c->node[i].addr.ip;
		return 1;
	}
	for (f = 0; f < FAMILIES; f++) {
		ip[n] = host_outer_addr(c, i, f);
		n += ip[n].len != 0;
	}
	return n;
}

static void
resolved(struct node *n, const struct parcel *p)
{
	const char *name = (const char *)p->small;
	struct ipaddr ip[FAMILIES];
	size_t found = 1;
	int i;

	if (ipaddr_parse(name, ip) == -1) {
		i = lookup(n->c, name);
		found = i == -1 ? 0 : addresses(n->c, (unsigned)i, ip);
	}
	mesh_resolved(n->host->mesh, host_now(n), p->id, ip, found,
	    found ? NULL : "no such name");
}

void
host_record(struct node *n, const union policy_msg *m)
{
	struct mesh *mesh = n->host->mesh;
	int64_t now = host_now(n);

	switch ((enum policy_type)m->h.type) {
	case POLICY_HELLO:
		mesh_hello(mesh, now, &m->hello);
		break;
	case POLICY_NET:
		mesh_net(mesh, now, &m->net);
		break;
	case POLICY_RESULT:
		mesh_result(mesh, now, &m->result);
		break;
	case POLICY_COUNTERS:
		mesh_counters(mesh, now, &m->counters);
		break;
	case POLICY_STAT:
		n->readings += (m->stat.flags & POLICY_STAT_LAST) != 0;
		mesh_stat(mesh, now, &m->stat);
		break;
	default:
		sim_assert(!"a record that wesher-priv sends");
	}
}

void
host_take(struct node *n, struct parcel *p)
{
	struct mesh *m = n->host->mesh;
	int64_t now = host_now(n);

	host_current = n;
	/* The two processes end together. */
	if (m == NULL)
		return;
	switch ((enum parcel_kind)p->kind) {
	case P_PACKET:
		if (!host_opens(n, p->key))
			return;
		n->host->heard = p->key;
		(void)mesh_packet(m, now,
		    n->c->underlay != NULL ? &p->src
					   : &n->c->node[p->from].addr,
		    p->small, p->len);
		break;
	case P_REPLY:
		n->host->heard = p->key;
		n->host->stream = p;
		if (n->c->underlay != NULL && mesh_is_alone(m) &&
		    user_stream_type(p->big[0], p->big + 1, p->len - 1) !=
			USER_TCP_REPLY)
			underlay_keep_spare(n, &p->origin, &p->dialled);
		mesh_reply(m, now, p->id, p->big[0], p->big + 1, p->len - 1);
		n->host->stream = NULL;
		break;
	case P_CARRY_ENDED:
		mesh_fallback_closed(m, now, p->id);
		break;
	case P_FAILED:
		mesh_failed(m, now, p->id, 0, "no answer");
		break;
	case P_ASK:
		kernel_take(n);
		return;
	case P_TRAPPED:
		mesh_trapped(m, now, &p->dst.ip);
		break;
	case P_LINKS:
		kernel_net(n);
		return;
	case P_TELL:
		kernel_answers(n, p);
		break;
	case P_NAME:
		resolved(n, p);
		break;
	default:
		break;
	}
	follow(n);
}

void
host_request(struct node *n, const struct ipport *from, struct parcel *p,
    uint8_t **reply, size_t *len)
{
	host_current = n;
	n->host->heard = p->key;
	*reply = NULL;
	if (!host_opens(n, p->key))
		return;
	n->host->stream = p;
	(void)mesh_request(n->host->mesh, host_now(n), from, p->big[0],
	    p->big + 1, p->len - 1, reply, len);
	n->host->stream = NULL;
	follow(n);
}

void
host_free(struct host *h)
{
	if (h == NULL)
		return;
	kernel_free(h->k);
	free(h->text);
	free(h->aside);
	free(h->had);
	free(h);
}

/* Random names, so that their derived addresses are random too. */
static void
name_node(struct cluster *c, struct node *n)
{
	uint64_t s = c->seed ^ n->i;
	const char *const *names = c->hosts->cfg.names;

	if (names != NULL)
		strlcpy(n->name, names[n->i], sizeof(n->name));
	else
		snprintf(n->name, sizeof(n->name), "host%u-%06x", n->i,
		    (unsigned)(sim_next(&s) & 0xffffff));
}

static void
host_new(struct cluster *c, unsigned i)
{
	const struct hosts_config *cfg = &c->hosts->cfg;
	struct node *n = &c->node[i];
	struct host *h = calloc(1, sizeof(*h));
	struct root_conf pol = {.interface = DEF_INTERFACE,
	    .cluster_port = DEF_CLUSTER_PORT,
	    .wireguard_port = DEF_WIREGUARD_PORT,
	    .forget_after = DEF_FORGET};

	sim_assert(h != NULL);
	n->host = h;
	h->n = n;
	h->uptime = member_uptime(n);
	name_node(c, n);
	pol.overlay = h->conf.overlay = c->hosts->overlay;
	pol.allow_static = h->conf.allow_static = cfg->allow_static;
	pol.no_etc_hosts = h->conf.no_etc_hosts = true;
	h->conf.cluster_port = SIM_PORT;
	h->conf.wireguard_port = DEF_WIREGUARD_PORT;
	strlcpy(h->conf.interface, "wg", sizeof(h->conf.interface));
	h->conf.hold_down = cfg->hold_down != 0 ? cfg->hold_down
						: DEF_HOLD_DOWN;
	h->conf.forget_after = cfg->forget_after != 0 ? cfg->forget_after
						      : DEF_FORGET;
	h->conf.rest_above = cfg->rest_above != 0 ? cfg->rest_above
						  : DEF_REST_ABOVE;
	h->change = cfg->change;
	h->counters = cfg->counters;
	host_key(c, i, 0, h->pubkey);
	if (cfg->admission)
		admin_enrol(n, &pol,
		    !cfg->has_unadmitted || i < cfg->unadmitted_from);
	h->k = kernel_new(h, &pol);
}

struct ipaddr
host_go_overlay(const struct node *n)
{
	struct ipaddr a;

	overlay_addr(&n->c->hosts->overlay, n->name, strlen(n->name), 0, &a);
	return a;
}

size_t
host_go_meta(const struct node *n, uint8_t *buf)
{
	struct meta m = {.has_pubkey = true, .overlay = host_go_overlay(n)};
	ssize_t len;

	memcpy(m.pubkey, n->host->pubkey, WG_KEY_LEN);
	len = meta_encode(&m, buf, META_MAX);
	sim_assert(len > 0);
	return (size_t)len;
}

struct cluster *
hosts_new(unsigned n, const struct hosts_config *cfg)
{
	struct cluster_config cc = {.profile = &swim_wan,
	    .network = cfg->network,
	    .seed = cfg->seed,
	    .go_members = cfg->go_members,
	    .packet = cfg->packet,
	    .stream = cfg->stream,
	    .step = cfg->step,
	    .answer = cfg->answer,
	    .arg = cfg->arg};
	struct cluster *c;
	unsigned i;

	c = cluster_bare(n, &cc);
	c->hosts = calloc(1, sizeof(*c->hosts));
	sim_assert(c->hosts != NULL);
	c->hosts->cfg = *cfg;
	c->lean = cfg->lean;
	c->keeps_rules = cfg->keeps_rules;
	sim_assert(ipnet_parse(cfg->overlay != NULL ? cfg->overlay
						    : "100.64.0.0/10",
		       &c->hosts->overlay) == 0);
	log_init(LOG_D_SINK, cfg->level, "sim", -1);
	log_sink(on_line);
	for (i = 0; i < n; i++)
		host_new(c, i);
	return c;
}

void
hosts_start(struct cluster *c, unsigned first, unsigned last, int64_t us)
{
	unsigned i, n = last - first;

	for (i = first; i < last; i++) {
		start_member(c, i);
		run_for(c, us / n);
	}
}

void
host_join(struct cluster *c, unsigned i, const char *text)
{
	struct conf *conf = &cluster_node(c, i)->host->conf;

	sim_assert(conf->njoin < CONF_JOIN);
	strlcpy(conf->join[conf->njoin++], text, CONF_JOINLEN);
}

void
host_dns(struct cluster *c, const char *name, unsigned i)
{
	struct hosts *h = c->hosts;
	unsigned k;

	for (k = 0; k < h->ndns && strcmp(h->dns[k].name, name) != 0; k++)
		;
	sim_assert(k < DNS_MAX && i <= c->n);
	strlcpy(h->dns[k].name, name, sizeof(h->dns[k].name));
	h->dns[k].i = i;
	if (k == h->ndns)
		h->ndns++;
}

void
hosts_count_suspicions(struct cluster *c, unsigned i, enum log_level level,
    const char *line)
{
	unsigned *suspected = cluster_arg(c);

	(void)i;
	(void)level;
	*suspected += strstr(line, "event=suspected") != NULL;
}
