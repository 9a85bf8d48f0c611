/*
 * Prints the cluster key of the saved state. Its directory belongs to _wesher,
 * whose process may be compromised. So root becomes _wesher before it opens the
 * state: a link planted there leads to no other user's files.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <sodium.h>

#include "common/log.h"
#include "common/pathnames.h"
#include "wesher/command/client/client.h"
#include "wesher/shared/state/state.h"

/* This avoids stdio, whose buffer would keep a copy of the key. */
int
key_print_bytes(const uint8_t key[CLUSTER_KEY_LEN])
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
	return ERROR(1, "cannot write to standard output");
}

int
key_print(const struct conf *c)
{
	char path[PATH_MAX], why[256] = "";
	struct state s;
	int fd, ret = 1, r;

	if (become_user(c->user) == -1)
		return 1;
	memset(&s, 0, sizeof(s));
	snprintf(path, sizeof(path), STATE_DIR "/%s/" STATE_FILE, c->interface);
	fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	if (fd == -1)
		return ERROR(1,
		    "cannot open %s: %s; was wesher started with this "
		    "--interface and --user?",
		    path, strerror(errno));
	r = state_load_fd(fd, &s, why, sizeof(why));
	if (r == STATE_BAD)
		log_errorx("%s: damaged (%s)", path, why);
	else if (r == STATE_IO)
		log_errorx("%s: %s", path, why);
	else if (r != STATE_OK || !s.has_key)
		log_errorx("%s has no key yet; start wesher first", path);
	else
		ret = key_print_bytes(s.key);
	state_clear(&s);
	close(fd);
	return ret;
}
