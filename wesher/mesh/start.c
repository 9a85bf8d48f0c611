/*
 * The start of the mesh, in the gossip process. wesher-priv tells name, WireGuard
 * key, overlay address and network addresses of this host. The saved members are
 * the only input that members could influence; it was checked when it was read.
 */
#include <string.h>

#include "common/check.h"
#include "common/log.h"
#include "wesher/mesh/mesh_int.h"
#include "wesher/net/local_addr.h"
#include "wesher/net/priv_client.h"
#include "wesher/peers/saved_owners.h"

#define SAVED_LATER (5 * US_PER_S) /* than --join */

static uint32_t
on_peer_set(void *arg, const struct priv_peer_set *p)
{
	(void)arg;
	return priv_peer_set(p);
}

static uint32_t
on_peer_del(void *arg, const uint8_t key[WG_KEY_LEN])
{
	(void)arg;
	return priv_peer_del(key);
}

static uint32_t
on_peer_stats(void *arg)
{
	(void)arg;
	return priv_stats();
}

static void
on_trigger(void *arg, const struct ipaddr *overlay)
{
	struct mesh *m = arg;

	m->ops.trigger(overlay);
}

static void
on_announce(void *arg, struct member *to)
{
	struct mesh *m = arg;

	swim_announce_to(m->swim, m->now, to);
}

static bool
on_reaches(void *arg, const struct ipaddr *ip)
{
	return host_addr_reaches(arg, ip);
}

static int64_t
on_wall(void *arg)
{
	return mesh_wall_us(arg);
}

static const struct peers_ops peers_ops = {
    .relay = relay_ask,
    .wall = on_wall,
    .reaches = on_reaches,
    .set = on_peer_set,
    .del = on_peer_del,
    .stats = on_peer_stats,
    .addr = unreachable_changed,
    .trigger = on_trigger,
    .announce = on_announce,
    .random = mesh_random,
};

static void
on_resolve(void *arg, unsigned target, const char *name)
{
	struct mesh *m = arg;

	m->ops.resolve(target, name);
}

static uint32_t
on_attempt(void *arg, const struct ipport *to)
{
	struct mesh *m = arg;
	char buf[IPPORT_STRLEN];

	if (m->leaving)
		return 0;
	log_debug("joining through %s", ipport_str(to, buf));
	if (kept_addr_asks(m))
		return swim_join(m->swim, m->now, to, SWIM_JOIN_QUERY);
	return overlay_probe_join(m, m->now, to);
}

static bool
on_known(void *arg, const struct ipport *to)
{
	return reconnect_known(arg, to);
}

static unsigned
on_living(void *arg)
{
	const struct mesh *m = arg;

	return swim_living(m->swim);
}

static const struct seeds_ops seeds_ops = {
    .resolve = on_resolve,
    .attempt = on_attempt,
    .known = on_known,
    .living = on_living,
    .random = mesh_random,
};

static bool
on_connects(void *arg, const struct ipport *to)
{
	return mesh_connects(arg, to);
}

static uint32_t
first_incarnation(const struct mesh *m)
{
	int64_t t = mesh_wall(m);
	uint32_t secs = t > 0 ? (uint32_t)t : 1;
	uint32_t saved = m->state.incarnation;

	return saved >= secs && saved < UINT32_MAX ? saved + 1 : secs;
}

/* The last run had a different address. If a saved member had the present one,
 * the two hosts may have swapped. */
static void
check_renumbered(struct mesh *m, int64_t now)
{
	const struct ipport was = {m->state.announced, m->conf->cluster_port};
	size_t i;

	if (was.ip.len == 0 || ipaddr_eq(&was.ip, &m->addr.announced))
		return;
	m->addr.renumbered = m->adopted.tunnels > 0 &&
			     !local_addr_is_own(&m->addr.net, &was.ip);
	for (i = 0; i < m->state.nnodes; i++)
		if (ipaddr_eq(&m->state.nodes[i].addr.ip, &m->addr.announced))
			(void)seeds_add_addr(m->seeds, &was, now);
}

