/* The nameservers of the host. Root, or the service that root's link leads to,
 * writes the file. Unusable lines are skipped. */
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/log.h"
#include "priv/resolv.h"

#define LINKS_MAX 40 /* the limit of the kernel */

static int dirfd_etc = -1, dirfd_to = -1;

/* Replace path by what its links lead to. realpath(3) needs a target that exists. */
static void
follow_links(char path[PATH_MAX])
{
	char to[PATH_MAX];
	ssize_t n;
	int i;

	for (i = 0;
	     i < LINKS_MAX && (n = readlink(path, to, sizeof(to) - 1)) > 0;
	     i++) {
		to[n] = '\0';
		*(to[0] == '/' ? path : strrchr(path, '/') + 1) = '\0';
		strlcat(path, to, PATH_MAX);
	}
}

void
resolv_open(const char *etcdir)
{
	char path[PATH_MAX], real[PATH_MAX], *dir;

	dirfd_etc = open(etcdir, O_PATH | O_DIRECTORY | O_CLOEXEC);
	snprintf(path, sizeof(path), "%s/resolv.conf", etcdir);
	follow_links(path);
	dir = dirname(path);
	/* The service that writes the file may make its directory later. Then the one
	 * above is used, unless that is the root of all files. */
	if (realpath(dir, real) != NULL ||
	    (realpath(dirname(dir), real) != NULL && strcmp(real, "/") != 0))
		dirfd_to = open(real, O_PATH | O_DIRECTORY | O_CLOEXEC);
}

size_t
resolv_parse(const char *text, size_t len, struct ipaddr *out, size_t max)
{
	const char *end = text + len, *nl;
	char line[128], word[64];
	size_t n = 0;

	for (; text < end && n < max; text = nl + 1) {
		if ((nl = memchr(text, '\n', (size_t)(end - text))) == NULL)
			nl = end;
		if ((size_t)(nl - text) >= sizeof(line))
			continue;
		memcpy(line, text, (size_t)(nl - text));
		line[nl - text] = '\0';
		if (sscanf(line, "nameserver%*[ \t]%63[^ \t\r]", word) == 1 &&
		    ipaddr_parse(word, &out[n]) == 0)
			n++;
	}
	return n;
}

void
resolv_get(struct ipaddr *out, size_t max, size_t *count)
{
	static bool said;
	char buf[16384];
	ssize_t n;
	int fd;

	if (dirfd_etc == -1) /* the sandbox would kill the call */
		return;
	fd = openat(dirfd_etc, "resolv.conf", RESOLV_O);
	if (fd == -1 && (errno == EACCES || errno == EPERM)) {
		if (!said)
			log_warn("cannot read resolv.conf: using the known "
				 "nameservers until the next start");
		said = true;
		return;
	}
	*count = 0;
	if (fd == -1)
		return;
	if ((n = read(fd, buf, sizeof(buf))) > 0)
		*count = resolv_parse(buf, (size_t)n, out, max);
	close(fd);
}

void
resolv_dirs(int *etc, int *to)
{
	*etc = dirfd_etc;
	*to = dirfd_to;
}
