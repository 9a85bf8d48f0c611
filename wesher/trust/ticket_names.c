/*
 * Two hosts that claim one name with tickets: wesher-protocol(7), Names of ticket hosts.
 * No record says which of them has the name, so each member applies the same rule to
 * the holder, which is in its table, and to the rival, which announces itself.
 *
 * A member that was offline still lists hosts that have been destroyed, and passes their
 * announcements on. So a rival replaces an online holder only if its announcement has a
 * greater serial number. A host that is running can sign one, and a destroyed host cannot.
 *
 * A hostile rival chooses its date and its address freely. So an earlier date counts only
 * with the evidence of predecessors.c, and an address only if the rival answers there.
 */
#include "common/log.h"
#include "wesher/lib/lib.h"
#include "wesher/peers/peers.h"
#include "wesher/trust/trust_int.h"

#define RETRY_INTERVAL (5 * US_PER_S)
/* A refused host asks that often for as long as a destroyed holder may take to fail. */
#define FAST_RETRIES_MAX    60
#define SLOW_RETRY_INTERVAL (60 * US_PER_S)
/* A rival must not make this host use up its serial numbers. */
#define RIVAL_SERIAL_MAX 0xf0000000u

static uint32_t
serial_of(const uint8_t *meta, size_t len)
{
	struct meta x;

	(void)meta_decode(meta, len, &x);
	return x.serial;
}

static bool
is_signed_after(const struct slice *meta, const struct member *mb)
{
	return serial_of(meta->p, meta->len) >
	       serial_of(member_meta(mb), mb->metalen);
}

/* Has one host succeeded the other at this address? Tunnel-only hosts derive the same
 * address from their name, so there the holder's tunnel must have stopped working. */
static bool
shares_address(const struct member *mb, const struct ipport *at)
{
	return ipport_cmp(&mb->at, at) == 0 &&
	       (!mb->tunnel_only || (!mb->is_self && !peers_connected(mb)));
}

static bool
is_ticket_host(const struct trust *trust, struct record *claim)
{
	return claim->sig.kind == RECORD_BY_TICKET &&
	       find_record(trust, claim->name) == NULL &&
	       admission_status_of(trust, claim) == HOST_ADMITTED;
}

/* An admission that is older than its ticket was dated by a wrong clock, and ranks last. */
static int64_t
admission_time(const struct trust *trust, const struct record *claim)
{
	const struct record *ticket = find_ticket(trust, claim->sig.number);
	const int64_t time = claim->sig.time;

	return time + CLOCK_SKEW_MAX_S < ticket->sig.time ? time + UINT32_MAX
							  : time;
}

/* Both claims must be those of ticket hosts. */
static bool
is_earlier(
    const struct trust *trust, const struct record *a, const struct record *b)
{
	const int64_t ta = admission_time(trust, a),
		      tb = admission_time(trust, b);

	if (ta != tb)
		return ta < tb;
	return memcmp(&a->subject, &b->subject, sizeof(a->subject)) < 0;
}

/* The admission's date counts, since a member may first hear of it after the expiry.
 * This host's clock only excuses a rival whose clock is ahead. */
static bool
came_after_expiry(const struct trust *trust, const struct record *claim)
{
	const uint64_t expiry =
	    find_ticket(trust, claim->sig.number)->sig.number;

	return claim->sig.time > expiry &&
	       (uint64_t)self_wall(trust->self) > expiry;
}

/* peers/hold_down.c removes the tunnel of a failed member once it is silent. */
static bool
is_gone(const struct member *mb)
{
	return mb->state == MEMBER_DEAD && !mb->connected &&
	       !peers_connected(mb);
}

static bool
is_name_of_other_failed_host(
    const struct trust *trust, const struct record *claim)
{
	const struct state_node *n = failed_find(
	    trust->join->failed, claim->name);

	return n != NULL && n->has_pubkey &&
	       memcmp(n->pubkey, claim->subject.wireguard, WG_KEY_LEN) != 0;
}

bool
ticket_name_is_in_use(const struct trust *trust, const struct record *claim,
    bool is_running_member, const struct swim_announcement *a)
{
	const struct member *mb = find_member(trust, claim->name);
	struct record holder;

	if (mb == NULL)
		return came_after_expiry(trust, claim) &&
		       is_name_of_other_failed_host(trust, claim);
	claim_of_member(mb, &holder);
	if (mb->state == MEMBER_LEFT ||
	    is_same_identity(&holder.subject, &claim->subject))
		return false;
	if (!is_ticket_host(trust, &holder))
		return !is_gone(mb) || admit_is_signed(trust, mb) ||
		       came_after_expiry(trust, claim);
	if (is_running_member && is_earlier(trust, claim, &holder) &&
	    is_predecessor(trust, claim, &holder))
		return false;
	if (came_after_expiry(trust, claim))
		return true;
	/* A rival at the holder's address answers the probes, so the holder never fails. */
	return !is_gone(mb) &&
	       !(is_running_member && a != NULL && shares_address(mb, &a->at) &&
		   (a->is_own_answer || mb->tunnel_only));
}

