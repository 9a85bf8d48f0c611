/*
 * The resolver process. It has the user of the gossip process, but none of its
 * secrets and sockets. Each name gets a process of its own, so that a slow
 * nameserver delays no other name, and changed files count at once.
 *
 * Its sandbox is wider than that of the gossip process, since nobody knows what
 * the modules of nsswitch.conf(5) do. It can read the directories of libraries
 * and settings, and change nothing.
 */
#include <sys/prctl.h>
#include <sys/socket.h>

#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#ifdef __GLIBC__
#include <nss.h>
#endif

#include "common/caps.h"
#include "common/filter.h"
#include "common/landlock.h"
#include "wesher/lib/rlimit.h"
#include "wesher/net/resolver.h"
#include "wesher/net/resolver_int.h"

#define PATIENCE  100 /* seconds for a name */
#define PROCESSES 200 /* of the user */

#ifndef SANDBOX_NO
static struct filter *
rules(uint32_t arch, const void *arg)
{
	static const char *const refused[] = {"execve", "execveat", "ptrace",
	    "process_vm_readv", "process_vm_writev", "kill", "tkill", "tgkill",
	    "rt_sigqueueinfo", "rt_tgsigqueueinfo", "pidfd_send_signal",
	    "mount", "umount2", "chroot", "pivot_root", "unshare", "setns",
	    "bpf", "perf_event_open", "userfaultfd", "keyctl", "add_key",
	    "request_key", "io_uring_setup", "open_by_handle_at", "listen",
	    "unlink", "unlinkat", "rename", "renameat", "renameat2", "link",
	    "linkat", "symlink", "symlinkat", "mkdir", "mkdirat", "rmdir",
	    "chmod", "fchmodat", "truncate", NULL};
	struct filter *f = filter_new(arch, SCMP_ACT_ALLOW);

	(void)arg;
	if (f != NULL)
		filter_refuse(f, refused, EPERM);
	return f;
}

/* Read what the C library and its modules need, but no state of a mesh. */
static int
confine_files(void)
{
	static const char *const paths[] = {"/etc", "/run", "/usr", "/lib",
	    "/lib32", "/lib64", "/dev", "/nix/store", "/gnu/store",
	    "/var/lib/sss"};
	struct landlock_dir dirs[sizeof(paths) / sizeof(paths[0])];
	struct landlock_rules box = {
	    .dirs = dirs, .any_port = true, .scope_signals = true};
	size_t i;
	int fd, err;

	for (i = 0; i < sizeof(paths) / sizeof(paths[0]); i++)
		if ((fd = open(paths[i], O_PATH | O_CLOEXEC)) != -1)
			dirs[box.ndirs++] = (struct landlock_dir){
			    fd, LANDLOCK_READ};
	err = landlock_enter(landlock_abi(), &box);
	while (box.ndirs > 0)
		close(dirs[--box.ndirs].fd);
	return err;
}
#endif

static bool
confine(void)
{
#ifndef SANDBOX_NO
	struct filter_program *program;

	return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
	       caps_no_ambient() == 0 && caps_set(0) == 0 &&
	       rlimit_set(RLIMIT_CORE, 0) == 0 && confine_files() == 0 &&
	       filter_make(&program, rules, NULL) == 0 &&
	       rlimit_set(RLIMIT_FSIZE, 0) == 0 && filter_load(program) == 0;
#else
	return caps_no_ambient() == 0 && caps_set(0) == 0;
#endif
}

/*
 * wesher's own lines in the hosts file hide the address that a nameserver knows.
 * So look the name up without the hosts file.
 */
