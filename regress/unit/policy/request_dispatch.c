/*
 * wesher-policy's end of the boundary, against a hostile sender and a kernel of
 * arrays: every message in every state and size, every reserved byte, the
 * changes to the kernel, and its repair. Time is a number.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <unistd.h>

#include <sodium.h>

#include <poll.h>

#include "regress/unit/rig/fake_kernel.h"

#include "common/log.h"
#include "common/sys/sys.h"
#include "common/values/values.h"
#include "wesher/policy/policy.h"

static struct root_conf pol;
static struct wgkey wgkey;
static struct policyd *p;
static int peer_end; /* the child's end of the boundary */

static struct ipaddr
ip(const char *s)
{
	struct ipaddr a;

	assert_int_equal(ipaddr_parse(s, &a), 0);
	return a;
}

/* A valid public key for each number. */
static const uint8_t *
key(unsigned n)
{
	static uint8_t keys[8][WG_KEY_LEN];
	static unsigned at;
	uint8_t seed[WG_KEY_LEN] = {0x77, (uint8_t)n, (uint8_t)(n >> 8), 1};
	uint8_t *k = keys[at++ % 8];

	crypto_scalarmult_base(k, seed);
	return k;
}

static int
setup(void **state)
{
	int sv[2];

	(void)state;
	memset(&fk, 0, sizeof(fk));
	p = calloc(1, sizeof(*p));
	pol = (struct root_conf){.wireguard_port = 51820, .mtu = 1420};
	strcpy(pol.interface, "wgtest");
	assert_int_equal(ipnet_parse("10.0.0.0/8", &pol.overlay), 0);
	wgkey.port = 0;
	(void)fk_load_key(0x40, wgkey.pub);
	assert_int_equal(seqpacket_pair(sv), 0);
	peer_end = sv[1];
	p->boundary = sv[0];
	p->env.pol = &pol;
	p->env.now = 1000000;
	p->env.wall = 1700000000;
	p->heard_at = p->sent = p->env.now;
	p->wgkey = &wgkey;
	p->log_limit = (struct bucket){.rate = 1, .burst = 100};
	p->changes = (struct bucket){.rate = 1000, .burst = MAX_PEERS};
	p->vacants = p->changes;
	memcpy(p->env.pubkey, wgkey.pub, WG_KEY_LEN);
	strcpy(p->name, "me");
	return 0;
}

static int
teardown(void **state)
{
	(void)state;
	tables_clear(&p->env);
	close(p->boundary);
	close(peer_end);
	free(p);
	return 0;
}

/* Make the interface and bring the child to this state. */
static void
begin(enum policy_state st)
{
	const char *why;
	bool created;

	assert_int_equal(setup_link(&pol, &wgkey, &p->env.ifindex, &created,
			     &why),
	    0);
	assert_int_equal(repair_adopt(p), 0);
	if (st == PS_UP) {
		overlay_addr(&pol.overlay, "me", 2, 0, &p->env.self);
		fk.addr = p->env.self;
	}
	p->net.wgport = wgkey.port;
	p->state = st;
}

/* Handle one message and send the collected changes to the kernel. */
static int
say(const void *m, size_t len)
{
	union policy_msg u;
	int rv;

	memset(&u, 0, sizeof(u));
	memcpy(&u, m, len < sizeof(u) ? len : sizeof(u));
	rv = dispatch_one(p, &u, len);
	apply_flush(p);
	return rv;
}

/* The next queued record, which must have this type, or NULL. */
static const union policy_msg *
next(unsigned type)
{
	static union policy_msg m;

	if (p->nout == 0)
		return NULL;
	m = p->out[p->outhead];
	p->outhead = (p->outhead + 1) % OUTQ_MAX;
	p->nout--;
	assert_int_equal(m.h.type, type);
	return &m;
}

static struct policy_peer_set
peer(const char *name, unsigned k, const char *ep)
{
	struct policy_peer_set s = {.h = {.type = POLICY_PEER_SET, .seq = k},
	    .namelen = (uint8_t)strlen(name),
	    .flags = POLICY_PEER_HOSTS};
	struct ipport e = {.ip = ip(ep), .port = 51820};

	memcpy(s.name, name, s.namelen);
	memcpy(s.key, key(k), WG_KEY_LEN);
	policy_ep_to(&s.endpoint, &e);
	return s;
}

/* Set a peer. Returns the error in its RESULT. */
static int
set(const struct policy_peer_set *s)
{
	const union policy_msg *r;

	assert_int_equal(say(s, sizeof(*s)), 0);
	r = next(POLICY_RESULT);
	assert_non_null(r);
	assert_int_equal(r->result.h.seq, s->h.seq);
	assert_int_equal(r->result.request, POLICY_PEER_SET);
	assert_memory_equal(r->result.key, s->key, WG_KEY_LEN);
	assert_int_equal(p->nout, 0);
	return r->result.error;
}

static int
del(unsigned k)
{
	struct policy_peer_del d = {.h = {.type = POLICY_PEER_DEL, .seq = 9}};
	const union policy_msg *r;

	memcpy(d.key, key(k), WG_KEY_LEN);
	assert_int_equal(say(&d, sizeof(d)), 0);
	r = next(POLICY_RESULT);
	assert_non_null(r);
	return r->result.error;
}

static struct ipaddr
addr_of(const char *name)
{
	struct ipaddr a;

	overlay_addr(&pol.overlay, name, strlen(name), 0, &a);
	return a;
}

static void
later(int64_t ms)
{
	p->env.now += ms;
	p->env.wall += ms / 1000;
}

static const unsigned types[] = {POLICY_READY, POLICY_SELF, POLICY_PEER_SET,
    POLICY_PEER_DEL, POLICY_SYNC, POLICY_ALIVE, POLICY_STATS, POLICY_VACANT,
    POLICY_REKEY, POLICY_PUNCH};

/* A harmless message of each type. */
static size_t
sample(unsigned type, union policy_msg *m)
{
	memset(m, 0, sizeof(*m));
	if (type == POLICY_PEER_SET)
		m->peer_set = peer("other", 1, "192.0.2.1");
	if (type == POLICY_PEER_DEL)
		memcpy(m->peer_del.key, key(1), WG_KEY_LEN);
	if (type == POLICY_VACANT) {
		struct ipaddr a = ip("10.1.2.3");

		policy_ip_to(&m->vacant.addr, &a);
	}
	if (type == POLICY_PUNCH)
		m->punch.endpoint = peer("other", 1, "192.0.2.1").endpoint;
	m->h.type = (uint16_t)type;
	return policy_type_size(type);
}

static void
test_states(void **state)
{
	/* Columns: START, READY, UP, SYNCED, LEAVING. Rows: as in types[]. */
	static const bool allowed[][5] = {
	    {true, false, false, false, true},
	    {false, true, true, true, true},
	    {false, false, true, true, true},
	    {false, false, true, true, true},
	    {false, false, true, false, true},
	    {true, true, true, true, true},
	    {false, false, true, true, true},
	    {true, true, true, true, true},
	    {false, false, true, true, true},
	    {false, false, true, true, true},
	};
	union policy_msg m;
	size_t i, st, len;

	for (i = 0; i < sizeof(types) / sizeof(types[0]); i++)
		for (st = 0; st < 5; st++) {
			begin((enum policy_state)st);
			len = sample(types[i], &m);
			assert_int_equal(say(&m, len), allowed[i][st] ? 0 : -1);
			if (st == PS_LEAVING) {
				assert_int_equal(p->nout, 0);
				assert_int_equal(fk.npeers, 0);
				assert_int_equal(p->state, PS_LEAVING);
			}
			teardown(state);
			setup(state);
		}
}

static void
test_sizes(void **state)
{
	uint8_t buf[2 * sizeof(union policy_msg)];
	union policy_msg m;
	size_t i, n, len;

	(void)state;
	for (i = 0; i < sizeof(types) / sizeof(types[0]); i++) {
		len = sample(types[i], &m);
		begin(types[i] == POLICY_READY ? PS_START : PS_UP);
		memset(buf, 0, sizeof(buf));
		memcpy(buf, &m, sizeof(m));
		for (n = 0; n <= 2 * len; n++)
			if (n != len)
				assert_int_equal(say(buf, n), -1);
		assert_int_equal(p->nout, 0);
	}
}

static void
test_unknown_types(void **state)
{
	struct policy_bare b = {.h = {0}};
	unsigned t;

	(void)state;
	begin(PS_UP);
	for (t = 0; t < 0x10000; t += t < 80 ? 1 : 997) {
		b.h.type = (uint16_t)t;
		if (policy_type_size(t) == 0 || t > POLICY_REQUEST_MAX)
			assert_int_equal(say(&b, sizeof(b)), -1);
	}
}

/* Every byte that must be zero, for each type. */
static void
test_reserved(void **state)
{
	union policy_msg m;
	size_t i, j, len;

	for (i = 0; i < sizeof(types) / sizeof(types[0]); i++) {
		len = sample(types[i], &m);
		begin(types[i] == POLICY_READY ? PS_START : PS_UP);
		m.h.pad = 1;
		assert_int_equal(say(&m, len), -1);
		m.h.pad = 0x100;
		assert_int_equal(say(&m, len), -1);
	}
	sample(POLICY_SELF, &m);
	m.self.own_port = 2;
	assert_int_equal(say(&m, sizeof(m.self)), -1);
	m.self.own_port = 0;
	for (j = 0; j < sizeof(m.self.pad); j++) {
		m.self.pad[j] = 1;
		assert_int_equal(say(&m, sizeof(m.self)), -1);
		m.self.pad[j] = 0;
	}
#define BAD(field, bad)                                            \
	do {                                                       \
		sample(POLICY_PEER_SET, &m);                       \
		m.peer_set.field = (bad);                          \
		assert_int_equal(say(&m, sizeof(m.peer_set)), -1); \
	} while (0)
	BAD(pad, 1);
	for (j = 6; j < 8; j++)
		BAD(flags, (uint8_t)(1 << j));
	for (j = strlen("other"); j < sizeof(m.peer_set.name); j++)
		BAD(name[j], 'x');
	for (j = 1; j < 256; j++)
		if (j != 4 && j != 16)
			BAD(endpoint.ip.len, (uint8_t)j);
	for (j = 1; j < 256; j++)
		if (j != 4 && j != 16)
			BAD(addr.len, (uint8_t)j);
	for (j = 0; j < 3; j++) {
		BAD(addr.pad[j], 1);
		BAD(endpoint.ip.pad[j], 1);
	}
	for (j = 0; j < 16; j++)
		BAD(addr.b[j], 1);
	for (j = 4; j < 16; j++)
		BAD(endpoint.ip.b[j], 1);
	BAD(endpoint.pad, 1);
	for (j = 0; j < 4; j++) {
		struct policy_ep *e = &m.punch.endpoint;
		uint8_t *const bad[] = {
		    (uint8_t *)&e->pad, e->ip.pad, &e->ip.b[4], &e->ip.len};

		len = sample(POLICY_PUNCH, &m);
		*bad[j] = 1;
		assert_int_equal(say(&m, len), -1);
	}
	assert_int_equal(fk.npeers, 0);
	(void)state;
}

