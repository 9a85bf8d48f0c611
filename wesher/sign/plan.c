/*
 * What the administrator's key signs. No clock orders records: a new one gets the next
 * number after the last valid record of its name. A roster that withholds records only
 * gets a signature without effect. Root's ledger has the last word: nothing is signed again
 * that the ledger knows to be ended.
 */
#include <stdlib.h>
#include <string.h>

#include "common/log.h"
#include "wesher/proto/proto.h"
#include "wesher/sign/sign_int.h"

/*
 * A record whose signer is not known may still tell how many admissions its name has
 * had. A lie about that cannot make an admission outlive an expulsion.
 */
#define UNCHECKED_NUMBER_MAX 65535
#define NAME_SHOWN	     (4 * NAME_MAX_LEN + 1)

/* The entries of one name. Each is NULL if there is no valid one. */
struct history {
	const struct record *last; /* admission or expulsion */
	const struct record *v1_admission, *v1_expulsion;
	const struct record *claim; /* of its host, valid or not */
	bool is_alive;
	const struct record *unchecked; /* a different key has signed it */
};

void
plan_clear(struct plan *p)
{
	free(p->v);
	p->v = NULL;
	p->n = 0;
}

static const char *
shown(const char *name, char buf[NAME_SHOWN])
{
	return log_vis(buf, NAME_SHOWN, name, strlen(name));
}

static bool
is_valid(const struct plan *p, const struct record *r)
{
	return memcmp(r->mesh, p->snapshot->mesh, MESH_ID_LEN) == 0 &&
	       record_valid(&p->trusted, r);
}

static void
note_entry(
    const struct plan *p, const struct snapshot_entry *e, struct history *h)
{
	const struct record *r = &e->record;
	const uint8_t kind = r->sig.kind;

	if (e->is_host) {
		h->claim = r;
		h->is_alive = e->is_alive;
	}
	if (kind >= RECORD_V1_ADMISSION) {
		if (p->snapshot->uses_v1 &&
		    record_v1_sig_is_valid(&p->trusted, r))
			*(kind == RECORD_V1_ADMISSION ? &h->v1_admission
						      : &h->v1_expulsion) = r;
	} else if (!e->is_host &&
		   (kind == RECORD_ADMISSION || kind == RECORD_EXPULSION)) {
		if (!is_valid(p, r))
			h->unchecked = r;
		else if (record_beats(r, h->last))
			h->last = r;
	}
}

static struct history
history_of(const struct plan *p, const char *name)
{
	struct history h = {0};
	uint32_t i;

	for (i = 0; i < p->snapshot->n; i++)
		if (strcmp(p->snapshot->entry[i].record.name, name) == 0)
			note_entry(p, &p->snapshot->entry[i], &h);
	return h;
}

static int
refuse_unchecked(const struct record *r)
{
	char name[NAME_SHOWN], key[BASE64_SIZE(ADMIN_KEY_LEN)];

	log_errorx(
	    "cannot check the last record for %s: %s has signed it; if that is "
	    "an administrator of this mesh, give it with --admin-key",
	    shown(r->name, name),
	    sodium_bin2base64(
		key, sizeof(key), r->sig.signer, ADMIN_KEY_LEN, BASE64));
	return -1;
}

/* Root may have seen a record that the gossip process has lost. */
static uint64_t
root_number(const struct plan *p, const char *name)
{
	return p->ledger == NULL ? 0
				 : ledger_number(p->ledger, &p->trusted, name);
}

/* The lower half of a number counts the admissions since the last expulsion. */
static bool
is_expulsion(uint64_t number)
{
	return number != 0 && (uint32_t)number == 0;
}

static uint64_t
listed_number(const struct history *h)
{
	return h->last != NULL ? h->last->sig.number : 0;
}

/* A ticket admits no host under a name that has a record, in any letter case. */
static bool
root_has_name(const struct plan *p, const char *name)
{
	return root_number(p, name) != 0 ||
	       (p->ledger != NULL &&
		   ledger_has_name(p->ledger, &p->trusted, name));
}

