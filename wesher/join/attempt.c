/*
 * Probing for a free overlay address, in the gossip process. A newcomer fetches
 * a member's state without showing its own, chooses the first candidate that no
 * member claims, and then joins. Until then it answers no member. A host that chose
 * in an earlier run joins at once.
 *
 * The answer comes from any holder of the key at an address that the operator, a
 * name server or the state file gave. It may claim anything for other members,
 * but it can only affect this host's choice, and only with addresses that the
 * claimed names derive.
 */
#include <stdlib.h>
#include <string.h>

#include "common/log.h"
#include "wesher/mesh/mesh_int.h"

#define HIDE_MAX (3 * US_PER_S)

void
overlay_probe_init(struct overlay_probes *p)
{
	TAILQ_INIT(&p->list);
}

static void
drop(struct overlay_probes *p, struct overlay_probe *o)
{
	TAILQ_REMOVE(&p->list, o, entry);
	free(o);
}

void
overlay_probe_free(struct overlay_probes *p)
{
	while (!TAILQ_EMPTY(&p->list))
		drop(p, TAILQ_FIRST(&p->list));
}

void
overlay_probe_start(struct mesh *m, int64_t now)
{
	bool saved = m->state.has_attempt && !m->conf->init;
	bool seeds = seeds_pending(m->seeds) > 0;

	overlay_conflict_start(m, now, saved && seeds);
	if (saved || overlay_addr_is_static(m) || !seeds)
		overlay_addr_chosen(m, now);
	else
		m->probe.hidden_until = now + HIDE_MAX;
}

bool
overlay_probe_hides(const struct mesh *m, int64_t now)
{
	return now < m->probe.hidden_until;
}

/* Begin a step. False: out of memory. */
static bool
begin(struct mesh *m, int64_t now, struct overlay_probe *o, enum join_step step)
{
	struct candidates **c = &m->overlay.candidates;

	if (step == JOIN_PROBE && m->overlay.chosen)
		step = JOIN_LAST;
	if (step == JOIN_PROBE && *c == NULL) {
		if ((*c = malloc(sizeof(**c))) == NULL)
			return false;
		candidates_init(*c, &m->conf->overlay, m->name);
	}
	o->at = step;
	o->step = step == JOIN_ASK
		      ? reach_ask(m, now, &o->to)
		      : swim_join(m->swim, now, &o->to,
			    step == JOIN_PROBE ? SWIM_JOIN_QUERY : 0);
	return o->step != 0;
}

uint32_t
overlay_probe_join(struct mesh *m, int64_t now, const struct ipport *to)
{
	bool open = m->reach.state == REACH_OPEN || !mesh_connects(m, to);
	struct overlay_probe *o;

	/* A member joined this host meanwhile, so it is known already. */
	if (!m->overlay.chosen && m->overlay.candidates == NULL &&
	    swim_members(m->swim)->n > 1)
		overlay_addr_chosen(m, now);
	if (open && m->overlay.chosen)
		return swim_join(m->swim, now, to, 0);
	if ((o = calloc(1, sizeof(*o))) == NULL)
		return 0;
	o->to = *to;
	if (!begin(m, now, o, open ? JOIN_PROBE : JOIN_ASK)) {
		free(o);
		return 0;
	}
	o->id = o->step;
	TAILQ_INSERT_TAIL(&m->probe.list, o, entry);
	return o->id;
}

/* Seeds.c is told last: it may start other joins. */
static void
give_up(struct mesh *m, int64_t now, struct overlay_probe *o, const char *why)
{
	uint32_t id = o->id;

	drop(&m->probe, o);
	if (TAILQ_EMPTY(&m->probe.list))
		m->probe.hidden_until = now;
	if (!failed_tried(m->failed, id, false))
		seeds_tried(m->seeds, now, id, JOIN_FAILED, why);
}

void
overlay_probe_asked(struct mesh *m, int64_t now, uint32_t id,
    enum reach_answer answer, const char *why)
{
	struct overlay_probe *o;

	TAILQ_FOREACH (o, &m->probe.list, entry)
		if (o->step == id)
			break;
	if (o == NULL)
		return;
	o->step = 0;
	o->answer = answer;
	if (why != NULL)
		give_up(m, now, o, why);
}

