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
	tcp_path_free(nat);
	free(nat->recall.v);
	free(nat->relaying.pair);
}

void
nat_member_event(struct nat *nat, const struct swim_event *ev)
{
	nat_detect_member_event(nat, nat->self->now, ev->m);
	if (ev->type == SWIM_EV_LEFT)
		tcp_path_forget(nat, ev->m);
}

void
nat_tick(struct nat *nat, int64_t now)
{
	nat_detect_tick(nat, now);
	portcheck_tick(nat, now);
	tcp_path_tick(nat);
	recall_tick(nat, now);
}

int64_t
nat_deadline(const struct nat *nat)
{
	int64_t d = nat_detect_deadline(nat);

	d = earlier(d, portcheck_deadline(nat));
	d = earlier(d, tcp_path_deadline(nat));
	return earlier(d, recall_deadline(nat));
}
