/*
 * Which ticket hosts had a name before its holder: wesher-protocol(7), Predecessors. A host
 * dates its own admission, so the date proves nothing. A member believes only the order
 * that it has seen itself, and what the holder has signed.
 *
 * The holder learns its predecessors from the witnesses, which are the members that the
 * administrator has admitted by name. Each has one answer, so a witness that is deceived
 * or compromised later cannot harm the holder. Ticket hosts cannot be witnesses, because
 * one ticket makes any number of them.
 */
#include <sodium.h>

#include "wesher/lib/lib.h"
#include "wesher/trust/trust_int.h"

/* A fingerprint begins with a hash of the name, by which its namesakes are found. */
#define NAME_HASH_LEN		6
#define ASK_INTERVAL_MIN	(1 * US_PER_S)
#define ASK_INTERVAL_MAX	(128 * US_PER_S)
#define QUESTIONS_PER_ROUND_MAX 32
/* This entry among the witnesses means that all have answered. No host has such a name. */
#define ALL_WITNESSES "*"

static struct fingerprint
fingerprint_under(const char *name, const void *data, size_t len)
{
	struct fingerprint of_name, f;

	(void)crypto_generichash(of_name.b, sizeof(of_name.b),
	    (const uint8_t *)name, strlen(name), NULL, 0);
	(void)crypto_generichash(
	    f.b, sizeof(f.b), data, len, of_name.b, sizeof(of_name.b));
	memcpy(f.b, of_name.b, NAME_HASH_LEN);
	return f;
}

static struct fingerprint
fingerprint_of(const struct record *claim)
{
	return fingerprint_under(
	    claim->name, &claim->subject, sizeof(claim->subject));
}

static bool
is_same_name(const struct fingerprint *a, const struct fingerprint *b)
{
	return memcmp(a, b, NAME_HASH_LEN) == 0;
}

void
predecessors_member_event(struct trust *trust, const struct swim_event *ev)
{
	struct fingerprints *seen = &trust->mesh->ticket_hosts;
	struct predecessors *p = &trust->predecessors;
	struct fingerprint f;
	struct record claim;

	if (trust->admins.n == 0 ||
	    (ev->type == SWIM_EV_UPDATE && !ev->changed))
		return;
	claim_of_member(ev->m, &claim);
	if (trust->mesh->own.sig.kind == RECORD_BY_TICKET) {
		p->ask_interval = ASK_INTERVAL_MIN;
		p->ask_at = earlier(
		    p->ask_at, trust->self->now + ASK_INTERVAL_MIN);
	}
	if (claim.sig.kind != RECORD_BY_TICKET)
		return;
	f = fingerprint_of(&claim);
	if (ev->type == SWIM_EV_LEFT)
		fingerprints_drop(seen, &f);
	else if (!fingerprints_have(seen, &f))
		fingerprints_add(seen, &f);
}

bool
is_predecessor(const struct trust *trust, const struct record *claim,
    const struct record *holder)
{
	const struct fingerprints *seen = &trust->mesh->ticket_hosts;
	const struct fingerprint a = fingerprint_of(claim),
				 b = fingerprint_of(holder);
	const size_t of_holder = fingerprints_find(seen, &b);

	/* A holder that the full list has dropped is older than all its entries. */
	return of_holder < seen->n && fingerprints_find(seen, &a) < of_holder;
}

static void
send_message(struct trust *trust, const struct ipport *to,
    const struct predecessors_message *m)
{
	uint8_t b[PREDECESSORS_MESSAGE_MAX];

	self_send(trust->self, to, b, predecessors_message_put(m, b));
}

void
predecessors_ask(
    struct trust *trust, const struct member *mb, const struct record *holder)
{
	send_message(trust, &mb->at,
	    &(struct predecessors_message){.holder = fingerprint_of(holder)});
}

static struct fingerprint
witness_entry(const struct trust *trust, const char *name)
{
	return fingerprint_under(trust->self->name, name, strlen(name));
}

static bool
has_answered(const struct trust *trust, const char *name)
{
	const struct fingerprint f = witness_entry(trust, name);

	return fingerprints_have(&trust->mesh->witnesses, &f);
}

static bool
awaits_answer(const struct trust *trust, const struct member *mb)
{
	struct meta meta;

	return !mb->is_self && find_record(trust, mb->name) != NULL &&
	       !has_answered(trust, ALL_WITNESSES) &&
	       !has_answered(trust, mb->name) &&
	       admit_name_is_verified(trust, mb) &&
	       meta_decode_ext(member_meta(mb), mb->metalen, &meta) &&
	       (meta.caps & META_QUESTIONS);
}

