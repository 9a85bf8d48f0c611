/*
 * The operator's command: wesher key. The state's directory belongs to _wesher,
 * whose process may be taken over. So root becomes _wesher before it opens the
 * state: a link planted there leads to no other user's files.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <sodium.h>

#include "common/base64.h"
#include "common/log.h"
#include "wesher/cli/cli.h"
#include "wesher/cli/control_client.h"
#include "wesher/cli/pidfile.h"
#include "wesher/cli/saved_admins.h"
#include "wesher/cli/start_undo.h"
#include "wesher/launch/priv_files.h"
#include "wesher/state/state.h"

/* Without stdio, whose buffer would keep the key. */
static int
print_key(const uint8_t key[CLUSTER_KEY_LEN])
{
	char line[BASE64_SIZE(CLUSTER_KEY_LEN) + 1];
	size_t len;
	ssize_t n;

	sodium_bin2base64(line, sizeof(line) - 1, key, CLUSTER_KEY_LEN, BASE64);
	len = strlcat(line, "\n", sizeof(line));
	n = write(STDOUT_FILENO, line, len);
	sodium_memzero(line, sizeof(line));
	if (n == (ssize_t)len)
		return 0;
	log_errorx("cannot write to standard output");
	return 1;
}

static int
generate(void)
{
	uint8_t key[CLUSTER_KEY_LEN];
	int ret;

	randombytes_buf(key, sizeof(key));
	ret = print_key(key);
	sodium_memzero(key, sizeof(key));
	return ret;
}

/* The key in the state of that interface's mesh. Runs as _wesher. */
static int
print_state(const char *interface)
{
	char path[PATH_MAX], why[256] = "";
	struct state s;
	int fd, ret = 1, r;

	memset(&s, 0, sizeof(s));
	snprintf(path, sizeof(path), STATE_DIR "/%s/" STATE_FILE, interface);
	fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	if (fd == -1) {
		log_errorx("cannot open %s: %s; was wesher started with this "
			   "--interface and --user?",
		    path, strerror(errno));
		return 1;
	}
	r = state_load_fd(fd, &s, why, sizeof(why));
	if (r == STATE_BAD)
		log_errorx("%s: damaged (%s)", path, why);
	else if (r == STATE_IO)
		log_errorx("%s: %s", path, why);
	else if (r != STATE_OK || !s.has_key)
		log_errorx("%s has no key yet; start wesher first", path);
	else
		ret = print_key(s.key);
	state_clear(&s);
	close(fd);
	return ret;
}

/*
 * The new key waits for the next start: setting it
 * at once would end all sessions before the other members know it.
 */
static int
new_wireguard(const struct conf *c)
{
	/* The next start would otherwise bring the present key back. */
	start_undo_recover(c->interface);
	if (pidfile_is_held(c->interface))
		log_warnx("%s: the running daemon keeps its WireGuard key; "
			  "restart it to use the new one",
		    c->interface);
	else
		warn_of_other_mesh(c->interface);
	if (saved_admins_exist(c->interface))
		log_warnx("%s: a new WireGuard key needs a new admission: run "
			  "`wesher request` after the next start",
		    c->interface);
	priv_files_new_key(PRIV_DIR, c->interface);
	return 0;
}

int
key_print(const struct conf *c)
{
	return become_user(c->user) == -1 ? 1 : print_state(c->interface);
}

int
key_main(struct conf *c, const struct options *o)
{
	if (o->generate)
		return generate();
	if (o->rotate)
		return need_root("key --rotate") == -1
			   ? 1
			   : control_line(c, o,
				 o->now ? "rotate-key now" : "rotate-key");
	if (need_root(o->new_wireguard ? "key --new-wireguard" : "key") == -1)
		return 1;
	if (o->new_wireguard)
		return new_wireguard(c);
	return key_print(c);
}
