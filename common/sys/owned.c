/*
 * Directories and files that only root may have created or changed. A symbolic
 * link, or a directory that others can write, could redirect root to a
 * different file.
 */
#include <sys/stat.h>

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/log.h"
#include "common/sys/sys.h"

int
owned_dir(const char *path, mode_t mode)
{
	struct stat st;
	int fd;

	if (mkdir(path, mode) == -1 && errno != EEXIST)
		fatal("%s", path);
	fd = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	if (fd == -1 && errno == ENOTDIR)
		fatalx("%s: " OWNED_NO_DIRECTORY, path);
	if (fd == -1 || fstat(fd, &st) == -1)
		fatal("%s", path);
	if (st.st_uid != geteuid() || (st.st_mode & (S_IWGRP | S_IWOTH)))
		fatalx("%s: must belong to root and be writable by no other",
		    path);
	if ((st.st_mode & 07777) != mode && fchmod(fd, mode) == -1 &&
	    errno != EROFS)
		fatal("%s", path);
	return fd;
}

/* Is root the only user who can replace the entries of the directory? */
static bool
is_safe_dir(const char *dir, bool last)
{
	struct stat st;

	if (stat(dir, &st) == -1)
		return false;
	errno = EPERM;
	return (st.st_uid == 0 || st.st_uid == geteuid()) &&
	       (!(st.st_mode & (S_IWGRP | S_IWOTH)) ||
		   (!last && (st.st_mode & S_ISVTX)));
}

int
owned_check_path(const char *path, char real[PATH_MAX])
{
	const char *name = strrchr(path, '/');
	char dir[PATH_MAX], *p;
	bool ok;

	if (name == NULL || (size_t)(name - path) >= sizeof(dir)) {
		errno = ENAMETOOLONG;
		return -1;
	}
	snprintf(dir, sizeof(dir), "%.*s/", (int)(name - path), path);
	if (realpath(dir, real) == NULL)
		return -1;
	for (p = real; (p = strchr(p + 1, '/')) != NULL;) {
		*p = '\0';
		ok = is_safe_dir(real, false);
		*p = '/';
		if (!ok)
			return -1;
	}
	return is_safe_dir(real, true) ? 0 : -1;
}

int
owned_hosts_dir(const char *etcdir, char name[NAME_MAX + 1])
{
	char path[PATH_MAX], real[PATH_MAX], dir[PATH_MAX];
	int fd;

	snprintf(path, sizeof(path), "%s/hosts", etcdir);
	if (realpath(path, real) != NULL && strstr(real, etcdir) == real &&
	    owned_check_path(real, dir) == 0) {
		strlcpy(name, strrchr(real, '/') + 1, NAME_MAX + 1);
	} else {
		strlcpy(name, "hosts", NAME_MAX + 1);
		strlcpy(dir, etcdir, sizeof(dir));
	}
	if ((fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC)) == -1)
		fatal("%s", dir);
	return fd;
}
