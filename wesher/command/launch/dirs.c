/*
 * The directories and files of a start. The command is root here, so it opens
 * nothing below /var/lib/wesher/INTERFACE, which belongs to the gossip process.
 * Elsewhere it refuses symbolic links, and directories that others can write.
 */
#include <sys/stat.h>

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/log.h"
#include "common/sys/sys.h"
#include "wesher/command/launch/launch_int.h"

#define LINKS_MAX 40 /* the kernel's limit for nested symbolic links */

int
dirs_state(const char *statedir, const struct conf *c, const struct runas *as)
{
	struct stat st;
	int fd, state = owned_dir(statedir, 0711);

	if (fstatat(state, c->interface, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
	    !S_ISDIR(st.st_mode))
		fatalx("%s/%s: " OWNED_NO_DIRECTORY, statedir, c->interface);
	if ((mkdirat(state, c->interface, 0700) == -1 && errno != EEXIST) ||
	    (fd = openat(state, c->interface,
		 O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)) == -1 ||
	    fstat(fd, &st) == -1 ||
	    (st.st_uid == geteuid() &&
		(fchownat(fd, "", as->uid, as->gid, AT_EMPTY_PATH) == -1 ||
		    fstat(fd, &st) == -1)) ||
	    /* repair a mode that locks the user out */
	    (st.st_uid == as->uid && (st.st_mode & 0700) != 0700 &&
		fchmodat(state, c->interface, st.st_mode | 0700, 0) == -1))
		fatal("%s/%s%s", statedir, c->interface,
		    errno == EINVAL ? ": this user namespace does not map the "
				      "ids of --user"
				    : "");
	if (st.st_uid != as->uid || (st.st_mode & 077))
		fatalx("%s/%s: must belong to %s, mode 0700: chown -R %s it",
		    statedir, c->interface, c->user, c->user);
	close(state);
	return fd;
}

int
dirs_go_state(const char *dir, const char *interface)
{
	const char *names[] = {interface, "state"};
	char path[PATH_MAX];
	struct stat st;
	int i, fd, empty[2];

	for (i = 0; i < 2; i++) {
		snprintf(path, sizeof(path), "%s/%s.json", dir, names[i]);
		fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
		if (fd == -1 && errno == ENOENT)
			continue;
		if (fd != -1 && fstat(fd, &st) == 0 && S_ISREG(st.st_mode) &&
		    st.st_nlink == 1 && st.st_uid == geteuid())
			return fd;
		if (fd != -1)
			close(fd);
		if (pipe2(empty, O_CLOEXEC) == -1)
			fatal("%s", path);
		close(empty[1]);
		return empty[0];
	}
	return -1;
}

/* Resolve the symbolic links of path in place. realpath(3) would need a target
 * that exists. */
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

int
dirs_resolv_target(const char *etcdir)
{
	char path[PATH_MAX], real[PATH_MAX], *dir;

	snprintf(path, sizeof(path), "%s/resolv.conf", etcdir);
	follow_links(path);
	dir = dirname(path);
	/* The service that writes the file may create its directory later. Then
	 * the parent directory is used, unless that is "/". */
	if (realpath(dir, real) != NULL ||
	    (realpath(dirname(dir), real) != NULL && strcmp(real, "/") != 0))
		return open(real, O_PATH | O_DIRECTORY | O_CLOEXEC);
	return -1;
}
