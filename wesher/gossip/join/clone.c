/*
 * Does a copy of this host's disk run elsewhere? See wesher-protocol(7), Copies of a host.
 * With --admission require, members believe a newly signed address at once, so a copy would
 * take its original's tunnels. A host that boots at a new address, or behind NAT, therefore
 * pings its own name where it was before. So does one whose --advertise-addr is on none of its
 * links, in any mesh: a copy inherits that option, and the members see no difference at all.
 * Nothing but an answer makes the host wait.
 *
 * If the original was off, both join. Each then hears the announcements of the other, and
 * reports it. The one that is left signs a later announcement, so that the members turn to it.
 */
#include "common/log.h"
#include "common/sys/sys.h"
#include "wesher/gossip/join/join_int.h"

/* A host that has only moved waits this long for each try. A later answer is still reported. */
#define FIRST_ANSWER_TIMEOUT US_PER_S
#define PING_INTERVAL	     (5 * US_PER_S)
/* The original keeps its name during a reboot. */
#define SILENCE_TIMEOUT (60 * US_PER_S)

/* A host behind NAT announces its overlay address. */
static bool
is_copy_behind_nat(const struct join *join)
{
	return ipaddr_eq(&join->clone.copy.ip, &join->addrs->overlay.addr);
}

static void
ask_saved_members(struct join *join)
{
	const struct state *s = join->state;
	const bool is_first_round = join->clone.may_ask_again;
	struct ipport via[SAVED_ADDRS_MAX];
	unsigned helper = 0, k, n;
	size_t i;

	for (i = 0; i < s->nnodes && helper < SWIM_COPY_HELPERS_MAX; i++) {
		n = reconnect_list_addrs(join, &s->nodes[i], via);
		if (reconnect_is_behind_nat_at(join, &via[0]))
			continue;
		for (k = 0; k < n; k++)
			swim_copy_probe_ask(join->self->swim, helper, &via[k],
			    is_first_round);
		if (is_first_round)
			join_preconnect(join, &via[0]);
		helper++;
	}
}

static void
ping_copy(struct join *join, int64_t now, int64_t wait)
{
	join->clone.check_at = now + wait;
	swim_copy_probe_start(join->self->swim, now, &join->clone.copy,
	    !is_copy_behind_nat(join));
	if (is_copy_behind_nat(join))
		ask_saved_members(join);
}

void
clone_check_start(struct join *join, int64_t now)
{
	const struct underlay *underlay = &join->addrs->underlay;
	const struct conf_invitation *invitation = &join->conf->invitation;
	const struct ipaddr *saved = &join->state->announced;
	struct clone_check *c = &join->clone;

	if (join->conf->admission != ADMISSION_REQUIRE &&
	    !ipaddr_eq(saved, &join->conf->advertise_addr))
		return;
	/* A copied disk brings no tunnels along. A new invitation may replace a running host. */
	if (saved->len == 0 || join->self->adopted.tunnels > 0 ||
	    (invitation->is_new && invitation->by[0] != '\0'))
		return;
	c->copy = (struct ipport){*saved, join->conf->cluster_port};
	if (join->state->reach == SAVED_REACH_BEHIND_NAT)
		c->copy.ip = join->addrs->overlay.addr;
	else if (local_addr_is_own(&underlay->net, saved) ||
		 !self_reaches(join->self, saved))
		return;
	c->is_waiting = c->may_ask_again = true;
	ping_copy(join, now, FIRST_ANSWER_TIMEOUT);
}

void
clone_recv_announcement(struct join *join, const struct ipport *at,
    uint32_t serial)
{
	struct clone_check *c = &join->clone;
	const int64_t now = join->self->now;

	if (join->conf->admission != ADMISSION_REQUIRE)
		return;
	if (serial >= join->state->serial && serial > c->serial)
		c->serial = serial;
	if (c->check_at != NEVER)
		return;
	c->copy = *at;
	/* Behind NAT both have one address, so the ping would arrive at this host. */
	if (!is_copy_behind_nat(join) && self_reaches(join->self, &at->ip))
		ping_copy(join, now, PING_INTERVAL);
	else if (c->serial != 0)
		c->check_at = now + PING_INTERVAL;
}

/* A nack at once says that no such host runs. A later one only reports a member's own timeout. */
static bool
is_denied_by_all(const struct join *join)
{
	return join->clone.may_ask_again && is_copy_behind_nat(join) &&
	       swim_copy_helpers_are_done(join->self->swim);
}

int64_t
clone_check_deadline(const struct join *join)
{
	return is_denied_by_all(join) ? join->self->now : join->clone.check_at;
}

/* The probe stays the same, so that a late answer counts. */
static void
ask_again(struct join *join, int64_t now)
{
	join->clone.may_ask_again = false;
	join->clone.check_at = now + FIRST_ANSWER_TIMEOUT;
	if (is_copy_behind_nat(join))
		ask_saved_members(join);
	else
		swim_copy_probe_repeat(join->self->swim, now);
}

void
clone_check_tick(struct join *join, int64_t now)
{
	struct clone_check *c = &join->clone;

	if (now < clone_check_deadline(join))
		return;
	/* Only a host that waits has to bridge a reboot of the other one. */
	if (swim_copy_has_answered(join->self->swim, &c->copy))
		c->answers_until =
		    now + (c->is_waiting ? SILENCE_TIMEOUT : 2 * PING_INTERVAL);
	if (now < c->answers_until) {
		c->may_ask_again = false;
		ping_copy(join, now, PING_INTERVAL);
		return;
	}
	if (c->may_ask_again && !is_denied_by_all(join)) {
		ask_again(join, now);
		return;
	}
	if (c->is_waiting)
		log_debug("no copy of this host runs: %s",
		    is_denied_by_all(join) ? "the members say so"
					   : "none has answered");
	c->check_at = NEVER;
	c->is_waiting = c->may_ask_again = false;
	name_conflict_forget(join, NULL);
	self_save(join->self, SAVE_SOON);
	if (c->serial == 0)
		return;
	/* An earlier run may have signed ahead of the clock, but only a copy does so again. */
	if (now < c->signed_until)
		c->contested_until = now + SILENCE_TIMEOUT;
	c->signed_until = now + 2 * SILENCE_TIMEOUT;
	self_announce_after(join->self, c->serial);
	c->serial = 0;
}

bool
clone_report_problem(const struct join *join, struct problems *list)
{
	const struct clone_check *c = &join->clone;
	char at[IPADDR_STRLEN];

	if (join->self->now >= c->answers_until &&
	    join->self->now >= c->contested_until)
		return false;
	problem_report(list, PROBLEM_NAME_CONFLICT, join->self->name,
	    "a copy or a replacement of this host runs at %s, so %s",
	    is_copy_behind_nat(join) ? "a site behind NAT"
				     : ipaddr_str(&c->copy.ip, at),
	    c->is_waiting ? "this machine waits until that one is gone"
			  : "the two take each other's tunnels");
	return true;
}
