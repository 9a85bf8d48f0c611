/* The entry points of nat/, in the gossip process. */
#include <stdlib.h>

#include "wesher/nat/nat.h"

bool
nat_init(struct nat *nat, struct addrs *addrs)
{
	*nat = (struct nat){.self = addrs->self,
	    .conf = addrs->conf,
	    .state = addrs->state,
	    .addrs = addrs};
	nat_detect_init(nat);
	portcheck_init(&nat->portchecks);
	return relay_server_init(nat);
}

void
nat_free(struct nat *nat)
{
	portcheck_free(&nat->portchecks);
	free(nat->relaying.pair);
}

void
nat_member_event(struct nat *nat, const struct swim_event *ev)
{
	nat_detect_member_event(nat, nat->self->now, ev->m);
}

void
nat_tick(struct nat *nat, int64_t now)
{
	nat_detect_tick(nat, now);
	portcheck_tick(nat, now);
}

int64_t
nat_deadline(const struct nat *nat)
{
	return earlier(nat_detect_deadline(nat), portcheck_deadline(nat));
}
