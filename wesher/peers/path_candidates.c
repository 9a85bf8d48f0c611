/*
 * The candidates of a member, in the gossip process, and the order in which they
 * are tried. Any holder of the key can name any address. So one address is listed
 * at most twice, and one that stays silent is tried again only while the member
 * takes part.
 */
#include <string.h>

#include "wesher/net/net.h"
#include "wesher/peers/peers_int.h"

#define PORTS_PER_ADDR_MAX 2
#define FAILURES_MAX	   3
#define IPV4_TRIALS_MAX	   (PORTS_PER_ADDR_MAX * FAILURES_MAX)
/* Other addresses than the announced one have turns only in so many searches. */
#define TURNS_MAX 8

enum rank {
	RANK_JOINED,
	RANK_LAN, /* behind the same router */
	RANK_ANNOUNCED,
	RANK_IPV6, /* usually without NAT */
	RANK_IPV4,
	RANK_NEAR, /* many homes have the same private network */
	RANK_FAR /* a private address that no route may lead to */
};

/* Is it in the network of an own address, or of an observed one? Behind two routers,
 * the latter lies between them. */
static bool
is_near(const struct peers *ps, const struct ipaddr *ip, bool observed)
{
	const struct endpoints *own = &ps->paths.own;
	const struct endpoint *e;

	for (e = own->e; e < own->e + own->n; e++)
		if (e->observed == observed && ipaddr_same_lan(&e->at.ip, ip))
			return true;
	return false;
}

bool
path_candidates_is_local(
    const struct peers *ps, const struct peer *p, const struct ipaddr *ip)
{
	const struct path_candidates *all = &p->path->candidates;
	const struct path_candidate *c;

	for (c = all->c; c < all->c + all->n; c++)
		if (ipaddr_eq(&c->at.ip, ip))
			return c->origin != PEERS_ORIGIN_OBSERVED &&
			       is_near(ps, ip, false);
	return false;
}

static bool
is_own(const struct peers *ps, const struct ipaddr *ip, bool observed)
{
	const struct endpoints *own = &ps->paths.own;
	const struct endpoint *e;

	for (e = own->e; e < own->e + own->n; e++)
		if (e->observed == observed && ipaddr_eq(&e->at.ip, ip))
			return true;
	return false;
}

bool
path_candidates_share_router(const struct peers *ps, const struct peer *p)
{
	const struct path_candidates *all = &p->path->candidates;
	const struct path_candidate *c;

	for (c = all->c; c < all->c + all->n; c++)
		if (is_own(ps, &c->at.ip, true))
			return true;
	return false;
}

static enum rank
rank_of(const struct peers *ps, const struct path_candidate *c, bool neighbour)
{
	if (c->origin == PEERS_ORIGIN_JOINED)
		return RANK_JOINED;
	if (c->origin == PEERS_ORIGIN_ANNOUNCED)
		return RANK_ANNOUNCED;
	if (c->origin == PEERS_ORIGIN_OBSERVED || !ipaddr_is_private(&c->at.ip))
		return c->at.ip.len == 16 ? RANK_IPV6 : RANK_IPV4;
	if (is_near(ps, &c->at.ip, false))
		return neighbour ? RANK_LAN : RANK_NEAR;
	return neighbour || is_near(ps, &c->at.ip, true) ? RANK_NEAR : RANK_FAR;
}

static struct path_candidate *
path_candidates_find(struct path_candidates *all, const struct ipport *at)
{
	struct path_candidate *c;

	for (c = all->c; c < all->c + all->n; c++)
		if (ipport_cmp(&c->at, at) == 0)
			return c;
	return NULL;
}

bool
path_candidates_have(const struct path_candidates *all, const struct ipaddr *ip)
{
	unsigned i;

	for (i = 0; i < all->n; i++)
		if (ipaddr_eq(&all->c[i].at.ip, ip))
			return true;
	return false;
}

/* Anybody can forge a path message that does not come through the tunnel. */
static bool
is_named_by_member(
    const struct path_candidates *all, const struct path_candidate *c)
{
	return c->origin == PEERS_ORIGIN_JOINED ||
	       c->origin == PEERS_ORIGIN_ANNOUNCED || all->told.n == 0 ||
	       all->told_by_tunnel;
}

/* A forged list displaces candidates with their failures, so the trials are counted too. */
const struct path_candidate *
path_candidates_next_ipv4(struct path_candidates *all)
{
	const struct path_candidate *c;

	if (all->ipv4_trials == IPV4_TRIALS_MAX)
		return NULL;
	for (c = all->c; c < all->c + all->n; c++)
		if (c->at.ip.len == 4 && !ipaddr_is_private(&c->at.ip) &&
		    c->failures < FAILURES_MAX && is_named_by_member(all, c)) {
			all->ipv4_trials++;
			return c;
		}
	return NULL;
}

