/*
 * Sets the timers that timers.c runs. Work is delayed briefly, so that a burst
 * of changes triggers it only once.
 */
#include "wesher/policy/policy.h"

void
schedule_save(struct policyd *p)
{
	if (p->save_at == 0 && p->env.last_run.dir != NULL)
		p->save_at = p->env.now + HOSTS_DELAY;
}

void
schedule_hosts(struct policyd *p)
{
	schedule_save(p);
	p->hosts_check_only = false;
	if (p->hosts_at == 0)
		p->hosts_at = p->env.now + HOSTS_DELAY;
}

void
schedule_net(struct policyd *p)
{
	if (p->net_at != 0)
		return;
	if (bucket_take(&p->quick_notices, p->env.now))
		p->net_at = p->env.now + NET_QUICK;
	else if (bucket_take(&p->net_notices, p->env.now))
		p->net_at = p->env.now + NET_SETTLE;
	else
		p->net_at = p->env.now + NET_DELAY;
}

void
schedule_members(struct policyd *p)
{
	struct table *t = &p->table;

	if (!t->has_uplink_chains || t->awaits_ready)
		return;
	t->is_loaded = false;
	if (t->at == 0)
		t->at = p->env.now + MEMBERS_DELAY;
}

void
schedule_repair(struct policyd *p)
{
	int64_t at = p->foreign_repair_at + NET_DELAY;

	if (at < p->env.now)
		at = p->env.now;
	/* repair_at is 0 before READY */
	if (at < p->repair_at && p->repair_wait == 0)
		p->repair_at = p->foreign_repair_at = at;
}

int
schedule_wait(const struct policyd *p)
{
	const int64_t silence = POLICY_SILENCE_MAX * 1000 + 1;
	const int64_t at[] = {p->net_at, p->repair_at, p->save_at,
	    p->names.is_waiting ? p->names.late_at : p->hosts_at, p->table.at,
	    p->names.silent_at, p->feed_at, p->heard_at + silence,
	    p->nout > 0 ? p->sent + silence : 0};
	int64_t wait = WAIT_MAX;
	size_t i;

	if (p->state == PS_LEAVING)
		return 1000;
	for (i = 0; i < nitems(at); i++)
		if (at[i] != 0 && at[i] - p->env.now < wait)
			wait = at[i] - p->env.now;
	return wait < 0 ? 0 : (int)wait;
}
