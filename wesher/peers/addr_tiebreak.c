/*
 * The order of two claims to one overlay address, in the gossip process. This
 * host applies it to the claims of other members and to its own
 * (addr/overlay_conflict.c).
 *
 * Members choose their names and whether they can move. With this order alone
 * any member could take an address by choosing a name that sorts first. So the
 * order decides only between claims that arrived in the same half minute or in
 * one push/pull. The saved time counts first, because a restarted host learns
 * of all members at once. That time comes from this host's clock, never from a
 * different member.
 */
#include <string.h>

#include "wesher/peers/addr_tiebreak.h"

static int64_t
age_rank(const struct addr_claim *c)
{
	return c->since > 0 ? c->since : INT64_MAX;
}

static int
name_cmp(const struct addr_claim *a, const struct addr_claim *b)
{
	size_t n = a->namelen < b->namelen ? a->namelen : b->namelen;
	int d = n == 0 ? 0 : memcmp(a->name, b->name, n);

	if (d != 0)
		return d;
	return (a->namelen > b->namelen) - (a->namelen < b->namelen);
}

bool
addr_claim_wins(const struct addr_claim *a, const struct addr_claim *b)
{
	if (age_rank(a) != age_rank(b))
		return age_rank(a) < age_rank(b);
	if (a->movable != b->movable)
		return !a->movable;
	return name_cmp(a, b) < 0;
}