/* Once all have answered, no partition can hide a predecessor. Members that are invited
 * afterwards are not asked. */
static void
note_answer(struct trust *trust, const char *name)
{
	const struct record_set *s = &trust->mesh->records;
	struct fingerprints *answered = &trust->mesh->witnesses;
	struct fingerprint f = witness_entry(trust, name);
	size_t i;

	fingerprints_add(answered, &f);
	for (i = 0; i < s->n && answered->n < FINGERPRINTS_MAX; i++)
		if (s->v[i]->sig.kind == RECORD_ADMISSION &&
		    !has_answered(trust, s->v[i]->name))
			return;
	f = witness_entry(trust, ALL_WITNESSES);
	fingerprints_add(answered, &f);
}

void
predecessors_tick(struct trust *trust, int64_t now)
{
	const struct member_table *t = trust_members(trust);
	struct predecessors *p = &trust->predecessors;
	const struct member *mb;
	unsigned i, asked = 0;
	struct record own;

	if (now < p->ask_at)
		return;
	claim_of_self(trust, &own);
	for (i = 0; i < t->n && asked < QUESTIONS_PER_ROUND_MAX; i++) {
		mb = t->list[p->next_member++ % t->n];
		if (awaits_answer(trust, mb)) {
			predecessors_ask(trust, mb, &own);
			asked++;
		}
	}
	p->ask_at = asked > 0 ? now + p->ask_interval : NEVER;
	p->ask_interval = earlier(2 * p->ask_interval, ASK_INTERVAL_MAX);
}

static void
recv_question(struct trust *trust, const struct ipport *from,
    const struct fingerprint *holder)
{
	const struct fingerprints *seen = &trust->mesh->ticket_hosts;
	struct predecessors_message m = {.is_reply = true, .holder = *holder};
	size_t i = fingerprints_find(seen, holder);

	while (i-- > 0 && m.n < PREDECESSORS_MAX)
		if (is_same_name(&seen->v[i], holder))
			m.hosts[m.n++] = seen->v[i];
	predecessors_message_sign(&m, trust->self->signing_secret);
	send_message(trust, from, &m);
}

static bool
is_about(const struct predecessors_message *m, const struct record *claim)
{
	const struct fingerprint f = fingerprint_of(claim);

	return claim->sig.kind == RECORD_BY_TICKET &&
	       memcmp(&m->holder, &f, sizeof(f)) == 0;
}

/* Returns false if f already stands before the holder. No other entry passes the holder. */
static bool
insert_before(struct fingerprints *l, const struct fingerprint *f,
    const struct fingerprint *holder)
{
	size_t i;

	if (!fingerprints_have(l, holder))
		fingerprints_add(l, holder);
	if (fingerprints_find(l, f) <= fingerprints_find(l, holder))
		return false;
	fingerprints_add(l, f);
	if ((i = fingerprints_find(l, holder)) == l->n)
		return false;
	memmove(&l->v[i + 1], &l->v[i], (l->n - 1 - i) * sizeof(*f));
	l->v[i] = *f;
	return true;
}

static void
recv_reply(struct trust *trust, const struct member *mb,
    const struct predecessors_message *m)
{
	struct fingerprints *seen = &trust->mesh->ticket_hosts;
	struct record own, sender;
	bool is_by_witness;
	unsigned i = m->n;

	claim_of_self(trust, &own);
	claim_of_member(mb, &sender);
	is_by_witness = is_about(m, &own) && awaits_answer(trust, mb);
	if ((!is_by_witness && !is_about(m, &sender)) ||
	    !predecessors_message_valid(m, sender.subject.signing))
		return;
	while (i-- > 0)
		if (is_same_name(&m->hosts[i], &m->holder) &&
		    insert_before(seen, &m->hosts[i], &m->holder))
			ticket_names_fetch_members(trust);
	if (is_by_witness) {
		note_answer(trust, mb->name);
		self_save(trust->self, SAVE_SOON);
	}
}

void
predecessors_recv(struct trust *trust, const struct ipport *from,
    const struct predecessors_message *m)
{
	const struct member *mb = member_find_addr(trust_members(trust), from);

	if (trust->admins.n == 0)
		return;
	/* A witness also answers a host that it refuses, which is not in its table. */
	if (!m->is_reply)
		recv_question(trust, from, &m->holder);
	else if (mb != NULL)
		recv_reply(trust, mb, m);
}