static bool
root_has_ended(const struct plan *p, const struct record *ticket)
{
	return ticket->sig.kind == RECORD_TICKET && p->ledger != NULL &&
	       ledger_ticket_ended(
		   p->ledger, &p->trusted, ticket->subject.signing);
}

static uint64_t
last_number(const struct plan *p, const struct history *h, const char *name)
{
	uint64_t n = root_number(p, name);

	if (h->last != NULL && h->last->sig.number > n)
		n = h->last->sig.number;
	if (h->unchecked != NULL && h->unchecked->sig.number > n)
		n = h->unchecked->sig.number;
	return n;
}

static uint64_t
next_number(uint64_t last, enum record_kind kind)
{
	return kind == RECORD_ADMISSION
		   ? last + 1
		   : ((uint64_t)RECORD_EXPULSIONS(last) + 1) << 32;
}

/* The old format orders by time, so a twin is later than all that is known. */
static uint32_t
next_time(const struct plan *p, const struct history *h)
{
	const struct record *known[] = {
	    h->last, h->v1_admission, h->v1_expulsion};
	uint32_t time = p->now > 0 ? p->now : 1;
	size_t i;

	for (i = 0; i < 3 && p->snapshot->uses_v1; i++)
		if (known[i] != NULL && known[i]->sig.time >= time)
			time = known[i]->sig.time +
			       (known[i]->sig.time < UINT32_MAX);
	return time;
}

static struct record *
add(struct plan *p, enum record_kind kind, const char *name)
{
	struct record *r;

	if ((p->v = reallocarray(p->v, p->n + 1, sizeof(*p->v))) == NULL)
		fatalx("out of memory");
	r = &p->v[p->n++];
	*r = (struct record){.sig = {.kind = (uint8_t)kind, .time = p->now}};
	memcpy(r->sig.signer, p->signer, ADMIN_KEY_LEN);
	memcpy(r->mesh, p->snapshot->mesh, MESH_ID_LEN);
	strlcpy(r->name, name, sizeof(r->name));
	return r;
}

static int
add_for_name(struct plan *p, enum record_kind kind, const char *name,
    const struct history *h, const struct identity *id)
{
	struct record *r;

	if (h->unchecked != NULL &&
	    h->unchecked->sig.number > UNCHECKED_NUMBER_MAX)
		return refuse_unchecked(h->unchecked);
	r = add(p, kind, name);
	r->subject = *id;
	r->sig.time = next_time(p, h);
	r->sig.has_v1_sig = p->snapshot->uses_v1 ||
			    !snapshot_has_mesh(p->snapshot);
	if (snapshot_has_mesh(p->snapshot))
		r->sig.number = next_number(last_number(p, h, name), kind);
	else
		r->sig.kind = kind == RECORD_ADMISSION ? RECORD_V1_ADMISSION
						       : RECORD_V1_EXPULSION;
	return 0;
}

bool
plan_may_admit(const struct identity *id)
{
	return !check_is_zero(id->wireguard, sizeof(id->wireguard)) &&
	       !check_is_zero(id->signing, sizeof(id->signing));
}

int
plan_admit(struct plan *p, const char *name, const struct identity *id)
{
	const struct history h = history_of(p, name);
	char buf[NAME_SHOWN];

	if (plan_may_admit(id))
		return add_for_name(p, RECORD_ADMISSION, name, &h, id);
	log_errorx(
	    "cannot admit %s: it has sent a key of zeros; check that host",
	    shown(name, buf));
	return -1;
}

