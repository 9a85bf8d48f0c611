/*
 * `wesher check`, in the gossip process: it tests the ports between this host
 * and others. A TCP ping requests a dial-back from the other host, as in
 * detect.c. UDP pings and a datagram into the tunnel go out at the same time.
 *
 * Only the control socket starts a check. The other side may be hostile, but an
 * answer needs the random number that only the tested host got. An answer
 * changes nothing but the printed result.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/sys/sys.h"
#include "wesher/gossip/nat/nat_int.h"
#include "wesher/shared/lib/host_port.h"
#include "wesher/shared/lib/random.h"

/* At most this many checks run at a time. */
#define CHECKS_MAX 8
/* Pings are repeated, because packets get lost. */
#define PING_INTERVAL	US_PER_S
#define CHECK_TIMEOUT	(3 * US_PER_S)
#define HANDSHAKE_DELAY US_PER_S
/* wesher-policy gets this long to send the counters of the tunnels. */
#define COUNTERS_DELAY (200 * US_PER_MS)

static void
remove_check(struct portchecks *all, struct portcheck *c)
{
	TAILQ_REMOVE(&all->list, c, entry);
	all->n--;
	free(c);
}

void
portcheck_free(struct portchecks *all)
{
	while (!TAILQ_EMPTY(&all->list))
		remove_check(all, TAILQ_FIRST(&all->list));
}

static void
send_ping(struct nat *nat, const struct portcheck_host *h)
{
	struct msg_ping p = {.seqno = h->seqno + 1};
	uint8_t msg[MSG_PLAIN_MAX];
	ssize_t n = msg_put_ping(msg, sizeof(msg), &p);

	if (n != -1 && h->note[0] == '\0' && !h->acked)
		nat->self->ops.send(&h->at, msg, (size_t)n);
}

static void
request_dial_back(struct nat *nat, struct portcheck_host *h)
{
	if (!self_connects(nat->self, &h->at)) {
		snprintf(h->why, sizeof(h->why),
		    "the sandbox allows no TCP to port %u: start wesher with a "
		    "--join that has this port",
		    h->at.port);
	} else {
		h->id = self_stream_id(nat->self, STREAM_PORTCHECK);
		nat_detect_send_request(nat, h->id, &h->at, h->seqno);
	}
}

struct ipport
portcheck_member_addr(const struct nat *nat, const struct member *mb)
{
	struct ipport joined;
	struct peer_view v;

	if (mb->is_self || mb->tunnel_only)
		return mb->at;
	peers_view(nat->self->peers, mb, &v);
	joined = peers_joined_addr(mb);
	if (v.path != PEERS_PATH_DIRECT && v.path != PEERS_PATH_LAN)
		return joined.ip.len != 0 ? joined : mb->at;
	/* A router may forward a different port. */
	if (joined.ip.len != 0 && ipaddr_eq(&joined.ip, &v.endpoint.ip))
		return joined;
	return peers_gossip_needs_tunnel(mb) && v.endpoint.ip.len != 0
		   ? (struct ipport){v.endpoint.ip, mb->at.port}
		   : mb->at;
}

/* Returns the member that h stands for, or NULL. */
static const struct member *
member_of(const struct nat *nat, const struct portcheck_host *h)
{
	const struct member_table *t = swim_members(nat->self->swim);
	struct ipport at;
	unsigned i;

	if (h->is_member)
		return member_find(t, h->name, strlen(h->name));
	for (i = 0; i < t->n; i++) {
		at = portcheck_member_addr(nat, t->list[i]);
		if (t->list[i]->state <= MEMBER_SUSPECT &&
		    ipport_cmp(&at, &h->at) == 0)
			return t->list[i];
	}
	return member_find_addr(t, &h->at);
}

/* Start the tests of a host whose address is known. */
static void
test_host(struct nat *nat, int64_t now, struct portcheck *c,
    struct portcheck_host *h)
{
	const struct member *mb = member_of(nat, h);
	struct peer_view v;

