/* The set of records, in the gossip process. trust/ checks each signature first. */
#include <endian.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "wesher/state/state_int.h"

/* In the order in which a host must learn them. */
enum shelf { SHELF_SUCCESSION, SHELF_UPGRADE, SHELF_TICKET, SHELF_NAME };

struct place {
	enum shelf shelf;
	const void *key;
	size_t len;
};

static struct place
place_of(const struct record *r)
{
	switch (r->sig.kind) {
	case RECORD_SUCCESSION:
		return (struct place){
		    SHELF_SUCCESSION, r->sig.signer, ADMIN_KEY_LEN};
	case RECORD_UPGRADE:
		return (struct place){SHELF_UPGRADE, "", 0};
	case RECORD_TICKET:
	case RECORD_TICKET_END:
		return (struct place){
		    SHELF_TICKET, r->subject.signing, sizeof(uint64_t)};
	default:
		return (struct place){SHELF_NAME, r->name, strlen(r->name)};
	}
}

static int
compare(struct place a, struct place b)
{
	int c;

	if (a.shelf != b.shelf)
		return a.shelf < b.shelf ? -1 : 1;
	c = memcmp(a.key, b.key, a.len < b.len ? a.len : b.len);
	return c != 0 ? c : (a.len > b.len) - (a.len < b.len);
}

/* Returns the record in that place, or NULL. *at gets the index of the place. */
static struct record *
search(const struct record_set *s, struct place p, size_t *at)
{
	size_t low = 0, high = s->n;
	int c;

	while (low < high) {
		*at = low + (high - low) / 2;
		if ((c = compare(p, place_of(s->v[*at]))) == 0)
			return s->v[*at];
		if (c < 0)
			high = *at;
		else
			low = *at + 1;
	}
	*at = low;
	return NULL;
}

static const struct record *
find(const struct record_set *s, struct place p)
{
	size_t at;

	return search(s, p, &at);
}

void
record_set_free(struct record_set *s)
{
	while (s->n > 0)
		free(s->v[--s->n]);
	free(s->v);
	memset(s, 0, sizeof(*s));
}

const struct record *
record_set_rival(const struct record_set *s, const struct record *r)
{
	return find(s, place_of(r));
}

bool
record_beats(const struct record *r, const struct record *rival)
{
	if (rival == NULL)
		return true;
	/* The first succession stands, or a retired key could undo it. */
	if (r->sig.kind == RECORD_SUCCESSION)
		return false;
	if (r->sig.number != rival->sig.number)
		return r->sig.number > rival->sig.number;
	/* An end has the number of its ticket, and the greater kind. */
	if (r->sig.kind != rival->sig.kind)
		return r->sig.kind > rival->sig.kind;
	/* `wesher admin upgrade` signs the same again without a twin. */
	if (r->sig.has_v1_sig != rival->sig.has_v1_sig)
		return !r->sig.has_v1_sig;
	if (r->sig.time != rival->sig.time)
		return r->sig.time > rival->sig.time;
	return memcmp(r->sig.bytes, rival->sig.bytes, ADMIN_SIG_LEN) > 0;
}

static bool
is_grant(const struct record *r)
{
	return r->sig.kind == RECORD_TICKET ||
	       (r->sig.kind == RECORD_ADMISSION &&
		   RECORD_EXPULSIONS(r->sig.number) == 0);
}

bool
record_set_has_room(const struct record_set *s, const struct record *r)
{
	size_t first_ticket;

	if (record_set_rival(s, r) != NULL)
		return true;
	(void)search(s, (struct place){SHELF_TICKET, "", 0}, &first_ticket);
	if (place_of(r).shelf < SHELF_TICKET)
		return first_ticket <= SUCCESSIONS_MAX;
	return s->n - first_ticket < RECORDS_MAX + RECORDS_RESERVE &&
	       (!is_grant(r) || s->ngrants < RECORDS_MAX);
}