static void
add_seeds(struct mesh *m, int64_t now)
{
	size_t i, n;

	for (i = 0; i < m->conf->njoin; i++)
		if (seeds_add(m->seeds, m->conf->join[i], now) == -1)
			log_warnx("--join %s: neither a name nor an address",
			    m->conf->join[i]);
	if (m->conf->njoin > 0) {
		/* Perhaps none of these answers. */
		(void)reconnect_saved(m, now + SAVED_LATER);
		return;
	}
	n = reconnect_saved(m, now);
	if (n == 0) {
		/* After a crash before the first save only the tunnels know. */
		n = m->adopted.nends;
		for (i = 0; i < n; i++)
			(void)seeds_add_addr(m->seeds,
			    &(struct ipport){
				m->adopted.ends[i], m->conf->cluster_port},
			    now);
	}
	if (n > 0)
		log_info("trying the %zu members of the last run\tevent=trying "
			 "members=%zu",
		    n, n);
	else
		log_info("no member is known: waiting for others to "
			 "join\tevent=waiting");
}

/* The operator did not choose this address, so explain what it costs. */
static void
warn_inside(const struct mesh *m)
{
	char addr[IPADDR_STRLEN], net[IPNET_STRLEN];

	if (m->conf->advertise_addr.len == 0 && m->conf->bind_addr.len == 0 &&
	    !m->addr.net.wide_lan &&
	    ipnet_contains(&m->conf->overlay, &m->addr.announced))
		log_warnx("announced at %s, which lies inside the overlay "
			  "network %s: tunnels may hide hosts beyond this "
			  "network, another --overlay-net avoids that",
		    ipaddr_str(&m->addr.announced, addr),
		    ipnet_str(&m->conf->overlay, net));
}

static void
log_families(const struct mesh *m)
{
	const struct ipaddr any4 = {.len = 4}, any6 = {.len = 16};
	bool v4 = host_addr_reaches(m, &any4), v6 = host_addr_reaches(m, &any6);
	char buf[IPADDR_STRLEN];

	if (!m->ops.reaches(&m->addr.announced))
		log_warnx("the announced address %s is of another family than "
			  "--bind-addr: other members cannot reach this host",
		    ipaddr_str(&m->addr.announced, buf));
	else if (v4 != v6)
		log_info("this host has only %s: members announced at %s "
			 "addresses are out of reach",
		    v4 ? "IPv4" : "IPv6", v4 ? "IPv6" : "IPv4");
}

/* Which member had which overlay address in the last run, and since when. */
static void
add_owners(struct mesh *m, int64_t now)
{
	const struct state_node *n = m->state.nodes;
	int64_t oldest = mesh_wall(m) - m->conf->forget_after, seen;
	struct saved_owner h;
	size_t i;

	peers_expect(m->peers, now, m->state.nnodes);
	for (i = 0; i < m->state.nnodes; i++, n++) {
		seen = n->failed != 0 ? n->failed : m->state.saved;
		if (n->since == 0 || n->overlay.len == 0 || !n->has_pubkey ||
		    (seen != 0 && seen < oldest))
			continue;
		h.name = n->name;
		h.namelen = strlen(n->name);
		h.key = n->pubkey;
		h.addr = &n->overlay;
		peers_remember(m->peers, &h, n->since);
	}
}

static struct peers *
start_peers(struct mesh *m)
{
	struct peers_config pc = {.ops = &peers_ops,
	    .arg = m,
	    .overlay = m->conf->overlay,
	    .self_addr = m->overlay.addr,
	    .self_name = m->name,
	    .wgport = m->conf->wireguard_port,
	    .adopted = m->adopted.tunnels > 0,
	    .allow_static = m->conf->allow_static,
	    .hosts = !m->conf->no_etc_hosts,
	    .hosts_domains = m->conf->hosts_domains,
	    .hold_down = m->conf->hold_down * US_PER_S,
	    .forget_after = m->conf->forget_after * US_PER_S};

	pc.outer = &m->sight.outer;
	memcpy(pc.self_key, m->id.wireguard, WG_KEY_LEN);
	return peers_new(&pc);
}

