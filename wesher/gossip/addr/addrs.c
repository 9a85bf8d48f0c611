/* The entry points of addr/, in the gossip process. */
#include <stdlib.h>

#include "common/sys/sys.h"
#include "wesher/gossip/addr/addr_int.h"

void
addrs_init(struct addrs *addrs, struct self *self)
{
	struct overlay_conflict *c = &addrs->conflict;

	*addrs = (struct addrs){.self = self,
	    .conf = self->conf,
	    .state = self->state,
	    .underlay.route_wait_until = NEVER,
	    .overlay = {.announced_addr_index = -1, .retry_at = NEVER}};
	kept_addr_init(addrs);
	c->settle_at = c->rival_at = c->check_at = NEVER;
	c->heal_window_until = c->logged_at = c->wait_until = INT64_MIN / 2;
}

void
addrs_free(struct addrs *addrs)
{
	free(addrs->overlay.candidates);
}

void
addrs_member_event(struct addrs *addrs, const struct swim_event *ev, bool back)
{
	const int64_t now = addrs->self->now;

	if (ev->m->tunnel_only)
		underlay_accept_tunnels(addrs);
	if (ev->type == SWIM_EV_FAILED && !ev->m->supports_nat)
		addrs->underlay.older_member_failed = true;
	if (back)
		overlay_conflict_healed(addrs, now);
	else if (ev->is_new)
		overlay_conflict_new_member(addrs, now, ev->m);
	if (ev->m->state <= MEMBER_SUSPECT)
		overlay_conflict_check_member(addrs, now, ev->m);
}

void
addrs_tick(struct addrs *addrs, int64_t now)
{
	overlay_addr_tick(addrs, now);
	if (addrs->self->swim != NULL)
		underlay_tick(addrs, now);
}

int64_t
addrs_deadline(const struct addrs *addrs)
{
	int64_t d = addrs->overlay.retry_at;

	if (addrs->self->swim == NULL)
		return d;
	if (!addrs->self->leaving)
		d = earlier(d, addrs->conflict.check_at);
	return earlier(d, underlay_deadline(addrs));
}
