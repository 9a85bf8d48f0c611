/*
 * The chain of the administrator's keys: wesher-protocol(7), Successions. A host follows a
 * succession only forwards, from a key that it trusts. A host that was given a later key also
 * keeps the successions that lead to that key, because a member that was offline needs them.
 *
 * Any key can sign that an administrator succeeds it. So those earlier successions stay among
 * the foreign records, which have no effect on this host, and cannot take the room of a
 * replacement to come.
 */
#include "common/log.h"
#include "wesher/net/net.h"
#include "wesher/trust/trust_int.h"

static const struct record *
find_succession(const struct trust *trust, const uint8_t key[ADMIN_KEY_LEN])
{
	const struct record *r = record_set_succession(
	    &trust->mesh->records, key);

	return r != NULL
		   ? r
		   : record_set_succession(&trust->mesh->foreign_records, key);
}

static bool
leads_to_admin(const struct trust *trust, const struct record *r)
{
	unsigned steps;

	for (steps = 0; r != NULL && steps < SUCCESSIONS_MAX; steps++) {
		if (admins_have(&trust->admins, r->subject.signing))
			return true;
		r = find_succession(trust, r->subject.signing);
	}
	return false;
}

static unsigned
count_in(const struct trust *trust, const struct record_set *s)
{
	const size_t n = record_set_count_successions(s);
	unsigned count = 0;
	size_t i;

	for (i = 0; i < n; i++)
		count += leads_to_admin(trust, s->v[i]);
	return count;
}

unsigned
successions_count(const struct trust *trust)
{
	const unsigned n = count_in(trust, &trust->mesh->records) +
			   count_in(trust, &trust->mesh->foreign_records);

	return n < SUCCESSIONS_MAX ? n : SUCCESSIONS_MAX;
}

enum learn_result
successions_keep_earlier(struct trust *trust, const struct record *r)
{
	struct membership *m = trust->mesh;

	if (r->sig.kind != RECORD_SUCCESSION ||
	    find_succession(trust, r->sig.signer) != NULL)
		return LEARNED_KNOWN;
	if (admins_have(&trust->admins, r->sig.signer) ||
	    memcmp(r->mesh, m->id, MESH_ID_LEN) != 0 ||
	    !leads_to_admin(trust, r))
		return LEARNED_FOREIGN;
	if (successions_count(trust) == SUCCESSIONS_MAX)
		return LEARNED_NO_ROOM;
	if (!record_is_signed(r))
		return LEARNED_FORGED;
	if (record_set_put(&m->foreign_records, r) != 1)
		return LEARNED_NO_ROOM;
	log_debug("keeping an earlier replacement of the administrator's key");
	self_save(trust->self, SAVE_SOON);
	return LEARNED_NEW;
}

bool
successions_take_earlier(
    struct trust *trust, const uint8_t key[ADMIN_KEY_LEN], struct record *r)
{
	struct record_set *s = &trust->mesh->foreign_records;
	const size_t n = record_set_count_successions(s);
	size_t i;

	for (i = 0; i < n; i++)
		if (memcmp(s->v[i]->sig.signer, key, ADMIN_KEY_LEN) == 0) {
			*r = *s->v[i];
			record_set_remove(s, i);
			return true;
		}
	return false;
}

bool
succession_is_acceptable(const struct trust *trust, const struct record *r)
{
	const struct record_set *s = &trust->mesh->records;

	return memcmp(r->sig.signer, r->subject.signing, ADMIN_KEY_LEN) != 0 &&
	       record_set_succession(s, r->subject.signing) == NULL &&
	       record_set_count_successions(s) < SUCCESSIONS_MAX;
}

/* Replace each retired key in `a` with its successor. With notify_priv, also send each
 * succession to wesher-priv. */
static void
follow(struct trust *trust, struct admins *a, bool notify_priv)
{
	struct record_set *s = &trust->mesh->records;
	const struct record *r;
	struct record earlier;
	unsigned steps = 0;
	uint32_t i = 0;

	while (i < a->n && steps < SUCCESSIONS_MAX) {
		if (successions_take_earlier(trust, a->key[i], &earlier))
			(void)record_set_put(s, &earlier);
		if ((r = record_set_succession(s, a->key[i++])) == NULL)
			continue;
		(void)admins_replace(a, r->sig.signer, r->subject.signing);
		if (notify_priv)
			(void)priv_record(r);
		steps++;
		i = 0;
	}
}

void
successions_init(struct trust *trust)
{
	follow(trust, &trust->admins, false);
}

void
successions_send_to_priv(struct trust *trust)
{
	struct admins given = trust->conf->admins;

	follow(trust, &given, true);
}
