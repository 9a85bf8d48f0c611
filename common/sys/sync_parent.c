/* This is not in fileio.c, because the privileged programs link that file. */
#include <libgen.h>
#include <string.h>
#include <unistd.h>

#include "common/sys/sys.h"

int
file_sync_parent(const char *path)
{
	char copy[PATH_MAX];
	int dir, r;

	strlcpy(copy, path, sizeof(copy));
	dir = open(dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	/* A directory may be writable but not readable. */
	if (dir == -1) {
		sync();
		return 0;
	}
	r = file_sync_dir(dir);
	close(dir);
	return r;
}
