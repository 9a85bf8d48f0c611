/*
 * Summaries of the records, in the gossip process. A member that lies about its digest
 * causes one exchange a second.
 */
#include <string.h>

#include "wesher/lib/lib.h"
#include "wesher/trust/trust_int.h"

/* Each host tells twelve members, so about one in 150,000 hears nothing. The next
 * digest of the members' tables repairs that. */
#define NEWS_ROUNDS   4
#define NEWS_FANOUT   3
#define NEWS_INTERVAL (200 * US_PER_MS)
/* An exchange waits up to this long, since a summary may still bring the record. */
#define EXCHANGE_DELAY_MAX (200 * US_PER_MS)
#define EXCHANGE_INTERVAL  US_PER_S

void
spread_init(struct spread *s)
{
	s->send_at = s->exchange_at = NEVER;
	s->exchanged_at = INT64_MIN / 2;
}

bool
spread_reaches(const struct member *mb)
{
	struct meta meta;

	return meta_decode_ext(member_meta(mb), mb->metalen, &meta) &&
	       (meta.caps & META_RECORDS) && (meta.caps & META_ADMITS);
}

uint64_t
spread_digest_for(struct trust *trust, const struct member *mb)
{
	uint8_t digest[RECORDS_DIGEST_LEN] = {0};
	uint64_t first;

	if (trust->admins.n > 0 && spread_reaches(mb))
		records_digest(trust, digest);
	memcpy(&first, digest, sizeof(first));
	return first;
}

static void
send_summary(struct trust *trust, const struct member *mb,
    const struct record *r, bool asks)
{
	struct summary s = {.asks = asks, .has_record = r != NULL};
	uint8_t b[SUMMARY_MAX];

	if (!is_other_online_member(mb) || !spread_reaches(mb))
		return;
	records_digest(trust, s.digest);
	if (r != NULL)
		s.record = *r;
	self_send(trust->self, &mb->at, b, summary_put(&s, b));
}

void
spread_news(struct trust *trust, int64_t now, const struct record *r)
{
	struct spread *s = &trust->spread;

	if ((s->has_record = r != NULL))
		s->record = *r;
	s->rounds = NEWS_ROUNDS;
	s->send_at = earlier(s->send_at, now);
}

void
spread_to(struct trust *trust, const struct member *mb, bool asks)
{
	const struct spread *s = &trust->spread;

	send_summary(trust, mb, s->has_record ? &s->record : NULL, asks);
}

void
spread_farewell(struct trust *trust, const struct member *mb)
{
	send_summary(
	    trust, mb, record_set_name(&trust->mesh->records, mb->name), false);
}

void
spread_compare(struct trust *trust, const struct ipport *with)
{
	const struct member *mb;

	if (trust->admins.n > 0 &&
	    (mb = member_find_addr(swim_members(trust->self->swim), with)) !=
		NULL)
		send_summary(trust, mb, NULL, false);
}

void
spread_differs(struct trust *trust, int64_t now, const struct member *mb,
    const uint8_t *wanted)
{
	struct spread *s = &trust->spread;
	const int64_t soon = now + random_u32() % EXCHANGE_DELAY_MAX,
		      allowed = s->exchanged_at + EXCHANGE_INTERVAL;

	s->differs = mb->at;
	memset(s->wanted, 0, sizeof(s->wanted));
	if (wanted != NULL)
		memcpy(s->wanted, wanted, sizeof(s->wanted));
	s->exchange_at = earlier(
	    s->exchange_at, soon > allowed ? soon : allowed);
}

static bool
has_digest(struct trust *trust, const uint8_t *digest)
{
	uint8_t own[RECORDS_DIGEST_LEN];

	records_digest(trust, own);
	return memcmp(digest, own, sizeof(own)) == 0;
}

/* A host that was removed may not know it. It asks for the records when it sees that
 * they differ. The reply is no larger than the summary that caused it. */
static void
answer_stranger(struct trust *trust, const struct ipport *to)
{
	struct summary s = {.is_reply = true};
	uint8_t b[SUMMARY_MAX];

	records_digest(trust, s.digest);
	self_send(trust->self, to, b, summary_put(&s, b));
}

void
spread_recv(struct trust *trust, int64_t now, const struct ipport *sender,
    const struct summary *s)
{
	const struct member *mb;

	if (trust->admins.n == 0)
		return;
	if (s->has_record)
		(void)records_learn(
		    trust, &s->record, keyring_by_present_key(trust));
	records_settle(trust, now);
	mb = member_find_addr(swim_members(trust->self->swim), sender);
	if (mb == NULL && !s->is_reply && !has_digest(trust, s->digest))
		answer_stranger(trust, sender);
	if (mb == NULL || mb->is_self)
		return;
	if (!has_digest(trust, s->digest))
		spread_differs(trust, now, mb, s->digest);
	if (s->asks)
		swim_announce_to(trust->self->swim, now, mb);
}

/* A run of neighbours in the table reaches each member of a small mesh. */
static void
send_round(struct trust *trust)
{
	const struct member_table *t = swim_members(trust->self->swim);
	const unsigned first = random_u32() % t->n;
	unsigned i, sent = 0;

	for (i = 0; i < t->n && sent < NEWS_FANOUT; i++)
		if (is_other_online_member(t->list[(first + i) % t->n])) {
			spread_to(trust, t->list[(first + i) % t->n], false);
			sent++;
		}
}

void
spread_tick(struct trust *trust, int64_t now)
{
	struct spread *s = &trust->spread;

	if (s->send_at <= now) {
		send_round(trust);
		s->send_at = --s->rounds > 0 ? now + NEWS_INTERVAL : NEVER;
	}
	if (s->exchange_at > now)
		return;
	s->exchange_at = NEVER;
	if (has_digest(trust, s->wanted))
		return;
	s->exchanged_at = now;
	enrolment_begin(trust, &s->differs, false);
}

int64_t
spread_deadline(const struct spread *s)
{
	return earlier(s->send_at, s->exchange_at);
}
