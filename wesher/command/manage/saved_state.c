/*
 * Tells root a few facts about the state file. The gossip process writes that file, so a
 * child reads it as the daemon's user, and answers only with its exit status.
 */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "wesher/command/client/client.h"
#include "wesher/command/manage/manage_int.h"

#define ANSWER_UNREADABLE 127

struct question {
	const char *user, *path;
	unsigned (*fn)(const struct state *s, const void *arg);
	const void *arg, *secrets;
	size_t len;
};

/* The child needs no secret that the gossip process does not get, too. */
struct compared {
	unsigned nkeys;
	uint8_t keys[CONF_KEYS][CLUSTER_KEY_LEN], seed[crypto_sign_SEEDBYTES];
	struct route_options routes;
};

static bool
has_exit_nodes(const struct state *s, const struct route_options *r)
{
	size_t i;

	for (i = 0; i < r->n; i++)
		if (r->v[i].net.bits == 0 &&
		    state_find_node(s, r->v[i].from) == NULL)
			return false;
	return true;
}

static unsigned
read_state(void *arg)
{
	const struct question *q = arg;
	struct state s = {0};
	char why[256];
	int fd;

	/* This changes only the child's copy. */
	sodium_memzero((void *)(uintptr_t)q->secrets, q->len);
	if (become_user(q->user) == -1)
		return ANSWER_UNREADABLE;
	if ((fd = open(q->path, FILE_O_READ)) == -1)
		return errno == ENOENT ? 0 : ANSWER_UNREADABLE;
	if (state_load_fd(fd, &s, why, sizeof(why)) != STATE_OK)
		return ANSWER_UNREADABLE;
	return q->fn(&s, q->arg);
}

int
saved_state_ask(const struct conf *c, const void *secrets, size_t len,
    unsigned (*fn)(const struct state *s, const void *arg), const void *arg)
{
	const char *dir = pool_printf(STATE_DIR "/%s", c->interface);
	struct question q = {.user = pool_printf("%s", c->user),
	    .path = pool_printf("%s/" STATE_FILE, dir),
	    .fn = fn,
	    .arg = arg,
	    .secrets = secrets,
	    .len = len};
	int answer;

	if (access(dir, F_OK) == -1)
		return 0;
	answer = process_call(read_state, &q);
	return answer == ANSWER_UNREADABLE ? -1 : answer;
}

static unsigned
compare_state(const struct state *s, const void *arg)
{
	const struct compared *with = arg;
	unsigned i, bits = SAVED_EXISTS;

	if (!s->has_key)
		return bits;
	if (s->nnodes > 0)
		bits |= SAVED_HAS_MEMBERS;
	if (s->devices.n > 0)
		bits |= SAVED_HAS_DEVICES;
	if (!(bits & SAVED_HAS_PEERS))
		bits |= SAVED_IS_UNUSED;
	for (i = 0; i < with->nkeys; i++)
		if (is_known_cluster_key(s, with->keys[i]))
			bits |= SAVED_HAS_KEY;
	if (has_exit_nodes(s, &with->routes))
		bits |= SAVED_HAS_EXIT_NODES;
	if (memcmp(s->signing_seed, with->seed, sizeof(with->seed)) == 0)
		bits |= SAVED_HAS_SEED;
	return bits;
}

unsigned
saved_state_inspect(const struct conf *c, const void *secrets, size_t len)
{
	const char *go_file = pool_printf(
	    GO_STATE_DIR "/%s.json", c->interface);
	struct compared with = {.nkeys = c->nkeys, .routes = c->ranges};
	int bits;

	memcpy(with.keys, c->keys, sizeof(with.keys));
	memcpy(with.seed, c->invitation.seed, sizeof(with.seed));
	bits = saved_state_ask(c, secrets, len, compare_state, &with);
	sodium_memzero(&with, sizeof(with));
	if (bits == 0 && (access(go_file, F_OK) == 0 ||
			     access(GO_STATE_DIR "/state.json", F_OK) == 0))
		return SAVED_EXISTS;
	return bits == -1 ? SAVED_EXISTS : (unsigned)bits;
}

static unsigned
restore_state(const struct state *s, const void *directory)
{
	const int dir = open(directory, O_RDONLY | O_DIRECTORY);

	if (dir != -1 && state_restore_previous(dir, s) == 0)
		return true;
	return ERROR(false,
	    "cannot restore %s/" STATE_PREVIOUS_FILE
	    ": %s; check the disk, and repeat the command",
	    (const char *)directory, strerror(errno));
}

int
saved_state_restore(const struct conf *c, const void *secrets, size_t len)
{
	const char *dir = pool_printf(STATE_DIR "/%s", c->interface);

	return saved_state_ask(c, secrets, len, restore_state, dir) == 1 ? 0
									 : -1;
}