void
overlay_probe_entry(struct mesh *m, const struct swim_seen *e)
{
	struct overlay_claim c;

	if (m->overlay.candidates != NULL &&
	    overlay_claim_read(m, e->name, e->namelen, e->meta, e->metalen, &c))
		candidates_mark(m->overlay.candidates, &c.addr,
		    overlay_claim_use(m, &c, e->state));
}

bool
overlay_probe_done(
    struct mesh *m, const struct swim_join_result *res, uint32_t *id)
{
	bool answered = res->ok && !res->only_self;
	struct overlay_probe *o;

	if (answered)
		overlay_conflict_listed(m, res);
	*id = res->id;
	TAILQ_FOREACH (o, &m->probe.list, entry)
		if (o->step == res->id)
			break;
	if (o == NULL)
		return false;
	*id = o->id;
	/* When the name is refused, the join tells the members there as well. */
	if (o->at == JOIN_PROBE && (answered || res->refused_name)) {
		o->step = 0;
		o->refused = !answered;
		m->probe.decide |= answered && !m->overlay.chosen;
		return true;
	}
	drop(&m->probe, o);
	if (TAILQ_EMPTY(&m->probe.list))
		m->probe.hidden_until = m->now;
	return false;
}

/* The listed attempt if no other member claims it, or else the first free one. */
static int
choice(const struct mesh *m)
{
	const struct overlay_addr *o = &m->overlay;

	if (!m->conf->init && o->listed != -1 &&
	    o->candidates->use[o->listed] <= CANDIDATE_GONE)
		return o->listed;
	return candidates_pick(o->candidates, overlay_addr_first_attempt(m));
}

static void
decide(struct mesh *m, int64_t now)
{
	struct overlay_addr *o = &m->overlay;
	char buf[IPADDR_STRLEN];
	int attempt;

	m->probe.decide = false;
	overlay_claims_mark(m, o->candidates);
	if ((attempt = choice(m)) == -1) {
		overlay_conflict_full(m, now, o->candidates);
		attempt = candidates_find(o->candidates, CANDIDATE_STRONG);
		if (attempt == -1)
			attempt = o->attempt;
	} else if (o->candidates->use[o->attempt] > CANDIDATE_GONE)
		log_info("the overlay address %s belongs to another member: "
			 "taking the next",
		    ipaddr_str(&o->addr, buf));
	if (attempt == o->attempt)
		overlay_addr_chosen(m, now);
	else
		overlay_addr_request(m, now, (unsigned)attempt);
}

static bool
others_asked(const struct mesh *m)
{
	const struct overlay_probe *o;

	TAILQ_FOREACH (o, &m->probe.list, entry)
		if (o->at == JOIN_ASK && o->step != 0)
			return true;
	return false;
}

/* Can the next step begin? */
static bool
is_due(const struct mesh *m, int64_t now, const struct overlay_probe *o)
{
	if (o->at == JOIN_PROBE)
		return o->step == 0 && (m->overlay.chosen || o->refused);
	if (o->at != JOIN_ASK)
		return false;
	if (m->reach.state == REACH_OPEN)
		return true;
	return o->step == 0 && m->reach.until == NEVER &&
	       (m->reach.state == REACH_INSIDE ||
		   ((o->answer == REACH_OLD || o->answer == REACH_BLIND) &&
		       (now >= m->reach.patience || !others_asked(m))));
}

void
overlay_probe_follow_up(struct mesh *m, int64_t now)
{
	struct overlay_probe *o, *next;

	if (m->probe.decide && !m->overlay.moving)
		decide(m, now);
	for (o = TAILQ_FIRST(&m->probe.list); o != NULL; o = next) {
		next = TAILQ_NEXT(o, entry);
		if (!is_due(m, now, o))
			continue;
		if (o->at == JOIN_ASK && o->answer == REACH_OLD &&
		    m->reach.state == REACH_INSIDE)
			give_up(m, now, o,
			    "the member there does not see hosts behind NAT: "
			    "upgrade wesher there, or join another member");
		else if (!begin(m, now, o, o->at + 1))
			give_up(m, now, o, "out of memory");
	}
}
