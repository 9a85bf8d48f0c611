/*
 * The operator's command becomes wesher-priv. Runs as root. The options in
 * struct conf are checked; the environment is not, so wesher-priv gets a new
 * one. The cluster key leaves this process only in a sealed memfd, which
 * the gossip process gets and wesher-priv does not.
 */
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/fileio.h"
#include "wesher/cli/exec_priv.h"
#include "wesher/cli/find_priv.h"

#define PATH_SAFE "PATH=/usr/sbin:/usr/bin:/sbin:/bin"

int
argvec_add(struct argvec *vec, const char *fmt, ...)
{
	size_t room = sizeof(vec->text) - vec->used;
	char *at = vec->text + vec->used;
	va_list ap;
	int n;

	va_start(ap, fmt);
	n = vsnprintf(at, room, fmt, ap);
	va_end(ap);
	if (n < 0 || (size_t)n >= room || vec->n + 1 >= ARGVEC_MAX)
		return -1;
	vec->used += (size_t)n + 1;
	vec->v[vec->n++] = at;
	vec->v[vec->n] = NULL;
	return 0;
}

const char *
exec_priv_variable(char *const *envp, const char *name)
{
	size_t n = strlen(name);

	for (; envp != NULL && *envp != NULL; envp++)
		if (strncmp(*envp, name, n) == 0 && (*envp)[n] == '=')
			return *envp + n + 1;
	return NULL;
}

int
exec_priv_environ(char *const *envp, struct argvec *out)
{
	static const char *const pass[] = {
	    "TZ", "NOTIFY_SOCKET", "JOURNAL_STREAM"};
	size_t i;

	memset(out, 0, sizeof(*out));
	if (argvec_add(out, "%s", PATH_SAFE) == -1)
		return -1;
	for (i = 0; i < sizeof(pass) / sizeof(pass[0]); i++) {
		const char *value = exec_priv_variable(envp, pass[i]);

		if (value != NULL &&
		    argvec_add(out, "%s=%s", pass[i], value) == -1)
			return -1;
	}
	return 0;
}

int
exec_priv_memfd(const struct conf *c, const struct rules *r)
{
	const int seals = F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_WRITE |
			  F_SEAL_SEAL;
	int fd = memfd_create("wesher-conf", MFD_CLOEXEC | MFD_ALLOW_SEALING);
	int saved;

	if (fd == -1)
		return -1;
	if ((saved = -file_overwrite(fd, c, sizeof(*c))) == 0 &&
	    ((r->len > 0 &&
		 pwrite(fd, r->head, r->len, sizeof(*c)) != (ssize_t)r->len) ||
		fcntl(fd, F_ADD_SEALS, seals) == -1))
		saved = errno;
	if (saved == 0)
		return fd;
	close(fd);
	errno = saved;
	return -1;
}

int
exec_priv_with(enum exec_priv what, const struct conf *c,
    const struct launch *l, char *const *envp, char *err, size_t errlen)
{
	struct argvec argv = {0}, env;

	if (argvec_add(&argv, PRIV_PROGRAM) ||
	    argvec_add(&argv, "--interface") ||
	    argvec_add(&argv, "%s", c->interface) ||
	    argvec_add(&argv, "--start") ||
	    exec_priv_environ(envp, &env) == -1) {
		snprintf(err, errlen,
		    "TZ or a supervisor's variable is too long; shorten it");
		return -1;
	}
	/* Both daemons touch little of large tables; a huge page has 2 MB. */
	(void)prctl(PR_SET_THP_DISABLE, 1, 0, 0, 0);
	if (what == EXEC_START)
		launch_prepare(c, l);
	else
		launch_remove(c, l->priv);
	execve(l->priv, argv.v, env.v);
	snprintf(err, errlen, "cannot run %s: %s; install wesher again",
	    l->priv, strerror(errno));
	return -1;
}

int
exec_priv(enum exec_priv what, const struct conf *c, const struct options *o,
    char *const *envp, char *err, size_t errlen)
{
	char path[PATH_MAX];
	struct launch l = {.priv = path,
	    .on_ready = o->on_ready,
	    .notify = exec_priv_variable(envp, "NOTIFY_SOCKET"),
	    .userspace = exec_priv_variable(
		envp, "WG_QUICK_USERSPACE_IMPLEMENTATION")};

	/*
	 * wesher-priv inherits no descriptor of others, like make's job pipes.
	 * The options were read before: a key file may be /dev/fd/63.
	 */
	closefrom(STDERR_FILENO + 1);
	if ((l.gossip_fd = open("/proc/self/exe", O_RDONLY | O_CLOEXEC)) ==
	    -1) {
		snprintf(err, errlen,
		    "cannot open /proc/self/exe: %s; mount /proc",
		    strerror(errno));
		return -1;
	}
	if (find_priv(o->priv, l.gossip_fd, path, err, errlen) == -1)
		return -1;
	if (o->access != NULL)
		l.access = *o->access;
	if (what == EXEC_START &&
	    (l.conf_fd = exec_priv_memfd(c, &l.access.signed_rules)) == -1) {
		snprintf(err, errlen,
		    "cannot pass on the options: %s; memfd_create(2) requires "
		    "Linux 3.17 and some free memory",
		    strerror(errno));
		return -1;
	}
	return exec_priv_with(what, c, &l, envp, err, errlen);
}
