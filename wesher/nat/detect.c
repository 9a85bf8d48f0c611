/*
 * NAT detection, in the gossip process: can other members reach this host? The
 * result decides which address it announces for gossip, and whether it keeps its
 * tunnels open. The way of each tunnel is found by peers/path.c.
 *
 * This host sends a dial-back request: a TCP ping without a name, which every
 * member answers. A member that understands it replies with the source address
 * that it observed. It then dials back to that address at the cluster port: by
 * TCP, and by UDP from a port to which this host has never sent. A router with
 * NAT or a firewall drops these dial-backs.
 *
 * The other side holds the key but may be hostile. It can make this host
 * believe either result. This host dials back only to the source of the TCP
 * stream, so that nobody can aim it at a third host.
 */
#include <stdlib.h>
#include <string.h>

#include "common/sys/sys.h"
#include "wesher/lib/lib.h"
#include "wesher/nat/nat_int.h"
#include "wesher/net/net.h"
#include "wesher/peers/peers.h"

/* The dial-backs by UDP leave before the answer, the one by TCP a round trip later. */
#define UDP_DIAL_BACK_TIMEOUT (20 * US_PER_MS)
#define TCP_DIAL_BACK_TIMEOUT (250 * US_PER_MS)
#define UDP_DIAL_BACKS	      2

/* While no answer comes, so many other members are asked at this interval. */
#define QUICK_ASKS_MAX	      3
#define QUICK_ASK_INTERVAL    (2 * US_PER_S)
#define OTHER_ANSWERS_TIMEOUT (1 * US_PER_S)
#define NETWORK_SETTLE_DELAY  (1 * US_PER_S)
/* Dial-backs get lost, a port gets forwarded, a router gets a new address. */
#define RETEST_INTERVAL_MIN (10 * US_PER_S)
#define RETEST_INTERVAL_MAX (600 * US_PER_S)

void
nat_detect_init(struct nat *nat)
{
	struct nat_detect *r = &nat->detect;

	r->patience = r->ask_at = r->quick_at = NEVER;
	r->asked_at = INT64_MIN / 2;
	r->fixed = nat->conf->advertise_addr.len != 0 ||
		   nat->conf->bind_addr.len != 0;
	if (!r->fixed)
		return;
	r->state = REACH_REACHABLE;
	r->vantage = r->asked = VANTAGE_IPV4;
	r->proven = true;
}

static void
apply_result(struct nat *nat, int64_t now, bool reachable)
{
	nat->detect.state = reachable ? REACH_REACHABLE : REACH_BEHIND_NAT;
	underlay_set_behind_nat(nat->addrs, now, !reachable);
	mapping_publish(nat);
}

/* An inside member works anywhere, a reachable one only where it was. */
void
nat_detect_restore(struct nat *nat, int64_t now)
{
	const struct state *s = nat->state;
	struct underlay *u = &nat->addrs->underlay;
	const bool same = ipaddr_eq(&s->announced, &u->announced);

	if (nat->detect.fixed || nat->conf->init || s->nnodes == 0 ||
	    s->reach == SAVED_REACH_UNKNOWN ||
	    !(same || (s->reach == SAVED_REACH_BEHIND_NAT &&
			  ipaddr_is_private(&u->announced))))
		return;
	if (same)
		u->observed = s->observed;
	nat->detect.proven = s->reach == SAVED_REACH_OPEN &&
			     s->observed.len != 16;
	u->was_tunnel_only = s->reach == SAVED_REACH_BEHIND_NAT;
	if (same)
		mapping_note_source(nat, &s->observed);
	apply_result(nat, now, s->reach == SAVED_REACH_OPEN);
}

void
nat_detect_save(struct nat *nat)
{
	struct state *s = nat->state;

	s->observed = nat->addrs->underlay.observed;
	s->reach = nat->self->tunnel_only ? SAVED_REACH_BEHIND_NAT
					  : SAVED_REACH_OPEN;
	if (!nat->self->behind_nat && !nat->detect.proven &&
	    nat->detect.vantage <= VANTAGE_LAN)
		s->reach = SAVED_REACH_UNKNOWN;
}

void
nat_detect_send_request(
    struct nat *nat, uint32_t id, const struct ipport *to, uint32_t seqno)
{
	struct msg_ping p = {
	    .seqno = seqno, .src_port = nat->conf->cluster_port};
	uint8_t msg[MSG_PLAIN_MAX];
	ssize_t n = msg_put_ping(msg, sizeof(msg), &p);

	if (n != -1)
		nat->self->ops.stream(id, to, msg, (size_t)n);
}

