/* The only way in which wesher-priv changes a file. It is apart from fileio.c,
 * so that wesher-priv does not link the rest. */
#include <errno.h>
#include <unistd.h>

#include "common/sys/sys.h"

int
file_patch(int fd, const void *buf, size_t len, size_t offset)
{
	const ssize_t n = pwrite(fd, buf, len, (off_t)offset);

	if (n != (ssize_t)len)
		return n == -1 ? -errno : -ENOSPC;
	return fsync(fd) == -1 ? -errno : 0;
}
