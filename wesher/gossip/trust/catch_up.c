/*
 * Has a returning host received the records that it missed? The first member
 * that answers may be the expelled one, and withhold its expulsion. So a second
 * member must answer too, or have had the time to. Members answer even while
 * they wait themselves, so that all hosts can reboot at once.
 */
#include "wesher/gossip/trust/trust_int.h"
#include "wesher/shared/lib/random.h"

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
	/* The same host could have forged the first answer. */
	if (c->is_first_unsigned)
		c->first = *by;
	c->is_first_unsigned = false;
	c->is_waiting = c->needs_second && strcmp(by->name, c->first.name) == 0;
}

/* Any holder of the cluster key can forge this, so it only starts the wait for other answers.
 * A host that has saved only one member expects no others, and stops waiting. */
static void
take_unsigned_answer(struct trust *trust, const struct member *mb)
{
	struct record claim;

	if (trust->catch_up.until != NEVER)
		return;
	claim_of_member(mb, &claim);
	catch_up_answered(trust, &claim);
	trust->catch_up.is_first_unsigned = true;
}

void
catch_up_same_records(struct trust *trust, const struct member *mb)
{
	if (trust->catch_up.is_waiting && !self_connects(trust->self, &mb->at))
		take_unsigned_answer(trust, mb);
}

static void
ask_member(struct trust *trust, const struct member *mb)
{
	/* If the sandbox rules out its port, the member has to begin any exchange. */
	if (self_connects(trust->self, &mb->at))
		enrolment_begin(trust, &mb->at, false);
	else
		summaries_send_to(trust, mb, true);
}

/* The search for a path drops a SYN that waits in the tunnel, and TCP repeats it after a second. */
static bool
awaits_path(const struct member *mb)
{
	return mb->tunnel_only && !peers_has_had_path(mb) &&
	       !peers_is_resting(mb);
}

void
catch_up_path_found(struct trust *trust, const struct member *mb)
{
	if (trust->catch_up.is_waiting && is_other_online_member(mb) &&
	    mb->tunnel_only && member_supports_records(mb))
		ask_member(trust, mb);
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
		/* A member of 0.1.0 has no records to send. */
		if (!member_supports_records(mb)) {
			take_unsigned_answer(trust, mb);
			continue;
		}
		if (awaits_path(mb))
			continue;
		ask_member(trust, mb);
		asked++;
	}
}