/* A dial-back to a neighbour passes no router, and would prove nothing. */
static bool
is_neighbour(const struct nat *nat, const struct ipaddr *ip)
{
	const struct underlay *u = &nat->addrs->underlay;

	return !local_addr_is_public(nat->conf, ip) ||
	       ipaddr_same_lan(&u->announced, ip) ||
	       ipaddr_same_lan(&u->other, ip);
}

static uint32_t
start_test(struct nat *nat, int64_t now, const struct ipport *to, bool joins)
{
	struct nat_detect *r = &nat->detect;
	struct nat_test *t;

	if (!self_connects(nat->self, to))
		return 0;
	/* An entry that still awaits its answer is given up last. */
	do
		t = &r->tests[r->ntests++ % NAT_TESTS_MAX];
	while (t->id != 0 && t->observed.len == 0 &&
	       r->ntests % NAT_TESTS_MAX != 0);
	*t = (struct nat_test){
	    .id = self_stream_id(nat->self, STREAM_NAT_DETECT),
	    .seqno = random_u32(),
	    .asked_at = r->asked_at = now,
	    .until = NEVER,
	    .near = to->ip.len == 16 && is_neighbour(nat, &to->ip),
	    .joins = joins};
	nat_detect_send_request(nat, t->id, to, t->seqno);
	return t->id;
}

uint32_t
nat_detect_start(struct nat *nat, int64_t now, const struct ipport *to)
{
	return start_test(nat, now, to, true);
}

static void
ask_by(struct nat *nat, int64_t at)
{
	if (!nat->detect.fixed && nat->self->swim != NULL)
		nat->detect.ask_at = earlier(nat->detect.ask_at, at);
}

static void
ask_later(struct nat *nat, int64_t now)
{
	struct nat_detect *r = &nat->detect;

	r->pause = r->pause == 0 ? RETEST_INTERVAL_MIN
				 : earlier(r->pause * 2, RETEST_INTERVAL_MAX);
	ask_by(nat, now + r->pause);
}

static void
forget_silence(struct nat_detect *r)
{
	r->silent.len = 0;
	r->unanswered = 0;
	r->quick_at = NEVER;
}

void
nat_detect_again(struct nat *nat, int64_t now)
{
	struct nat_detect *r = &nat->detect;

	if (r->fixed)
		return;
	/* Drop the tests of the former network, unless a first join needs one. */
	if (r->state != REACH_UNKNOWN)
		memset(r->tests, 0, sizeof(r->tests));
	r->vantage = r->asked = VANTAGE_NONE;
	r->proven = false;
	r->pause = 0;
	r->ask_at = NEVER;
	forget_silence(r);
	ask_by(nat, now + NETWORK_SETTLE_DELAY);
}

/* Do members reach this host at the address of its router? */
static bool
is_forwarded(const struct nat *nat)
{
	const struct underlay *u = &nat->addrs->underlay;

	return nat->detect.state == REACH_REACHABLE && u->observed.len != 0 &&
	       !local_addr_is_own(&u->net, &u->observed);
}

void
nat_detect_soon(struct nat *nat, int64_t now)
{
	const int64_t soonest = nat->detect.asked_at + RETEST_INTERVAL_MIN / 2;

	ask_by(nat, soonest > now ? soonest : now);
}

void
nat_detect_doubt(struct nat *nat, int64_t now)
{
	if (is_forwarded(nat) || mapping_is_guessed(nat))
		nat_detect_soon(nat, now);
}

void
nat_detect_stream(struct nat *nat, const struct ipaddr *from)
{
	if (nat->detect.proven || from->len != 4 || is_neighbour(nat, from) ||
	    ipnet_contains(&nat->conf->overlay, from))
		return;
	nat->detect.proven = true;
	mapping_publish(nat);
	self_save(nat->self, SAVE_SOON);
}

void
nat_detect_hidden(struct nat *nat, int64_t now)
{
	struct nat_detect *r = &nat->detect;

	if (r->vantage > VANTAGE_LAN || r->proven || nat->self->behind_nat ||
	    nat->mapping.neighbour.len == 0)
		return;
	r->vantage = VANTAGE_IPV6;
	nat->addrs->underlay.observed = nat->mapping.neighbour;
	apply_result(nat, now, false);
	ask_later(nat, now);
}

/*
 * A host behind NAT has to learn its router's IPv4 address. So it also asks at a
 * member's second address, and at the router of a neighbour, which may be a
 * different one.
 */