struct path_candidate *
path_candidates_by_tag(struct path_candidates *all, uint16_t tag)
{
	struct path_candidate *c;

	for (c = all->c; c < all->c + all->n; c++)
		if (c->tag == tag)
			return c;
	return NULL;
}

static void
add(const struct peers *ps, struct path_candidates *all,
    const struct ipaddr *ip, uint16_t port, enum peers_origin origin)
{
	const struct ipport at = {*ip, port};
	unsigned i, same = 0;

	for (i = 0; i < all->n; i++)
		same += ipaddr_eq(&all->c[i].at.ip, ip);
	if (all->n < PEERS_CANDIDATES_MAX && same < PORTS_PER_ADDR_MAX &&
	    check_endpoint(&at) && ps->cfg.ops->reaches(ps->cfg.arg, ip) &&
	    !is_own(ps, ip, false) && path_candidates_find(all, &at) == NULL)
		all->c[all->n++] = (struct path_candidate){
		    .at = at, .origin = origin};
}

static void
add_all(const struct peers *ps, const struct peer *p, const struct meta *meta)
{
	struct path_candidates *all = &p->path->candidates;
	const uint16_t port = meta->has_wgport ? meta->wgport
					       : DEF_WIREGUARD_PORT;
	const struct endpoint *e;

	add(ps, all, &all->contact.ip, port, PEERS_ORIGIN_JOINED);
	if (!p->want.behind_nat) {
		add(ps, all, &p->m->at.ip, port, PEERS_ORIGIN_ANNOUNCED);
		add(ps, all, &meta->other, port, PEERS_ORIGIN_ANNOUNCED);
	}
	for (e = all->told.e; e < all->told.e + all->told.n; e++)
		add(ps, all, &e->at.ip, e->at.port,
		    e->observed ? PEERS_ORIGIN_OBSERVED : PEERS_ORIGIN_LOCAL);
	/* A router that found the port taken towards one member keeps it towards
	 * others. */
	for (e = all->told.e; e < all->told.e + all->told.n; e++)
		if (e->observed)
			add(ps, all, &e->at.ip, port, PEERS_ORIGIN_OBSERVED);
	if (all->told.n > 0)
		return;
	add(ps, all, &meta->outer.at.ip, meta->outer.at.port,
	    PEERS_ORIGIN_OBSERVED);
	add(ps, all,
	    p->m->tunnel_only || meta->lan.len != 0 ? &meta->lan : &p->m->at.ip,
	    port, PEERS_ORIGIN_LOCAL);
}

void
path_candidates_update(struct peers *ps, struct peer *p)
{
	struct path_candidates *all = &p->path->candidates, old = *all;
	struct path_candidate *c;
	const struct path_candidate *was;
	struct meta meta;
	bool neighbour;

	if (meta_decode(member_meta(p->m), p->m->metalen, &meta) == -1)
		return;
	all->n = 0;
	add_all(ps, p, &meta);
	neighbour = path_candidates_share_router(ps, p) ||
		    is_own(ps, &meta.outer.at.ip, true);
	for (c = all->c; c < all->c + all->n; c++) {
		if ((was = path_candidates_find(&old, &c->at)) != NULL) {
			c->tag = was->tag;
			c->outcome = was->outcome;
			c->failures = was->failures;
			c->selected = was->selected;
		} else {
			c->tag = all->last_tag = all->last_tag % UINT16_MAX + 1;
		}
		c->rank = (uint8_t)rank_of(ps, c, neighbour);
		/* Others see the member there, so that network is routed. A member
		 * lists an own address first only if they see it at no other. */
		if (c->rank == RANK_FAR &&
		    (ipaddr_eq(&c->at.ip, &meta.outer.at.ip) ||
			(all->told.n > 0 &&
			    ipaddr_eq(&c->at.ip, &all->told.e[0].at.ip))))
			c->rank = RANK_NEAR;
	}
}

bool
path_candidates_may_dial(const struct peer *p)
{
	return p->m->answered ||
	       (p->path != NULL && p->path->candidates.contact.ip.len != 0);
}

/* Any holder of the key can name an address, so most have only a few turns. */
static bool
has_turn(const struct peer *p, const struct path_candidate *c)
{
	if (c->origin == PEERS_ORIGIN_JOINED ||
	    ipaddr_eq(&c->at.ip, &p->want.endpoint.ip) ||
	    ipport_cmp(&c->at, &p->path->home) == 0)
		return true;
	if (c->origin != PEERS_ORIGIN_LOCAL && p->path->punch.takes_part)
		return true;
	return p->path->searches <= TURNS_MAX &&
	       (c->origin == PEERS_ORIGIN_ANNOUNCED ||
		   path_candidates_may_dial(p));
}

unsigned
path_candidates_turns(
    const struct peer *p, struct ipaddr ip[PEERS_CANDIDATES_MAX])
{
	const struct path_candidates *all = &p->path->candidates;
	const struct path_candidate *c;
	unsigned i, n = 0;

	for (c = all->c; c < all->c + all->n; c++) {
		for (i = 0; i < n && !ipaddr_eq(&ip[i], &c->at.ip); i++)
			;
		if (i == n && has_turn(p, c))
			ip[n++] = c->at.ip;
	}
	return n;
}