static void
test_over_the_socket(void **state)
{
	union policy_msg m;
	char big[4096] = {0};
	size_t len;

	begin(PS_START);
	len = sample(POLICY_READY, &m);
	assert_int_equal(seqpacket_send(peer_end, &m, len), 0);
	len = sample(POLICY_ALIVE, &m);
	assert_int_equal(seqpacket_send(peer_end, &m, len), 0);
	assert_int_equal(dispatch_read(p), 0);
	assert_int_equal(p->state, PS_READY);
	assert_int_equal(recv(p->boundary, big, 1, MSG_DONTWAIT), -1);
	/* A record that is longer than any message. */
	memcpy(big, &m, len);
	assert_int_equal(seqpacket_send(peer_end, big, sizeof(big)), 0);
	assert_int_equal(dispatch_read(p), -1);
	teardown(state);
	setup(state);
	/* An empty record. */
	assert_int_equal(seqpacket_send(peer_end, big, 0), 0);
	assert_int_equal(dispatch_read(p), -1);
	teardown(state);
	setup(state);
	/* A descriptor. */
	{
		char ctl[CMSG_SPACE(sizeof(int))] = {0};
		struct iovec iov = {.iov_base = &m, .iov_len = len};
		struct msghdr mh = {.msg_iov = &iov,
		    .msg_iovlen = 1,
		    .msg_control = ctl,
		    .msg_controllen = sizeof(ctl)};
		struct cmsghdr *c = CMSG_FIRSTHDR(&mh);

		c->cmsg_level = SOL_SOCKET;
		c->cmsg_type = SCM_RIGHTS;
		c->cmsg_len = CMSG_LEN(sizeof(int));
		memcpy(CMSG_DATA(c), &peer_end, sizeof(int));
		assert_true(sendmsg(peer_end, &mh, 0) > 0);
		assert_int_equal(dispatch_read(p), -1);
	}
}

static void
test_self(void **state)
{
	struct policy_self s = {.h = {.type = POLICY_SELF, .seq = 4}};
	const union policy_msg *r;
	struct ipaddr a, want;

	(void)state;
	begin(PS_READY);
	assert_int_equal(say(&s, sizeof(s)), 0);
	r = next(POLICY_RESULT);
	assert_int_equal(r->result.error, 0);
	assert_int_equal(r->result.request, POLICY_SELF);
	assert_true(policy_ip_from(&a, &r->result.addr));
	want = addr_of("me");
	assert_true(ipaddr_eq(&a, &want));
	assert_true(ipaddr_eq(&fk.addr, &want));
	assert_int_equal(p->state, PS_UP);
	/* Another attempt changes this host's address. */
	s.attempt = 1;
	assert_int_equal(say(&s, sizeof(s)), 0);
	r = next(POLICY_RESULT);
	assert_int_equal(r->result.error, 0);
	assert_false(ipaddr_eq(&fk.addr, &want));
	/* An address that the host uses itself is refused. */
	fk.host.own[0].net.ip = want;
	fk.host.nown = 1;
	p->env.host = fk.host;
	s.attempt = 0;
	assert_int_equal(say(&s, sizeof(s)), 0);
	assert_int_equal(next(POLICY_RESULT)->result.error, ENOTUNIQ);
	assert_false(ipaddr_eq(&fk.addr, &want));
}

/* Ask for a port, and let the repair set it. */
static uint16_t
port_after(bool own)
{
	struct policy_self s = {.h = {.type = POLICY_SELF}, .own_port = own};

	assert_int_equal(say(&s, sizeof(s)), 0);
	assert_int_equal(next(POLICY_RESULT)->result.error, 0);
	if (p->repair_at <= p->env.now)
		repair(p);
	return fk.port;
}

static void
test_own_port(void **state)
{
	uint16_t own = priv_nat_port(wgkey.pub);
	const char *why;
	bool created;

	(void)state;
	begin(PS_UP);
	assert_int_equal(fk.port, 51820);
	assert_int_equal(port_after(false), 51820);
	assert_int_equal(port_after(true), own);
	assert_in_range(own, 61000, 65535);
	/* The next run keeps it, and tells it to the gossip process. */
	wgkey.port = 0;
	assert_int_equal(setup_link(&pol, &wgkey, &p->env.ifindex, &created,
			     &why),
	    0);
	assert_int_equal(fk.port, own);
	dispatch_hello(p);
	assert_int_equal(next(POLICY_HELLO)->hello.wgport, own);
	p->nout = 0;
	assert_int_equal(port_after(false), 51820);
	/* The same again is no work. */
	p->repair_at = INT64_MAX;
	assert_int_equal(port_after(false), 51820);
	assert_true(p->repair_at == INT64_MAX);
}

/* The port that the next NET tells. */
static uint16_t
port_told(void)
{
	assert_int_equal(timers_run(p), 0);
	return next(POLICY_NET)->net.wgport;
}

/* A different program has the port. */
static void
test_own_port_in_use(void **state)
{
	uint16_t own = priv_nat_port(wgkey.pub), second, third;
	const char *why;
	bool created;

	(void)state;
	begin(PS_UP);
	fk.busy[0] = own;
	second = port_after(true);
	assert_in_range(second, 61000, 65499);
	assert_int_not_equal(second, own);
	assert_int_equal(port_told(), second);
	/* The same request again, and the next run, keep that port. */
	fk.busy[0] = 0;
	assert_int_equal(port_after(true), second);
	wgkey.port = 0;
	assert_int_equal(setup_link(&pol, &wgkey, &p->env.ifindex, &created,
			     &why),
	    0);
	assert_int_equal(port_after(true), second);
	/* The host becomes reachable, but the usual port is not free. */
	fk.busy[0] = 51820;
	fk.busy[1] = own;
	fk.busy[2] = second;
	third = port_after(false);
	assert_in_range(third, 61000, 65499);
	assert_true(third != own && third != second);
	assert_int_equal(port_told(), third);
}

static void
test_self_unusable(void **state)
{
	struct policy_self s = {.h = {.type = POLICY_SELF}};
	struct ipaddr a;
	unsigned i;

	(void)state;
	/* In a /30 two of four addresses are the network's and the broadcast
	 * address. */
	assert_int_equal(ipnet_parse("10.9.8.0/30", &pol.overlay), 0);
	begin(PS_READY);
	for (i = 1; i < 256; i++) {
		overlay_addr(&pol.overlay, "me", 2, i, &a);
		if (!check_overlay_host(&pol.overlay, &a))
			break;
	}
	assert_true(i < 256);
	s.attempt = (uint8_t)i;
	assert_int_equal(say(&s, sizeof(s)), 0);
	assert_int_equal(next(POLICY_RESULT)->result.error, EADDRNOTAVAIL);
	assert_int_equal(p->state, PS_READY);
}

static void
test_set_and_del(void **state)
{
	struct policy_peer_set s = peer("test1", 1, "192.0.2.1");
	struct ipaddr a = addr_of("test1");
	const struct wg_peer *q;

	(void)state;
	pol.keepalive = 25;
	begin(PS_UP);
	memset(fk.log, 0, sizeof(fk.log));
	assert_int_equal(set(&s), 0);
	q = fk_peer(key(1));
	assert_non_null(q);
	assert_true(ipaddr_eq(&q->addr, &a));
	assert_int_equal(q->keepalive, 25);
	assert_int_equal(q->endpoint.port, 51820);
	assert_true(fk_route(&a));
	/* the peer is set before its route */
	assert_string_equal(fk.log, "wa");
	memset(fk.log, 0, sizeof(fk.log));
	assert_int_equal(del(1), 0);
	/* the route is deleted before its peer */
	assert_string_equal(fk.log, "dw");
	assert_int_equal(fk.npeers, 0);
	assert_int_equal(fk.nroutes, 0);
	assert_int_equal(del(1), ENOENT);
}

static void
test_endpoint_only_when_changed(void **state)
{
	struct policy_peer_set s = peer("a", 1, "192.0.2.1");
	unsigned was;

	(void)state;
	begin(PS_UP);
	assert_int_equal(set(&s), 0);
	fk_peer(key(1))->endpoint.port = 7; /* the peer has roamed */
	was = fk.applies;
	assert_int_equal(set(&s), 0);
	assert_int_equal(fk.applies, was);
	assert_int_equal(fk_peer(key(1))->endpoint.port, 7);
	s.endpoint.port = 8;
	assert_int_equal(set(&s), 0);
	assert_int_equal(fk.nlast, 1);
	assert_int_equal(fk.last[0].op, WG_ENDPOINT);
	assert_int_equal(fk_peer(key(1))->endpoint.port, 8);
}

/* The session stays, and the next counters show the endpoint that was set. */
static void
test_renew_undoes_roaming(void **state)
{
	struct policy_peer_set s = peer("a", 1, "192.0.2.1");
	struct policy_bare ask = {.h = {.type = POLICY_STATS}};
	union policy_msg got;

	(void)state;
	begin(PS_UP);
	assert_int_equal(set(&s), 0);
	fk_peer(key(1))->endpoint.port = 7;
	later(STATS_INTERVAL);
	device_refresh(p);
	s.flags |= POLICY_PEER_RENEW;
	assert_int_equal(set(&s), 0);
	assert_int_equal(fk.nlast, 1);
	assert_int_equal(fk.last[0].op, WG_ENDPOINT);
	assert_int_equal(say(&ask, sizeof(ask)), 0);
	assert_int_equal(dispatch_write(p), 0);
	assert_true(seqpacket_recv(peer_end, &got, sizeof(got)) > 0);
	assert_int_equal(got.stat.endpoint.port, 51820);

	s.endpoint = peer("a", 1, "127.0.0.1").endpoint;
	assert_int_equal(set(&s), EDESTADDRREQ);
}