/* In the old format the signing key says that the signer knew the admission's time. */
static struct identity
last_identity(const struct history *h)
{
	struct identity id = {0};

	if (h->v1_admission != NULL &&
	    (h->last == NULL || h->v1_admission->sig.time > h->last->sig.time))
		return h->v1_admission->subject;
	if (h->last != NULL && plan_may_admit(&h->last->subject))
		return h->last->subject;
	if (h->claim != NULL || h->last != NULL)
		memcpy(id.wireguard,
		    (h->claim != NULL ? h->claim : h->last)->subject.wireguard,
		    WG_KEY_LEN);
	return id;
}

int
plan_expel(struct plan *p, const char *name)
{
	const struct history h = history_of(p, name);
	const struct identity id = last_identity(&h);

	return add_for_name(p, RECORD_EXPULSION, name, &h, &id);
}

bool
plan_is_expelled(const struct plan *p, const char *name)
{
	const struct history h = history_of(p, name);
	const uint64_t root = root_number(p, name);

	if (h.last != NULL && h.last->sig.number >= root)
		return h.last->sig.kind == RECORD_EXPULSION;
	return is_expulsion(root);
}

int
plan_ticket(struct plan *p, const char *names, uint32_t seconds,
    const uint8_t key[SIGNING_KEY_LEN])
{
	struct record *r;

	if (p->snapshot->uses_v1 || !snapshot_has_mesh(p->snapshot)) {
		log_errorx("this mesh still has the old format, which knows no "
			   "tickets: upgrade all members, then run `wesher "
			   "admin upgrade`");
		return -1;
	}
	r = add(p, RECORD_TICKET, names);
	r->sig.number = (uint64_t)p->now + seconds;
	memcpy(r->subject.signing, key, SIGNING_KEY_LEN);
	return 0;
}

static bool
is_ticket(const struct snapshot_entry *e)
{
	return !e->is_host && (e->record.sig.kind == RECORD_TICKET ||
				  e->record.sig.kind == RECORD_TICKET_END);
}

/* NULL: logged. */
static const struct record *
find_ticket(const struct plan *p, const char *which)
{
	const struct record *found = NULL;
	char id[TICKET_ID_TEXT], buf[NAME_SHOWN];
	uint32_t i, n = 0;

	for (i = 0; i < p->snapshot->n; i++) {
		const struct record *r = &p->snapshot->entry[i].record;

		if (is_ticket(&p->snapshot->entry[i]) &&
		    (strcmp(which, ticket_id_str(ticket_id(r->subject.signing),
				       id)) == 0 ||
			(strcmp(which, r->name) == 0 &&
			    r->sig.kind == RECORD_TICKET))) {
			found = r;
			n++;
		}
	}
	if (n != 1)
		log_errorx("--ticket %s: %s; `wesher members` lists their ids",
		    shown(which, buf),
		    n == 0 ? "there is no such ticket, or it is ended"
			   : "several tickets have these names");
	else if (!is_valid(p, found))
		(void)refuse_unchecked(found);
	else
		return found;
	return NULL;
}

static void
warn_not_signed(const char *name)
{
	char buf[NAME_SHOWN];

	log_warnx("%s is away, and this host does not have its admission: it "
		  "will need a new one",
	    shown(name, buf));
}

static int
keep_host(
    struct plan *p, const struct record *ticket, const struct snapshot_entry *e)
{
	struct record claim = e->record;
	const struct history h = history_of(p, claim.name);

	if (h.last != NULL || h.unchecked != NULL ||
	    root_has_name(p, claim.name))
		return 0;
	if (claim.sig.kind == RECORD_NONE && !e->is_alive)
		warn_not_signed(claim.name);
	memcpy(claim.mesh, ticket->mesh, MESH_ID_LEN);
	memcpy(claim.sig.signer, ticket->subject.signing, SIGNING_KEY_LEN);
	if (claim.sig.kind != RECORD_BY_TICKET || !record_is_signed(&claim))
		return 0;
	return plan_admit(p, claim.name, &claim.subject);
}

