/*
 * The entry points of join/, in the gossip process. It connects the table of
 * hosts to try (seeds.c) with the joins of swim/ and their
 * results.
 */
#include <errno.h>
#include <string.h>

#include "common/log.h"
#include "common/sys/sys.h"
#include "wesher/gossip/join/join_int.h"
#include "wesher/gossip/peers/peers.h"
#include "wesher/shared/lib/private_addr.h"

/* The saved members are tried this long after the hosts of --join. */
#define SAVED_MEMBERS_DELAY (5 * US_PER_S)
/* After a join, the announcement waits at most this long for wesher-policy to set
 * the tunnels. */
#define ANNOUNCE_TIMEOUT (2 * US_PER_S)

static void
on_resolve(void *arg, unsigned target, const char *name)
{
	struct join *join = arg;

	join->self->ops.resolve(target, name);
}

static uint32_t
on_attempt(void *arg, const struct ipport *to)
{
	struct join *join = arg;
	struct self *self = join->self;
	char buf[IPPORT_STRLEN];

	if (self->leaving)
		return 0;
	if (self->is_dormant)
		return join->enrolment.request == NULL
			   ? 0
			   : join->enrolment.request(join->enrolment.arg, to);
	log_debug("joining through %s", ipport_str(to, buf));
	if (join->enrolment.request != NULL && join->state->mesh.needs_key &&
	    !join->state->has_key) {
		join_preconnect(join, to);
		return join->enrolment.request(join->enrolment.arg, to);
	}
	if (kept_addr_needs_query(join->addrs))
		return swim_join(self->swim, self->now, to, SWIM_JOIN_QUERY);
	return join_attempt_start(join, self->now, to);
}

static bool
on_known(void *arg, const struct ipport *to)
{
	return reconnect_is_member_at(arg, to);
}

static unsigned
on_online(void *arg)
{
	const struct join *join = arg;

	return swim_online(join->self->swim);
}

static const struct seeds_ops seeds_ops = {
    .resolve = on_resolve,
    .attempt = on_attempt,
    .known = on_known,
    .online = on_online,
    .random = self_random,
    .reconnect = reconnect_try,
};

/* Check whether the last run had a different address. */
static void
check_renumbered(struct join *join)
{
	struct underlay *underlay = &join->addrs->underlay;
	const struct ipaddr *was = &join->state->announced;

	if (was->len != 0 && !ipaddr_eq(was, &underlay->announced))
		underlay->renumbered = join->self->adopted.tunnels > 0 &&
				       !local_addr_is_own(&underlay->net, was);
}

static int
add_join_host(struct join *join, size_t i, int64_t now)
{
	const struct conf *conf = join->conf;

	/* An invitation lists addresses for hosts in any network. */
	if (conf->invitation.is_set && i >= conf->invitation.first_join)
		return seeds_add_alternative(join->seeds, conf->join[i], now);
	return seeds_add(join->seeds, conf->join[i], now);
}

static void
add_seeds(struct join *join, int64_t now)
{
	size_t i, n;

	for (i = 0; i < join->conf->njoin; i++)
		if (add_join_host(join, i, now) == -1)
			log_warnx("--join %s: neither a name nor an address",
			    join->conf->join[i]);
	if (join->conf->njoin > 0) {
		/* The saved members are the fallback if none of these
		 * answers. */
		(void)reconnect_seed_saved(join, now + SAVED_MEMBERS_DELAY);
		return;
	}
	n = reconnect_seed_saved(join, now);
	if (n == 0) {
		/* After a crash before the first save, only the endpoints of
		 * the adopted tunnels show where members are. */
		n = join->self->adopted.nends;
		for (i = 0; i < n; i++)
			(void)seeds_add_addr(join->seeds,
			    &(struct ipport){join->self->adopted.ends[i],
				join->conf->cluster_port},
			    now);
	}
	if (n > 0)
		log_info("trying the %zu members of the last run\tevent=trying "
			 "members=%zu",
		    n, n);
	else
		log_info("no member is known: waiting for others to "
			 "join\tevent=waiting");
}