/* Returns the error of the refusal, or 0 if there is no answer. */
static int
punch(struct ipaddr to, uint16_t port)
{
	struct policy_punch m = {.h = {.type = POLICY_PUNCH}};
	const union policy_msg *r;

	policy_ep_to(&m.endpoint, &(struct ipport){to, port});
	assert_int_equal(say(&m, sizeof(m)), 0);
	if ((r = next(POLICY_RESULT)) == NULL)
		return 0;
	assert_int_not_equal(r->result.error, 0);
	return r->result.error;
}

static void
test_punch_leaves_no_peer(void **state)
{
	struct policy_peer_set s = peer("a", 1, "192.0.2.1");
	struct wg_peer first;

	(void)state;
	begin(PS_UP);
	assert_int_equal(set(&s), 0);
	fk.greetings = 0;
	assert_int_equal(punch(ip("198.51.100.7"), 5000), 0);
	assert_int_equal(fk.greetings, 1);
	first = fk.last[0].peer;
	assert_int_equal(first.addr.len, 0);
	assert_int_equal(first.endpoint.port, 5000);
	assert_memory_equal(first.endpoint.ip.b, ip("198.51.100.7").b, 4);

	assert_int_equal(punch(ip("2001:db8::7"), 5000), 0);
	assert_memory_not_equal(fk.last[0].peer.key, first.key, WG_KEY_LEN);
	assert_int_equal(fk.npeers, 1);
	assert_int_equal(fk.nroutes, 1);
	assert_int_equal(p->env.peers.n, 1);
	assert_int_equal(fk_peer(key(1))->endpoint.port, 51820);
}

static void
test_punch_refused(void **state)
{
	static const char *const unusable[] = {"127.0.0.1", "::1", "0.0.0.0",
	    "224.0.0.1", "255.255.255.255", "169.254.0.1", "fe80::1"};
	struct policy_peer_set s = peer("a", 1, "192.0.2.1");
	unsigned i, applies;

	(void)state;
	begin(PS_UP);
	assert_int_equal(set(&s), 0);
	applies = fk.applies;
	for (i = 0; i < sizeof(unusable) / sizeof(unusable[0]); i++)
		assert_int_equal(punch(ip(unusable[i]), 53), EDESTADDRREQ);
	assert_int_equal(punch(ip("192.0.2.1"), 0), EDESTADDRREQ);
	assert_int_equal(punch((struct ipaddr){.len = 0}, 0), EDESTADDRREQ);
	assert_int_equal(punch(addr_of("a"), 51820), ELOOP);
	assert_int_equal(punch(p->env.self, 51820), ELOOP);
	assert_int_equal(fk.applies, applies);
}

/* Punches and changes of peers share one limit. */
static void
test_punch_rate_limit(void **state)
{
	struct policy_peer_set s = peer("a", 1, "192.0.2.1");
	unsigned i;

	(void)state;
	begin(PS_UP);
	for (i = 0; i < MAX_PEERS; i++)
		assert_int_equal(punch(ip("192.0.2.1"), 5000), 0);
	assert_int_equal(punch(ip("192.0.2.1"), 5000), EBUSY);
	assert_int_equal(set(&s), EBUSY);
	later(1);
	assert_int_equal(punch(ip("192.0.2.1"), 5000), 0);
	assert_int_equal(fk.greetings, MAX_PEERS + 1);
	assert_int_equal(fk.npeers, 0);
}

/* A full batch must not come between adding the peer and removing it. */
static void
test_punches_in_one_round(void **state)
{
	union policy_msg m;
	size_t len = sample(POLICY_PUNCH, &m);
	unsigned i;

	(void)state;
	begin(PS_UP);
	for (i = 0; i < 2 * BATCH; i++) {
		assert_int_equal(dispatch_one(p, &m, len), 0);
		assert_int_equal(fk.npeers, 0);
	}
	apply_flush(p);
	assert_int_equal(fk.greetings, 2 * BATCH);
	assert_int_equal(fk.npeers, 0);
}

static void
test_replace_key_is_one_batch(void **state)
{
	struct policy_peer_set s = peer("a", 1, "192.0.2.1");
	struct ipaddr a = addr_of("a");
	unsigned was, routes;

	(void)state;
	begin(PS_UP);
	assert_int_equal(set(&s), 0);
	fk_peer(key(1))->handshake = p->env.wall - 5;
	/* A request that does not name the old key is refused. */
	memcpy(s.key, key(2), WG_KEY_LEN);
	assert_int_equal(set(&s), EADDRINUSE);
	memcpy(s.oldkey, key(1), WG_KEY_LEN);
	was = fk.applies;
	routes = fk.route_calls;
	memset(fk.log, 0, sizeof(fk.log));
	assert_int_equal(set(&s), 0);
	assert_int_equal(fk.applies, was + 1);
	assert_int_equal(fk.nlast, 2);
	assert_int_equal(fk.last[0].op, WG_DEL);
	assert_memory_equal(fk.last[0].peer.key, key(1), WG_KEY_LEN);
	assert_int_equal(fk.last[1].op, WG_ADD);
	assert_int_equal(fk.npeers, 1);
	/* The route stayed all the time. */
	assert_true(fk.route_calls - routes <= 1);
	assert_null(strchr(fk.log, 'd'));
	assert_true(fk_route(&a));
}

/* The old key equals the new one: end the session with one message. */
static void
test_reset_of_a_session(void **state)
{
	struct policy_peer_set s = peer("a", 1, "192.0.2.1");
	struct ipaddr a = addr_of("a");

	(void)state;
	begin(PS_UP);
	assert_int_equal(set(&s), 0);
	memcpy(s.oldkey, key(1), WG_KEY_LEN);
	memset(fk.log, 0, sizeof(fk.log));
	assert_int_equal(set(&s), 0);
	assert_int_equal(fk.nlast, 2);
	assert_int_equal(fk.last[0].op, WG_DEL);
	assert_int_equal(fk.last[1].op, WG_ADD);
	assert_int_equal(fk.last[1].peer.endpoint.ip.len, 4);
	assert_int_equal(fk.npeers, 1);
	assert_null(strchr(fk.log, 'd'));
	assert_true(fk_route(&a));
}

static void
test_replace_under_another_name(void **state)
{
	struct policy_peer_set s = peer("a", 1, "192.0.2.1");
	struct policy_peer_set t = peer("b", 2, "192.0.2.2");

	(void)state;
	begin(PS_UP);
	assert_int_equal(set(&s), 0);
	memcpy(t.oldkey, key(1), WG_KEY_LEN);
	assert_int_equal(set(&t), ESTALE);
	assert_non_null(fk_peer(key(1)));
}

static void
test_handover_waits(void **state)
{
	struct policy_peer_set s = peer("a", 1, "192.0.2.1");

	(void)state;
	begin(PS_UP);
	assert_int_equal(set(&s), 0);
	fk_peer(key(1))->handshake = p->env.wall - 100;
	later(2000);
	assert_int_equal(del(1), 0);
	memcpy(s.key, key(2), WG_KEY_LEN);
	assert_int_equal(set(&s), EAGAIN);
	later(77000); /* the handshake is 179 s old */
	assert_int_equal(set(&s), EAGAIN);
	/* The old key itself may return, and be removed. */
	memcpy(s.key, key(1), WG_KEY_LEN);
	assert_int_equal(set(&s), 0);
	assert_int_equal(del(1), 0);
	memcpy(s.key, key(2), WG_KEY_LEN);
	assert_int_equal(set(&s), EAGAIN);
	later(1000);
	assert_int_equal(set(&s), 0);
}

/* With thousands of peers wesher-policy does not read the handshakes when it
 * removes one. The session may be young. */
static void
test_handover_in_a_large_mesh(void **state)
{
	struct policy_peer_set s = peer("a", 1, "192.0.2.1");
	struct policy_peer_set t;
	char name[8];
	unsigned i, dumps;

	(void)state;
	begin(PS_UP);
	assert_int_equal(set(&s), 0);
	for (i = 2; i < 2 + DUMP_SMALL_PEERS; i++) {
		snprintf(name, sizeof(name), "n%u", i);
		t = peer(name, (uint8_t)i, "192.0.2.2");
		assert_int_equal(set(&t), 0);
	}
	later(2000);
	dumps = fk.dumps;
	assert_int_equal(del(1), 0);
	assert_int_equal(fk.dumps, dumps);
	memcpy(s.key, key(200), WG_KEY_LEN);
	assert_int_equal(set(&s), EAGAIN);
	later((SESSION_LIFETIME - 1) * 1000);
	assert_int_equal(set(&s), EAGAIN);
	later(1000);
	assert_int_equal(set(&s), 0);
}

static void
test_handover_by_name(void **state)
{
	struct policy_peer_set s = peer("a", 1, "192.0.2.1");

	(void)state;
	begin(PS_UP);
	assert_int_equal(set(&s), 0);
	fk_peer(key(1))->handshake = p->env.wall;
	assert_int_equal(del(1), 0);
	memcpy(s.key, key(2), WG_KEY_LEN);
	memcpy(s.oldkey, key(3), WG_KEY_LEN); /* the wrong old key */
	assert_int_equal(set(&s), EAGAIN);
	memcpy(s.oldkey, key(1), WG_KEY_LEN);
	assert_int_equal(set(&s), 0);
}

/* Another name won the address (wesher/gossip/peers/addr_owner.c). The holder is
 * removed, the winner waits for the end of its session, and a third member gets
 * neither. */
static void
test_handover_to_another_name(void **state)
{
	struct policy_peer_set s = peer("a", 1, "192.0.2.1");
	struct policy_peer_set t = peer("winner", 2, "192.0.2.2");
	struct policy_peer_set third = peer("c", 3, "192.0.2.3");
	struct ipaddr a = addr_of("a");
	unsigned applies;

	(void)state;
	pol.allow_static = true;
	begin(PS_UP);
	policy_ip_to(&t.addr, &a);
	assert_int_equal(set(&s), 0);
	assert_int_equal(set(&third), 0);
	fk_peer(key(1))->handshake = p->env.wall;
	fk_peer(key(3))->handshake = p->env.wall;
	assert_int_equal(set(&t), EADDRINUSE);
	later(2000);
	assert_int_equal(del(1), 0);
	applies = fk.applies;
	assert_int_equal(set(&t), EAGAIN);
	later(170000);
	assert_int_equal(set(&t), EAGAIN);
	assert_int_equal(fk.applies, applies);
	assert_null(fk_peer(key(2)));
	later(8000);
	assert_int_equal(set(&t), 0);
	assert_int_equal(fk.applies, applies + 1);
	assert_non_null(fk_peer(key(2)));
	assert_int_equal(fk_peer(key(3))->handshake, p->env.wall - 180);
}