int
plan_end_ticket(struct plan *p, const char *which, bool keep)
{
	const struct record *ticket = find_ticket(p, which);
	struct record *r;
	uint32_t i;

	if (ticket == NULL)
		return -1;
	if (keep && (ticket->sig.kind == RECORD_TICKET_END ||
			root_has_ended(p, ticket))) {
		log_errorx("--keep: the ticket is already ended, so its hosts "
			   "need an invitation or a new ticket; without --keep "
			   "its end is sent again");
		return -1;
	}
	if (keep)
		log_warnx(
		    "only the hosts in this list are kept: one that is stopped "
		    "or has left needs an invitation or a new ticket");
	for (i = 0; keep && i < p->snapshot->n; i++) {
		const struct snapshot_entry *e = &p->snapshot->entry[i];

		if (e->is_host && ticket_covers(ticket->name, e->record.name) &&
		    keep_host(p, ticket, e) == -1)
			return -1;
	}
	r = add(p, RECORD_TICKET_END, ticket->name);
	r->subject = ticket->subject;
	r->sig.number = ticket->sig.number;
	if (ticket->sig.kind == RECORD_TICKET_END &&
	    ticket->sig.time >= r->sig.time)
		r->sig.time = ticket->sig.time + 1;
	return 0;
}

/* The new record keeps the time, which says since when it holds. */
static void
restate(struct plan *p, const struct record *r, enum record_kind kind,
    uint64_t number)
{
	struct record *again = add(p, kind, r->name);

	again->subject = r->subject;
	again->sig.time = r->sig.time;
	again->sig.number = number;
}

/* retired may be NULL. */
static void
sign_again(struct plan *p, const struct record *r, const uint8_t *retired)
{
	if (root_has_ended(p, r))
		restate(p, r, RECORD_TICKET_END, r->sig.number);
	else if (r->sig.has_v1_sig ||
		 (retired != NULL &&
		     memcmp(r->sig.signer, retired, ADMIN_KEY_LEN) == 0))
		restate(p, r, r->sig.kind, r->sig.number);
}

/* Restate what counts for a name, by the rules of trust/admission_status.c. */
static int
upgrade_name(struct plan *p, const char *name, const struct history *h,
    const uint8_t *retired)
{
	const struct record *last = h->last, *old = h->v1_admission;
	const uint32_t expelled =
	    h->v1_expulsion != NULL ? h->v1_expulsion->sig.time : 0;
	const uint64_t number = last_number(p, h, name);
	const bool is_outdated = number > listed_number(h);

	if (h->unchecked != NULL)
		return refuse_unchecked(h->unchecked);
	if (is_outdated && is_expulsion(number)) {
		struct record *r = add(p, RECORD_EXPULSION, name);

		r->subject = last_identity(h);
		r->sig.number = number;
	} else if (!is_outdated && old != NULL && old->sig.time > expelled &&
		   (last == NULL || (old->sig.time > last->sig.time &&
					plan_may_admit(&last->subject))))
		restate(p, old, RECORD_ADMISSION, number + 1);
	else if (last != NULL && !is_outdated &&
		 (last->sig.kind == RECORD_EXPULSION || expelled == 0 ||
		     last->sig.time > expelled))
		sign_again(p, last, retired);
	else if (expelled != 0)
		restate(p, h->v1_expulsion, RECORD_EXPULSION,
		    next_number(number, RECORD_EXPULSION));
	else if (last != NULL || is_outdated ||
		 (p->snapshot->uses_v1 && h->claim != NULL && !h->is_alive))
		warn_not_signed(name);
	return 0;
}

static int
compare_entries(const void *a, const void *b)
{
	return strcmp((*(const struct snapshot_entry *const *)a)->record.name,
	    (*(const struct snapshot_entry *const *)b)->record.name);
}

