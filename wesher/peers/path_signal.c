/*
 * How path messages travel, in the gossip process, and the echo that proves a
 * path. Any holder of the cluster key can send a message in any member's name.
 * Only one that comes through the member's tunnel is surely the member's.
 */
#include <string.h>

#include "wesher/peers/peers_int.h"

/* A longer round trip is a late or replayed answer. */
#define RTT_MAX (4 * US_PER_S)

bool
path_signal_echoes(const struct peers *ps, const struct peer *p)
{
	return p->want.has_paths && !p->want.bound_gossip &&
	       !ps->cfg.bound_gossip;
}

static struct ipport
tunnel_addr(const struct peer *p)
{
	return (struct ipport){p->want.addr, p->m->at.port};
}

static void
use_contact_port(const struct path *t, struct ipport *at)
{
	if (ipaddr_eq(&at->ip, &t->candidates.contact.ip))
		at->port = t->candidates.contact.port;
}

bool
path_signal_nth_addr(const struct peer *p, unsigned i, struct ipport *at)
{
	struct ipaddr ip[PEERS_CANDIDATES_MAX];

	if (i >= path_candidates_turns(p, ip))
		return false;
	*at = (struct ipport){ip[i], p->m->at.port};
	use_contact_port(p->path, at);
	return true;
}

void
path_signal_addr(const struct peer *p, struct ipport *at)
{
	const struct path *t = p->path;
	struct ipaddr ip[PEERS_CANDIDATES_MAX];
	unsigned n;

	*at = (struct ipport){p->want.endpoint.ip, p->m->at.port};
	if (!path_is_on(t))
		return;
	if (path_is_direct(t))
		at->ip = t->home.ip;
	else if (t->searches > 0 && (n = path_candidates_turns(p, ip)) > 0)
		at->ip = ip[(t->searches - 1) % n];
	else if (t->candidates.contact.ip.len != 0)
		at->ip = t->candidates.contact.ip;
	if (!path_is_direct(t))
		use_contact_port(t, at);
}

void
path_signal_fill(const struct peers *ps, const struct peer *p,
    enum path_kind kind, struct path_message *m)
{
	*m = (struct path_message){
	    .kind = kind, .nonce = p->path->nonce, .stamp = (uint32_t)ps->now};
	memcpy(m->from, ps->cfg.self_key, WG_KEY_LEN);
	memcpy(m->to, p->want.key, WG_KEY_LEN);
	if (kind == PATH_OBSERVED || kind >= PATH_SYNC)
		return;
	m->endpoints = ps->paths.own;
	if (ps->cfg.behind_nat && !ps->paths.observed)
		m->flags |= PATH_F_OBSERVE;
	if (!path_has_session(ps, p))
		m->flags |= PATH_F_NO_SESSION;
}

/*
 * A flood of forged messages must not suppress this host's own. Echoes stay in
 * the tunnel, and a working tunnel would seem broken without them.
 */
static bool
may_send(struct peers *ps, const struct path_message *m)
{
	const bool own = !(m->flags & PATH_F_FORWARDED) &&
			 (m->kind == PATH_OFFER || m->kind == PATH_SYNC ||
			     m->kind == PATH_OBSERVED ||
			     m->kind == PATH_RELAY_REQUEST ||
			     m->kind == PATH_RELAY_PAUSE);

	return m->kind <= PATH_ECHO_REPLY ||
	       bucket_take(own ? &ps->paths.messages : &ps->paths.replies,
		   ps->now / US_PER_MS);
}

void
path_signal_send_at(
    struct peers *ps, const struct ipport *at, const struct path_message *m)
{
	uint8_t b[PATH_MESSAGE_MAX];

	if (at->ip.len != 0 && may_send(ps, m))
		ps->cfg.ops->send(ps->cfg.arg, at, b, path_message_put(m, b));
}

void
path_signal_send(
    struct peers *ps, const struct peer *to, const struct path_message *m)
{
	struct ipport at = tunnel_addr(to);