/* Two changes of one peer in one round of reading stay in order. */
static void
test_same_peer_twice_in_a_round(void **state)
{
	struct policy_peer_set s = peer("a", 1, "192.0.2.1");
	struct policy_peer_del d = {.h = {.type = POLICY_PEER_DEL}};
	int i;

	(void)state;
	begin(PS_UP);
	memcpy(d.key, key(1), WG_KEY_LEN);
	for (i = 0; i < 3; i++) {
		seqpacket_send(peer_end, &s, sizeof(s));
		seqpacket_send(peer_end, &d, sizeof(d));
	}
	seqpacket_send(peer_end, &s, sizeof(s));
	assert_int_equal(dispatch_read(p), 0);
	for (i = 0; i < 7; i++)
		assert_int_equal(next(POLICY_RESULT)->result.error, 0);
	assert_int_equal(fk.npeers, 1);
	assert_int_equal(fk.nroutes, 1);
}

/* A former process left an interface with key, port and two peers. */
static void
leftover(void)
{
	struct wg_change c = {.op = WG_ADD};
	struct rtnl_change rc = {0};
	int err;

	rtnl_link_create("wgtest");
	fk.up = true;
	fk.mtu = 1420;
	fk.port = 51820;
	memcpy(fk.pubkey, wgkey.pub, WG_KEY_LEN);
	memcpy(c.peer.key, key(1), WG_KEY_LEN);
	c.peer.addr = addr_of("a");
	c.peer.endpoint = (struct ipport){ip("192.0.2.1"), 40000};
	fk_change(&c);
	memcpy(c.peer.key, key(2), WG_KEY_LEN);
	c.peer.addr = addr_of("b");
	fk_change(&c);
	memcpy(c.peer.key, key(3), WG_KEY_LEN);
	/* not a member's peer: its address is outside the overlay network */
	c.peer.addr = ip("172.16.0.1");
	fk_change(&c);
	memcpy(c.peer.key, key(4), WG_KEY_LEN);
	c.peer.addr.len = 0; /* nor is one without an address */
	fk_change(&c);
	rc.dst = addr_of("a");
	rtnl_routes(1, NULL, &rc, 1, &err);
	rc.dst = addr_of("b");
	rtnl_routes(1, NULL, &rc, 1, &err);
	fk.keysets = fk.applies = fk.creates = 0;
}

/* Report an address as vacant. Returns the error of the refusal, or 0. */
static int
vacant(const struct ipaddr *a, uint32_t seconds)
{
	struct policy_vacant v = {
	    .h = {.type = POLICY_VACANT, .seq = 5}, .seconds = seconds};
	const union policy_msg *r;

	policy_ip_to(&v.addr, a);
	assert_int_equal(say(&v, sizeof(v)), 0);
	r = next(POLICY_RESULT);
	return r == NULL ? 0 : r->result.error;
}

static void
repair_later(int64_t ms)
{
	later(ms);
	repair(p);
	apply_flush(p);
}

/*
 * Under the route to a peer is one that answers "unreachable". It stays for
 * --forget-after once the peer is gone, and is added again when another program
 * deletes it.
 */
static void
test_vacant_address(void **state)
{
	struct policy_peer_set s = peer("a", 1, "192.0.2.1");
	struct ipaddr a = addr_of("a"), b = addr_of("b");

	(void)state;
	pol.forget_after = 3600;
	begin(PS_UP);
	assert_int_equal(set(&s), 0);
	assert_true(fk_route(&a) && fk_unreachable(&a));
	repair_later(4000 * 1000); /* as long as the peer lives */
	assert_true(fk_route(&a) && fk_unreachable(&a));
	assert_int_equal(del(1), 0);
	assert_true(!fk_route(&a) && fk_unreachable(&a));
	fk.nunreachable = 0;
	repair_later(3000 * 1000);
	assert_true(fk_unreachable(&a));
	/* Another member with this address gets it at once. */
	s = peer("a", 2, "192.0.2.2");
	assert_int_equal(set(&s), 0);
	assert_int_equal(p->env.vacants.n, 0);
	assert_true(fk_route(&a) && fk_unreachable(&a));
	assert_int_equal(del(2), 0);
	repair_later(3599 * 1000);
	assert_true(fk_unreachable(&a));
	repair_later(2000);
	assert_int_equal(fk.nunreachable, 0);

	/* The child reports a vacant address and takes that back. */
	assert_int_equal(vacant(&b, 100), 0);
	assert_true(fk_unreachable(&b));
	assert_int_equal(vacant(&b, 0), 0);
	assert_int_equal(vacant(&b, 0), 0);
	assert_int_equal(fk.nunreachable, 0);
	assert_int_equal(vacant(&b, 100), 0);
	repair_later(101 * 1000);
	assert_int_equal(fk.nunreachable, 0);
}

/* A route never covers what the host needs, even after the host moved. */
static void
test_vacant_refused(void **state)
{
	struct ipaddr a = addr_of("a"), b = ip("11.0.0.1");

	(void)state;
	pol.forget_after = 3600;
	begin(PS_UP);
	assert_int_equal(vacant(&b, 9), EADDRNOTAVAIL);
	assert_int_equal(vacant(&pol.overlay.ip, 9), EADDRNOTAVAIL);
	assert_int_equal(vacant(&p->env.self, 9), EEXIST);
	assert_int_equal(vacant(&a, 999), 0);
	/* in the network where the host is now */
	fk.host.gw[fk.host.ngw++] = a;
	timers_read_net(p);
	assert_int_equal(fk.nunreachable, 0);
	assert_non_null(next(POLICY_NET));
	assert_int_equal(vacant(&a, 999), ENOTUNIQ);
	fk.host.ngw = 0;
	timers_read_net(p);
	assert_true(fk_unreachable(&a));
}

/* There are at most as many as peers. The oldest one without a peer is removed
 * first. */
static void
test_vacant_limit(void **state)
{
	struct policy_peer_set s = peer("a", 1, "192.0.2.1");
	struct ipaddr a = addr_of("a"), v = ip("10.1.0.1"), first = v;
	unsigned i;

	(void)state;
	pol.forget_after = 3600;
	begin(PS_UP);
	assert_int_equal(set(&s), 0);
	for (i = 1; i < MAX_PEERS; i++) {
		assert_int_equal(vacant(&v, 1000 + i / 10), 0);
		v.b[3] = (uint8_t)(1 + i % 250);
		v.b[2] = (uint8_t)(i / 250);
		if (i % 1000 == 0)
			later(1000);
	}
	assert_int_equal(fk.nunreachable, MAX_PEERS);
	assert_true(fk_unreachable(&first));
	v = addr_of("b");
	later(1000);
	assert_int_equal(vacant(&v, 3600), 0);
	assert_int_equal(fk.nunreachable, MAX_PEERS);
	assert_true(fk_unreachable(&v) && fk_unreachable(&a));
	assert_false(fk_unreachable(&first));
	s = peer("c", 2, "192.0.2.1");
	assert_int_equal(set(&s), 0);
	assert_int_equal(fk.nunreachable, MAX_PEERS);
}

/* Adopt the vacant addresses of an earlier run, also those under adopted
 * peers. */
static void
test_vacant_adopted(void **state)
{
	struct ipaddr a = addr_of("a"), b = addr_of("b"), c = addr_of("c");

	(void)state;
	pol.forget_after = 3600;
	leftover();
	fk.unreachable[fk.nunreachable++] = c;
	begin(PS_UP);
	assert_true(fk_unreachable(&a) && fk_unreachable(&b));
	assert_int_equal(p->env.vacants.n, 1);
	repair_later(3500 * 1000);
	assert_true(fk_unreachable(&c));
	repair_later(200 * 1000);
	assert_false(fk_unreachable(&c));
}

/* With --exclusive-net the whole network is unreachable except the members. */
static void
test_exclusive_net(void **state)
{
	struct policy_peer_set s = peer("a", 1, "192.0.2.1");
	struct ipaddr first, a;

	(void)state;
	assert_int_equal(ipnet_parse("10.7.0.0/16", &pol.overlay), 0);
	first = pol.overlay.ip;
	a = addr_of("a");
	pol.exclusive_net = true;
	pol.forget_after = 3600;
	begin(PS_UP);
	assert_int_equal(fk.net.bits, 16);
	assert_int_equal(set(&s), 0);
	assert_true(fk_route(&a) && fk_unreachable(&a));
	/* The operator set this; the child cannot change it. */
	assert_int_equal(vacant(&first, 0), EADDRNOTAVAIL);
	fk.net.bits = 0;
	repair_later(4000 * 1000);
	assert_int_equal(fk.net.bits, 16);

	/* The network differs from that of the last run, or there is none
	 * now. */
	vacants_clear(&p->env.vacants);
	assert_int_equal(ipnet_parse("10.7.0.0/20", &pol.overlay), 0);
	assert_int_equal(repair_adopt(p), 0);
	assert_int_equal(fk.net.bits, 20);
	vacants_clear(&p->env.vacants);
	pol.exclusive_net = false;
	assert_int_equal(repair_adopt(p), 0);
	assert_int_equal(fk.net.bits, 0);
}

/* What one batch deletes stays deleted. */
static void
test_vacant_in_one_batch(void **state)
{
	struct policy_vacant v = {.h = {.type = POLICY_VACANT}, .seconds = 9};
	struct ipaddr a = addr_of("a");

	(void)state;
	pol.forget_after = 3600;
	begin(PS_UP);
	policy_ip_to(&v.addr, &a);
	assert_int_equal(dispatch_one(p, (const union policy_msg *)&v,
			     sizeof(v)),
	    0);
	v.seconds = 0;
	assert_int_equal(dispatch_one(p, (const union policy_msg *)&v,
			     sizeof(v)),
	    0);
	apply_flush(p);
	assert_int_equal(fk.nunreachable, 0);
	v.seconds = UINT32_MAX; /* at most --forget-after */
	assert_int_equal(say(&v, sizeof(v)), 0);
	repair_later(3601 * 1000);
	assert_int_equal(fk.nunreachable, 0);
}