/* Call `visit` with the history of each name, until it returns -1. */
static int
each_name(struct plan *p, const uint8_t *retired,
    int (*visit)(struct plan *, const char *name, const struct history *,
	const uint8_t *retired))
{
	const uint32_t n = p->snapshot->n;
	const struct snapshot_entry **v = calloc(
	    n + 1, sizeof(struct snapshot_entry *));
	struct history h = {0};
	uint32_t i;
	int ret = 0;

	if (v == NULL)
		fatalx("out of memory");
	for (i = 0; i < n; i++)
		v[i] = &p->snapshot->entry[i];
	qsort(v, n, sizeof(struct snapshot_entry *), compare_entries);
	for (i = 0; i < n && ret == 0; i++) {
		note_entry(p, v[i], &h);
		if (i + 1 < n && compare_entries(&v[i], &v[i + 1]) == 0)
			continue;
		ret = visit(p, v[i]->record.name, &h, retired);
		h = (struct history){0};
	}
	free(v);
	return ret;
}

int
plan_upgrade(struct plan *p, const uint8_t *successor)
{
	uint8_t signer[ADMIN_KEY_LEN];
	const uint8_t *retired = successor != NULL ? signer : NULL;
	uint64_t upgrades = 0;
	uint32_t i;

	if (!snapshot_has_mesh(p->snapshot)) {
		log_errorx("the daemon is of an older release: restart it");
		return -1;
	}
	if (successor != NULL &&
	    (memcmp(successor, p->signer, ADMIN_KEY_LEN) == 0 ||
		(p->ledger != NULL &&
		    ledger_is_retired(p->ledger, successor)))) {
		log_errorx("the new key is the present one, or was retired "
			   "before: give the name of a different or new file "
			   "with --new-admin-file");
		return -1;
	}
	memcpy(signer, p->signer, sizeof(signer));
	if (successor != NULL)
		memcpy(p->signer, successor, ADMIN_KEY_LEN);
	if (each_name(p, retired, upgrade_name) == -1)
		return -1;
	for (i = 0; i < p->snapshot->n; i++) {
		const struct snapshot_entry *e = &p->snapshot->entry[i];

		if (!is_ticket(e) && e->record.sig.kind != RECORD_UPGRADE)
			continue;
		if (!is_valid(p, &e->record))
			return refuse_unchecked(&e->record);
		if (is_ticket(e))
			sign_again(p, &e->record, retired);
		else
			upgrades = e->record.sig.number;
	}
	add(p, RECORD_UPGRADE, "")->sig.number = upgrades + 1;
	memcpy(p->signer, signer, sizeof(signer));
	/* It is missing when a command is repeated that no member had confirmed. */
	if (successor != NULL && admins_have(&p->trusted, signer))
		memcpy(add(p, RECORD_SUCCESSION, "")->subject.signing,
		    successor, ADMIN_KEY_LEN);
	return 0;
}

static int
refuse_outdated(const char *name)
{
	char buf[NAME_SHOWN];

	log_errorx("the daemon's records are outdated: this host has seen a "
		   "later one for %s; try again when the daemon has reached a "
		   "member that is up to date",
	    shown(name, buf));
	return -1;
}

/* Only an admission that the roster lists can be signed again. */
static int
check_name_is_current(struct plan *p, const char *name, const struct history *h,
    const uint8_t *retired)
{
	const bool is_listed =
	    h->last != NULL || h->v1_admission != NULL ||
	    (h->claim != NULL && h->claim->sig.kind == RECORD_BY_TICKET);

	(void)retired;
	return is_listed && root_number(p, name) > listed_number(h)
		   ? refuse_outdated(name)
		   : 0;
}

int
plan_check_snapshot(struct plan *p, const char *name)
{
	uint32_t i;

	if (name != NULL) {
		const struct history h = history_of(p, name);

		return root_number(p, name) > listed_number(&h) + 1
			   ? refuse_outdated(name)
			   : 0;
	}
	for (i = 0; i < p->snapshot->n; i++)
		if (root_has_ended(p, &p->snapshot->entry[i].record))
			return refuse_outdated(
			    p->snapshot->entry[i].record.name);
	return each_name(p, NULL, check_name_is_current);
}
