/*
 * Members that left while this host was stopped, asleep or offline: wesher-protocol(7),
 * Missed leaves. The member tables forget a leave within minutes, so each host saves the
 * leaves that it has seen, and a host that may have missed one asks a member.
 *
 * An answer may be false or outdated. So such a member is still tried like a failed one,
 * and is only left out of the status. A host that has been online, and has had an answer
 * from the member, lists its failure whatever others say.
 */
#include <string.h>

#include <sodium.h>

#include "common/sys/sys.h"
#include "wesher/gossip/join/join_int.h"
#include "wesher/shared/lib/random.h"

#define ASK_INTERVAL (10 * US_PER_S)
/* A host that wakes announces the members that it knew. Those that are gone fail within
 * this time. */
#define RUMOUR_LIFETIME (180 * US_PER_S)

static struct fingerprint
fingerprint_of(const char *name)
{
	struct fingerprint f;

	(void)crypto_generichash(f.b, sizeof(f.b), (const uint8_t *)name,
	    strlen(name), NULL, 0);
	return f;
}

bool
missed_leaves_has(const struct join *join, const char *name)
{
	const struct fingerprint f = fingerprint_of(name);

	return fingerprints_have(&join->state->left, &f);
}

enum member_state
missed_leaves_state(const struct join *join, const struct member *mb)
{
	if (mb->state == MEMBER_DEAD && missed_leaves_has(join, mb->name))
		return MEMBER_LEFT;
	return mb->state;
}

void
missed_leaves_catch_up(struct join *join)
{
	join->catch_up_until = join->self->now + RUMOUR_LIFETIME;
	join->ask_leaves_at = join->self->now;
}

/*
 * Does this host catch up, and has nothing come from the member since it began? The member's
 * own packets outweigh the answers of others, who may have missed its return. mb may be NULL.
 */
static bool
awaits_news_of(const struct join *join, const struct member *mb)
{
	const int64_t began_at = join->catch_up_until - RUMOUR_LIFETIME;

	return join->self->now < join->catch_up_until &&
	       (mb == NULL || mb->heard_at * US_PER_S <= began_at);
}

/* Can a member that seems to have failed have left without this host's knowledge? */
static bool
may_have_left(const struct join *join, const struct member *mb,
    bool has_answered)
{
	return !has_answered || awaits_news_of(join, mb);
}

void
missed_leaves_member_event(struct join *join, const struct swim_event *ev)
{
	const struct fingerprint f = fingerprint_of(ev->m->name);
	const bool has_failed = ev->type == SWIM_EV_FAILED;
	struct fingerprints *left = &join->state->left;

	if (ev->type == SWIM_EV_LEFT)
		fingerprints_add(left, &f);
	else if (has_failed ? !may_have_left(join, ev->m, ev->m->answered)
			    : ev->direct)
		fingerprints_drop(left, &f);
	else if (has_failed && fingerprints_have(left, &f))
		join->ask_leaves_at = join->self->now;
	if (join->ask_leaves_at == NEVER)
		join->ask_leaves_at = join->self->now + ASK_INTERVAL;
}

/* Send the names, if there are any, and empty the message. */
static void
flush_message(struct join *join, const struct member *to,
    struct leaves_message *m)
{
	uint8_t b[LEAVES_MESSAGE_MAX];

	if (m->n > 0 && to != NULL)
		self_send(join->self, &to->at, b, leaves_message_put(m, b));
	m->n = 0;
}

static const struct member *
pick_member(const struct join *join)
{
	const struct member_table *t = swim_members(join->self->swim);
	const struct member *mb, *chosen = NULL;
	unsigned i, n = 0;

	for (i = 0; i < t->n; i++) {
		mb = t->list[i];
		if (!mb->is_self && mb->state == MEMBER_ALIVE && mb->has_ext &&
		    mb->answered && random_u32() % ++n == 0)
			chosen = mb;
	}
	return chosen;
}

/* Add a name to the question, which is repeated until no name is in doubt. */
static void
ask_about(struct join *join, struct leaves_message *q, const char *name)
{
	join->ask_leaves_at = join->self->now + ASK_INTERVAL;
	q->names[q->n++] = fingerprint_of(name);
	if (q->n == LEAVES_NAMES_MAX)
		flush_message(join, pick_member(join), q);
}

static void
review_failed(struct join *join, struct leaves_message *q, struct state_node *n)
{
	const struct member *mb = find_member(join->self, n->name);

	if (!may_have_left(join, mb, !n->is_unverified))
		return;
	/* The member table keeps its entry for the usual minute. If the leave is forged, a
	 * restarting member needs that entry to keep its address. */
	n->has_left |= missed_leaves_has(join, n->name);
	if (!n->has_left &&
	    (mb != NULL || join->self->now < join->catch_up_until))
		ask_about(join, q, n->name);
}

/* The saved leave ends once the member's return is more than a rumour. */
static void
review_online(struct join *join, struct leaves_message *q,
    const struct member *mb)
{
	struct fingerprint f;

	if (awaits_news_of(join, mb)) {
		ask_about(join, q, mb->name);
		return;
	}
	if (join->state->left.n == 0)
		return;
	f = fingerprint_of(mb->name);
	if (mb->answered || join->self->now - mb->since >= RUMOUR_LIFETIME)
		fingerprints_drop(&join->state->left, &f);
	else if (fingerprints_have(&join->state->left, &f))
		join->ask_leaves_at = join->self->now + ASK_INTERVAL;
}

void
missed_leaves_tick(struct join *join, int64_t now)
{
	const struct member_table *t = swim_members(join->self->swim);
	struct state_node *n = join->state->nodes;
	struct leaves_message q = {0};
	size_t i;

	if (now < join->ask_leaves_at)
		return;
	join->ask_leaves_at = NEVER;
	for (i = 0; i < join->state->nnodes; i++, n++)
		if (!join->reconnect.missing_failed &&
		    member_find(t, n->name, strlen(n->name)) == NULL)
			ask_about(join, &q, n->name);
	for (i = 0; i < failed_count(join->failed); i++)
		review_failed(join, &q, failed_at(join->failed, i, NULL));
	for (i = 0; i < t->n; i++)
		if (!t->list[i]->is_self && t->list[i]->state <= MEMBER_SUSPECT)
			review_online(join, &q, t->list[i]);
	flush_message(join, pick_member(join), &q);
}

static void
recv_question(struct join *join, const struct member *from,
    const struct leaves_message *m)
{
	struct leaves_message reply = {.is_reply = true};
	unsigned i;

	for (i = 0; i < m->n; i++)
		if (fingerprints_have(&join->state->left, &m->names[i]))
			reply.names[reply.n++] = m->names[i];
	flush_message(join, from, &reply);
}

void
missed_leaves_recv(struct join *join, const struct ipport *from,
    const struct leaves_message *m)
{
	const struct member *mb =
	    member_find_addr(swim_members(join->self->swim), from);
	unsigned i;

	if (mb == NULL || mb->is_self)
		return;
	if (!m->is_reply)
		recv_question(join, mb, m);
	else if (join->ask_leaves_at != NEVER)
		for (i = 0; i < m->n; i++)
			fingerprints_add(&join->state->left, &m->names[i]);
}
