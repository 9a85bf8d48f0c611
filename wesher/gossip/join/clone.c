/*
 * Is this host a clone of a running member? With --admission require, members believe a
 * newly signed address at once, so a clone would take its original's tunnels. A host that
 * boots at a new address therefore pings its own name at the saved address, and joins
 * nobody while that ping is answered: wesher-protocol(7), ADDRESS CHANGES.
 * An original behind NAT cannot be pinged. Its clone is recognized by the new name of the
 * machine, and waits for --hostname.
 */
#include <string.h>

#include "common/sys/sys.h"
#include "wesher/gossip/join/join_int.h"

/* A host that has only moved loses this time. A later answer is still reported. */
#define FIRST_ANSWER_TIMEOUT (200 * US_PER_MS)
#define PING_INTERVAL	     (5 * US_PER_S)
/* The original keeps its name during a reboot. */
#define SILENCE_TIMEOUT (60 * US_PER_S)

static void
ping_original(struct join *join, int64_t now, int64_t wait)
{
	const struct ipport at = {
	    join->state->announced, join->conf->cluster_port};

	swim_ping_own_name(join->self->swim, now, &at);
	join->clone_check_at = now + wait;
}

static bool
is_other_machine(const struct join *join)
{
	char name[NAME_MAX_LEN + 1];

	return self_machine_name(join->self, name) &&
	       strcmp(name, join->self->name) != 0 &&
	       strcmp(name, join->state->machine) != 0;
}

/* A copied disk brings no tunnels along. */
void
clone_check_start(struct join *join, int64_t now)
{
	const struct underlay *underlay = &join->addrs->underlay;
	const struct ipaddr *saved = &join->state->announced;

	if (join->conf->admission != ADMISSION_REQUIRE ||
	    join->self->adopted.tunnels > 0)
		return;
	if (join->state->reach == SAVED_REACH_BEHIND_NAT)
		join->awaits_hostname = join->conf->has_saved_name &&
					is_other_machine(join);
	else if (saved->len != 0 && !ipaddr_eq(saved, &underlay->announced) &&
		 !local_addr_is_own(&underlay->net, saved) &&
		 self_reaches(join->self, saved))
		ping_original(join, now, FIRST_ANSWER_TIMEOUT);
}

void
clone_check_tick(struct join *join, int64_t now)
{
	const struct name_conflict *c;

	if (now < join->clone_check_at)
		return;
	c = name_conflict_find(join, NULL);
	if (c != NULL && now - c->last_at < SILENCE_TIMEOUT &&
	    ipaddr_eq(&c->at.ip, &join->state->announced)) {
		ping_original(join, now, PING_INTERVAL);
		return;
	}
	join->clone_check_at = NEVER;
	self_save(join->self, SAVE_SOON);
}

bool
clone_is_suspected(const struct join *join)
{
	return join->clone_check_at != NEVER || join->awaits_hostname;
}
