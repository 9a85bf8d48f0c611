/* The entry points of trust/, in the gossip process. */
#include "wesher/trust/trust.h"

void
trust_init(struct trust *trust, struct join *join)
{
	*trust = (struct trust){.self = join->self,
	    .conf = join->conf,
	    .state = join->state,
	    .join = join};
	admit_init(trust);
	key_rotation_init(&trust->rotation);
}

void
trust_start(struct trust *trust, int64_t now)
{
	expel_start(trust);
	invite_start(trust, now);
	admit_prune_tunnels(trust, NULL);
}

void
trust_member_event(struct trust *trust, const struct swim_event *ev)
{
	if (ev->direct && ev->pushpull)
		expel_send_missing(trust, ev->m);
}

void
trust_members_changed(struct trust *trust, int64_t now)
{
	key_rotation_members_changed(trust, now);
	expel_members_changed(trust, now);
}

void
trust_tick(struct trust *trust, int64_t now)
{
	key_rotation_tick(trust, now);
	expel_tick(trust, now);
	invite_tick(trust, now);
}

int64_t
trust_deadline(const struct trust *trust)
{
	return earlier(key_rotation_deadline(trust),
	    earlier(trust->expel.send_at, trust->invite.request_at));
}
