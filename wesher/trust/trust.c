/* The entry points of trust/, in the gossip process. */
#include "wesher/trust/trust_int.h"

void
trust_init(struct trust *trust, struct join *join)
{
	*trust = (struct trust){.self = join->self,
	    .conf = join->conf,
	    .state = join->state,
	    .mesh = &join->state->mesh,
	    .join = join,
	    .admins = join->conf->admins};
	records_init(trust);
	expel_init(trust);
	admit_init(trust);
	spread_init(&trust->spread);
	enrolment_init(trust);
	exchange_init(&trust->exchange);
	key_rotation_init(&trust->rotation);
}

void
trust_free(struct trust *trust)
{
	publish_free(&trust->publish);
}

void
trust_prepare(struct trust *trust)
{
	names_prepare(trust);
	invite_prepare(trust);
	records_tell_root(trust);
	expel_tell_root(trust);
	admit_prepare(trust);
}

void
trust_start(struct trust *trust, int64_t now)
{
	names_start(trust);
	invite_start(trust, now);
	enrolment_start(trust, now);
	admit_prune(trust, now);
	key_rotation_start(trust, now);
}

void
trust_member_event(struct trust *trust, const struct swim_event *ev)
{
	admit_follow_chain(trust, ev->m);
	if (ev->type == SWIM_EV_JOIN)
		names_follow_records(trust, ev->m);
	if (ev->direct && ev->pushpull)
		expel_send_missing(trust, ev->m);
}

void
trust_members_changed(struct trust *trust, int64_t now)
{
	/* A new WireGuard key ends the admission. */
	if (trust->join->key_conflict.rekey_requested)
		admit_follow_status(trust, now);
	names_members_changed(trust);
	key_rotation_members_changed(trust, now);
	expel_members_changed(trust, now);
	publish_follow_up(trust, now);
}

static void
follow_records(struct trust *trust)
{
	const struct member_table *t = swim_members(trust->self->swim);
	unsigned i;

	if (trust->records_seen == trust->records.changes)
		return;
	trust->records_seen = trust->records.changes;
	for (i = 0; i < t->n; i++) {
		admit_follow_chain(trust, t->list[i]);
		names_follow_records(trust, t->list[i]);
	}
}

void
trust_tick(struct trust *trust, int64_t now)
{
	/* First, so that nothing goes to a member that a record has removed. */
	records_settle(trust, now);
	follow_records(trust);
	key_rotation_tick(trust, now);
	spread_tick(trust, now);
	enrolment_tick(trust, now);
	expel_tick(trust, now);
	invite_tick(trust, now);
	publish_follow_up(trust, now);
}

int64_t
trust_deadline(const struct trust *trust)
{
	const bool has_news = trust->records.changed ||
			      trust->records_seen != trust->records.changes;
	int64_t d = has_news ? trust->self->now : NEVER;

	d = earlier(d, key_rotation_deadline(trust));
	d = earlier(d, spread_deadline(&trust->spread));
	d = earlier(d, enrolment_deadline(&trust->enrolment));
	d = earlier(d, publish_deadline(&trust->publish));
	return earlier(
	    d, earlier(trust->expel.send_at, trust->invite.request_at));
}
