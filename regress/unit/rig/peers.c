#include "regress/unit/rig/peers.h"

struct peers_world w;

static uint32_t
on_set(void *arg, const struct policy_peer_set *m)
{
	struct asked *a = &w.asked[w.nasked++];

	(void)arg;
	if (w.poor) {
		w.nasked--;
		return 0;
	}
	a->what = SET;
	a->at = w.now;
	a->set = *m;
	memcpy(a->key, m->key, WG_KEY_LEN);
	return a->seq = ++w.seq;
}

static uint32_t
on_del(void *arg, const uint8_t key[WG_KEY_LEN])
{
	struct asked *a = &w.asked[w.nasked++];

	(void)arg;
	a->what = DEL;
	memcpy(a->key, key, WG_KEY_LEN);
	return a->seq = ++w.seq;
}

static uint32_t
on_stats(void *arg)
{
	(void)arg;
	w.stats++;
	return w.stats_seq = ++w.seq;
}

void
on_trigger(void *arg, const struct ipaddr *overlay)
{
	(void)arg;
	w.triggers++;
	w.triggered = *overlay;
}

static uint32_t
on_random(void *arg)
{
	(void)arg;
	return 512;
}

static bool
on_reaches(void *arg, const struct ipaddr *ip)
{
	(void)arg;
	return ip->len == 4 || !w.v4alone;
}

int64_t
on_wall(void *arg)
{
	(void)arg;
	return WALL * US_PER_S + w.now;
}

static void
on_addr(void *arg, const char *name, const struct ipaddr *addr,
    enum peers_addr what)
{
	(void)arg;
	(void)name;
	w.addr = *addr;
	w.addr_is = what;
}

static void
on_punch(void *arg, const struct ipport *to)
{
	(void)arg;
	(void)to;
}

static void
on_send(void *arg, const struct ipport *to, const uint8_t *b, size_t len)
{
	(void)arg;
	(void)to;
	(void)b;
	(void)len;
}

static void
on_member(void *arg, const struct member *m)
{
	(void)arg;
	(void)m;
}

static void
on_lost(void *arg, const struct member *m, bool first)
{
	(void)first;
	w.losses++;
	on_member(arg, m);
}

void
on_announce(void *arg, struct member *m)
{
	(void)arg;
	(void)m;
	w.announced++;
}

static bool
on_would_stray(void *arg, const struct ipaddr *ip)
{
	(void)arg;
	(void)ip;
	return false;
}

const struct peers_ops ops = {.set = on_set,
    .would_stray = on_would_stray,
    .del = on_del,
    .stats = on_stats,
    .trigger = on_trigger,
    .punch = on_punch,
    .send = on_send,
    .roamed = on_member,
    .lost = on_lost,
    .announce = on_announce,
    .random = on_random,
    .reaches = on_reaches,
    .wall = on_wall,
    .addr = on_addr};

static void
on_line(enum log_level level, const char *tag, const char *line)
{
	(void)level;
	(void)tag;
	(void)line;
	w.lines++;
}

int
setup(void **state)
{
	(void)state;
	memset(&w, 0, sizeof(w));
	log_init(LOG_D_SINK, LOG_L_WARN, "test", -1);
	log_sink(on_line);
	w.cfg.ops = &ops;
	ipnet_parse("10.0.0.0/8", &w.cfg.overlay);
	ipaddr_parse("10.0.0.1", &w.cfg.self_addr);
	memset(w.cfg.self_key, 0x80, WG_KEY_LEN);
	w.cfg.wgport = 51820;
	w.cfg.writes_hosts = true;
	w.cfg.self_name = "me.example.org";
	w.cfg.hosts_domains = "lan";
	w.cfg.hold_down = 600 * US_PER_S;
	w.peers = peers_new(&w.cfg);
	return w.peers == NULL;
}

int
teardown(void **state)
{
	(void)state;
	peers_free(w.peers);
	return 0;
}

struct outer outer;

int
setup_behind_nat(void **state)
{
	int r = setup(state);

	peers_free(w.peers);
	outer = (struct outer){{{4, {198, 51, 100, 1}}, 40001}, WALL};
	w.cfg.behind_nat = w.cfg.tunnel_only = true;
	w.peers = peers_new(&w.cfg);
	return r || w.peers == NULL;
}

