/*
 * The steps of one join, in the gossip process: learn whether members reach
 * this host (nat/detect.c), probe for a free overlay address
 * (addr/overlay_probe.c), then exchange states. A step is skipped when its
 * result is known.
 */
#include <stdlib.h>

#include "wesher/join/join.h"

void
join_attempts_init(struct join_attempts *p)
{
	TAILQ_INIT(&p->list);
}

static void
remove_attempt(struct join_attempts *p, struct join_attempt *o)
{
	TAILQ_REMOVE(&p->list, o, entry);
	free(o);
}

void
join_attempts_free(struct join_attempts *p)
{
	while (!TAILQ_EMPTY(&p->list))
		remove_attempt(p, TAILQ_FIRST(&p->list));
}

/* Returns false when out of memory. */
static bool
begin_step(
    struct join *join, int64_t now, struct join_attempt *o, enum join_step step)
{
	struct candidates **c = &join->addrs->overlay.candidates;

	if (step == JOIN_PROBE && join->addrs->overlay.chosen)
		step = JOIN_EXCHANGE;
	if (step == JOIN_PROBE && *c == NULL) {
		if ((*c = malloc(sizeof(**c))) == NULL)
			return false;
		candidates_init(*c, &join->conf->overlay, join->self->name);
	}
	o->at = step;
	o->step = step == JOIN_DETECT_NAT
		      ? nat_detect_start(join->nat, now, &o->to)
		      : swim_join(join->self->swim, now, &o->to,
			    step == JOIN_PROBE ? SWIM_JOIN_QUERY : 0);
	return o->step != 0;
}

uint32_t
join_attempt_start(struct join *join, int64_t now, const struct ipport *to)
{
	struct overlay_addr *overlay = &join->addrs->overlay;
	bool skip_detection = join->nat->detect.state == REACH_REACHABLE ||
			      !self_connects(join->self, to);
	struct join_attempt *o;

	/* A member has joined this host meanwhile and knows its address: keep
	 * it. */
	if (!overlay->chosen && overlay->candidates == NULL &&
	    swim_members(join->self->swim)->n > 1)
		overlay_addr_chosen(join->addrs, now);
	if (skip_detection && overlay->chosen)
		return swim_join(join->self->swim, now, to, 0);
	if ((o = calloc(1, sizeof(*o))) == NULL)
		return 0;
	o->to = *to;
	if (!begin_step(
		join, now, o, skip_detection ? JOIN_PROBE : JOIN_DETECT_NAT)) {
		free(o);
		return 0;
	}
	o->id = o->step;
	TAILQ_INSERT_TAIL(&join->attempts.list, o, entry);
	return o->id;
}

/* Notify seeds.c last, because it may start other joins. */
static void
fail_attempt(
    struct join *join, int64_t now, struct join_attempt *o, const char *why)
{
	uint32_t id = o->id;

	remove_attempt(&join->attempts, o);
	if (TAILQ_EMPTY(&join->attempts.list))
		join->addrs->overlay.hidden_until = now;
	if (!failed_tried(join->failed, id, false))
		seeds_tried(join->seeds, now, id, JOIN_FAILED, why);
}

void
join_attempt_detected(struct join *join, int64_t now, uint32_t id,
    enum dial_back_answer answer, const char *why)
{
	struct join_attempt *o;

	TAILQ_FOREACH (o, &join->attempts.list, entry)
		if (o->step == id)
			break;
	if (o == NULL)
		return;
	o->step = 0;
	o->answer = answer;
	if (why != NULL)
		fail_attempt(join, now, o, why);
}

bool
join_attempt_done(
    struct join *join, const struct swim_join_result *res, uint32_t *id)
{
	struct overlay_addr *overlay = &join->addrs->overlay;
	bool answered = res->ok && !res->only_self;
	struct join_attempt *o;

	if (answered)
		overlay_conflict_listed(join->addrs, res);
	*id = res->id;
	TAILQ_FOREACH (o, &join->attempts.list, entry)
		if (o->step == res->id)
			break;
	if (o == NULL)
		return false;
	*id = o->id;
	/* Join even if the name is taken, so that the members there learn of
	 * the conflict too. */
	if (o->at == JOIN_PROBE && (answered || res->refused_name)) {
		o->step = 0;
		o->refused = !answered;
		overlay->probed |= answered && !overlay->chosen;
		return true;
	}
	remove_attempt(&join->attempts, o);
	if (TAILQ_EMPTY(&join->attempts.list))
		overlay->hidden_until = join->self->now;
	return false;
}

static bool
is_detection_pending(const struct join *join)
{
	const struct join_attempt *o;

	TAILQ_FOREACH (o, &join->attempts.list, entry)
		if (o->at == JOIN_DETECT_NAT && o->step != 0)
			return true;
	return false;
}

static bool
is_next_step_due(
    const struct join *join, int64_t now, const struct join_attempt *o)
{
	const struct nat_detect *detect = &join->nat->detect;

	if (o->at == JOIN_PROBE)
		return o->step == 0 &&
		       (join->addrs->overlay.chosen || o->refused);
	if (o->at != JOIN_DETECT_NAT)
		return false;
	if (detect->state == REACH_REACHABLE)
		return true;
	return o->step == 0 && detect->until == NEVER &&
	       (detect->state == REACH_BEHIND_NAT ||
		   ((o->answer == DIAL_BACK_UNSUPPORTED ||
			o->answer == DIAL_BACK_BEHIND_NAT) &&
		       (now >= detect->patience ||
			   !is_detection_pending(join))));
}

void
join_attempts_follow_up(struct join *join, int64_t now)
{
	struct join_attempt *o, *next;

	for (o = TAILQ_FIRST(&join->attempts.list); o != NULL; o = next) {
		next = TAILQ_NEXT(o, entry);
		if (!is_next_step_due(join, now, o))
			continue;
		if (o->at == JOIN_DETECT_NAT &&
		    o->answer == DIAL_BACK_UNSUPPORTED &&
		    join->nat->detect.state == REACH_BEHIND_NAT)
			fail_attempt(join, now, o,
			    "the member there does not see hosts behind NAT: "
			    "upgrade wesher there, or join another member");
		else if (!begin_step(join, now, o, o->at + 1))
			fail_attempt(join, now, o, "out of memory");
	}
}