static bool
use_public_ipv4(
    const struct nat *nat, const struct member *by, struct ipport *at)
{
	struct meta meta;
	const struct ipaddr *ip = &meta.outer.at.ip;

	if (!nat->self->behind_nat || !nat->self->has4 || !by->answered ||
	    !meta_decode_ext(member_meta(by), by->metalen, &meta))
		return false;
	if (ip->len != 4)
		ip = &meta.other;
	if (ip->len != 4 || is_neighbour(nat, ip))
		return false;
	at->ip = *ip;
	return true;
}

/* From where a member sees this host, and at which address it is asked. */
static enum vantage
vantage_of(const struct nat *nat, const struct member *by, struct ipport *at)
{
	const struct ipport joined = peers_joined_addr(by);

	if (!by->supports_nat || by->tunnel_only || by->is_self ||
	    by->state != MEMBER_ALIVE)
		return VANTAGE_NONE;
	*at = by->at;
	if (joined.ip.len != 0 && ipaddr_is_private(&at->ip))
		*at = joined;
	else
		other_family_to(nat->self, at);
	if (!self_reaches(nat->self, &at->ip))
		return VANTAGE_NONE;
	if (is_neighbour(nat, &at->ip))
		return use_public_ipv4(nat, by, at) ? VANTAGE_IPV6
						    : VANTAGE_LAN;
	if (at->ip.len == 16 && mapping_is_guessed(nat))
		(void)use_public_ipv4(nat, by, at);
	/* A neighbour's outer address needs a hairpin: a different member is better. */
	if (joined.ip.len != 0 && is_neighbour(nat, &joined.ip))
		return VANTAGE_IPV6;
	return at->ip.len == 4 ? VANTAGE_IPV4 : VANTAGE_IPV6;
}

bool
nat_detect_has_tester(const struct nat *nat)
{
	const struct member_table *t = swim_members(nat->self->swim);
	struct ipport at;
	unsigned i;

	for (i = 0; i < t->n; i++)
		if (vantage_of(nat, t->list[i], &at) > VANTAGE_LAN)
			return true;
	return false;
}

bool
nat_detect_waits(const struct nat *nat)
{
	unsigned i;

	for (i = 0; i < NAT_TESTS_MAX; i++)
		if (nat->detect.tests[i].id != 0 &&
		    nat->detect.tests[i].until != NEVER)
			return true;
	return false;
}

void
nat_detect_member_event(struct nat *nat, int64_t now, const struct member *by)
{
	struct nat_detect *r = &nat->detect;
	struct ipport at;
	enum vantage v;

	if (r->vantage == VANTAGE_IPV4)
		return;
	v = vantage_of(nat, by, &at);
	if (v > r->vantage && v > r->asked)
		ask_by(nat, now + NETWORK_SETTLE_DELAY);
}

/* What a request to a member promises, from least to most. */
enum promise {
	PROMISE_NONE,
	PROMISE_LAN,
	PROMISE_SILENT, /* the last request went there */
	PROMISE_DOUBTFUL,
	PROMISE_IPV6,
	PROMISE_IPV4
};

static enum promise
promise_of(const struct nat *nat, const struct member *by,
    const struct ipport *at, enum vantage v)
{
	if (v <= VANTAGE_LAN)
		return v == VANTAGE_LAN ? PROMISE_LAN : PROMISE_NONE;
	if (ipaddr_eq(&at->ip, &nat->detect.silent))
		return PROMISE_SILENT;
	/* Only a hairpin leads to the address of this host's own router. */
	if (ipaddr_eq(&at->ip, &nat->mapping.neighbour) || !by->answered)
		return PROMISE_DOUBTFUL;
	return v == VANTAGE_IPV4 ? PROMISE_IPV4 : PROMISE_IPV6;
}

static void
ask_farthest(struct nat *nat, int64_t now)
{
	const struct member_table *t = swim_members(nat->self->swim);
	struct nat_detect *r = &nat->detect;
	enum vantage v, best = VANTAGE_NONE;
	enum promise promise, most = PROMISE_NONE;
	unsigned i, from = random_u32();
	struct ipport at, to;
	const struct member *by;

	for (i = 0; i < t->n && most != PROMISE_IPV4; i++) {
		by = t->list[(from + i) % t->n];
		v = vantage_of(nat, by, &at);
		if ((promise = promise_of(nat, by, &at, v)) > most) {
			best = v;
			to = at;
			most = promise;
		}
	}
	r->quick_at = NEVER;
	/* The last request is still under way, and nobody else can be asked. */
	if (r->ask_at > now && most <= PROMISE_SILENT)
		return;
	r->ask_at = NEVER;
	if (best > r->asked)
		r->asked = best;
	if (best == VANTAGE_NONE) {
		if (nat->self->behind_nat || is_forwarded(nat))
			ask_later(nat, now);
		return;
	}
	if (r->unanswered++ < QUICK_ASKS_MAX)
		r->quick_at = now + QUICK_ASK_INTERVAL;
	r->silent = to.ip;
	(void)start_test(nat, now, &to, false);
}