	h->seqno = random_u32() & ~1u;
	c->end_at = now + CHECK_TIMEOUT;
	c->ping_at = now + PING_INTERVAL;
	if ((mb != NULL && mb->is_self) ||
	    (h->at.port == nat->conf->cluster_port &&
		local_addr_is_own(&nat->addrs->underlay.net, &h->at.ip))) {
		strlcpy(h->note, "that is this host", sizeof(h->note));
		return;
	}
	if (mb != NULL) {
		strlcpy(h->name, mb->name, sizeof(h->name));
		h->is_member = true;
		peers_view(nat->self->peers, mb, &v);
		if (v.why == PEER_OK) {
			nat->self->ops.trigger(&v.meta.overlay);
			if (!peers_session_is_valid(nat->self->peers, mb))
				c->earliest = now + HANDSHAKE_DELAY;
		}
	}
	if (mb != NULL && mb->tunnel_only) {
		strlcpy(h->note,
		    "it is behind NAT, and reached only through its tunnel",
		    sizeof(h->note));
		return;
	}
	if (h->other_family == NULL) {
		other_family_to(nat->self, &h->at);
	} else if (!self_reaches(nat->self, &h->at.ip)) {
		snprintf(h->note, sizeof(h->note), "this host has no IPv%d",
		    h->at.ip.len == 4 ? 4 : 6);
		return;
	}
	request_dial_back(nat, h);
	send_ping(nat, h);
}

static struct portcheck_host *
add_host(struct portcheck *c, const char *name, const struct ipport *at)
{
	struct portcheck_host *h = &c->host[c->n++];

	strlcpy(h->name, name, sizeof(h->name));
	h->at = *at;
	return h;
}

/* Get a member's second address, if it may be tested. A member can name any
 * address there. */
static bool
get_second_addr(const struct nat *nat, const struct member *mb,
    struct ipport *at)
{
	struct meta meta;

	if (mb->is_self || mb->tunnel_only ||
	    meta_decode(member_meta(mb), mb->metalen, &meta) == -1)
		return false;
	*at = (struct ipport){meta.other, mb->at.port};
	return at->ip.len != mb->at.ip.len &&
	       local_addr_is_usable(&at->ip, nat->self->ops.reaches) &&
	       !local_addr_is_own(&nat->addrs->underlay.net, &at->ip) &&
	       member_find_addr(swim_members(nat->self->swim), at) == NULL;
}

/* Add a member, at an address of each family that it has. The address that
 * works takes the place of the announced one. */
static void
add_member(const struct nat *nat, struct portcheck *c, const struct member *mb)
{
	const struct ipport works = portcheck_member_addr(nat, mb);
	struct portcheck_host *second, *first = add_host(c, mb->name, &mb->at);
	struct ipport at;

	first->is_member = !mb->is_self;
	if (!get_second_addr(nat, mb, &at)) {
		first->at = works;
		return;
	}
	second = add_host(c, mb->name, &at);
	(works.ip.len == at.ip.len ? second : first)->at = works;
	second->is_member = true;
	second->other_family = first;
	first->other_family = second;
}

/* Add some members at random: those behind NAT, or the others. */
static void
add_random_members(struct nat *nat, struct portcheck *c, bool tunnel_only)
{
	const struct member_table *t = swim_members(nat->self->swim);
	unsigned i, n = 0, from = random_u32();

	for (i = 0; i < t->n && n < PORTCHECK_HOSTS_MAX; i++) {
		const struct member *mb = t->list[(from + i) % t->n];

		if (!mb->is_self && mb->tunnel_only == tunnel_only &&
		    mb->state <= MEMBER_SUSPECT) {
			add_member(nat, c, mb);
			n++;
		}
	}
}