	if (!to->want.behind_nat && peers_gossip_addr(to->m) == NULL)
		path_signal_addr(to, &at);
	path_signal_send_at(ps, &at, m);
}

void
peers_send_path(struct peers *ps, int64_t now, const struct member *to,
    const struct ipport *at, const struct path_message *m)
{
	ps->now = now;
	if (at != NULL)
		path_signal_send_at(ps, at, m);
	else
		path_signal_send(ps, to->udata, m);
}

bool
path_signal_reaches(const struct peer *p)
{
	if (p->m == NULL || p->m->state != MEMBER_ALIVE || !p->wanted ||
	    p->want.behind_nat)
		return false;
	return path_candidates_may_dial(p) || peers_connected(p->m);
}

static bool
may_help(const struct peer *q, const struct peer *to, bool connected)
{
	return q != to && q->want.has_paths && path_signal_reaches(q) &&
	       (!connected || peers_connected(q->m));
}

static unsigned
count_helpers(const struct peers *ps, const struct peer *to, bool connected)
{
	const struct peer *q;
	unsigned n = 0;

	TAILQ_FOREACH (q, &ps->all, all)
		n += may_help(q, to, connected);
	return n;
}

/* Each message takes the next helper, since one may lack a tunnel to the member. */
bool
path_signal_by_helper(
    struct peers *ps, const struct peer *to, const struct path_message *m)
{
	unsigned n = count_helpers(ps, to, true), skip;
	const bool connected = n > 0;
	const struct peer *q;

	if (!connected && (n = count_helpers(ps, to, false)) == 0)
		return false;
	skip = to->path->punch.helper % n;
	TAILQ_FOREACH (q, &ps->all, all)
		if (may_help(q, to, connected) && skip-- == 0 && m != NULL)
			path_signal_send(ps, q, m);
	return true;
}

int64_t
path_signal_rtt(const struct peers *ps, const struct path_message *m)
{
	return earlier((uint32_t)((uint32_t)ps->now - m->stamp) + 1LL, RTT_MAX);
}

void
path_signal_echo(struct peers *ps, struct peer *p, uint16_t tag)
{
	const struct ipport at = tunnel_addr(p);
	struct path_message m;

	/* The kernel answers this, even if the member's daemon is not running. */
	if (!path_signal_echoes(ps, p) ||
	    (p->path->state == PATH_CHECKING && p->path->steps > 0))
		ps->cfg.ops->trigger(ps->cfg.arg, &p->want.addr);
	if (!path_signal_echoes(ps, p))
		return;
	path_signal_fill(ps, p, PATH_ECHO, &m);
	m.number = tag;
	path_signal_send_at(ps, &at, &m);
}

/* The other end's trial has arrived, and trials of this end would undo its switch. */
static bool
is_overtaken(const struct peer *p, const struct path_message *echo)
{
	const enum path_state s = p->path->state;

	return echo->number != 0 && path_seeks_better(p) &&
	       (s == PATH_UP || s == PATH_OFFERING);
}

static void
recv_echo(struct peers *ps, struct peer *p, const struct path_message *m)
{
	const struct ipport at = tunnel_addr(p);
	struct path_message reply;

	path_signal_fill(ps, p, PATH_ECHO_REPLY, &reply);
	reply.nonce = m->nonce;
	reply.stamp = m->stamp;
	reply.number = m->number;
	path_signal_send_at(ps, &at, &reply);
	if (m->flags & PATH_F_OBSERVE)
		p->path->watch.reported.port = 0;
	if (!path_is_searching(p->path) && !is_overtaken(p, m))
		return;
	/* Two wary ends must not answer each other's echoes with echoes. */
	if (p->path->needs_ping_reply)
		return;
	/* The packet has set the endpoint, and the other end is searching. */
	path_up(ps, p);
	path_punch_yield(ps, p);
}

