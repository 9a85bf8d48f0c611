/*
 * Has a returning host received the records that it missed? The first member
 * that answers may be the expelled one, and withhold its expulsion. So a second
 * member must answer too, or have had the time to. Members answer even while
 * they wait themselves, so that all hosts can reboot at once.
 */
#include "wesher/shared/lib/lib.h"
#include "wesher/gossip/trust/trust_int.h"

#define SECOND_ANSWER_TIMEOUT (3 * US_PER_S)
#define ASK_INTERVAL	      (1 * US_PER_S)
#define ASK_FANOUT	      3

void
catch_up_begin(struct trust *trust)
{
	trust->catch_up = (struct catch_up){.is_waiting = true,
	    .needs_second = trust->state->nnodes > 1,
	    .until = NEVER};
}

void
catch_up_answered(struct trust *trust, const struct record *by)
{
	struct catch_up *c = &trust->catch_up;

	if (!c->is_waiting || !is_allowed(trust, *by) ||
	    strcmp(by->name, trust->self->name) == 0)
		return;
	if (c->until == NEVER || !is_allowed(trust, c->first)) {
		c->first = *by;
		c->until = trust->self->now + SECOND_ANSWER_TIMEOUT;
	}
	c->is_waiting = c->needs_second && strcmp(by->name, c->first.name) == 0;
}

int64_t
catch_up_deadline(const struct trust *trust)
{
	const struct catch_up *c = &trust->catch_up;

	return c->is_waiting && swim_online(trust->self->swim) > 1
		   ? earlier(c->until, c->ask_at)
		   : NEVER;
}

void
catch_up_tick(struct trust *trust, int64_t now)
{
	const struct member_table *t = trust_members(trust);
	struct catch_up *c = &trust->catch_up;
	unsigned i, first, asked = 0;
	struct record claim;

	if (now < catch_up_deadline(trust))
		return;
	if (now >= c->until) {
		c->until = NEVER;
		c->is_waiting = !is_allowed(trust, c->first);
		return;
	}
	c->ask_at = now + ASK_INTERVAL;
	first = random_u32() % t->n;
	for (i = 0; i < t->n && asked < ASK_FANOUT; i++) {
		const struct member *mb = t->list[(first + i) % t->n];

		if (!is_other_online_member(mb))
			continue;
		if (member_supports_records(mb)) {
			enrolment_begin(trust, &mb->at, false);
			asked++;
		} else if (c->until == NEVER) {
			/* A member of 0.1.0 has no records to send. */
			claim_of_member(mb, &claim);
			catch_up_answered(trust, &claim);
		}
	}
}