/* The interface cannot be repaired for two hours, then it can. */
static void
test_repair_that_fails(void **state)
{
	int i;

	(void)state;
	begin(PS_UP);
	strcpy(fk.kind, "dummy");
	for (i = 0; i < 120; i++) {
		repair(p);
		assert_in_range(p->repair_at - p->env.now, 1, REPAIR_INTERVAL);
		assert_in_range(p->repair_wait, 1, 3 * REPAIR_INTERVAL);
		later(p->repair_at - p->env.now);
	}
	strcpy(fk.kind, "wireguard");
	repair(p);
	assert_int_equal(p->repair_wait, 0);
}

/* Repair at once what another program changed, but do not fight it in a
 * loop. */
static void
test_route_deleted(void **state)
{
	(void)state;
	begin(PS_START);
	schedule_repair(p);
	assert_int_equal(p->repair_at, 0); /* the child is not ready */
	assert_int_equal(say(&(struct policy_bare){{.type = POLICY_READY}}, 8),
	    0);
	schedule_repair(p);
	assert_int_equal(p->repair_at, p->env.now);
	repair(p);
	schedule_repair(p);
	assert_int_equal(p->repair_at, p->env.now + NET_DELAY);
	later(NET_DELAY);
	repair(p);
	later(5000);
	schedule_repair(p);
	assert_int_equal(p->repair_at, p->env.now);
}

static void
test_round_is_one_batch(void **state)
{
	struct policy_peer_set s;
	char name[16];
	unsigned i;

	(void)state;
	begin(PS_UP);
	for (i = 0; i < 100; i++) {
		snprintf(name, sizeof(name), "node%u", i);
		s = peer(name, i + 1, "192.0.2.1");
		assert_int_equal(seqpacket_send(peer_end, &s, sizeof(s)), 0);
	}
	memset(fk.log, 0, sizeof(fk.log));
	assert_int_equal(dispatch_read(p), 0);
	assert_string_equal(fk.log, "wa");
	assert_int_equal(p->nout, 100);
	assert_int_equal(fk.npeers, 100);
	assert_int_equal(fk.nroutes, 100);
}

static void
test_kernel_refuses(void **state)
{
	struct policy_peer_set s = peer("a", 1, "192.0.2.1");

	(void)state;
	begin(PS_UP);
	fk.wg_error = -ENOMEM;
	assert_int_equal(set(&s), ENOMEM);
	assert_int_equal(fk.nroutes, 0); /* no route without its peer */
	assert_int_equal(p->env.peers.n, 0);
	fk.wg_error = 0;
	assert_int_equal(set(&s), 0);
}

static void
test_rate_limit(void **state)
{
	struct policy_peer_del d = {.h = {.type = POLICY_PEER_DEL}};
	struct policy_peer_set s = peer("a", 1, "192.0.2.1");
	unsigned i;

	(void)state;
	begin(PS_UP);
	memcpy(d.key, key(2), WG_KEY_LEN);
	assert_int_equal(set(&s), 0);
	for (i = 1; i < MAX_PEERS; i++)
		assert_int_equal(set(&s), 0);
	assert_int_equal(set(&s), EBUSY);
	assert_int_equal(del(1), EBUSY);
	later(10);
	for (i = 0; i < 10; i++)
		assert_int_equal(set(&s), 0);
	assert_int_equal(set(&s), EBUSY);
}

static void
test_adopt(void **state)
{
	struct policy_peer_set s = peer("a", 1, "192.0.2.1");
	struct policy_bare sync = {.h = {.type = POLICY_SYNC}};
	const union policy_msg *m;
	union policy_msg got;

	(void)state;
	leftover();
	begin(PS_UP);
	/* No key was set, so the sessions stay. */
	assert_int_equal(fk.creates, 0);
	assert_int_equal(fk.keysets, 0);
	assert_int_equal(fk.npeers, 2); /* the foreign peers were removed */
	assert_int_equal(fk.nroutes, 2);
	dispatch_hello(p);
	assert_false((dispatch_events(p) & POLLIN));
	assert_int_equal(dispatch_write(p), 0);
	assert_true((dispatch_events(p) & POLLIN));
	assert_int_equal(seqpacket_recv(peer_end, &got, sizeof(got)),
	    sizeof(got.hello));
	assert_int_equal(got.hello.adopted, 2);
	assert_memory_equal(got.hello.key, wgkey.pub, WG_KEY_LEN);
	assert_string_equal(got.hello.name, "me");
	assert_int_equal(got.hello.flags, 0);
	assert_int_equal(seqpacket_recv(peer_end, &got, sizeof(got)),
	    sizeof(got.stat));
	assert_int_equal(got.stat.flags, POLICY_STAT_ADOPTED);
	assert_int_equal(seqpacket_recv(peer_end, &got, sizeof(got)),
	    sizeof(got.stat));
	assert_int_equal(seqpacket_recv(peer_end, &got, sizeof(got)), -1);
	p->is_userspace = true;
	dispatch_hello(p);
	p->is_userspace = false;
	assert_int_equal(dispatch_write(p), 0);
	assert_int_equal(seqpacket_recv(peer_end, &got, sizeof(got)),
	    sizeof(got.hello));
	assert_int_equal(got.hello.flags, POLICY_HELLO_USERSPACE);
	while (seqpacket_recv(peer_end, &got, sizeof(got)) != -1)
		;

	/* A peer with a live session keeps the endpoint that the kernel
	 * learned. */
	fk_peer(key(1))->handshake = p->env.wall - 10;
	p->dumped_at = 0;
	device_refresh(p);
	fk.applies = 0;
	assert_int_equal(set(&s), 0);
	assert_int_equal(fk.applies, 0);
	assert_int_equal(fk_peer(key(1))->endpoint.port, 40000);
	/* A peer without a session gets the announced endpoint. */
	s = peer("b", 2, "192.0.2.2");
	assert_int_equal(set(&s), 0);
	assert_int_equal(fk_peer(key(2))->endpoint.port, 51820);
	assert_int_equal(say(&sync, sizeof(sync)), 0);
	assert_int_equal(fk.npeers, 2);
	m = next(POLICY_RESULT);
	assert_null(m); /* SYNC has no answer */
	/* only one is allowed */
	assert_int_equal(say(&sync, sizeof(sync)), -1);
}

/* The clock was set back, so a handshake lies in the future. */
static void
test_adopt_behind_the_clock(void **state)
{
	struct policy_peer_set s = peer("a", 1, "192.0.2.1");

	(void)state;
	leftover();
	begin(PS_UP);
	fk_peer(key(1))->handshake = p->env.wall + 86400;
	p->dumped_at = 0;
	device_refresh(p);
	assert_int_equal(set(&s), 0);
	assert_int_equal(fk_peer(key(1))->endpoint.port, 51820);
}

/* An endpoint that the kernel learned is in use, too: no overlay address may
 * cover it. */
static void
test_endpoint_of_the_kernel(void **state)
{
	struct policy_peer_set s = peer("a", 1, "192.0.2.1");
	struct policy_peer_set t = peer("x", 5, "192.0.2.5");
	struct ipaddr roamed = ip("10.1.2.3");

	(void)state;
	pol.allow_static = true;
	leftover();
	fk_peer(key(1))->endpoint.ip = roamed;
	fk_peer(key(1))->handshake = p->env.wall - 10;
	begin(PS_UP);
	assert_int_equal(set(&s), 0);
	assert_true(ipaddr_eq(&fk_peer(key(1))->endpoint.ip, &roamed));
	policy_ip_to(&t.addr, &roamed);
	assert_int_equal(set(&t), ENOTUNIQ);
	assert_int_equal(del(1), 0);
	assert_int_equal(set(&t), 0);
}

static void
test_sync_removes_adopted(void **state)
{
	struct policy_peer_set s = peer("b", 2, "192.0.2.2");
	struct policy_bare sync = {.h = {.type = POLICY_SYNC}};
	struct ipaddr a = addr_of("a"), b = addr_of("b");

	(void)state;
	leftover();
	begin(PS_UP);
	assert_int_equal(set(&s), 0);
	/* The lines of members that are not set yet stay until SYNC. */
	later(HOSTS_DELAY);
	assert_int_equal(timers_run(p), 0);
	assert_int_equal(fk.hosts_writes, 0);
	memset(fk.log, 0, sizeof(fk.log));
	assert_int_equal(say(&sync, sizeof(sync)), 0);
	assert_string_equal(fk.log, "dw");
	assert_int_equal(fk.npeers, 1);
	assert_false(fk_route(&a));
	assert_true(fk_route(&b));
	later(HOSTS_DELAY);
	assert_int_equal(timers_run(p), 0);
	assert_int_equal(fk.nhosts, 1);
	assert_string_equal(fk.hosts[0], "b");
}

static unsigned
entries_after_naming(const struct ipaddr *a, const char *name)
{
	struct policy_vacant v = {.h = {.type = POLICY_VACANT}, .seconds = 20};

	policy_ip_to(&v.addr, a);
	strlcpy(v.name, name, sizeof(v.name));
	assert_int_equal(say(&v, sizeof(v)), 0);
	later(HOSTS_DELAY);
	assert_int_equal(timers_run(p), 0);
	return fk.nhosts;
}

static void
a_vacant_address_has_a_valid_name_until_it_expires(void **state)
{
	const struct ipaddr a = addr_of("a"), outside = ip("11.0.0.1");

	(void)state;
	pol.forget_after = 3600;
	begin(PS_UP);
	assert_int_equal(entries_after_naming(&outside, "a"), 0);
	assert_int_equal(entries_after_naming(&a, "deb.debian.org"), 0);
	assert_int_equal(entries_after_naming(&a, "a"), 1);
	assert_int_equal(entries_after_naming(&a, ""), 0);
	assert_int_equal(entries_after_naming(&a, "a"), 1);
	assert_string_equal(fk.hosts[0], "a");
	repair_later(21 * 1000);
	assert_false(p->hosts_check_only);
	p->heard_at = p->sent = p->env.now;
	later(HOSTS_DELAY);
	assert_int_equal(timers_run(p), 0);
	assert_int_equal(fk.nhosts, 0);
}