/* Add the member or host of that name. Returns NULL, or the error. */
static const char *
add_named(struct nat *nat, struct portcheck *c, const char *name)
{
	const struct member_table *t = swim_members(nat->self->swim);
	const struct member *mb = member_find(t, name, strlen(name));
	struct ipport at = {.port = nat->conf->cluster_port};
	char host[CONF_JOINLEN];
	struct portcheck_host *h;
	uint16_t port = 0;

	if (mb == NULL && !host_port_parse(name, host, sizeof(host), &port))
		return "HOST is the name of a member, or " HOST_PORT_FORMS;
	/* Prefer a member of that name: /etc/hosts has only its overlay
	 * address. */
	if (mb == NULL)
		mb = member_find(t, host, strlen(host));
	if (mb != NULL && (port == 0 || port == mb->at.port)) {
		add_member(nat, c, mb);
		return NULL;
	}
	if (mb != NULL)
		at = portcheck_member_addr(nat, mb);
	if (port != 0)
		at.port = port;
	h = add_host(c, mb != NULL ? mb->name : host, &at);
	if (mb == NULL) {
		strlcpy(h->note, "cannot resolve the name: no answer",
		    sizeof(h->note));
		nat->self->ops.resolve(c->id, host);
	}
	return NULL;
}

bool
portcheck_start(struct nat *nat, struct control_request *rq)
{
	const int64_t now = rq->now;
	const char *host = rq->operand, *why;
	struct portcheck *c;
	unsigned i;

	if (nat->portchecks.n >= CHECKS_MAX)
		return request_refuse(rq,
		    "too many checks are running: try again in 10 s");
	if ((c = calloc(1, sizeof(*c))) == NULL)
		return request_refuse(rq, "out of memory");
	c->id = self_stream_id(nat->self, STREAM_PORTCHECK);
	if (host == NULL) {
		add_random_members(nat, c, false);
		if (c->n == 0)
			add_random_members(nat, c, true);
	} else if ((why = add_named(nat, c, host)) != NULL) {
		free(c);
		return request_refuse(rq, "%s", why);
	}
	c->end_at = c->n == 0 ? now : now + CHECK_TIMEOUT;
	c->ping_at = NEVER;
	TAILQ_INSERT_TAIL(&nat->portchecks.list, c, entry);
	nat->portchecks.n++;
	for (i = 0; i < c->n; i++)
		if (c->host[i].at.ip.len != 0)
			test_host(nat, now, c, &c->host[i]);
	return request_defer(rq, c->id);
}

/* Is the result final, whatever else arrives? */
static bool
has_final_result(const struct portcheck_host *h)
{
	return h->note[0] != '\0' ||
	       (h->acked && h->answer != DIAL_BACK_NO_ANSWER &&
		   (h->answer != DIAL_BACK_SENT || (h->udp && h->tcp)));
}

static void
end_if_complete(struct portcheck *c, int64_t now)
{
	unsigned i;

	for (i = 0; i < c->n; i++)
		if (!has_final_result(&c->host[i]))
			return;
	if (!c->awaits_counters)
		c->end_at = now > c->earliest ? now : c->earliest;
}

void
portcheck_resolved(struct nat *nat, int64_t now, uint32_t id,
    const struct ipaddr *addrs, size_t n, const char *why)
{
	struct portcheck *c;
	size_t i;

	TAILQ_FOREACH (c, &nat->portchecks.list, entry)
		if (c->id == id)
			break;
	if (c == NULL || c->awaits_counters || c->host[0].at.ip.len != 0)
		return;
	strlcpy(c->host[0].note, n > 0 ? "" : why, sizeof(c->host[0].note));
	for (i = 1; i < n && i < PORTCHECK_HOSTS_MAX; i++)
		c->host[c->n++] = c->host[0];
	for (i = 0; i < n && i < PORTCHECK_HOSTS_MAX; i++) {
		c->host[i].at.ip = addrs[i];
		test_host(nat, now, c, &c->host[i]);
	}
	end_if_complete(c, now);
}

