/*
 * `wesher check`, in the gossip process: tries the ports between this host and
 * others. A TCP ping asks the other host to call back, as in reach.c; UDP pings
 * and a datagram into its tunnel go out at the same time.
 *
 * Only the control socket starts a check. The other side may be hostile, but an
 * answer needs the random number that only the asked host got, and changes
 * nothing but the printed result.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "wesher/lib/host_port.h"
#include "wesher/mesh/mesh_int.h"
#include "wesher/net/priv_client.h"

#define RUNNING	   8 /* checks at a time */
#define ID	   0xa0000000u /* see reach.c */
#define ID_MASK	   0xe0000000u
#define PING_EVERY US_PER_S /* packets get lost */
#define WAIT	   (3 * US_PER_S)
#define HANDSHAKE  US_PER_S
#define COUNTERS   (200 * US_PER_MS) /* until wesher-priv has told them */

void
check_init(struct checks *c)
{
	TAILQ_INIT(&c->list);
}

static void
end(struct checks *all, struct check *c)
{
	TAILQ_REMOVE(&all->list, c, entry);
	all->n--;
	free(c);
}

void
check_free(struct checks *all)
{
	while (!TAILQ_EMPTY(&all->list))
		end(all, TAILQ_FIRST(&all->list));
}

bool
check_is_id(uint32_t id)
{
	return (id & ID_MASK) == ID;
}

static uint32_t
next_id(struct mesh *m)
{
	return ID | (++m->checks.last_id & ~ID_MASK);
}

static void
ping(struct mesh *m, const struct check_host *h)
{
	struct msg_ping p = {.seqno = h->seqno + 1};
	uint8_t msg[MSG_PLAIN_MAX];
	ssize_t n = msg_put_ping(msg, sizeof(msg), &p);

	if (n != -1 && h->note[0] == '\0' && !h->acked)
		m->ops.send(&h->at, msg, (size_t)n);
}

static void
ask(struct mesh *m, struct check_host *h)
{
	if (!mesh_connects(m, &h->at)) {
		snprintf(h->why, sizeof(h->why),
		    "the sandbox allows no TCP to port %u: start wesher with a "
		    "--join that has this port",
		    h->at.port);
	} else {
		h->id = next_id(m);
		reach_question(m, h->id, &h->at, h->seqno);
	}
}

/* The address of h is known. */
static void
try(struct mesh *m, int64_t now, struct check *c, struct check_host *h)
{
	const struct member *mb = member_find_addr(
	    swim_members(m->swim), &h->at);
	struct peer_view v;

	h->seqno = mesh_random(m) & ~1u;
	c->end_at = now + WAIT;
	c->ping_at = now + PING_EVERY;
	if ((mb != NULL && mb->is_self) ||
	    (h->at.port == m->conf->cluster_port &&
		local_addr_is_own(&m->addr.net, &h->at.ip))) {
		strlcpy(h->note, "that is this host", sizeof(h->note));
		return;
	}
	if (mb != NULL) {
		strlcpy(h->name, mb->name, sizeof(h->name));
		peers_view(m->peers, mb, &v);
		if (v.why == PEER_OK) {
			m->ops.trigger(&v.meta.overlay);
			c->earliest = now + HANDSHAKE;
		}
	}
	if (mb != NULL && mb->inside) {
		strlcpy(h->note,
		    "it is behind NAT, and reached only through its tunnel",
		    sizeof(h->note));
		return;
	}
	other_family_to(m, &h->at);
	ask(m, h);
	ping(m, h);
}

static struct check_host *
add(struct check *c, const char *name, const struct ipport *at)
{
	struct check_host *h = &c->host[c->n++];

	strlcpy(h->name, name, sizeof(h->name));
	h->at = *at;
	return h;
}

/* Some public members, by chance. NULL, or why there are none. */
static const char *
add_members(struct mesh *m, struct check *c)
{
	const struct member_table *t = swim_members(m->swim);
	unsigned i, from = mesh_random(m);

	for (i = 0; i < t->n && c->n < CHECK_HOSTS; i++) {
		const struct member *mb = t->list[(from + i) % t->n];

		if (!mb->is_self && !mb->inside && mb->state <= MEMBER_SUSPECT)
			add(c, mb->name, &mb->at);
	}
	return c->n > 0 ? NULL
			: "this host knows no public member: name a HOST";
}

/* NULL, or why not. */
static const char *
add_named(struct mesh *m, struct check *c, const char *name)
{
	const struct member_table *t = swim_members(m->swim);
	const struct member *mb = member_find(t, name, strlen(name));
	struct ipport at = {.port = m->conf->cluster_port};
	char host[CONF_JOINLEN];
	struct check_host *h;
	uint16_t port = 0;

	if (mb == NULL && !host_port_parse(name, host, sizeof(host), &port))
		return "HOST is the name of a member, or " HOST_PORT_FORMS;
	/* The hosts file has only its overlay address. */
	if (mb == NULL)
		mb = member_find(t, host, strlen(host));
	if (mb != NULL)
		at = mb->at;
	if (port != 0)
		at.port = port;
	h = add(c, mb != NULL ? mb->name : host, &at);
	if (mb == NULL) {
		strlcpy(h->note, "cannot resolve the name: no answer",
		    sizeof(h->note));
		m->ops.resolve(c->id, host);
	}
	return NULL;
}

uint32_t
mesh_check(
    struct mesh *m, int64_t now, const char *host, char *words, size_t len)
{
	const char *why = mesh_not_now(m);
	struct check *c = NULL;
	unsigned i;

