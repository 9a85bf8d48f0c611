#ifndef REGRESS_LIB_UAPI_H
#define REGRESS_LIB_UAPI_H

#include <unistd.h>

#include "common/sys/sys.h"
#include "priv/kernel/kernel_int.h"
#include "wesher/command/launch/launch_int.h"

/* The command's connection to a userspace WireGuard, as wesher-priv gets it. */
static inline void
disconnect(void)
{
	if (uapi_fd() != -1)
		close(uapi_fd());
	uapi_use(-1);
}

/* fd may be an error. Returns that, or 0. */
static inline int
use_connection(int fd)
{
	disconnect();
	uapi_use(fd < 0 ? -1 : fd);
	return fd < 0 ? fd : 0;
}

static inline int
connect_to(const char *dir, const char *name, int wait)
{
	disconnect();
	return use_connection(userspace_connect(dir, name, wait));
}

#endif