static void
retry_soon(struct trust *trust)
{
	struct ticket_names *t = &trust->ticket_names;

	t->retry_at = earlier(t->retry_at, trust->self->now + RETRY_INTERVAL);
}

void
ticket_names_fetch_members(struct trust *trust)
{
	trust->ticket_names.needs_member_list = true;
	retry_soon(trust);
}

/* After a start the table is empty, and a backdated rival could arrive before the holder. */
static bool
predates_saved_holder(const struct trust *trust, const struct record *claim)
{
	const struct state_node *n = trust->state->nodes;
	struct record holder;
	size_t i;

	if (trust->join->reconnect.missing_failed)
		return false;
	for (i = 0; i < trust->state->nnodes; i++, n++) {
		if (strcmp(n->name, claim->name) != 0)
			continue;
		claim_of_meta(
		    n->name, strlen(n->name), n->meta, n->metalen, &holder);
		return !is_same_identity(&holder.subject, &claim->subject) &&
		       is_ticket_host(trust, &holder) &&
		       is_earlier(trust, claim, &holder) &&
		       !is_predecessor(trust, claim, &holder);
	}
	return false;
}

/* The earlier host signs a greater serial only when it sees the holder's announcement,
 * and the members that refuse the holder do not pass that on. */
static void
plan_notice(struct trust *trust, const struct swim_announcement *a)
{
	if (member_find_addr(trust_members(trust), &a->at) != NULL ||
	    !self_reaches(trust->self, &a->at.ip) ||
	    !self_connects(trust->self, &a->at) ||
	    !announcement_valid(&a->at, a->meta.p, a->meta.len))
		return;
	trust->ticket_names.earlier_host = a->at;
	retry_soon(trust);
}

/* Plan to ask whoever can show that a refused rival is right. */
static void
plan_inquiry(struct trust *trust, const struct member *mb,
    const struct record *claim, const struct swim_announcement *a)
{
	struct ticket_names *t = &trust->ticket_names;
	struct record holder;

	/* The holder may fail here a moment later than elsewhere, when the gossip about
	 * the rival has already ended. */
	if (mb->state != MEMBER_ALIVE)
		ticket_names_fetch_members(trust);
	claim_of_member(mb, &holder);
	if (!is_ticket_host(trust, &holder))
		return;
	if (is_earlier(trust, claim, &holder) &&
	    is_predecessor(trust, claim, &holder))
		plan_notice(trust, a);
	else if (is_earlier(trust, claim, &holder) ||
		 (is_signed_after(&a->meta, mb) && shares_address(mb, &a->at) &&
		     !a->is_own_answer)) {
		t->disputed = mb->at;
		retry_soon(trust);
	}
}

bool
ticket_names_refuse_announcement(struct trust *trust,
    const struct record *claim, const struct swim_announcement *a)
{
	const struct member *mb = find_member(trust, claim->name);

	if (predates_saved_holder(trust, claim)) {
		ticket_names_fetch_members(trust);
		return true;
	}
	if (!ticket_name_is_in_use(
		trust, claim, mb != NULL && is_signed_after(&a->meta, mb), a))
		return false;
	if (mb != NULL)
		plan_inquiry(trust, mb, claim, a);
	return true;
}

void
ticket_names_remove_holder(
    struct trust *trust, const struct record *claim, const struct ipport *at)
{
	struct member *mb = find_member(trust, claim->name);
	char text[IPPORT_STRLEN];
	struct record holder;

	if (mb == NULL || mb->state == MEMBER_LEFT)
		return;
	claim_of_member(mb, &holder);
	if (is_same_identity(&holder.subject, &claim->subject))
		return;
	/* A host that has renewed its ticket keeps its tunnel. */
	if (ipport_cmp(&mb->at, at) == 0 &&
	    memcmp(holder.subject.wireguard, claim->subject.wireguard,
		WG_KEY_LEN) == 0)
		return;
	log_info("the name %s passes to a different host with a ticket, at %s",
	    mb->name, ipport_str(at, text));
	peers_skip_hold_down(mb);
	swim_expel(trust->self->swim, trust->self->now, mb);
	trust->self->members_changed = true;
}