static struct swim *
start_swim(struct mesh *m, int64_t now)
{
	uint8_t meta[META_MAX];
	struct swim_config sc = {.profile = &swim_wan,
	    .ops = &member_events_ops,
	    .arg = m,
	    .name = m->name,
	    .addr = m->addr.announced,
	    .port = m->conf->cluster_port,
	    .meta = meta,
	    .metalen = own_meta_encode(m, meta),
	    .incarnation = first_incarnation(m),
	    .max_members = MAX_PEERS,
	    .inside = m->conf->overlay,
	    .connects = on_connects,
	    .reported = graph_report};

	return swim_new(&sc, now);
}

static void
log_start(const struct mesh *m)
{
	char overlay[IPADDR_STRLEN], addr[IPADDR_STRLEN];

	if (!check_hostname(m->name, strlen(m->name)))
		log_warnx("the host name %s is not valid (RFC 1123): members "
			  "add no line for it to /etc/hosts",
		    m->name);
	log_info("this host is %s, overlay address %s, announced at %s"
		 "\tevent=started member=%s overlay=%s addr=%s",
	    m->name, ipaddr_str(&m->overlay.addr, overlay),
	    ipaddr_str(&m->addr.announced, addr), m->name, overlay, addr);
	warn_inside(m);
	log_families(m);
	admitted_self(m);
}

void
mesh_up(struct mesh *m, int64_t now)
{
	if (m->swim != NULL || m->overlay.addr.len == 0 ||
	    m->addr.announced.len == 0)
		return;
	m->peers = start_peers(m);
	m->seeds = seeds_new(&seeds_ops, m, m->conf->cluster_port);
	m->swim = start_swim(m, now);
	if (m->peers == NULL || m->seeds == NULL || m->swim == NULL)
		fatalx("cannot start the mesh: out of memory");
	expelled_start(m);
	invited_start(m, now);
	admitted_prune(m, NULL);
	add_owners(m, now);
	reconnect_start(m, now);
	if (m->watched)
		peers_watch(m->peers, now, true);
	log_start(m);
	host_addr_accept(m);
	if (m->adopted.tunnels == 0)
		m->sync_wanted = m->sync_anyway = true;
	m->sync_latest = now + SYNC_LATEST;
	m->save.at = now;
	add_seeds(m, now);
	check_renumbered(m, now);
	overlay_probe_start(m, now);
}

void
mesh_hello(struct mesh *m, int64_t now, const struct priv_hello *h)
{
	if (h->version != PRIV_VERSION)
		fatalx("wesher-priv is of another version: install both "
		       "programs from one");
	if (!check_name(h->name, h->namelen))
		fatalx("host name: expected 1 to 255 bytes without control "
		       "characters; set one with hostname(1)");
	memcpy(m->name, h->name, h->namelen);
	m->name[h->namelen] = '\0';
	memcpy(m->id.wireguard, h->key, WG_KEY_LEN);
	m->wgport = m->wgport_asked = h->wgport;
	if (h->wgport != m->conf->wireguard_port)
		m->wgport_asked = priv_own_port(h->key);
	m->userspace = h->flags & PRIV_HELLO_USERSPACE;
	m->adopted.tunnels = h->adopted;
	if (h->adopted == 0)
		m->link = (uint16_t)(mesh_random(m) | 1);
	m->started = now;
	if (h->adopted > 0)
		log_info("found %u tunnels of an earlier run"
			 "\tevent=adopted tunnels=%u",
		    h->adopted, h->adopted);
	/* wesher-priv expects ALIVE even before the mesh starts. */
	m->alive_at = now;
	overlay_addr_start(m, now);
	unreachable_start(m);
}
