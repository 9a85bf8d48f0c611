/*
 * wesher leave stops the daemon. It stays root, since only root can signal
 * wesher-priv, and reads only files that root alone can write: the pid file and
 * /etc/hosts. If no daemon is running, it executes wesher-priv to clean up.
 */
#include <sys/syscall.h>

#include <errno.h>
#include <net/if.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/log.h"
#include "wesher/cli/cli_int.h"
#include "wesher/client/client.h"
#include "wesher/launch/launch.h"

#define LEAVE_TIMEOUT 15 /* seconds; wesher-priv gives up after 10 */

static int
wait_for_exit(int pidfd)
{
	struct pollfd pfd = {.fd = pidfd, .events = POLLIN};
	int n;

	do {
		n = poll(&pfd, 1, LEAVE_TIMEOUT * 1000);
	} while (n == -1 && errno == EINTR);
	if (n == 0)
		log_errorx("the daemon has not ended after %d s; see its log",
		    LEAVE_TIMEOUT);
	else if (n == -1)
		log_error("poll");
	return n == 1 ? 0 : 1;
}

/* Ask the daemon to leave the mesh, and wait until it exits. */
static int
stop_daemon(int pidfd, const char *interface)
{
	if (syscall(SYS_pidfd_send_signal, pidfd, SIGINT, NULL, 0) == -1) {
		if (errno == ESRCH)
			return 0;
		log_error("cannot signal the daemon");
		return 1;
	}
	if (wait_for_exit(pidfd) != 0)
		return 1;
	if (if_nametoindex(interface) != 0) {
		log_errorx("the daemon has ended without removing %s; see its "
			   "log, and run wesher leave again",
		    interface);
		return 1;
	}
	return 0;
}

/* The daemon cannot remove its /etc/hosts entries if wesher-hosts has died or hangs. */
static bool
has_hosts_entries(const char *interface)
{
	char name[NAME_MAX + 1], mark[sizeof(HOSTS_MARK) + IFNAMSIZ], *text;
	const int dir = owned_hosts_dir(ETC_DIR, name);
	const int n = snprintf(
	    mark, sizeof(mark), HOSTS_MARK "%s\n", interface);
	struct stat st;
	size_t len;
	bool found;

	text = file_read(dir, name, HOSTS_FILE_MAX, &len, &st);
	found = text != NULL && memmem(text, len, mark, (size_t)n) != NULL;
	free(text);
	close(dir);
	return found;
}

static int
remove_leftovers(const struct conf *c, const struct options *o)
{
	char err[OPT_LINE];

	exec_priv(EXEC_REMOVE, c, &(struct exec_params){.priv = o->priv},
	    environ, err, sizeof(err));
	log_errorx("%s", err);
	return 1;
}

int
leave_main(struct conf *c, const struct options *o)
{
	char path[PATH_MAX];
	int pidfd, ret;

	ret = pidfile_find(owned_pid_path(path, RUN_DIR, c->interface), &pidfd);
	if (ret != PIDFILE_NONE && netns_is_other(RUN_DIR, c->interface)) {
		log_other_netns(c->interface);
		return 1;
	}
	if (ret == PIDFILE_NONE) {
		warn_of_other_mesh(c->interface);
		return remove_leftovers(c, o);
	}
	if (ret == PIDFILE_ERROR) {
		log_error("cannot find the daemon's process by %s", path);
		return 1;
	}
	ret = stop_daemon(pidfd, c->interface);
	close(pidfd);
	if (ret == 0 && !c->no_etc_hosts && has_hosts_entries(c->interface))
		return remove_leftovers(c, o);
	return ret;
}
