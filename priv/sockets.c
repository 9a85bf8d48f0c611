/* The control socket and the metrics socket of the gossip process. Root makes them
 * before the sandbox, and does not read from them. */
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>

#include <errno.h>
#include <grp.h>
#include <limits.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/check.h"
#include "common/log.h"
#include "priv/owned.h"
#include "priv/sockets.h"

/* The socket gets its group when it is made. Changing it later needs CAP_CHOWN,
 * which a container may lack. */
int
sockets_control(const char *path, const char *group)
{
	const int flags = SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC;
	struct sockaddr_un sun = {.sun_family = AF_UNIX};
	const struct group *g = getgrnam(group);
	gid_t own = getegid();
	bool shared = g != NULL && setegid(g->gr_gid) == 0;
	mode_t old = umask(shared ? 0117 : 0177);
	int fd = socket(AF_UNIX, flags, 0);

	snprintf(sun.sun_path, sizeof(sun.sun_path), "%s", path);
	(void)unlink(sun.sun_path);
	if (fd != -1 && (bind(fd, (struct sockaddr *)&sun, sizeof(sun)) == -1 ||
			    listen(fd, 16) == -1))
		fd = sockets_fail(fd);
	(void)umask(old);
	if (shared && setegid(own) == -1)
		fatal("group id");
	return fd;
}

/* Make the socket in a directory that nobody but root can change. */
static int
metrics_unix(const char *path)
{
	const size_t max = sizeof(((struct sockaddr_un *)NULL)->sun_path);
	char real[PATH_MAX];
	struct stat st;
	size_t n;

	if (owned_place(path, real) == -1)
		return -1;
	n = strlen(real);
	if (n + strlen(strrchr(path, '/')) >= max) {
		errno = ENAMETOOLONG;
		return -1;
	}
	snprintf(real + n, sizeof(real) - n, "%s",
	    strrchr(path, '/') + (real[n - 1] == '/'));
	/* Replace a socket of an earlier run, but no file. */
	if (lstat(real, &st) == 0 && !S_ISSOCK(st.st_mode)) {
		errno = EEXIST;
		return -1;
	}
	return sockets_control(real, SOCKETS_GROUP);
}

int
sockets_metrics(const char *where, bool later)
{
	const int freebind = later;
	struct ipport at;
	int fd;

	if (!check_metrics(where, &at)) {
		errno = EINVAL;
		return -1;
	}
	if (at.ip.len == 0)
		return metrics_unix(where + strlen("unix:"));
	fd = sockets_open(&at.ip, SOCK_STREAM, "");
	if (fd != -1 && setsockopt(fd, IPPROTO_IP, IP_FREEBIND, &freebind,
			    sizeof(freebind)) == -1)
		return sockets_fail(fd);
	return fd == -1 || sockets_bind(fd, &at, SOCK_STREAM) == -1 ? -1 : fd;
}
