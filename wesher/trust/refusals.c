/*
 * The hosts whose announcements this host has refused lately. A refused host that keeps
 * running is announced again and again, so the list limits the warnings. It also shows
 * which names two running ticket hosts share. Any holder of the cluster key can fill the
 * list, so no decision depends on it.
 */
#include <sodium.h>

#include "wesher/trust/trust_int.h"

#define WARN_INTERVAL (3600 * US_PER_S)
/* Members exchange their tables once a minute, so a running host is heard of by then. */
#define REFUSAL_LIFETIME (300 * US_PER_S)
/* A member that was offline announces a destroyed host only until it suspects that host. */
#define RIVAL_GRACE_PERIOD (30 * US_PER_S)

static bool
has_same_key(const struct refused_host *r, const struct record *claim)
{
	return memcmp(r->key, claim->subject.wireguard, WG_KEY_LEN) == 0;
}

static bool
is_current(const struct trust *trust, const struct refused_host *r)
{
	return r->name[0] != '\0' &&
	       trust->self->now - r->last_at < REFUSAL_LIFETIME;
}

/* Returns the entry of that refusal. A new entry replaces the oldest. */
static struct refused_host *
find_refusal(
    struct trust *trust, const struct record *claim, enum admission_status s)
{
	struct refused_host *r, *oldest = trust->refusals;

	for (r = trust->refusals; r < trust->refusals + REFUSALS_MAX; r++) {
		if (is_current(trust, r) && r->status == s &&
		    has_same_key(r, claim) && strcmp(r->name, claim->name) == 0)
			return r;
		if (r->last_at < oldest->last_at)
			oldest = r;
	}
	*oldest = (struct refused_host){.status = s,
	    .first_at = trust->self->now,
	    .warn_at = trust->self->now};
	strlcpy(oldest->name, claim->name, sizeof(oldest->name));
	memcpy(oldest->key, claim->subject.wireguard, WG_KEY_LEN);
	return oldest;
}

bool
refusals_add(struct trust *trust, const struct record *claim,
    enum admission_status s, const struct ipport *at)
{
	struct refused_host *r = find_refusal(trust, claim, s);

	r->at = *at;
	r->last_at = trust->self->now;
	if (r->last_at < r->warn_at)
		return false;
	r->warn_at = r->last_at + WARN_INTERVAL;
	return true;
}

static void
report_shared_name(const struct member *mb, const struct refused_host *r,
    struct problems *list)
{
	char at[2][IPPORT_STRLEN], key[2][BASE64_SIZE(WG_KEY_LEN)];
	struct record holder;

	claim_of_member(mb, &holder);
	if (has_same_key(r, &holder))
		return;
	sodium_bin2base64(key[0], sizeof(key[0]), holder.subject.wireguard,
	    WG_KEY_LEN, BASE64);
	sodium_bin2base64(key[1], sizeof(key[1]), r->key, WG_KEY_LEN, BASE64);
	problem_report(list, PROBLEM_NAME_SHARED, mb->name,
	    "two hosts have this name, %s with key %s and %s with key %s; one "
	    "must be stopped",
	    ipport_str(&mb->at, at[0]), key[0], ipport_str(&r->at, at[1]),
	    key[1]);
}

void
refusals_report_problems(const struct trust *trust, struct problems *list)
{
	const struct refused_host *r;
	const struct member *mb;

	for (r = trust->refusals; r < trust->refusals + REFUSALS_MAX; r++) {
		if (!is_current(trust, r) || r->status != HOST_NAME_IN_USE ||
		    r->last_at - r->first_at < RIVAL_GRACE_PERIOD)
			continue;
		mb = find_member(trust, r->name);
		if (mb != NULL && mb->state == MEMBER_ALIVE &&
		    find_record(trust, r->name) == NULL)
			report_shared_name(mb, r, list);
	}
}