enum dial_back_answer
nat_detect_read_ack(const struct msg_ack *a, struct ipaddr *observed)
{
	struct dial_back d;

	if (!dial_back_get(a->payload.p, a->payload.len, &d))
		return DIAL_BACK_UNSUPPORTED;
	*observed = d.observed;
	return d.behind_nat ? DIAL_BACK_BEHIND_NAT : DIAL_BACK_SENT;
}

static bool
is_translated(const struct nat *nat, const struct nat_test *t)
{
	return !local_addr_is_own(&nat->addrs->underlay.net, &t->observed);
}

/*
 * Without NAT one kind of dial-back is enough: such members work by TCP or by UDP
 * alone. A router with NAT may let in UDP for a port that was used before.
 * A host that was reached before is not given up for a member whose UDP fails.
 */
static bool
is_reached(const struct nat *nat, const struct nat_test *t)
{
	if (!is_translated(nat, t))
		return t->udp || t->tcp;
	return t->tcp && (t->udp || nat->detect.state == REACH_REACHABLE);
}

static enum vantage
vantage_of_test(const struct nat *nat, const struct nat_test *t)
{
	if ((t->near || ipaddr_is_private(&t->observed)) &&
	    !is_translated(nat, t))
		return VANTAGE_LAN;
	return t->observed.len == 4 ? VANTAGE_IPV4 : VANTAGE_IPV6;
}

/* A join through a neighbour says nothing about a router that was found before. */
static bool
counts(const struct nat *nat, const struct nat_test *t, enum vantage v)
{
	if (v == VANTAGE_LAN && nat->self->behind_nat &&
	    (t->joins || nat->mapping.neighbour.len != 0))
		return false;
	if (v == VANTAGE_LAN && t->joins && is_forwarded(nat))
		return false;
	return v >= nat->detect.vantage;
}

static void
conclude(struct nat *nat, int64_t now, struct nat_test *t)
{
	const enum vantage v = vantage_of_test(nat, t);
	const bool reached = is_reached(nat, t);
	struct nat_detect *r = &nat->detect;

	t->until = NEVER;
	/* Otherwise the entry stays, since a dial-back may come late. */
	if (reached)
		t->id = 0;
	if (t->observed.len == 16)
		nat->addrs->underlay.reached_by_ipv6 = reached;
	if (!counts(nat, t, v)) {
		if (nat->self->behind_nat || is_forwarded(nat))
			ask_later(nat, now);
		return;
	}
	if (!reached && r->state == REACH_REACHABLE && v == r->vantage &&
	    r->doubts++ == 0) {
		ask_by(nat, now + NETWORK_SETTLE_DELAY); /* packets get lost */
		return;
	}
	r->doubts = 0;
	r->vantage = v;
	if (v == VANTAGE_IPV4)
		r->proven = reached;
	nat->addrs->underlay.observed = t->observed;
	apply_result(nat, now, reached);
	kept_addr_tested(nat->addrs, now, reached);
	if (!reached || is_forwarded(nat))
		ask_later(nat, now);
}

/* An answer or a dial-back has come. */
static void
review(struct nat *nat, int64_t now, struct nat_test *t, bool waits)
{
	const int64_t trip = (now - t->asked_at) / 2;

	if (t->observed.len == 0)
		return;
	if (is_reached(nat, t))
		conclude(nat, now, t);
	else if (waits && is_translated(nat, t) && !t->udp &&
		 nat->detect.state != REACH_REACHABLE)
		t->until = now + UDP_DIAL_BACK_TIMEOUT + trip / 16;
	else if (waits)
		t->until = now + TCP_DIAL_BACK_TIMEOUT + trip;
}

static struct nat_test *
find_test(struct nat *nat, uint32_t id, uint32_t seqno)
{
	struct nat_test *t = nat->detect.tests;

	for (; t < nat->detect.tests + NAT_TESTS_MAX; t++)
		if (t->id != 0 && (id != 0 ? t->id == id : t->seqno == seqno))
			return t;
	return NULL;
}

