/* The entry points of addr/, in the gossip process. */
#include <stdlib.h>

#include "common/sys/sys.h"
#include "wesher/addr/addr_int.h"

void
addrs_init(struct addrs *addrs, struct self *self)
{
	*addrs = (struct addrs){.self = self,
	    .conf = self->conf,
	    .state = self->state,
	    .underlay.route_at = NEVER};
	kept_addr_init(addrs);
	overlay_addr_init(&addrs->overlay);
	overlay_conflict_init(&addrs->conflict);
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
		addrs->underlay.older_failed = true;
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