static void
handle_joined(struct join *join, const struct swim_join_result *res,
    const char *at)
{
	struct self *self = join->self;

	log_info("joined through %s: %u members, %u of them new"
		 "\tevent=met addr=%s members=%u new=%u",
	    at, res->members, res->learned, at, res->members, res->learned);
	if (!seeds_any_reached(join->seeds))
		name_conflict_forget(join, NULL);
	self->has_met_member = join->joined = true;
	self->announce_at = self->now + ANNOUNCE_TIMEOUT;
	peers_mark_requests(self->peers);
	if (res->by == NULL)
		return;
	nat_joined(join->nat, res->by, &res->to);
	/* It has just learnt of its failure, and no packet may carry its refutation here. */
	if (res->by->state == MEMBER_DEAD && self->tunnel_only) {
		join->rejoin.stale = res->to;
		rejoin_schedule(join, self->now + US_PER_S);
	}
}

void
join_done(struct join *join, const struct swim_join_result *res)
{
	const char *why = res->why != NULL ? res->why : "refused";
	enum join_outcome how = JOIN_FAILED;
	char at[IPPORT_STRLEN];
	uint32_t id;
	const bool needed_query = kept_addr_needs_query(join->addrs);

	kept_addr_recv_answer(join->addrs, res);
	if (res->query && needed_query && !kept_addr_needs_query(join->addrs))
		rejoin_schedule(join, join->self->now);
	if (join_attempt_done(join, res, &id))
		return;
	ipport_str(&res->to, at);
	if (res->only_self) {
		log_debug("%s is this host", at);
		how = JOIN_SELF;
		why = "it is this host";
		failed_drop_own_addr(join->failed, &res->to);
	} else if (res->former) {
		join->rejoin.stale = res->to;
		rejoin_schedule(join, join->self->now + US_PER_S);
	} else if (res->query) {
		why = "it was only asked for this host's address";
	} else if (res->refused_name) {
		name_conflict_record(join, NULL, &res->to, true);
		if (!res->other_case)
			why = "a member there has the name of this host";
	} else if (res->ok) {
		handle_joined(join, res, at);
		/* A member that is moving is tried again: it may be the only
		 * one in reach. */
		how = res->moving ? JOIN_FAILED : JOIN_REACHED;
		why = "the member there is leaving, or changing its address";
	}
	seeds_tried(join->seeds, join->self->now, id, how, res->error, why);
}

void
join_enrolment_done(struct join *join, int64_t now, uint32_t id, int error,
    const char *why)
{
	if (why == NULL)
		seeds_try_again(join->seeds, now, id);
	else
		seeds_tried(join->seeds, now, id, JOIN_FAILED, error, why);
}

void
join_init(struct join *join, struct nat *nat)
{
	*join = (struct join){.self = nat->self,
	    .conf = nat->conf,
	    .state = nat->state,
	    .addrs = nat->addrs,
	    .nat = nat,
	    .rejoin.at = NEVER,
	    .clone.check_at = NEVER,
	    .ask_leaves_at = NEVER,
	    .reconnect = {.fail_missing_at = NEVER,
		.warn_alone_at = NEVER,
		.alone_logged_at = INT64_MIN / 2,
		.cut_off_at = NEVER,
		.neighbours_at = NEVER,
		.lost_at = NEVER,
		.look_up_at = NEVER,
		.fast_retry_at = NEVER},
	    .name_conflicts.logged_at = {INT64_MIN / 2, INT64_MIN / 2}};
	TAILQ_INIT(&join->attempts.list);
	key_conflict_init(join);
}

void
join_free(struct join *join)
{
	seeds_free(join->seeds);
	failed_free(join->failed);
	join_attempts_free(join);
}

void
join_start(struct join *join, int64_t now)
{
	if ((join->seeds = seeds_new(&seeds_ops, join,
		 join->conf->cluster_port)) == NULL)
		fatalx("cannot start the mesh: out of memory");
	/* A member that starts later cannot call a host behind NAT. */
	if (join->self->tunnel_only)
		seeds_be_eager(join->seeds, now);
	reconnect_start(join, now);
	add_seeds(join, now);
	reconnect_seed_swapped(join, now);
	check_renumbered(join);
	key_conflict_start(join);
	clone_check_start(join, now);
	overlay_probe_start(join->addrs, now, seeds_pending(join->seeds) > 0);
}

bool
join_member_event(struct join *join, const struct swim_event *ev)
{
	if (ev->type == SWIM_EV_JOIN || ev->moved)
		name_conflict_forget(join, ev->m);
	/* The first member after a time alone ends an outage. */
	if (ev->type == SWIM_EV_JOIN && swim_online(join->self->swim) == 2 &&
	    failed_count(join->failed) > 0)
		missed_leaves_catch_up(join);
	missed_leaves_member_event(join, ev);
	return reconnect_member_event(join, ev) || ev->back;
}