/* Returns the host whose request or pings use this seqno, or NULL. */
static struct portcheck_host *
find_host(struct nat *nat, uint32_t seqno, struct portcheck **of)
{
	struct portcheck *c;
	unsigned i;

	TAILQ_FOREACH (c, &nat->portchecks.list, entry)
		for (i = 0; i < c->n; i++)
			if (c->host[i].at.ip.len != 0 &&
			    c->host[i].seqno == (seqno & ~1u)) {
				*of = c;
				return &c->host[i];
			}
	return NULL;
}

static void
on_message(void *arg, uint8_t type, const uint8_t *body, size_t len)
{
	struct nat *nat = arg;
	struct portcheck_host *h;
	struct ipaddr observed;
	struct msg_ack a;
	struct portcheck *c;

	if (type != MSG_ACK || msg_get_ack(body, len, &a) == -1 ||
	    (h = find_host(nat, a.seqno, &c)) == NULL)
		return;
	if (a.seqno != h->seqno)
		h->acked = true;
	else if (nat_detect_read_ack(&a, &observed) != DIAL_BACK_UNSUPPORTED)
		h->udp = true;
	end_if_complete(c, nat->self->now);
}

void
portcheck_packet(struct nat *nat, const uint8_t *plain, size_t len)
{
	struct portcheck *c = TAILQ_FIRST(&nat->portchecks.list);

	if (c != NULL)
		(void)msg_packet(&c->scratch, plain, len, on_message, nat);
}

void
portcheck_request(struct nat *nat, int64_t now, uint8_t type,
    const uint8_t *body, size_t len)
{
	struct portcheck_host *h;
	struct msg_ping p;
	struct portcheck *c;

	if (type != MSG_PING || msg_get_ping(body, len, &p) == -1 ||
	    (h = find_host(nat, p.seqno, &c)) == NULL || p.seqno != h->seqno)
		return;
	h->tcp = true;
	end_if_complete(c, now);
}

void
portcheck_reply(struct nat *nat, int64_t now, uint32_t id, const uint8_t *body,
    size_t len, int error, const char *why)
{
	struct portcheck_host *h;
	struct msg_ack a;
	struct portcheck *c;

	TAILQ_FOREACH (c, &nat->portchecks.list, entry)
		for (h = c->host; h < c->host + c->n; h++) {
			if (h->id != id)
				continue;
			if (why == NULL && (msg_get_ack(body, len, &a) == -1 ||
					       a.seqno != h->seqno))
				why = "the answer is not a member's";
			h->error = error;
			if (why != NULL)
				strlcpy(h->why, why, sizeof(h->why));
			else
				h->answer =
				    nat_detect_read_ack(&a, &h->observed);
			end_if_complete(c, now);
			return;
		}
}

static void
report_result(struct nat *nat, struct portcheck *c)
{
	char *doc = portcheck_json(nat, c);

	nat->self->ops.command_done(c->id, doc);
	free(doc);
	remove_check(&nat->portchecks, c);
}

void
portcheck_tick(struct nat *nat, int64_t now)
{
	struct portcheck *c, *next;
	unsigned i;

	TAILQ_FOREACH_SAFE (c, &nat->portchecks.list, entry, next) {
		if (now >= c->end_at && c->awaits_counters) {
			report_result(nat, c);
		} else if (now >= c->end_at) {
			c->awaits_counters = true;
			c->end_at = now + COUNTERS_DELAY;
			c->ping_at = NEVER;
			(void)policy_stats();
		} else if (now >= c->ping_at) {
			c->ping_at = now + PING_INTERVAL;
			for (i = 0; i < c->n; i++)
				send_ping(nat, &c->host[i]);
		}
	}
}

int64_t
portcheck_deadline(const struct nat *nat)
{
	const struct portcheck *c;
	int64_t d = NEVER;

	TAILQ_FOREACH (c, &nat->portchecks.list, entry)
		d = earlier(d, earlier(c->end_at, c->ping_at));
	return d;
}