static void
test_hosts(void **state)
{
	struct policy_peer_set s = peer("good", 1, "192.0.2.1");
	unsigned i;

	(void)state;
	begin(PS_UP);
	strcpy(pol.hosts_domains, "lan,example.org");
	assert_int_equal(set(&s), 0);
	s = peer("no host name", 2, "192.0.2.2");
	assert_int_equal(set(&s), 0); /* it gets a tunnel and no line */
	s = peer("unwanted", 3, "192.0.2.3");
	s.flags = 0;
	assert_int_equal(set(&s), 0);
	/* wesher-policy decides this, not the child. */
	s = peer("ME.example.org", 4, "192.0.2.4");
	assert_int_equal(set(&s), 0);
	s = peer("other.example.net", 5, "192.0.2.5");
	assert_int_equal(set(&s), 0);
	s = peer("ip6-localhost", 6, "192.0.2.6");
	assert_int_equal(set(&s), 0);
	s = peer("other.Example.org", 7, "192.0.2.7");
	assert_int_equal(set(&s), 0);
	assert_int_equal(fk.npeers, 7);
	fk.hosts_error = -EROFS;
	later(HOSTS_DELAY - 1);
	timers_run(p);
	/* delayed, so that several changes need one write */
	assert_int_equal(fk.hosts_writes, 0);
	later(1);
	timers_run(p);
	assert_int_equal(fk.hosts_writes, 1);
	/* not until the next repair */
	fk.hosts_error = 0;
	later(HOSTS_DELAY + 10000);
	timers_run(p);
	assert_int_equal(fk.hosts_writes, 1);
	later(REPAIR_INTERVAL);
	p->heard_at = p->sent = p->repair_at = p->env.now;
	timers_run(p);
	later(HOSTS_DELAY);
	timers_run(p);
	assert_int_equal(fk.hosts_writes, 2);
	assert_int_equal(fk.nhosts, 2);
	for (i = 0; i < 2; i++) /* sorted by key */
		assert_true(strcmp(fk.hosts[i], "good") == 0 ||
			    strcmp(fk.hosts[i], "other.Example.org") == 0);
	assert_string_not_equal(fk.hosts[0], fk.hosts[1]);
}

/* One read of requests can ask for far more than the queue holds. */
static void
test_inspect_leaves_room(void **state)
{
	struct policy_inspect ask = {
	    {.type = POLICY_INSPECT}, .wants_drops = 1};

	(void)state;
	begin(PS_UP);
	p->env.denies = true;
	while (ask.h.seq++ < DISPATCH_READ_MAX)
		assert_int_equal(say(&ask, sizeof(ask)), 0);
	assert_in_range(p->nout, OUTQ_MAX / 2,
	    OUTQ_MAX / 2 + DISPATCH_READ_MAX);
	assert_int_equal(p->out[p->nout - 1].dump.stream, DUMP_END);
	assert_int_equal(p->out[p->nout - 1].h.seq, DISPATCH_READ_MAX);
}

static void
test_stats(void **state)
{
	struct policy_bare ask = {.h = {.type = POLICY_STATS, .seq = 77}};
	struct policy_peer_set s;
	union policy_msg got;
	unsigned i, dumps;

	(void)state;
	begin(PS_UP);
	assert_int_equal(say(&ask, sizeof(ask)), 0);
	assert_int_equal(dispatch_write(p), 0);
	assert_int_equal(seqpacket_recv(peer_end, &got, sizeof(got)),
	    sizeof(got.stat));
	assert_int_equal(got.stat.flags, POLICY_STAT_LAST);
	assert_true(check_is_zero(got.stat.key, WG_KEY_LEN));
	for (i = 1; i <= 3; i++) {
		char name[2] = {(char)('a' + i), '\0'};

		s = peer(name, i, "192.0.2.1");
		assert_int_equal(set(&s), 0);
		fk_peer(key(i))->rx = i;
		fk_peer(key(i))->handshake = 1700000000;
	}
	later(STATS_INTERVAL);
	dumps = fk.dumps;
	assert_int_equal(say(&ask, sizeof(ask)), 0);
	assert_int_equal(fk.dumps, dumps + 1);
	/* A second request meanwhile gets EBUSY. */
	assert_int_equal(say(&ask, sizeof(ask)), 0);
	assert_int_equal(next(POLICY_RESULT)->result.error, EBUSY);
	assert_int_equal(dispatch_write(p), 0);
	for (i = 1; i <= 3; i++) {
		assert_int_equal(seqpacket_recv(peer_end, &got, sizeof(got)),
		    sizeof(got.stat));
		assert_int_equal(got.stat.h.seq, 77);
		assert_true(got.stat.rx > 0);
		assert_int_equal(got.stat.handshake, 1700000000);
		assert_int_equal(got.stat.flags, i == 3 ? POLICY_STAT_LAST : 0);
	}
	/* The kernel is asked at most once a second. */
	assert_int_equal(say(&ask, sizeof(ask)), 0);
	assert_int_equal(fk.dumps, dumps + 1);
}

static void
test_net(void **state)
{
	const union policy_msg *m;
	struct ipaddr a = ip("192.0.2.7"), got;

	(void)state;
	begin(PS_READY);
	fk.host.own[0].net.ip = ip("127.0.0.1");
	fk.host.own[0].hidden = true;
	fk.host.own[1].net.ip = a;
	fk.host.nown = 2;
	fk.host.up[0].path.src = a;
	timers_read_net(p);
	m = next(POLICY_NET);
	assert_non_null(m);
	assert_int_equal(m->net.naddr, 1);
	assert_true(policy_ip_from(&got, &m->net.def4) && ipaddr_eq(&got, &a));
	assert_int_equal(m->net.ifindex, p->env.ifindex);
	timers_read_net(p); /* no message without a change */
	assert_null(next(POLICY_NET));
	p->env.ifindex++; /* the interface was made again */
	timers_read_net(p);
	assert_int_equal(next(POLICY_NET)->net.ifindex, p->env.ifindex);
	fk.host.nown = 1;
	schedule_net(p);
	timers_run(p);
	assert_null(next(POLICY_NET)); /* delayed by NET_DELAY */
	later(NET_DELAY);
	timers_run(p);
	assert_int_equal(next(POLICY_NET)->net.naddr, 0);
}

/* A laptop that moves learns it soon. A flapping link causes few readings. */
static void
test_net_settles(void **state)
{
	unsigned i, notices = 0;

	(void)state;
	begin(PS_READY);
	p->net_notices = (struct bucket){.rate = 1, .burst = 3};
	fk.host.own[0].net.ip = ip("192.0.2.7");
	fk.host.nown = 1;
	for (i = 1; i <= 100; i++) {
		fk.host.own[0].net.ip.b[3] = (uint8_t)i;
		schedule_net(p);
		later(NET_SETTLE);
		timers_run(p);
		notices += next(POLICY_NET) != NULL;
		assert_true(i > 3 || notices == i);
	}
	assert_in_range(notices, 10, 25);
}

static void
test_first_net_changes_are_read_at_once(void **state)
{
	(void)state;
	begin(PS_READY);
	p->quick_notices = (struct bucket){.rate = 1, .burst = 1};
	p->net_notices = p->quick_notices;
	schedule_net(p);
	assert_int_equal(p->net_at, p->env.now + NET_QUICK);
	later(NET_QUICK);
	timers_run(p);
	schedule_net(p);
	assert_int_equal(p->net_at, p->env.now + NET_SETTLE);
}

/* An incomplete reading of the host's addresses would let the policy accept too
 * much. */
static void
test_net_look_that_fails(void **state)
{
	(void)state;
	begin(PS_READY);
	fk.host.own[0].net.ip = ip("192.0.2.7");
	fk.host.nown = 1;
	timers_read_net(p);
	assert_non_null(next(POLICY_NET));
	fk.host_error = -EINTR;
	timers_read_net(p);
	assert_null(next(POLICY_NET));
	assert_int_equal(p->env.host.nown, 1);
	assert_true(ipaddr_eq(&p->env.host.own[0].net.ip,
	    &fk.host.own[0].net.ip));
	fk.host_error = 0;
	fk.host.nown = 0;
	later(NET_DELAY);
	timers_run(p);
	assert_int_equal(next(POLICY_NET)->net.naddr, 0);
}

/* The mesh goes past a VPN, unless it is to use an address there. */
static void
test_bypass(void **state)
{
	const struct ipaddr none = {0}, lan = ip("192.0.2.7"),
			    vpn = ip("10.66.0.2"), nat = ip("203.0.113.9");

	(void)state;
	begin(PS_READY);
	fk.host.own[0].net.ip = lan;
	fk.host.own[0].ifindex = fk.host.up[0].path.oif = fk.ifindex + 1;
	fk.host.up[0].probe_addr = ip("33.1.2.3");
	fk.host.up[0].is_diverted = true;
	fk.host.own[1].net.ip = vpn;
	fk.host.own[1].ifindex = fk.ifindex + 2;
	fk.host.nown = 2;
	timers_read_net(p);
	assert_int_equal(fk.bypass, fk.ifindex + 1);
	pol.advertise_addr = vpn;
	timers_read_net(p);
	assert_int_equal(fk.bypass, 0);
	pol.advertise_addr = nat;
	timers_read_net(p);
	assert_int_equal(fk.bypass, fk.ifindex + 1);
	pol.advertise_addr = none;
	pol.bind_addr = vpn;
	timers_read_net(p);
	assert_int_equal(fk.bypass, 0);
	pol.bind_addr = none;
}

/* With --bind-iface NET lists only the addresses of that interface. */
static void
test_net_of_one_interface(void **state)
{
	const union policy_msg *m;
	struct ipaddr got, a = ip("192.0.2.8");

	(void)state;
	begin(PS_READY);
	strlcpy(pol.bind_iface, "eth1", sizeof(pol.bind_iface));
	fk.host.own[0].net.ip = ip("192.0.2.7");
	fk.host.own[0].ifindex = fk.ifindex + 1;
	fk.host.own[1].net.ip = a;
	fk.host.own[1].ifindex = fk.ifindex;
	fk.host.nown = 2;
	fk.host.up[0].path.src = ip("192.0.2.7");
	timers_read_net(p);
	pol.bind_iface[0] = '\0';
	m = next(POLICY_NET);
	assert_non_null(m);
	assert_int_equal(m->net.naddr, 1);
	assert_true(policy_ip_from(&got, &m->net.addr[0]) &&
		    ipaddr_eq(&got, &a));
	assert_int_equal(m->net.def4.len, 0);
}

