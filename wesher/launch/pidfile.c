/* Finds the daemon's process for the operator's command. A daemon holds a lock
 * on its pid file; the file remains after it exits. */
#include <sys/file.h>
#include <sys/syscall.h>

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "common/sys/sys.h"
#include "wesher/launch/launch_int.h"

/* Is the file locked? Returns 1, 0, or -1 (errno). */
static int
test_lock(int fd)
{
	if (flock(fd, LOCK_EX | LOCK_NB) == 0) {
		flock(fd, LOCK_UN);
		return 0;
	}
	return errno == EWOULDBLOCK ? 1 : -1;
}

/* The pid in the file, or 0 if it has none yet. */
static uint32_t
read_pid(int fd)
{
	char buf[32];
	ssize_t n = pread(fd, buf, sizeof(buf) - 1, 0);
	uint32_t pid;

	if (n <= 0)
		return 0;
	if (buf[n - 1] == '\n')
		n--;
	buf[n] = '\0';
	return check_number(buf, 1, INT32_MAX, &pid) ? pid : 0;
}

/* Get a pidfd of the lock's holder. Returns 1, 0 if it has exited, or -1
 * (errno). */
static int
open_holder(int fd, int *pidfd)
{
	uint32_t pid = read_pid(fd);
	int held;

	if (pid == 0) {
		errno = EBADMSG;
		return -1;
	}
	*pidfd = (int)syscall(SYS_pidfd_open, (pid_t)pid, 0);
	if (*pidfd == -1)
		return errno == ESRCH && test_lock(fd) == 0 ? 0 : -1;
	held = test_lock(fd);
	if (held == 1 && read_pid(fd) == pid)
		return 1;
	close(*pidfd);
	if (held == 1)
		errno = EAGAIN; /* another daemon has just started */
	return held == 1 ? -1 : held;
}

enum pidfile_state
pidfile_find(const char *path, int *pidfd)
{
	int fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	int r, saved;

	if (fd == -1)
		return errno == ENOENT ? PIDFILE_NONE : PIDFILE_ERROR;
	if ((r = test_lock(fd)) == 1)
		r = open_holder(fd, pidfd);
	saved = errno;
	close(fd);
	errno = saved;
	return r == 1 ? PIDFILE_LIVE : r == 0 ? PIDFILE_NONE : PIDFILE_ERROR;
}

bool
pidfile_is_held(const char *interface)
{
	char path[PATH_MAX];
	bool held;
	int fd;

	owned_pid_path(path, RUN_DIR, interface);
	if ((fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)) ==
	    -1)
		return false;
	held = test_lock(fd) == 1;
	close(fd);
	return held;
}
