/*
 * Limits for TCP streams, in the gossip process. Until a stream has shown the
 * cluster key its other end may be anybody, and may declare any length, send a
 * byte a minute and come from ten thousand addresses.
 *
 * Too many streams: the oldest is closed, so that idle ones keep nobody out.
 * Too many bytes: the one with the most is closed. Strangers cannot use up the
 * limits, so that members get through a flood of them. An address is counted
 * only until the key is shown, which takes a member one round trip: members
 * behind one address do not meet that limit.
 */
#include <string.h>

#include "wesher/net/net_int.h"

void
stream_limit_init(struct stream_limit *l)
{
	memset(l, 0, sizeof(*l));
	TAILQ_INIT(&l->list);
}

void
stream_limit_add(struct stream_limit *l, struct limited_stream *u,
    enum stream_kind kind, const struct ipaddr *source)
{
	u->kind = kind;
	u->bytes = 0;
	u->source = *source;
	/* A host with one IPv6 address usually has 2^64. */
	if (kind == STREAM_STRANGER && source->len == 16)
		memset(u->source.b + 8, 0, 8);
	TAILQ_INSERT_TAIL(&l->list, u, entry);
	l->n[kind]++;
}

void
stream_limit_set(struct stream_limit *l, struct limited_stream *u,
    enum stream_kind kind, size_t bytes)
{
	l->n[u->kind]--;
	l->bytes[u->kind] -= u->bytes;
	u->kind = kind;
	u->bytes = bytes;
	l->n[kind]++;
	l->bytes[kind] += bytes;
}

void
stream_limit_remove(struct stream_limit *l, struct limited_stream *u)
{
	TAILQ_REMOVE(&l->list, u, entry);
	l->n[u->kind]--;
	l->bytes[u->kind] -= u->bytes;
}

unsigned
stream_limit_accepted(const struct stream_limit *l)
{
	return l->n[STREAM_STRANGER] + l->n[STREAM_MEMBER] +
	       l->n[STREAM_ANSWERED];
}

size_t
stream_limit_held(const struct stream_limit *l)
{
	return l->bytes[STREAM_STRANGER] + l->bytes[STREAM_MEMBER] +
	       l->bytes[STREAM_OWN];
}

/* The oldest other than u. Strangers come first, or kind and what follows it. */
static struct limited_stream *
oldest(const struct stream_limit *l, const struct limited_stream *u,
    enum stream_kind kind)
{
	struct limited_stream *q, *first = NULL;

	TAILQ_FOREACH (q, &l->list, entry)
		if (q != u && q->kind >= kind && q->kind != STREAM_OWN &&
		    (first == NULL || q->kind < first->kind))
			first = q;
	return first;
}

/* The one that holds most before it has shown the key: strangers first. */
static struct limited_stream *
largest(const struct stream_limit *l)
{
	struct limited_stream *q, *most = NULL;

	TAILQ_FOREACH (q, &l->list, entry)
		if (q->bytes > 0 && q->kind != STREAM_ANSWERED &&
		    (most == NULL || q->kind < most->kind ||
			(q->kind == most->kind && q->bytes > most->bytes)))
			most = q;
	return most;
}

/* The oldest of u's kind and source, if these are more than max. */
static struct limited_stream *
same_source(
    const struct stream_limit *l, const struct limited_stream *u, unsigned max)
{
	struct limited_stream *q, *first = NULL;
	unsigned n = 0;

	TAILQ_FOREACH (q, &l->list, entry)
		if (q->kind == u->kind && ipaddr_eq(&q->source, &u->source) &&
		    n++ == 0)
			first = q;
	return n > max ? first : NULL;
}

struct limited_stream *
stream_limit_excess(
    const struct stream_limit *l, const struct limited_stream *u)
{
	struct limited_stream *q = NULL;

	if (u->kind == STREAM_STRANGER)
		q = same_source(l, u, STRANGER_STREAMS);
	else if (u->kind == STREAM_MEMBER)
		q = same_source(l, u, MEMBER_STREAMS);
	if (q != NULL)
		return q;
	if (l->n[STREAM_STRANGER] > STRANGERS_MAX ||
	    stream_limit_accepted(l) > STREAMS_MAX)
		return oldest(l, u, STREAM_STRANGER);
	if (l->bytes[STREAM_STRANGER] > STRANGERS_HELD ||
	    stream_limit_held(l) > HELD_MAX)
		return largest(l);
	if (l->bytes[STREAM_ANSWERED] > ANSWERS_HELD)
		return oldest(l, u, STREAM_ANSWERED);
	return NULL;
}

int64_t
stream_deadline(int64_t since, int64_t phase, int64_t now)
{
	int64_t whole = since + phase + phase / 2;

	return now + phase < whole ? now + phase : whole;
}