static void
test_silence(void **state)
{
	struct policy_alive a = {.h = {.type = POLICY_ALIVE}};

	(void)state;
	begin(PS_UP);
	later(POLICY_SILENCE_MAX * 1000);
	p->sent = p->env.now;
	assert_int_equal(timers_run(p), 0);
	assert_int_equal(say(&a, sizeof(a)), 0);
	later(POLICY_SILENCE_MAX * 1000 + 1);
	p->sent = p->env.now;
	assert_int_equal(timers_run(p), -1);
	p->heard_at = p->env.now; /* the child sends and does not read */
	assert_int_equal(timers_run(p), 0);
	p->sent -= POLICY_SILENCE_MAX * 1000 + 1;
	assert_int_equal(timers_run(p), -1);
}

/* wesher-policy sleeps until the next duty. */
static void
test_wait(void **state)
{
	struct policy_bare stop = {.h = {.type = POLICY_STOP}};

	(void)state;
	begin(PS_UP);
	p->net_at = p->hosts_at = p->repair_at = 0;
	assert_int_equal(schedule_wait(p), WAIT_MAX);
	p->repair_at = p->env.now + 70;
	assert_int_equal(schedule_wait(p), 70);
	p->repair_at = 0;
	/* the child was silent for too long */
	p->heard_at -= POLICY_SILENCE_MAX * 1000 - 5;
	assert_int_equal(schedule_wait(p), 6);
	later(6);
	p->sent = p->env.now;
	assert_int_equal(timers_run(p), -1);
	/* The child had nothing to read before. */
	p->heard_at = p->env.now;
	p->sent = p->env.now - POLICY_SILENCE_MAX * 1000;
	assert_int_equal(schedule_wait(p), WAIT_MAX);
	dispatch_put(p, &stop);
	later(WAIT_MAX);
	assert_int_equal(timers_run(p), 0);
	later(POLICY_SILENCE_MAX * 1000 - WAIT_MAX - 5);
	p->heard_at = p->env.now;
	assert_int_equal(schedule_wait(p), 6); /* the child does not read */
	later(6);
	assert_int_equal(timers_run(p), -1);
}

/* The queue has room for 3.7 MB. Answers one after the other must use only one
 * page of it. */
static void
test_queue_uses_its_first_page(void **state)
{
	struct policy_bare b = {.h = {.type = POLICY_STOP}};
	union policy_msg m;
	int i;

	(void)state;
	begin(PS_UP);
	for (i = 0; i < 2 * OUTQ_MAX; i++) {
		dispatch_put(p, &b);
		assert_ptr_equal(&p->out[p->outhead], &p->out[0]);
		assert_int_equal(dispatch_write(p), 0);
		assert_int_equal(seqpacket_recv(peer_end, &m, sizeof(m)),
		    sizeof(b));
	}
}

/* The child does not read: answers wait, and no more requests are read. */
static void
test_results_are_never_lost(void **state)
{
	struct policy_peer_del d = {.h = {.type = POLICY_PEER_DEL}};
	struct policy_result r;
	size_t sent = 0, got = 0;
	int i;

	(void)state;
	begin(PS_UP);
	for (i = 0; i < 100000; i++) {
		d.h.seq = (uint32_t)sent;
		if (seqpacket_send(peer_end, &d, sizeof(d)) == 0)
			sent++;
		else if (!(dispatch_events(p) & POLLIN))
			break;
		if (dispatch_events(p) & POLLIN)
			assert_int_equal(dispatch_read(p), 0);
		(void)dispatch_write(p);
	}
	assert_false((dispatch_events(p) & POLLIN));
	for (i = 0; i < 100000 && got < sent; i++) {
		while (seqpacket_recv(peer_end, &r, sizeof(r)) > 0)
			assert_int_equal(r.h.seq, got++);
		assert_int_equal(dispatch_write(p), 0);
		if (dispatch_events(p) & POLLIN)
			assert_int_equal(dispatch_read(p), 0);
	}
	assert_int_equal(got, sent);
}

static void
due_repair(void)
{
	later(REPAIR_INTERVAL);
	p->heard_at = p->sent = p->env.now;
	p->repair_at = p->env.now;
	assert_int_equal(timers_run(p), 0);
}

/* A peer that the kernel refused to delete has no route. The next repair
 * removes it, whatever has become of its endpoint. */
static void
test_deletion_refused(void **state)
{
	struct policy_peer_set s = peer("a", 1, "192.0.2.1");
	struct policy_self self = {.h = {.type = POLICY_SELF}, .attempt = 1};
	struct ipport ep = {.port = 51820};

	(void)state;
	begin(PS_UP);
	overlay_addr(&pol.overlay, "me", 2, 1, &ep.ip);
	policy_ep_to(&s.endpoint, &ep);
	assert_int_equal(set(&s), 0);
	assert_int_equal(say(&self, sizeof(self)), 0);
	assert_int_equal(next(POLICY_RESULT)->result.error, ENOTUNIQ);
	fk.wg_error = -ENOMEM;
	assert_int_equal(del(1), ENOMEM);
	assert_int_equal(say(&self, sizeof(self)), 0);
	assert_int_equal(next(POLICY_RESULT)->result.error, 0);
	assert_int_equal(fk.npeers, 1);
	assert_int_equal(fk.nroutes, 0);
	fk.wg_error = 0;
	due_repair();
	assert_int_equal(fk.npeers, 0);
}

static void
test_repair(void **state)
{
	struct policy_peer_set s = peer("a", 1, "192.0.2.1");
	struct ipaddr a = addr_of("a"), b = addr_of("b"), out = ip("9.9.9.9");
	struct wg_change c = {.op = WG_ADD};

	(void)state;
	begin(PS_UP);
	assert_int_equal(set(&s), 0);
	/* Nothing is wrong: nothing is changed. */
	fk.applies = fk.route_calls = fk.keysets = 0;
	due_repair();
	assert_int_equal(fk.applies + fk.route_calls + fk.keysets, 0);
	/* The repair checks the hosts lines, too. */
	later(HOSTS_DELAY);
	fk.hosts_writes = 0;
	due_repair();
	later(HOSTS_DELAY);
	timers_run(p);
	assert_true(fk.hosts_writes > 0);
	/* Add a foreign peer with its route, outside the overlay network. */
	memcpy(c.peer.key, key(2), WG_KEY_LEN);
	c.peer.addr = b;
	fk_change(&c);
	fk.routes[fk.nroutes++] = b;
	fk.routes[fk.nroutes++] = out;
	due_repair();
	assert_null(fk_peer(key(2)));
	assert_false(fk_route(&b));
	assert_true(fk_route(&out));
	assert_true(fk_route(&a));
	/* Change the allowed IP. The endpoint that the peer roamed to must
	 * stay. */
	fk_peer(key(1))->addr = b;
	fk_peer(key(1))->endpoint.port = 7;
	due_repair();
	assert_true(ipaddr_eq(&fk_peer(key(1))->addr, &a));
	assert_int_equal(fk_peer(key(1))->endpoint.port, 7);
	/* Remove peers, routes and address, and set the link down. */
	fk.npeers = fk.nroutes = 0;
	fk.addr = b;
	fk.up = false;
	due_repair();
	assert_non_null(fk_peer(key(1)));
	assert_int_equal(fk_peer(key(1))->endpoint.port, 51820);
	assert_true(fk_route(&a));
	assert_true(ipaddr_eq(&fk.addr, &p->env.self));
	assert_true(fk.up);
	/* Change key and port. */
	memset(fk.pubkey, 1, WG_KEY_LEN);
	due_repair();
	assert_memory_equal(fk.pubkey, wgkey.pub, WG_KEY_LEN);
	fk.port = 7;
	fk.greetings = 0;
	due_repair();
	assert_int_equal(fk.port, 51820);
	/* A peer that had learned the other port gets a packet from the right
	 * one. */
	assert_int_equal(fk.greetings, 1);
	assert_int_equal(fk_peer(key(1))->keepalive, 0);
	assert_int_equal(fk_peer(key(1))->endpoint.port, 51820);
	due_repair();
	assert_int_equal(fk.greetings, 1);
}

/* The kernel of a passive end has no endpoint, and no repair changes that. Adding
 * the peer again does. */
static void
test_passive(void **state)
{
	struct policy_peer_set s = peer("a", 1, "192.0.2.1");

	(void)state;
	begin(PS_UP);
	s.flags |= POLICY_PEER_PASSIVE;
	assert_int_equal(set(&s), 0);
	assert_int_equal(fk_peer(key(1))->endpoint.ip.len, 0);
	due_repair();
	assert_int_equal(fk_peer(key(1))->endpoint.ip.len, 0);
	s.flags &= (uint8_t)~POLICY_PEER_PASSIVE;
	memcpy(s.oldkey, s.key, WG_KEY_LEN);
	assert_int_equal(set(&s), 0);
	assert_int_equal(fk_peer(key(1))->endpoint.ip.len, 4);
}

/* One new key in a run, in the file and in the kernel; peers stay. */
static void
test_rekey(void **state)
{
	struct policy_peer_set s = peer("a", 1, "192.0.2.1");
	struct policy_bare ask = {.h = {.type = POLICY_REKEY}};
	uint8_t old[WG_KEY_LEN], file[WG_KEY_LEN], pub[WG_KEY_LEN];
	char text[WGKEY_TEXT_LEN];
	const int fd = fk_load_key(0x40, wgkey.pub);

	(void)state;
	begin(PS_UP);
	assert_int_equal(set(&s), 0);
	memcpy(old, wgkey.pub, WG_KEY_LEN);
	assert_int_equal(say(&ask, sizeof(ask)), 0);
	assert_memory_not_equal(wgkey.pub, old, WG_KEY_LEN);
	assert_memory_equal(next(POLICY_RESULT)->result.key, wgkey.pub,
	    WG_KEY_LEN);
	assert_memory_equal(fk.pubkey, wgkey.pub, WG_KEY_LEN);
	assert_memory_equal(p->env.pubkey, wgkey.pub, WG_KEY_LEN);
	assert_non_null(fk_peer(key(1)));
	assert_int_equal(pread(fd, text, sizeof(text), 0), sizeof(text));
	assert_int_equal(wgkey_parse(text, sizeof(text), file), 0);
	crypto_scalarmult_base(pub, file);
	assert_memory_equal(pub, wgkey.pub, WG_KEY_LEN);
	assert_int_equal(say(&ask, sizeof(ask)), 0);
	assert_int_equal(next(POLICY_RESULT)->result.error, EBUSY);
}