/* Are this host and the author of the metadata two ticket hosts? Fills in both claims. */
static bool
is_own_rival(const struct trust *trust, const struct slice *meta,
    struct record *own, struct record *rival)
{
	claim_of_self(trust, own);
	claim_of_meta(own->name, strlen(own->name), meta->p, meta->len, rival);
	return !is_same_identity(&own->subject, &rival->subject) &&
	       is_ticket_host(trust, own) && is_ticket_host(trust, rival);
}

bool
ticket_names_self_is_earlier(
    const struct trust *trust, const struct slice *meta)
{
	struct record own, rival;

	return is_own_rival(trust, meta, &own, &rival) &&
	       is_earlier(trust, &own, &rival);
}

void
ticket_names_recv_own_name(
    struct trust *trust, const struct ipport *at, const struct slice *meta)
{
	struct ticket_names *t = &trust->ticket_names;
	const uint32_t serial = serial_of(meta->p, meta->len);
	struct record own, rival;

	if (!is_own_rival(trust, meta, &own, &rival) ||
	    !announcement_valid(at, meta->p, meta->len))
		return;
	if (!is_earlier(trust, &own, &rival) &&
	    !shares_address(find_member(trust, own.name), at))
		t->may_have_lost_name = true;
	else if (serial > t->rival_serial && serial <= RIVAL_SERIAL_MAX)
		t->rival_serial = serial;
	retry_soon(trust);
}

void
ticket_names_refused(struct trust *trust)
{
	if (trust->ticket_names.retry_at == NEVER)
		retry_soon(trust);
}

/* A host behind NAT has lost its tunnels to the rival, so it also has to join again. */
static void
reclaim_name(struct trust *trust, int64_t now, uint32_t rival_serial)
{
	if (rival_serial >= trust->state->serial) {
		trust->state->serial = rival_serial;
		self_announce(trust->self);
		self_save(trust->self, SAVE_SOON);
	}
	swim_announce_all(trust->self->swim, now);
	if (trust->self->tunnel_only)
		reconnect_all(trust->join, now);
}

/* The answer goes to admit_recv_status(). */
static void
ask_for_status(struct trust *trust, int64_t now)
{
	const struct member_table *t = trust_members(trust);
	const unsigned first = random_u32() % t->n;
	const struct member *mb;
	unsigned i;

	trust->admit.was_accepted = false;
	for (i = 0; i < t->n; i++) {
		mb = t->list[(first + i) % t->n];
		if (is_other_online_member(mb) && !mb->tunnel_only &&
		    member_supports_records(mb)) {
			enrolment_begin(trust, &mb->at, false);
			return;
		}
	}
	seeds_restart(
	    trust->join->seeds, now, swim_online(trust->self->swim) < 2);
}

/* Whichever host is at that address answers with its own announcement, and the holder
 * also with its predecessors. */
static void
ask_disputed_address(struct trust *trust, int64_t now, const struct ipport *at)
{
	const struct member *mb = member_find_addr(trust_members(trust), at);
	struct record holder;

	if (mb == NULL || mb->is_self)
		return;
	claim_of_member(mb, &holder);
	predecessors_ask(trust, mb, &holder);
	swim_exchange_with(trust->self->swim, now, mb);
}

void
ticket_names_tick(struct trust *trust, int64_t now)
{
	struct ticket_names *t = &trust->ticket_names;
	const struct ticket_names due = *t;
	/* A name that has a record does not become free by waiting. */
	const bool is_waiting = trust->admit.refusal == HOST_NAME_IN_USE &&
				find_record(trust, trust->self->name) == NULL;

	if (now < t->retry_at)
		return;
	*t = (struct ticket_names){.retry_at = NEVER};
	if (trust->self->leaving)
		return;
	if (due.needs_member_list)
		swim_exchange(trust->self->swim, now);
	if (due.disputed.ip.len != 0)
		ask_disputed_address(trust, now, &due.disputed);
	if (due.earlier_host.ip.len != 0)
		(void)swim_join(trust->self->swim, now, &due.earlier_host, 0);
	if (due.rival_serial != 0)
		reclaim_name(trust, now, due.rival_serial);
	if (due.may_have_lost_name || is_waiting)
		ask_for_status(trust, now);
	if (is_waiting) {
		t->retries = due.retries + 1;
		t->retry_at = now + (t->retries < FAST_RETRIES_MAX
					    ? RETRY_INTERVAL
					    : SLOW_RETRY_INTERVAL);
	}
}