static struct record *
insert(struct record_set *s, size_t at)
{
	struct record **v, *r;

	if ((v = reallocarray(s->v, s->n + 1, sizeof(struct record *))) == NULL)
		return NULL;
	s->v = v;
	if ((r = malloc(sizeof(*r))) == NULL)
		return NULL;
	memmove(&v[at + 1], &v[at], (s->n++ - at) * sizeof(struct record *));
	return v[at] = r;
}

int
record_set_put(struct record_set *s, const struct record *r)
{
	size_t at;
	struct record *slot = search(s, place_of(r), &at);

	if (!record_beats(r, slot))
		return 0;
	if (slot != NULL)
		s->ngrants -= is_grant(slot);
	else if (!record_set_has_room(s, r) || (slot = insert(s, at)) == NULL)
		return -1;
	s->ngrants += is_grant(r);
	*slot = *r;
	s->has_digest = false;
	return 1;
}

void
record_set_remove(struct record_set *s, size_t i)
{
	s->ngrants -= is_grant(s->v[i]);
	free(s->v[i]);
	memmove(&s->v[i], &s->v[i + 1], (--s->n - i) * sizeof(struct record *));
	s->has_digest = false;
}

const struct record *
record_set_name(const struct record_set *s, const char *name)
{
	return find(s, (struct place){SHELF_NAME, name, strlen(name)});
}

const struct record *
record_set_ticket(const struct record_set *s, uint64_t id)
{
	id = htobe64(id);
	return find(s, (struct place){SHELF_TICKET, &id, sizeof(id)});
}

const struct record *
record_set_succession(
    const struct record_set *s, const uint8_t key[ADMIN_KEY_LEN])
{
	return find(s, (struct place){SHELF_SUCCESSION, key, ADMIN_KEY_LEN});
}

const uint8_t *
record_set_digest(struct record_set *s)
{
	crypto_generichash_state h;
	size_t i;

	if (s->has_digest)
		return s->digest;
	(void)crypto_generichash_init(&h, NULL, 0, sizeof(s->digest));
	for (i = 0; i < s->n; i++)
		if (s->v[i]->sig.kind != RECORD_SUCCESSION)
			(void)crypto_generichash_update(
			    &h, record_id(s->v[i]), RECORD_ID_LEN);
	(void)crypto_generichash_final(&h, s->digest, sizeof(s->digest));
	s->has_digest = true;
	return s->digest;
}

/* How often the record's place has ended memberships. A later admission does not change
 * that, so a host that missed the expulsion still replaces the cluster key. */
static uint32_t
removals_of(const struct record *r)
{
	switch (r->sig.kind) {
	case RECORD_ADMISSION:
	case RECORD_EXPULSION:
		return RECORD_EXPULSIONS(r->sig.number);
	case RECORD_UPGRADE:
		return (uint32_t)r->sig.number;
	default:
		return r->sig.kind == RECORD_TICKET_END;
	}
}

void
record_set_removals(const struct record_set *s, bool with_v1_sigs,
    uint8_t digest[RECORDS_DIGEST_LEN])
{
	crypto_generichash_state h;
	bool any = false;
	size_t i;

	(void)crypto_generichash_init(&h, NULL, 0, RECORDS_DIGEST_LEN);
	for (i = 0; i < s->n; i++) {
		const uint32_t n = htobe32(removals_of(s->v[i]));
		struct place p;

		if (n == 0 || (s->v[i]->sig.has_v1_sig && !with_v1_sigs))
			continue;
		any = true;
		p = place_of(s->v[i]);
		(void)crypto_generichash_update(
		    &h, (uint8_t[]){(uint8_t)p.shelf, (uint8_t)p.len}, 2);
		(void)crypto_generichash_update(&h, p.key, p.len);
		(void)crypto_generichash_update(
		    &h, (const uint8_t *)&n, sizeof(n));
	}
	(void)crypto_generichash_final(&h, digest, RECORDS_DIGEST_LEN);
	if (!any)
		memset(digest, 0, RECORDS_DIGEST_LEN);
}