enum dial_back_answer
nat_detect_reply(struct nat *nat, int64_t now, uint32_t id, const uint8_t *body,
    size_t len, const char *why)
{
	enum dial_back_answer answer = why == NULL ? DIAL_BACK_UNSUPPORTED
						   : DIAL_BACK_NO_ANSWER;
	struct nat_test *t = find_test(nat, id, 0);
	struct ipaddr observed;
	struct msg_ack a;

	if (why == NULL && msg_get_ack(body, len, &a) == 0)
		answer = nat_detect_read_ack(&a, &observed);
	if (why == NULL && nat->detect.patience == NEVER)
		nat->detect.patience = now + OTHER_ANSWERS_TIMEOUT;
	if (t == NULL)
		return answer;
	if (why == NULL && !t->joins)
		forget_silence(&nat->detect);
	if (answer == DIAL_BACK_SENT) {
		t->observed = observed;
		mapping_note_source(nat, &observed);
		review(nat, now, t, true);
		return answer;
	}
	if (!t->joins)
		ask_later(nat, now);
	t->id = 0;
	return answer;
}

bool
nat_detect_packet(
    struct nat *nat, int64_t now, const uint8_t *plain, size_t len)
{
	struct ipaddr observed;
	struct nat_test *t;
	struct msg_ack a;

	if (len == 0 || plain[0] != MSG_ACK ||
	    msg_get_ack(plain + 1, len - 1, &a) == -1 ||
	    (t = find_test(nat, 0, a.seqno)) == NULL ||
	    nat_detect_read_ack(&a, &observed) == DIAL_BACK_UNSUPPORTED)
		return false;
	if (!t->udp) {
		t->udp = true;
		t->observed = observed;
		review(nat, now, t, t->until != NEVER);
	}
	return true;
}

static void
dial_back(struct nat *nat, const struct ipport *to, uint32_t seqno,
    const uint8_t *ack, size_t len)
{
	struct msg_ping p = {.seqno = seqno};
	uint8_t msg[MSG_PLAIN_MAX];
	ssize_t n = msg_put_ping(msg, sizeof(msg), &p);
	uint32_t id = self_stream_id(nat->self, STREAM_DIAL_BACK);
	unsigned i;

	for (i = 0; i < UDP_DIAL_BACKS; i++)
		nat->self->ops.dial_back(to, ack, len);
	if (n != -1 && self_connects(nat->self, to))
		nat->self->ops.stream(id, to, msg, (size_t)n);
}

bool
nat_detect_request(struct nat *nat, int64_t now, const struct ipport *from,
    uint8_t type, const uint8_t *body, size_t len, uint8_t **reply,
    size_t *replylen)
{
	const struct dial_back d = {
	    nat->self->behind_nat && is_neighbour(nat, &from->ip), from->ip};
	uint8_t payload[DIAL_BACK_MAX];
	struct msg_ack a = {.payload = {payload, dial_back_put(&d, payload)}};
	struct ipport to = {.ip = from->ip};
	struct nat_test *t;
	struct msg_ping p;
	ssize_t n;

	if (type != MSG_PING || msg_get_ping(body, len, &p) == -1 ||
	    p.node.len != 0)
		return false;
	if (p.src_port == 0) {
		if ((t = find_test(nat, 0, p.seqno)) != NULL) {
			t->tcp = true;
			review(nat, now, t, false);
		}
		return false; /* swim/ answers */
	}
	if ((*reply = malloc(MSG_PLAIN_MAX)) == NULL)
		return false;
	a.seqno = p.seqno;
	n = msg_put_ack(*reply, MSG_PLAIN_MAX, &a);
	*replylen = n == -1 ? 0 : (size_t)n;
	to.port = p.src_port;
	if (n != -1 && !d.behind_nat)
		dial_back(nat, &to, p.seqno, *reply, *replylen);
	return true;
}

void
nat_detect_tick(struct nat *nat, int64_t now)
{
	struct nat_test *t = nat->detect.tests;

	for (; t < nat->detect.tests + NAT_TESTS_MAX; t++)
		if (t->id != 0 && t->until <= now)
			conclude(nat, now, t);
	if (earlier(nat->detect.ask_at, nat->detect.quick_at) <= now)
		ask_farthest(nat, now);
}

int64_t
nat_detect_deadline(const struct nat *nat)
{
	const struct nat_detect *r = &nat->detect;
	int64_t d = earlier(r->ask_at, r->quick_at);
	unsigned i;

	for (i = 0; i < NAT_TESTS_MAX; i++)
		if (r->tests[i].id != 0)
			d = earlier(d, r->tests[i].until);
	return r->patience > nat->self->now ? earlier(d, r->patience) : d;
}
