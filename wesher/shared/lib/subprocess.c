/* Detaches and sandboxes a child of the gossip process. */
#include <sys/prctl.h>

#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>

#include "common/sandbox/sandbox.h"
#include "wesher/shared/lib/lib.h"

void
subprocess_detach(
    const char *title, pid_t parent, int sock, const int *extra, int nextra)
{
	int null, i;

	/* libbsd appends a dot to a title that is shorter than the program's name. */
	setproctitle("%-5s", title);
	if (prctl(PR_SET_PDEATHSIG, SIGKILL) == -1 || getppid() != parent ||
	    (null = open("/dev/null", O_RDWR)) == -1 || dup2(null, 0) == -1 ||
	    dup2(null, 1) == -1 || dup2(null, 2) == -1 ||
	    dup2(sock, SUBPROCESS_PARENT_FD) == -1)
		_exit(1);
	for (i = 0; i < nextra; i++)
		if (dup2(extra[i], SUBPROCESS_EXTRA_FD + i) == -1)
			_exit(1);
	closefrom(SUBPROCESS_EXTRA_FD + nextra);
}

int
subprocess_confine(struct filter *(*rules)(uint32_t arch, const void *arg),
    unsigned files, uint16_t port)
{
	if (rlimit_set(RLIMIT_CORE, 0) != 0 || caps_no_ambient() != 0 ||
	    caps_set(0) != 0)
		return -1;
#ifdef SANDBOX_NO
	/* Sanitizers need more system calls. */
	(void)rules;
	(void)files;
	(void)port;
	return 0;
#else
	const struct landlock_rules scope = {.ports = &port,
	    .nports = port != 0,
	    .scope_signals = true,
	    .scope_sockets = true};
	struct filter_program *program;

	return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
		       filter_make(&program, rules, NULL) == 0 &&
		       landlock_enter(landlock_abi(), &scope) == 0 &&
		       rlimit_set(RLIMIT_NPROC, 0) == 0 &&
		       rlimit_set(RLIMIT_FSIZE, 0) == 0 &&
		       rlimit_set(RLIMIT_NOFILE, files) == 0 &&
		       filter_load(program) == 0
		   ? 0
		   : -1;
#endif
}
