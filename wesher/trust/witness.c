/*
 * Evidence that a ticket host has held its name: wesher-protocol(7), Names of ticket
 * hosts. A host dates its own admission, so the date alone proves nothing. Either this
 * host has had that very admission in its table, or a witness lists it. A witness is a
 * member that the administrator has admitted by name. Ticket hosts cannot be witnesses,
 * because one ticket makes any number of them.
 */
#include <stdio.h>

#include <sodium.h>

#include "wesher/lib/lib.h"
#include "wesher/trust/trust_int.h"

/* Whoever has the ticket chooses the signature, so the signed fields are hashed. */
static struct fingerprint
fingerprint_of(const struct record *claim)
{
	char text[NAME_MAX_LEN + sizeof(" 4294967295")];
	struct fingerprint f;

	snprintf(text, sizeof(text), "%s %u", claim->name, claim->sig.time);
	(void)crypto_generichash(f.b, sizeof(f.b), (const uint8_t *)text,
	    strlen(text), (const uint8_t *)&claim->subject,
	    sizeof(claim->subject));
	return f;
}

/* A failure renews the entry, so that the full list drops the hosts of long ago. */
void
witness_member_event(struct trust *trust, const struct swim_event *ev)
{
	struct fingerprint f;
	struct record claim;

	if (trust->admins.n == 0 ||
	    !(ev->type == SWIM_EV_JOIN || ev->type == SWIM_EV_FAILED ||
		ev->changed))
		return;
	claim_of_member(ev->m, &claim);
	if (claim.sig.kind != RECORD_BY_TICKET)
		return;
	f = fingerprint_of(&claim);
	fingerprints_add(&trust->mesh->ticket_hosts, &f);
}

static bool
is_witness(const struct trust *trust, const struct member *mb)
{
	return mb != NULL && is_other_online_member(mb) &&
	       find_record(trust, mb->name) != NULL &&
	       admit_name_is_verified(trust, mb);
}

bool
witness_confirms(const struct trust *trust, const struct record *claim,
    const struct member *listed_by)
{
	const struct fingerprint f = fingerprint_of(claim);

	return fingerprints_have(&trust->mesh->ticket_hosts, &f) ||
	       is_witness(trust, listed_by);
}

void
witness_ask(struct trust *trust, int64_t now)
{
	const struct member_table *t = trust_members(trust);
	const struct member *chosen = NULL;
	unsigned i, n = 0;

	for (i = 0; i < t->n; i++)
		if (is_witness(trust, t->list[i]) && random_u32() % ++n == 0)
			chosen = t->list[i];
	if (chosen != NULL)
		swim_exchange_with(trust->self->swim, now, chosen);
}