bool
is_passive(const struct asked *a)
{
	return a->set.flags & POLICY_PEER_PASSIVE;
}

bool
is_reset(const struct asked *a)
{
	return memcmp(a->set.oldkey, a->set.key, WG_KEY_LEN) == 0;
}

uint8_t *
addr(struct member *m)
{
	return m->at.ip.b;
}

void
announce_bytes(struct member *m, const void *meta, size_t len)
{
	memcpy(m->name + m->namelen + 1, meta, len);
	m->metalen = (uint16_t)len;
}

void
announce(struct member *m, const struct meta *meta)
{
	uint8_t b[META_MAX];
	ssize_t len = meta_encode(meta, b, META_MAX);

	assert_true(len > 0);
	announce_bytes(m, b, (size_t)len);
}

struct member *
member(const char *name, uint8_t k, bool ours)
{
	struct member *m = calloc(1, sizeof(*m) + 256 + META_MAX);
	struct meta meta = {0};

	assert_non_null(m);
	m->name = strcpy((char *)(m + 1), name);
	m->namelen = (uint8_t)strlen(name);
	m->at = (struct ipport){{4, {192, 0, 2, k}}, 7946};
	m->answered = true;
	m->has_ext = ours;
	overlay_addr(&w.cfg.overlay, name, strlen(name), 0, &meta.overlay);
	memset(meta.pubkey, k, WG_KEY_LEN);
	meta.has_pubkey = true;
	meta.has_ext = ours;
	announce(m, &meta);
	return m;
}

void
decode(const struct member *m, struct meta *meta)
{
	assert_int_equal(meta_decode(member_meta(m), m->metalen, meta), 0);
}

void
update(struct member *m, enum peers_news news)
{
	peers_update(w.peers, w.now, m, news);
}

void
answer_one(int error)
{
	struct asked *a = &w.asked[w.answered++];
	struct policy_result r = {.h.seq = a->seq, .error = error};

	r.request = a->what == SET ? POLICY_PEER_SET : POLICY_PEER_DEL;
	memcpy(r.key, a->key, WG_KEY_LEN);
	peers_result(w.peers, w.now, &r);
}

void
answer(int error)
{
	while (w.answered < w.nasked)
		answer_one(error);
}

enum peer_why
why(const struct member *m)
{
	struct peer_view v;

	peers_view(w.peers, m, &v);
	return v.why;
}

void
stat_of(const struct member *m, int64_t handshake, uint64_t rx)
{
	struct policy_stat s = {.h.seq = w.stats_seq,
	    .handshake = handshake,
	    .rx = rx,
	    .flags = POLICY_STAT_LAST};
	struct meta meta;

	decode(m, &meta);
	policy_ep_to(&s.endpoint, &w.seen);
	memcpy(s.key, meta.pubkey, WG_KEY_LEN);
	peers_stat(w.peers, w.now, &s);
}

void
run_for(int64_t us, const struct member *m, int64_t handshake, uint64_t rx)
{
	int64_t end = w.now + us, d;
	unsigned seen = w.stats, bound = 0;

	while ((d = peers_deadline(w.peers)) <= end && bound++ < 10000) {
		if (d > w.now)
			w.now = d;
		peers_tick(w.peers, w.now);
		if (w.stats != seen) {
			seen = w.stats;
			stat_of(m, handshake, rx);
		}
		answer(0);
	}
	assert_true(bound < 10000);
	w.now = end;
}

bool
is_zero(const uint8_t key[WG_KEY_LEN])
{
	static const uint8_t zero[WG_KEY_LEN];

	return memcmp(key, zero, WG_KEY_LEN) == 0;
}

void
bury(struct member *m)
{
	m->state = MEMBER_DEAD;
	update(m, PEERS_GOSSIP);
	peers_tick(w.peers, w.now);
	stat_of(m, 0, 0);
	w.now += US_PER_S / 2;
	peers_tick(w.peers, w.now);
}

void
drop(struct member *m)
{
	if (m->udata != NULL)
		peers_forget(w.peers, w.now, m, false);
	free(m);
}
