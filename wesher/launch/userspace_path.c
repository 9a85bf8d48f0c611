/*
 * Finds the userspace WireGuard that is started if the kernel has none. It runs as
 * root and stays, so it must be a program that only root can replace.
 */
#include <sys/stat.h>

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/log.h"
#include "common/paths.h"
#include "wesher/launch/userspace.h"

/* Can only root replace the program? path has no links, and is overwritten. */
static bool
trusted(char *path)
{
	struct stat st;
	char *slash;

	for (;;) {
		if (stat(*path != '\0' ? path : "/", &st) == -1 ||
		    st.st_uid != geteuid() ||
		    (st.st_mode & (S_IWGRP | S_IWOTH)))
			return false;
		if ((slash = strrchr(path, '/')) == NULL)
			return true;
		*slash = '\0';
	}
}

static const char *
accepted(const char *path, char *buf, size_t size)
{
	char real[PATH_MAX];
	struct stat st;

	if (realpath(path, real) == NULL || stat(real, &st) == -1 ||
	    !S_ISREG(st.st_mode) || access(real, X_OK) == -1 ||
	    strlcpy(buf, real, size) >= size || !trusted(real))
		return NULL;
	return buf;
}

static const char *
search(const char *name, char *buf, size_t size)
{
	char path[PATH_MAX], dirs[] = PROGRAM_DIRS, *dir, *rest = dirs;

	while ((dir = strsep(&rest, ":")) != NULL) {
		snprintf(path, sizeof(path), "%s/%s", dir, name);
		if (accepted(path, buf, size) != NULL)
			return buf;
	}
	return NULL;
}

const char *
userspace_find(const char *wanted, char *buf, size_t size)
{
	const char *found = NULL;

	if (wanted != NULL && wanted[0] != '\0') {
		found = wanted[0] == '/' ? accepted(wanted, buf, size)
			: strchr(wanted, '/') == NULL
			    ? search(wanted, buf, size)
			    : NULL;
		if (found == NULL)
			log_warnx("WG_QUICK_USERSPACE_IMPLEMENTATION: %s is "
				  "not a program that only root can replace: "
				  "ignored",
			    wanted);
	}
	/* It ends instead of changing the endpoint of a peer. */
	if (found != NULL && strstr(found, "/boringtun") != NULL) {
		log_warnx("%s cannot change a peer: ignored, try wireguard-go",
		    found);
		found = NULL;
	}
	return found != NULL ? found : search("wireguard-go", buf, size);
}
