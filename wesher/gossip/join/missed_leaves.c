/*
 * Members that left while this host was stopped: wesher-protocol(7), Missed leaves. The
 * member tables forget a leave within minutes, so each host saves the leaves that it has
 * seen, and a host that starts asks about the saved members that are missing.
 *
 * An answer may be false or outdated. So such a member is still tried like a failed one,
 * and is only left out of the status.
 */
#include <string.h>

#include <sodium.h>

#include "common/sys/sys.h"
#include "wesher/gossip/join/join_int.h"
#include "wesher/shared/lib/lib.h"

#define ASK_INTERVAL (10 * US_PER_S)

static struct fingerprint
fingerprint_of(const char *name)
{
	struct fingerprint f;

	(void)crypto_generichash(
	    f.b, sizeof(f.b), (const uint8_t *)name, strlen(name), NULL, 0);
	return f;
}

void
missed_leaves_member_event(struct join *join, const struct swim_event *ev)
{
	struct fingerprints *left = &join->state->left;
	struct fingerprint f;

	if (ev->type == SWIM_EV_LEFT) {
		f = fingerprint_of(ev->m->name);
		fingerprints_add(left, &f);
	} else if (ev->type == SWIM_EV_JOIN && left->n > 0) {
		f = fingerprint_of(ev->m->name);
		fingerprints_drop(left, &f);
	}
	if (join->ask_leaves_at == NEVER && join->state->nnodes > 0 &&
	    !join->reconnect.missing_failed)
		join->ask_leaves_at = join->self->now + ASK_INTERVAL;
}

static bool
is_missing(const struct join *join, const struct state_node *n)
{
	return !n->has_left && member_find(swim_members(join->self->swim),
				   n->name, strlen(n->name)) == NULL;
}

/* Send the names, if there are any, and empty the message. */
static void
flush_message(
    struct join *join, const struct member *to, struct leaves_message *m)
{
	uint8_t b[LEAVES_MESSAGE_MAX];

	if (m->n > 0)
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

void
missed_leaves_tick(struct join *join, int64_t now)
{
	const struct state_node *n = join->state->nodes;
	struct leaves_message question = {0};
	const struct member *to;
	size_t i;

	if (now < join->ask_leaves_at)
		return;
	join->ask_leaves_at = NEVER;
	if (join->reconnect.fail_missing_at == NEVER)
		return;
	join->ask_leaves_at = now + ASK_INTERVAL;
	if ((to = pick_member(join)) == NULL)
		return;
	for (i = 0; i < join->state->nnodes; i++, n++) {
		if (is_missing(join, n))
			question.names[question.n++] = fingerprint_of(n->name);
		if (question.n == LEAVES_NAMES_MAX)
			flush_message(join, to, &question);
	}
	flush_message(join, to, &question);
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

static void
recv_reply(struct join *join, const struct leaves_message *m)
{
	struct state_node *n = join->state->nodes;
	struct fingerprint f;
	size_t i, k;

	for (i = 0; i < join->state->nnodes; i++, n++) {
		if (!is_missing(join, n))
			continue;
		f = fingerprint_of(n->name);
		for (k = 0; k < m->n; k++)
			n->has_left |= memcmp(&m->names[k], &f, sizeof(f)) == 0;
	}
}

void
missed_leaves_recv(struct join *join, const struct ipport *from,
    const struct leaves_message *m)
{
	const struct member *mb = member_find_addr(
	    swim_members(join->self->swim), from);

	if (mb == NULL || mb->is_self)
		return;
	if (!m->is_reply)
		recv_question(join, mb, m);
	else if (!join->reconnect.missing_failed)
		recv_reply(join, m);
}