static void
skip_hosts_file(void)
{
#ifdef __GLIBC__
	char line[512], rest[512] = "", *word, *save;
	FILE *in = fopen("/etc/nsswitch.conf", "re");
	bool skipped = false;

	while (in != NULL && fgets(line, sizeof(line), in) != NULL) {
		line[strcspn(line, "#\n")] = '\0';
		if (strncmp(line, "hosts:", 6) != 0)
			continue;
		for (word = strtok_r(line + 6, " \t", &save); word != NULL;
		     word = strtok_r(NULL, " \t", &save)) {
			/* [NOTFOUND=return] belongs to the word before it. */
			skipped = strcmp(word, "files") == 0 ||
				  (skipped && word[0] == '[');
			if (skipped)
				continue;
			strlcat(rest, word, sizeof(rest));
			strlcat(rest, " ", sizeof(rest));
		}
	}
	if (in != NULL)
		(void)fclose(in);
	(void)__nss_configure_lookup("hosts", rest[0] == '\0' ? "dns" : rest);
#endif
}

static void
add(struct resolver_answer *a, const struct ipaddr *ip,
    const struct hosts_found *f)
{
	if (a->n < RESOLVER_ADDRS_MAX &&
	    !ipaddr_in(ip, f->managed, f->nmanaged))
		a->addrs[a->n++] = *ip;
}

static void
resolve(const char *name, struct resolver_answer *a)
{
	const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
	struct addrinfo *list = NULL, *i;
	FILE *in = fopen("/etc/hosts", "re");
	static struct hosts_found f;
	struct ipport at;
	size_t n;
	int err;

	if (in != NULL) {
		hosts_lookup(in, name, &f);
		(void)fclose(in);
	}
	for (n = 0; n < f.n; n++)
		add(a, &f.addrs[n], &f);
	if (a->n > 0)
		return;
	if (f.nmanaged > 0)
		skip_hosts_file();
	err = getaddrinfo(name, NULL, &hints, &list);
	for (i = list; err == 0 && i != NULL; i = i->ai_next)
		if (ipport_from_sockaddr(i->ai_addr, i->ai_addrlen, &at) == 0)
			add(a, &at.ip, &f);
	strlcpy(a->why,
	    err == EAI_SYSTEM ? strerror(errno)
	    : err != 0	      ? gai_strerror(err)
			      : "it has only an overlay address",
	    sizeof(a->why));
	if (list != NULL)
		freeaddrinfo(list);
}

static void
answer(int sock, const struct resolver_question *q)
{
	struct resolver_answer a = {.target = q->target};

	(void)alarm(PATIENCE);
	(void)rlimit_set(RLIMIT_NPROC, 0);
	resolve(q->name, &a);
	(void)send(sock, &a, sizeof(a), MSG_NOSIGNAL);
}

static void
serve(int sock)
{
	struct resolver_question q;
	struct resolver_answer failed;
	bool confined = false;
	pid_t pid = -1;

	while (recv(sock, &q, sizeof(q), 0) == (ssize_t)sizeof(q)) {
		q.name[sizeof(q.name) - 1] = '\0';
		if ((confined = confined || confine()))
			pid = fork();
		if (pid == 0) {
			answer(sock, &q);
			_exit(0);
		}
		if (pid != -1)
			continue;
		failed = (struct resolver_answer){.target = q.target};
		snprintf(failed.why, sizeof(failed.why),
		    "cannot start a process for it: %s", strerror(errno));
		(void)send(sock, &failed, sizeof(failed), MSG_NOSIGNAL);
	}
}

int
resolver_fork(void)
{
	pid_t parent = getpid();
	int sv[2], i;

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, sv) == -1)
		return -1;
	switch (fork()) {
	case -1:
		close(sv[0]);
		close(sv[1]);
		return -1;
	case 0:
		break;
	default:
		close(sv[1]);
		return sv[0];
	}
	setproctitle("resolver");
	(void)signal(SIGCHLD, SIG_IGN); /* no zombies */
	if (prctl(PR_SET_PDEATHSIG, SIGKILL) == -1 || getppid() != parent ||
	    (i = open("/dev/null", O_RDWR)) == -1 ||
	    dup2(sv[1], STDERR_FILENO + 1) == -1 || dup2(i, 0) == -1 ||
	    dup2(i, 1) == -1 || dup2(i, 2) == -1)
		_exit(1);
	closefrom(STDERR_FILENO + 2);
	(void)rlimit_set(RLIMIT_NPROC, PROCESSES);
	serve(STDERR_FILENO + 1);
	_exit(0);
}
