/*
 * The operator's command becomes wesher-priv. Runs as root. The options in
 * struct conf are checked; the environment is not, so wesher-priv gets a new
 * one. The cluster key leaves this process only in a sealed memfd, which
 * the gossip process gets and wesher-priv does not.
 */
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/types.h>

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/sys/sys.h"
#include "wesher/launch/launch_int.h"

/*
 * The operator's command finds the wesher-priv that it will run as root. A user
 * who can replace that file becomes root. So it must belong to root, or to the
 * owner of wesher itself, and nobody else may write to it; with --priv this holds
 * for every directory above it, too.
 */

#define NAME	  "wesher-priv"
#define INSTALLED WESHER_LIBEXECDIR "/" NAME

static int
check_parents(const char *path, char *err, size_t errlen)
{
	char dir[PATH_MAX];
	struct stat st;

	if (strlcpy(dir, path, sizeof(dir)) >= sizeof(dir))
		return -1;
	do {
		char *slash = strrchr(dir, '/');

		slash[slash == dir ? 1 : 0] = '\0';
		if (lstat(dir, &st) == -1 || !S_ISDIR(st.st_mode) ||
		    st.st_uid != 0 || (st.st_mode & (S_IWGRP | S_IWOTH))) {
			snprintf(err, errlen,
			    "--priv %s: %s must belong to root and be writable "
			    "only by root; move the program",
			    path, dir);
			return -1;
		}
	} while (dir[1] != '\0');
	return 0;
}

int
find_priv_check(
    const char *path, const uid_t *beside_owner, char *err, size_t errlen)
{
	struct stat st;

	if (lstat(path, &st) == -1) {
		snprintf(err, errlen, "%s: %s", path, strerror(errno));
		return -1;
	}
	if (!S_ISREG(st.st_mode) || !(st.st_mode & S_IXUSR)) {
		snprintf(err, errlen, "%s: expected a program", path);
		return -1;
	}
	if (st.st_mode & (S_IWGRP | S_IWOTH)) {
		snprintf(err, errlen,
		    "%s is writable by others; try chmod go-w", path);
		return -1;
	}
	if (st.st_uid != 0 &&
	    (beside_owner == NULL || st.st_uid != *beside_owner)) {
		snprintf(err, errlen, "%s must belong to %s; try chown", path,
		    beside_owner == NULL ? "root"
					 : "root or the owner of wesher");
		return -1;
	}
	return beside_owner == NULL ? check_parents(path, err, errlen) : 0;
}

/*
 * Where wesher-priv may lie, from the directory of wesher's own executable: a
 * build tree, then what `make install` and distributions use. So the pair may
 * be installed with another PREFIX than it was built with, or moved together.
 */
static const char *const places[] = {
    ".", "../libexec", "../libexec/wesher", "../lib/wesher"};

/* 0, or -1: it is in none of them. */
static int
find_near(char path[PATH_MAX])
{
	char exe[PATH_MAX], file[PATH_MAX + 64];
	ssize_t n = readlink("/proc/self/exe", exe, sizeof(exe) - 1);
	size_t i;

	if (n <= 0 || exe[0] != '/')
		return -1;
	exe[n] = '\0';
	*strrchr(exe, '/') = '\0';
	for (i = 0; i < sizeof(places) / sizeof(places[0]); i++) {
		snprintf(file, sizeof(file), "%s/%s/" NAME, exe, places[i]);
		if (realpath(file, path) != NULL)
			return 0;
	}
	return -1;
}

int
find_priv(const char *explicit, int self_fd, char path[PATH_MAX], char *err,
    size_t errlen)
{
	static const uid_t root = 0;
	struct stat self;

	if (explicit != NULL) {
		if (realpath(explicit, path) != NULL)
			return find_priv_check(path, NULL, err, errlen);
		snprintf(err, errlen, "--priv %s: %s: expected a program",
		    explicit, strerror(errno));
		return -1;
	}
	if (fstat(self_fd, &self) == -1) {
		snprintf(err, errlen, "cannot examine wesher itself: %s",
		    strerror(errno));
		return -1;
	}
	/* Only the file is checked: on Debian group staff can write /usr/local. */
	if (find_near(path) == 0)
		return find_priv_check(path, &self.st_uid, err, errlen);
	if (realpath(INSTALLED, path) != NULL)
		return find_priv_check(path, &root, err, errlen);
	snprintf(err, errlen,
	    NAME " is neither beside wesher nor in ../libexec or ../lib/wesher "
		 "from there, nor at " INSTALLED ": install wesher again");
	return -1;
}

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
exec_priv(enum exec_priv what, const struct conf *c,
    const struct exec_params *params, char *const *envp, char *err,
    size_t errlen)
{
	char path[PATH_MAX];
	struct launch l = {.priv = path,
	    .on_ready = params->on_ready,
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
	if (find_priv(params->priv, l.gossip_fd, path, err, errlen) == -1)
		return -1;
	if (params->access != NULL)
		l.access = *params->access;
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
