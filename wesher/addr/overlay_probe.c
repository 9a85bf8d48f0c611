/*
 * Probing for a free overlay address, in the gossip process. A new host fetches
 * a member's state without showing its own, chooses the first candidate that no
 * member claims, and then joins. Until then it answers no member. A host that
 * chose in an earlier run joins at once. join/attempt.c sends the probe.
 *
 * The answer can come from any holder of the key, at an address from the
 * operator, a name server or the state file. It may claim anything for other
 * members. But it can only affect this host's choice, and only with addresses
 * that the claimed names derive.
 */

#include "common/log.h"
#include "wesher/addr/addrs.h"

#define HIDE_TIMEOUT (3 * US_PER_S)

void
overlay_probe_start(struct addrs *addrs, int64_t now, bool has_seeds)
{
	bool saved = addrs->state->has_attempt && !addrs->conf->init;

	overlay_conflict_start(addrs, now, saved && has_seeds);
	if (saved || overlay_addr_is_static(addrs) || !has_seeds)
		overlay_addr_chosen(addrs, now);
	else
		addrs->overlay.hidden_until = now + HIDE_TIMEOUT;
}

bool
overlay_probe_hides(const struct addrs *addrs, int64_t now)
{
	return now < addrs->overlay.hidden_until;
}

void
overlay_probe_mark_claim(struct addrs *addrs, const struct swim_seen *e)
{
	struct overlay_claim c;

	if (addrs->overlay.candidates != NULL &&
	    overlay_claim_read(
		addrs, e->name, e->namelen, e->meta, e->metalen, &c))
		candidates_mark(addrs->overlay.candidates, &c.addr,
		    overlay_claim_use(addrs, &c, e->state));
}

/* Returns the attempt under which members list this host, unless a living
 * member claims it. Otherwise it returns the first free one, or -1. */
static int
choose_attempt(const struct addrs *addrs)
{
	const struct overlay_addr *o = &addrs->overlay;

	if (!addrs->conf->init && o->listed != -1 &&
	    o->candidates->use[o->listed] <= CANDIDATE_GONE)
		return o->listed;
	return candidates_pick(
	    o->candidates, overlay_addr_first_attempt(addrs));
}

void
overlay_probe_follow_up(struct addrs *addrs, int64_t now)
{
	struct overlay_addr *o = &addrs->overlay;
	char buf[IPADDR_STRLEN];
	int attempt;

	if (!o->probed || o->moving)
		return;
	o->probed = false;
	overlay_claims_mark(addrs, o->candidates);
	if ((attempt = choose_attempt(addrs)) == -1) {
		overlay_conflict_full(addrs, now, o->candidates);
		attempt = candidates_find(o->candidates, CANDIDATE_STRONG);
		if (attempt == -1)
			attempt = o->attempt;
	} else if (o->candidates->use[o->attempt] > CANDIDATE_GONE)
		log_info("the overlay address %s belongs to another member: "
			 "taking the next",
		    ipaddr_str(&o->addr, buf));
	if (attempt == o->attempt)
		overlay_addr_chosen(addrs, now);
	else
		overlay_addr_request(addrs, now, (unsigned)attempt);
}
