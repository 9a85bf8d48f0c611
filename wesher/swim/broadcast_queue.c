/*
 * The broadcast queue, in the gossip process. It holds this host's own
 * encodings. A tree in the order of transmission makes filling a packet cheap
 * when thousands of members come and go at once.
 */
#include <stdlib.h>
#include <string.h>

#include "wesher/swim/swim_int.h"

static int
bcast_cmp(const struct bcast *a, const struct bcast *b)
{
	if (a->sent != b->sent)
		return a->sent < b->sent ? -1 : 1;
	if (a->len != b->len)
		return a->len > b->len ? -1 : 1;
	if (a->id != b->id)
		return a->id > b->id ? -1 : 1;
	return 0;
}

RB_PROTOTYPE(bcast_tree, bcast, entry, bcast_cmp);
RB_GENERATE(bcast_tree, bcast, entry, bcast_cmp);

void
bcast_init(struct bcast_queue *q)
{
	memset(q, 0, sizeof(*q));
	RB_INIT(&q->tree);
}

static void
bcast_free(struct bcast_queue *q, struct bcast *b)
{
	q->n--;
	b->m->bcast = NULL;
	free(b);
}

void
bcast_drop(struct bcast_queue *q, struct member *m)
{
	struct bcast *b = m->bcast;

	if (b == NULL)
		return;
	RB_REMOVE(bcast_tree, &q->tree, b);
	bcast_free(q, b);
}

void
bcast_clear(struct bcast_queue *q)
{
	struct bcast *b;

	while ((b = RB_ROOT(&q->tree)) != NULL)
		bcast_drop(q, b->m);
}

/* A new entry for a message of len bytes, `kept` of them in the entry. */
static struct bcast *
insert_entry(struct bcast_queue *q, struct member *m, ssize_t len, size_t kept)
{
	struct bcast *b;

	bcast_drop(q, m);
	if (len <= 0 || len > UINT16_MAX ||
	    (b = malloc(sizeof(*b) + kept)) == NULL)
		return NULL;
	*b = (struct bcast){.m = m, .id = q->next_id++, .len = (uint16_t)len};
	RB_INSERT(bcast_tree, &q->tree, b);
	q->n++;
	m->bcast = b;
	return b;
}

int
bcast_put(struct bcast_queue *q, struct member *m, const void *msg, size_t len)
{
	struct bcast *b = insert_entry(q, m, (ssize_t)len, len);

	if (b == NULL)
		return -1;
	memcpy(b->msg, msg, len);
	return 0;
}

int
bcast_put_alive(struct bcast_queue *q, struct member *m, bool newcomer)
{
	uint8_t msg[MSG_PLAIN_MAX];
	struct bcast *b = insert_entry(q, m, q->encode(m, msg, sizeof(msg)), 0);

	if (b == NULL)
		return -1;
	b->alive = true;
	b->newcomer = newcomer;
	return 0;
}

/*
 * The message of b, encoded into buf if need be. NULL if it has another length
 * than before: b then has another place in the tree, or is gone.
 */
static const uint8_t *
get_message(struct bcast_queue *q, struct bcast *b, uint8_t buf[MSG_PLAIN_MAX])
{
	ssize_t len;

	if (!b->alive)
		return b->msg;
	len = q->encode(b->m, buf, MSG_PLAIN_MAX);
	if (len == b->len)
		return buf;
	RB_REMOVE(bcast_tree, &q->tree, b);
	if (len == -1) {
		bcast_free(q, b);
		return NULL;
	}
	b->len = (uint16_t)len;
	RB_INSERT(bcast_tree, &q->tree, b);
	return NULL;
}

/*
 * The first message that fits into room, of those sent at least `sent` times.
 */
static struct bcast *
bcast_next(struct bcast_queue *q, unsigned sent, size_t room)
{
	struct bcast key = {.id = UINT32_MAX, .sent = (uint8_t)sent}, *b;

	key.len = room > UINT16_MAX ? UINT16_MAX : (uint16_t)room;
	while ((b = RB_NFIND(bcast_tree, &q->tree, &key)) != NULL) {
		if (b->sent == key.sent)
			return b;
		key.sent = b->sent;
	}
	return NULL;
}

/*
 * How often b is sent. Of hundreds of newcomers the push/pulls bring most news,
 * and gossip at the usual rate would keep all members busy for minutes. Other
 * messages, refutations above all, are sent as often as ever: invented names
 * must not silence them.
 */
static unsigned
transmissions_max(const struct bcast_queue *q, struct bcast *b, unsigned limit)
{
	unsigned most;

	if (q->n > BCAST_MANY && b->newcomer) {
		most = limit * BCAST_MANY / q->n;
		if (most < BCAST_LEAST)
			most = BCAST_LEAST;
		if (b->most == 0 || most < b->most)
			b->most = (uint8_t)most;
	}
	return b->most != 0 && b->most < limit ? b->most : limit;
}

/* b, which is out of the tree, was sent once more. */
static void
count_sent(struct bcast_queue *q, struct bcast *b, unsigned most)
{
	if (++b->sent >= most)
		bcast_free(q, b);
	else
		RB_INSERT(bcast_tree, &q->tree, b);
}

/* Move b from the tree to a list, so that a packet does not get it twice. */
static void
take_out(struct bcast_queue *q, struct bcast *b, struct bcast **list)
{
	RB_REMOVE(bcast_tree, &q->tree, b);
	RB_LEFT(b, entry) = *list;
	*list = b;
}

unsigned
bcast_fill(
    struct bcast_queue *q, unsigned limit, bool sees, struct msg_compound *c)
{
	struct bcast *b, *taken = NULL, *kept = NULL;
	unsigned sent = 0, n = 0;
	uint8_t buf[MSG_PLAIN_MAX];
	const uint8_t *msg;

	while ((b = bcast_next(q, sent, msg_compound_room(c))) != NULL) {
		sent = b->sent;
		if (!sees && b->m->tunnel_only) {
			take_out(q, b, &kept);
			continue;
		}
		if ((msg = get_message(q, b, buf)) == NULL)
			continue;
		if (msg_compound_add(c, msg, b->len) == -1)
			break;
		take_out(q, b, &taken);
		n++;
	}
	while ((b = kept) != NULL) {
		kept = RB_LEFT(b, entry);
		RB_INSERT(bcast_tree, &q->tree, b);
	}
	while ((b = taken) != NULL) {
		taken = RB_LEFT(b, entry);
		count_sent(q, b, transmissions_max(q, b, limit));
	}
	return n;
}

void
bcast_heard(struct bcast_queue *q, struct member *m, unsigned limit)
{
	struct bcast *b = m->bcast;
	unsigned most;

	if (b == NULL)
		return;
	most = transmissions_max(q, b, limit);
	if (b->most == 0)
		return;
	RB_REMOVE(bcast_tree, &q->tree, b);
	count_sent(q, b, most);
}

unsigned
bcast_limit(unsigned mult, unsigned n)
{
	uint64_t p = 1;
	unsigned digits = 0;

	for (; p < (uint64_t)n + 1; p *= 10)
		digits++;
	return mult * digits;
}