static void
recv_echo_reply(struct peers *ps, struct peer *p, const struct path_message *m)
{
	struct path *t = p->path;
	const struct path_candidate *c = path_candidates_by_tag(
	    &t->candidates, m->number);

	if (m->nonce != t->nonce)
		return;
	t->replied = true;
	t->needs_ping_reply = false;
	/* An echo that has waited for a handshake took two round trips. */
	t->rtt = path_signal_rtt(ps, m);
	if (t->route == PEERS_PATH_NONE && !path_has_session(ps, p))
		t->rtt = t->rtt / 2 + 1;
	if (path_is_searching(t) || t->state == PATH_SWITCHING) {
		if (c == NULL && t->state == PATH_SWITCHING)
			return;
		/* The search may have gone on to a different endpoint. */
		if (c != NULL && ipport_cmp(&c->at, &t->endpoint) != 0)
			(void)path_point(ps, p, &c->at, 0, 0);
		path_up(ps, p);
	} else if (c != NULL && t->state == PATH_SETTLING) {
		t->confirmed |= c->tag == t->tag;
	} else if (c != NULL && t->state < PATH_FAILED &&
		   path_seeks_better(p)) {
		path_switch(ps, p, &c->at);
	}
}

static void
forward(struct peers *ps, const struct path_message *m)
{
	const struct peer *to = peer_by_key(ps, m->to);
	struct path_message copy = *m;
	struct ipport at;

	if (to == NULL || to->m == NULL || !to->wanted ||
	    (m->flags & PATH_F_FORWARDED) || m->kind < PATH_OFFER ||
	    m->kind > PATH_SYNC)
		return;
	copy.flags |= PATH_F_FORWARDED;
	if (to->want.behind_nat || to->m->heard)
		path_signal_send(ps, to, &copy);
	/* A host behind the member's router may have taken its cluster port. */
	if (!to->want.behind_nat && peers_connected(to->m) &&
	    path_signal_echoes(ps, to) &&
	    (!to->m->heard || peers_gossip_addr(to->m) == NULL)) {
		at = tunnel_addr(to);
		path_signal_send_at(ps, &at, &copy);
	}
}

static void
dispatch(struct peers *ps, struct peer *p, const struct ipport *from,
    const struct path_message *m)
{
	const enum path_state was = p->path != NULL ? p->path->state : PATH_OFF;

	if (m->kind >= PATH_RELAY_REQUEST) {
		path_relay_recv(ps, p, from, m);
		return;
	}
	if (m->kind == PATH_OBSERVED ||
	    (m->kind <= PATH_ECHO_REPLY &&
		!ipaddr_eq(&from->ip, &p->want.addr)))
		return;
	/* A check that a late reply began would cause the next one. */
	if (m->kind == PATH_ECHO || m->kind == PATH_OFFER
		? !path_start(ps, p, false)
		: !path_is_on(p->path))
		return;
	if (m->kind != PATH_SYNC) {
		p->path->candidates.told = m->endpoints;
		p->path->candidates.told_by_tunnel = ipaddr_eq(
		    &from->ip, &p->want.addr);
		path_candidates_update(ps, p);
	}
	p->path->echoed |= m->kind <= PATH_ECHO_REPLY;
	if (m->kind == PATH_ECHO)
		recv_echo(ps, p, m);
	else if (m->kind == PATH_ECHO_REPLY)
		recv_echo_reply(ps, p, m);
	else
		path_punch_recv(ps, p, from, m);
	path_mistrust(p, was);
	peer_enqueue(ps, p);
}

void
peers_recv_path(struct peers *ps, int64_t now, const struct ipport *from,
    const struct member *by, const struct path_message *m)
{
	struct peer *p = by->udata;

	ps->now = now;
	if (memcmp(m->to, ps->cfg.self_key, WG_KEY_LEN) != 0)
		forward(ps, m);
	else if (p->want.has_paths)
		dispatch(ps, p, from, m);
	/* The message may have come from a new endpoint. */
	if (ipaddr_eq(&from->ip, &p->want.addr) || m->kind > PATH_SYNC)
		path_watch_soon(ps);
	peer_send_requests(ps);
}

void
peers_search_addr(const struct member *m, struct ipport *at)
{
	path_signal_addr(m->udata, at);
}