	m->now = now;
	if (why == NULL && m->checks.n >= RUNNING)
		why = "too many checks are running: try again in 10 s";
	else if (why == NULL && (c = calloc(1, sizeof(*c))) == NULL)
		why = "out of memory";
	if (c != NULL) {
		c->id = next_id(m);
		c->end_at = now + WAIT;
		c->ping_at = NEVER;
		why = host == NULL ? add_members(m, c) : add_named(m, c, host);
	}
	if (why != NULL) {
		free(c);
		strlcpy(words, why, len);
		return 0;
	}
	TAILQ_INSERT_TAIL(&m->checks.list, c, entry);
	m->checks.n++;
	for (i = 0; i < c->n; i++)
		if (c->host[i].at.ip.len != 0)
			try(m, now, c, &c->host[i]);
	return c->id;
}

/* Can no more answers change the result? */
static bool
is_settled(const struct check_host *h)
{
	return h->note[0] != '\0' ||
	       (h->acked && h->answer != REACH_ASKED &&
		   (h->answer != REACH_KNOWS || (h->udp && h->tcp)));
}

static void
settle(struct check *c, int64_t now)
{
	unsigned i;

	for (i = 0; i < c->n; i++)
		if (!is_settled(&c->host[i]))
			return;
	if (!c->counting)
		c->end_at = now > c->earliest ? now : c->earliest;
}

void
check_resolved(struct mesh *m, int64_t now, uint32_t id,
    const struct ipaddr *addrs, size_t n, const char *why)
{
	struct check *c;
	size_t i;

	TAILQ_FOREACH (c, &m->checks.list, entry)
		if (c->id == id)
			break;
	if (c == NULL || c->counting || c->host[0].at.ip.len != 0)
		return;
	strlcpy(c->host[0].note, n > 0 ? "" : why, sizeof(c->host[0].note));
	for (i = 1; i < n && i < CHECK_HOSTS; i++)
		c->host[c->n++] = c->host[0];
	for (i = 0; i < n && i < CHECK_HOSTS; i++) {
		c->host[i].at.ip = addrs[i];
		try(m, now, c, &c->host[i]);
	}
	settle(c, now);
}

/* The host that was asked with this number or the one before. */
static struct check_host *
find(struct mesh *m, uint32_t seqno, struct check **of)
{
	struct check *c;
	unsigned i;

	TAILQ_FOREACH (c, &m->checks.list, entry)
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
	struct mesh *m = arg;
	struct check_host *h;
	struct ipaddr seen;
	struct msg_ack a;
	struct check *c;

	if (type != MSG_ACK || msg_get_ack(body, len, &a) == -1 ||
	    (h = find(m, a.seqno, &c)) == NULL)
		return;
	if (a.seqno != h->seqno)
		h->acked = true;
	else if (reach_read(&a, &seen) != REACH_OLD)
		h->udp = true;
	settle(c, m->now);
}

void
check_packet(struct mesh *m, const uint8_t *plain, size_t len)
{
	struct check *c = TAILQ_FIRST(&m->checks.list);

	if (c != NULL)
		(void)msg_packet(&c->scratch, plain, len, on_message, m);
}

void
check_request(
    struct mesh *m, int64_t now, uint8_t type, const uint8_t *body, size_t len)
{
	struct check_host *h;
	struct msg_ping p;
	struct check *c;

	if (type != MSG_PING || msg_get_ping(body, len, &p) == -1 ||
	    (h = find(m, p.seqno, &c)) == NULL || p.seqno != h->seqno)
		return;
	h->tcp = true;
	settle(c, now);
}

bool
check_reply(struct mesh *m, int64_t now, uint32_t id, const uint8_t *body,
    size_t len, const char *why)
{
	struct check_host *h;
	struct msg_ack a;
	struct check *c;

	if (!check_is_id(id))
		return false;
	TAILQ_FOREACH (c, &m->checks.list, entry)
		for (h = c->host; h < c->host + c->n; h++) {
			if (h->id != id)
				continue;
			if (why == NULL && (msg_get_ack(body, len, &a) == -1 ||
					       a.seqno != h->seqno))
				why = "the answer is not a member's";
			if (why != NULL)
				strlcpy(h->why, why, sizeof(h->why));
			else
				h->answer = reach_read(&a, &h->seen);
			settle(c, now);
			return true;
		}
	return true; /* it came too late */
}

static void
finish(struct mesh *m, struct check *c)
{
	char *doc = check_json(m, c);

	m->ops.checked(c->id, doc);
	free(doc);
	end(&m->checks, c);
}

void
check_tick(struct mesh *m, int64_t now)
{
	struct check *c, *next;
	unsigned i;

	for (c = TAILQ_FIRST(&m->checks.list); c != NULL; c = next) {
		next = TAILQ_NEXT(c, entry);
		if (now >= c->end_at && c->counting) {
			finish(m, c);
		} else if (now >= c->end_at) {
			c->counting = true;
			c->end_at = now + COUNTERS;
			c->ping_at = NEVER;
			(void)priv_stats();
		} else if (now >= c->ping_at) {
			c->ping_at = now + PING_EVERY;
			for (i = 0; i < c->n; i++)
				ping(m, &c->host[i]);
		}
	}
}

int64_t
check_deadline(const struct mesh *m)
{
	const struct check *c;
	int64_t d = NEVER;

	TAILQ_FOREACH (c, &m->checks.list, entry) {
		d = earlier(c->end_at, d);
		d = earlier(c->ping_at, d);
	}
	return d;
}
