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

/* The child needs no secret that the gossip process does not get, too. */
struct question {
	const char *user, *path;
	unsigned nkeys;
	uint8_t keys[CONF_KEYS][CLUSTER_KEY_LEN], seed[crypto_sign_SEEDBYTES];
	struct route_options routes;
	const void *secrets;
	size_t len;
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
	bool has_key = false;
	unsigned i;
	int fd;

	/* This changes only the child's copy. */
	sodium_memzero((void *)(uintptr_t)q->secrets, q->len);
	if (become_user(q->user) == -1)
		return SAVED_EXISTS;
	if ((fd = open(q->path, FILE_O_READ)) == -1)
		return errno == ENOENT ? 0 : SAVED_EXISTS;
	if (state_load_fd(fd, &s, why, sizeof(why)) != STATE_OK || !s.has_key)
		return SAVED_EXISTS;
	for (i = 0; i < q->nkeys; i++)
		has_key |= is_known_cluster_key(&s, q->keys[i]);
	return SAVED_EXISTS | (s.nnodes > 0 ? SAVED_HAS_MEMBERS : 0) |
	       (has_key ? SAVED_HAS_KEY : 0) |
	       (has_exit_nodes(&s, &q->routes) ? SAVED_HAS_EXIT_NODES : 0) |
	       (s.nnodes + s.devices.n == 0 ? SAVED_IS_UNUSED : 0) |
	       (memcmp(s.signing_seed, q->seed, sizeof(q->seed)) == 0
		       ? SAVED_HAS_SEED
		       : 0);
}

unsigned
saved_state_inspect(const struct conf *c, const void *secrets, size_t len)
{
	const char *dir = pool_printf(STATE_DIR "/%s", c->interface);
	const char *go_file = pool_printf(
	    GO_STATE_DIR "/%s.json", c->interface);
	struct question q = {.user = pool_printf("%s", c->user),
	    .path = pool_printf("%s/" STATE_FILE, dir),
	    .routes = c->ranges,
	    .secrets = secrets,
	    .len = len};
	int bits = 0;

	q.nkeys = c->nkeys;
	memcpy(q.keys, c->keys, sizeof(q.keys));
	memcpy(q.seed, c->invitation.seed, sizeof(q.seed));
	if (access(dir, F_OK) == 0)
		bits = process_call(read_state, &q);
	sodium_memzero(&q, sizeof(q));
	if (bits == 0 && (access(go_file, F_OK) == 0 ||
			     access(GO_STATE_DIR "/state.json", F_OK) == 0))
		return SAVED_EXISTS;
	return bits == -1 ? SAVED_EXISTS : (unsigned)bits;
}