void
join_members_changed(struct join *join, int64_t now)
{
	key_conflict_members_changed(join, now);
	reconnect_members_changed(join, now);
}

void
join_tick(struct join *join, int64_t now)
{
	if (join->self->leaving || join->self->is_dormant)
		return;
	clone_check_tick(join, now);
	if (join->clone.is_waiting)
		return;
	rejoin_tick(join, now);
	reconnect_tick(join, now);
	seeds_tick(join->seeds, now);
	missed_leaves_tick(join, now);
}

static bool
is_reachable(void *join, const struct ipport *to)
{
	return !reconnect_is_behind_nat_at(join, to);
}

void
join_ask_while_dormant(struct join *join, int64_t now)
{
	(void)reconnect_seed_saved(join, now);
	seeds_try_few(join->seeds, now, is_reachable);
}

int64_t
join_deadline(const struct join *join)
{
	if (join->self->leaving || join->self->is_dormant)
		return NEVER;
	if (join->clone.is_waiting)
		return clone_check_deadline(join);
	return earlier(earlier(earlier(join->rejoin.at, join->ask_leaves_at),
			   join->clone.check_at),
	    earlier(seeds_deadline(join->seeds), reconnect_deadline(join)));
}

bool
join_expects_members(const struct join *join)
{
	return seeds_count_join_hosts(join->seeds) > 0 ||
	       join->state->nnodes > 0 ||
	       failed_count_targets(join->failed) > 0;
}

static enum problem_code
code_of_failure(bool is_resolved, int error, const char *why)
{
	if (!is_resolved)
		return PROBLEM_JOIN_UNRESOLVED;
	if (why == NULL || error == ETIMEDOUT || error == EHOSTUNREACH)
		return PROBLEM_JOIN_NO_ANSWER;
	if (error == EPIPE)
		return PROBLEM_WRONG_KEY;
	return error == ECONNREFUSED ? PROBLEM_JOIN_REFUSED
				     : PROBLEM_JOIN_FAILED;
}

static void
report_seed(void *list, const char *host, uint16_t port, bool is_resolved,
    int error, const char *why)
{
	const enum problem_code code = code_of_failure(is_resolved, error, why);

	if (code == PROBLEM_JOIN_UNRESOLVED)
		problem_report(list, code, host, "%s", why);
	else if (why == NULL)
		problem_report(list, code, host,
		    "it has not answered on port %u yet", port);
	else if (code == PROBLEM_WRONG_KEY)
		problem_report(list, code, host,
		    "it has a different cluster key, or is in a different "
		    "mesh");
	else if (code == PROBLEM_JOIN_REFUSED)
		problem_report(list, code, host,
		    "it refuses connections to port %u", port);
	else if (code == PROBLEM_JOIN_NO_ANSWER)
		problem_report(list, code, host,
		    "it does not answer on port %u", port);
	else
		problem_report(list, code, host,
		    "the join at port %u fails: %s", port, why);
}

/* In a foreign network, a private address may be silent, unroutable or a stranger's. */
static void
advise_on_private_seed(void *list, const char *host, uint16_t port,
    bool is_resolved, int error, const char *why)
{
	const enum problem_code code = code_of_failure(is_resolved, error, why);
	struct ipaddr ip;

	(void)port;
	if (code != PROBLEM_WRONG_KEY && ipaddr_parse(host, &ip) == 0 &&
	    ipaddr_is_private(&ip))
		problem_advise(list, code, host,
		    "If this host has left that private network, run `wesher "
		    "set --add --join PUBLIC-ADDRESS` here. Otherwise: %s",
		    problem_kinds[code].remedy);
}

void
join_report_problems(const struct join *join, struct problems *list)
{
	const struct name_conflict *c = name_conflict_find(join, NULL);
	char at[IPPORT_STRLEN];

	if (c != NULL)
		problem_report(list, PROBLEM_NAME_CONFLICT, join->self->name,
		    "a different host in the mesh has this name, as heard from "
		    "%s",
		    ipport_str(&c->at, at));
	seeds_each_failure(join->seeds, join->self->now, report_seed, list);
	if (join->self->has_met_member || join->state->nnodes > 0 ||
	    failed_count(join->failed) > 0)
		seeds_each_failure(join->seeds, join->self->now,
		    advise_on_private_seed, list);
}
