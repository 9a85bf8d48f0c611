/* The name of a daemon's network namespace is stored as the target of a
 * symbolic link, which is written atomically. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/sys/sys.h"

#define OWN_NETNS_LINK "/proc/self/ns/net"
#define NAME_LEN       64 /* "net:[4026531840]" */

static bool
read_name(const char *path, char name[NAME_LEN])
{
	ssize_t n = readlink(path, name, NAME_LEN - 1);

	name[n < 0 ? 0 : n] = '\0';
	return n > 0;
}

int
netns_save(const char *rundir, const char *interface)
{
	char path[PATH_MAX], name[NAME_LEN];

	snprintf(path, sizeof(path), "%s/%s.netns", rundir, interface);
	if (unlink(path) == -1 && errno != ENOENT)
		return -1;
	/* Without /proc there is nothing to compare. */
	return read_name(OWN_NETNS_LINK, name) ? symlink(name, path) : 0;
}

bool
netns_is_other(const char *rundir, const char *interface)
{
	char path[PATH_MAX], saved[NAME_LEN], ours[NAME_LEN];

	snprintf(path, sizeof(path), "%s/%s.netns", rundir, interface);
	return read_name(path, saved) && read_name(OWN_NETNS_LINK, ours) &&
	       strcmp(saved, ours) != 0;
}