static bool
may_be_open(const struct peers *ps, const struct peer *p,
    const struct path_candidate *c)
{
	const bool session = path_has_session(ps, p);

	if (c->origin == PEERS_ORIGIN_JOINED)
		return true;
	/* The member has answered at one address. The other may be a victim's. */
	if (c->origin == PEERS_ORIGIN_ANNOUNCED)
		return session ||
		       (p->m->answered &&
			   (c->failures < FAILURES_MAX ||
			       ipaddr_eq(&c->at.ip, &p->want.endpoint.ip)));
	/* Without a session each trial takes long, and a relay is faster. A host
	 * may enter the member's LAN and keep its address. */
	if (session && c->origin == PEERS_ORIGIN_LOCAL &&
	    is_near(ps, &c->at.ip, false))
		return true;
	/* A relayed tunnel goes on asking whether UDP passes. */
	if (c->failures >= FAILURES_MAX && !(session && !p->want.behind_nat))
		return false;
	return !p->want.behind_nat &&
	       (session || p->path->candidates.told.n > 0);
}

/* The selected candidate to try first. Those that have failed come later. */
static struct path_candidate *
first_selected(struct path_candidates *all)
{
	struct path_candidate *c, *best = NULL;

	for (c = all->c; c < all->c + all->n; c++)
		if (c->selected &&
		    (best == NULL || c->rank + c->failures * 2 <
					 best->rank + best->failures * 2))
			best = c;
	return best;
}

void
path_candidates_select(struct peers *ps, struct peer *p, enum path_selection s)
{
	struct path_candidates *all = &p->path->candidates;
	const bool works = p->path->route != PEERS_PATH_NONE;
	struct path_candidate *c, *best;

	path_candidates_update(ps, p);
	for (c = all->c; c < all->c + all->n; c++)
		c->selected = !(works && c->rank == RANK_FAR) &&
			      (s != SELECT_OPEN || may_be_open(ps, p, c));
	if (s != SELECT_BEST)
		return;
	best = first_selected(all);
	for (c = all->c; c < all->c + all->n; c++)
		c->selected = c == best;
}

uint16_t
path_candidates_try(struct path_candidates *all, const struct ipport *at)
{
	struct path_candidate *c = path_candidates_find(all, at);

	if (c == NULL)
		return 0;
	c->selected = false;
	c->outcome = PEERS_OUTCOME_SILENT;
	c->failures += c->failures < FAILURES_MAX;
	return c->tag;
}

const struct path_candidate *
path_candidates_next(struct path_candidates *all)
{
	const struct path_candidate *c = first_selected(all);

	if (c != NULL)
		(void)path_candidates_try(all, &c->at);
	return c;
}

void
path_candidates_worked(struct path_candidates *all, const struct ipport *at)
{
	struct path_candidate *c = path_candidates_find(all, at);

	if (c == NULL)
		return;
	c->outcome = PEERS_OUTCOME_ANSWERED;
	c->failures = 0;
	if (at->ip.len == 4)
		all->ipv4_trials = 0;
}

void
path_candidates_refused(struct path_candidates *all, const struct ipport *at)
{
	struct path_candidate *c = path_candidates_find(all, at);

	if (c != NULL)
		c->outcome = PEERS_OUTCOME_REFUSED;
}

void
path_candidates_forgive(struct path_candidates *all)
{
	struct path_candidate *c;

	all->ipv4_trials = 0;
	for (c = all->c; c < all->c + all->n; c++) {
		c->outcome = PEERS_OUTCOME_UNTRIED;
		c->failures = 0;
	}
}

unsigned
peers_candidates(
    const struct member *m, struct peer_candidate out[PEERS_CANDIDATES_MAX])
{
	const struct peer *p = m->udata;
	const struct path_candidate *c;
	unsigned i;

	if (p == NULL || !p->wanted)
		return 0;
	if (!path_is_on(p->path)) {
		out[0] = (struct peer_candidate){p->want.endpoint,
		    PEERS_ORIGIN_ANNOUNCED,
		    p->handshake != 0 ? PEERS_OUTCOME_IN_USE
		    : p->tx != 0      ? PEERS_OUTCOME_SILENT
				      : PEERS_OUTCOME_UNTRIED};
		return 1;
	}
	for (i = 0; i < p->path->candidates.n; i++) {
		c = &p->path->candidates.c[i];
		out[i] = (struct peer_candidate){c->at, c->origin, c->outcome};
		if (p->path->route != PEERS_PATH_NONE &&
		    ipport_cmp(&c->at, &p->path->home) == 0)
			out[i].outcome = PEERS_OUTCOME_IN_USE;
	}
	return i;
}