static void
test_repair_interface_gone(void **state)
{
	struct policy_peer_set s = peer("a", 1, "192.0.2.1");
	struct ipaddr a = addr_of("a");
	unsigned was;

	(void)state;
	begin(PS_UP);
	assert_int_equal(set(&s), 0);
	was = p->env.ifindex;
	rtnl_link_delete("wgtest");
	due_repair();
	assert_true(fk.link && fk.up);
	assert_int_not_equal(p->env.ifindex, was);
	assert_int_equal(fk.port, 51820);
	assert_int_equal(fk.mtu, 1420);
	assert_memory_equal(fk.pubkey, wgkey.pub, WG_KEY_LEN);
	assert_non_null(fk_peer(key(1)));
	assert_true(fk_route(&a));
	assert_true(ipaddr_eq(&fk.addr, &p->env.self));
}

static unsigned lines;

static void
count_line(enum log_level level, const char *tag, const char *line)
{
	(void)tag;
	(void)line;
	lines += level <= LOG_L_WARN;
}

static void
count_any(enum log_level level, const char *tag, const char *line)
{
	(void)tag;
	(void)line;
	lines += level <= LOG_L_INFO;
}

/* Count the lines: one for what another program changed, none for the next
 * check. */
static unsigned
told(void)
{
	lines = 0;
	due_repair();
	later(HOSTS_DELAY);
	timers_run(p);
	return lines;
}

static void
test_repair_is_logged_once(void **state)
{
	struct policy_peer_set s = peer("a", 1, "192.0.2.1");

	(void)state;
	begin(PS_UP);
	assert_int_equal(set(&s), 0);
	later(HOSTS_DELAY);
	timers_run(p);
	log_sink(count_line);
	fk.hosts_spoiled = true;
	assert_int_equal(told(), 1);
	fk.hosts_spoiled = false;
	assert_int_equal(told(), 0);
	fk.port = 7;
	assert_int_equal(told(), 1);
	memset(fk.pubkey, 1, WG_KEY_LEN);
	assert_int_equal(told(), 1);
	fk.addr.len = 0;
	assert_int_equal(told(), 1);
	fk.nroutes = 0;
	assert_int_equal(told(), 1);
	fk.npeers = 0;
	assert_int_equal(told(), 1);
	assert_int_equal(told(), 0);
	/* A change by wesher-policy is not reported as another program's. */
	fk.hosts_spoiled = true;
	s = peer("b", 2, "192.0.2.2");
	assert_int_equal(set(&s), 0);
	assert_int_equal(told(), 0);
	log_sink(NULL);
}

static char last_line[512];

static void
keep_line(enum log_level level, const char *tag, const char *line)
{
	(void)level;
	(void)tag;
	strlcpy(last_line, line, sizeof(last_line));
}

/* The line names what the request has, and a reason that fits the request. */
static void
test_refusal_lines(void **state)
{
	struct policy_peer_set s = peer("a", 1, "127.0.0.1");
	struct policy_expel x = {.h = {.type = POLICY_EXPEL},
	    .by = {.time = 5},
	    .namelen = 1,
	    .name = "b"};
	uint8_t secret[crypto_sign_SECRETKEYBYTES], text[ADMISSION_TEXT];
	const struct ipaddr a = addr_of("a");
	char want[128], addr[IPADDR_STRLEN];
	size_t i;

	(void)state;
	begin(PS_UP);
	log_sink(keep_line);
	assert_int_equal(set(&s), EDESTADDRREQ);
	snprintf(want, sizeof(want),
	    "PEER_SET refused: a %s: the endpoint is not a usable address; "
	    "event=refused",
	    ipaddr_str(&a, addr));
	assert_string_equal(last_line, want);
	assert_int_equal(del(1), ENOENT);
	assert_string_equal(last_line,
	    "PEER_DEL refused: no such peer; event=refused");

	pol.admins.n = 1;
	crypto_sign_keypair(pol.admins.key[0], secret);
	crypto_sign_detached(x.by.sig, NULL, text,
	    admission_text(text, 5, &identity_none, "b", 1), secret);
	p->env.expelled.fd = -1; /* so the name is only in memory */
	assert_int_equal(expelled_add(&p->env.expelled, "b", 1, 5), -EBADF);
	assert_int_equal(say(&x, sizeof(x)), 0);
	assert_string_equal(last_line,
	    "EXPEL refused: b: the name is already expelled; event=refused");
	for (i = 0; i < EXPELLED_MAX; i++)
		p->env.expelled.name[i] = (struct expelled_name){.time = 1};
	assert_int_equal(say(&x, sizeof(x)), 0);
	assert_string_equal(last_line, "EXPEL refused: b: the list of expelled "
				       "names is full; event=refused");
	log_sink(NULL);
}

/* Each family's rules are compared once, and again only if the network has changed. */
static void
test_rules_compared_once(void **state)
{
	(void)state;
	begin(PS_UP);
	timers_read_net(p);
	fk.rulesets = 0;
	timers_read_net(p);
	assert_int_equal(fk.rulesets, 2);
}

/* The child can neither fill the log nor keep the kernel busy. */
static void
test_floods_are_limited(void **state)
{
	struct policy_peer_set s = peer("a", 1, "127.0.0.1");
	struct policy_self self = {.h = {.type = POLICY_SELF}};
	unsigned i, err = 0;

	(void)state;
	begin(PS_UP);
	log_sink(count_any);
	lines = 0;
	for (i = 0; i < MAX_PEERS; i++)
		assert_int_equal(set(&s), EDESTADDRREQ);
	assert_int_equal(lines, 100);
	assert_int_equal(p->refused, MAX_PEERS);
	later(3000);
	assert_int_equal(set(&s), EDESTADDRREQ);
	assert_int_equal(lines, 101);
	while (bucket_take(&p->changes, p->env.now))
		continue;
	for (i = 0; i < 20; i++) {
		self.attempt = (uint8_t)i;
		assert_int_equal(say(&self, sizeof(self)), 0);
		err = (unsigned)next(POLICY_RESULT)->result.error;
	}
	assert_int_equal(err, EBUSY);
	log_sink(NULL);
}

/* The child's end is shut: that is logged, and ends wesher-policy's side. */
static void
test_end_that_is_shut(void **state)
{
	struct policy_bare b = {.h = {.type = POLICY_STATS}};

	(void)state;
	begin(PS_UP);
	assert_int_equal(shutdown(peer_end, SHUT_RD), 0);
	assert_int_equal(say(&b, sizeof(b)), 0);
	log_sink(count_any);
	lines = 0;
	assert_int_equal(dispatch_write(p), -1);
	assert_int_equal(lines, 1);
	log_sink(NULL);
}

static void
test_leave(void **state)
{
	struct policy_alive a = {.h = {.type = POLICY_ALIVE}};
	struct policy_peer_set s = peer("a", 1, "192.0.2.1");

	(void)state;
	begin(PS_UP);
	dispatch_end(p, POLICY_LEAVE);
	assert_non_null(next(POLICY_LEAVE));
	assert_int_equal(say(&a, sizeof(a)), 0);
	assert_int_equal(say(&s, sizeof(s)), 0); /* ignored */
	assert_int_equal(p->nout, 0);
	assert_int_equal(fk.npeers, 0);
	assert_int_equal(say(&s, sizeof(s) - 1), -1);
}

#define T(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    T(test_states),
	    T(test_sizes),
	    T(test_unknown_types),
	    T(test_reserved),
	    T(test_over_the_socket),
	    T(test_self),
	    T(test_own_port),
	    T(test_own_port_in_use),
	    T(test_self_unusable),
	    T(test_set_and_del),
	    T(test_endpoint_only_when_changed),
	    T(test_renew_undoes_roaming),
	    T(test_punch_leaves_no_peer),
	    T(test_punch_refused),
	    T(test_punch_rate_limit),
	    T(test_punches_in_one_round),
	    T(test_replace_key_is_one_batch),
	    T(test_reset_of_a_session),
	    T(test_replace_under_another_name),
	    T(test_handover_waits),
	    T(test_handover_in_a_large_mesh),
	    T(test_handover_by_name),
	    T(test_handover_to_another_name),
	    T(test_same_peer_twice_in_a_round),
	    T(test_vacant_address),
	    T(test_vacant_refused),
	    T(test_vacant_limit),
	    T(test_vacant_adopted),
	    T(test_exclusive_net),
	    T(test_vacant_in_one_batch),
	    T(test_route_deleted),
	    T(test_repair_that_fails),
	    T(test_round_is_one_batch),
	    T(test_kernel_refuses),
	    T(test_rate_limit),
	    T(test_adopt),
	    T(test_adopt_behind_the_clock),
	    T(test_endpoint_of_the_kernel),
	    T(test_deletion_refused),
	    T(test_refusal_lines),
	    T(test_rules_compared_once),
	    T(test_sync_removes_adopted),
	    T(test_hosts),
	    T(a_vacant_address_has_a_valid_name_until_it_expires),
	    T(test_stats),
	    T(test_inspect_leaves_room),
	    T(test_net),
	    T(test_net_settles),
	    T(test_first_net_changes_are_read_at_once),
	    T(test_net_look_that_fails),
	    T(test_bypass),
	    T(test_net_of_one_interface),
	    T(test_silence),
	    T(test_wait),
	    T(test_queue_uses_its_first_page),
	    T(test_results_are_never_lost),
	    T(test_repair),
	    T(test_passive),
	    T(test_rekey),
	    T(test_repair_interface_gone),
	    T(test_repair_is_logged_once),
	    T(test_floods_are_limited),
	    T(test_end_that_is_shut),
	    T(test_leave),
	};

	if (sodium_init() == -1)
		return 1;
	/* Refusals are expected here; do not print their lines. */
	log_init(LOG_D_SINK, LOG_L_DEBUG, "test", -1);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
