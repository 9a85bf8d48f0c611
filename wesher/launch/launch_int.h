#ifndef WESHER_LAUNCH_LAUNCH_INT_H
#define WESHER_LAUNCH_LAUNCH_INT_H

#include <sys/types.h>

#include <linux/netfilter/nf_conntrack_common.h>

#include <limits.h>

#include "common/nft/nft.h"
#include "common/sandbox/sandbox.h"
#include "wesher/launch/launch.h"

struct filter;

/* background.c */

/* What root does once the daemon is ready, and never after a failed start. */
typedef void ready_hook(const struct conf *c);

/* Each of these returns a descriptor that is close-on-exec. */

/* Return in the background process, with a pipe. The front process exits with 0
 * when a byte is written to it, after calling hook unless that is NULL; or with 1 when
 * the pipe is closed before. fatal()s. */
int background_fork(ready_hook *hook, const struct conf *c);
/* The same pipe for a daemon in the foreground: a new process waits for it. */
int background_when_ready(ready_hook *hook, const struct conf *c);

/* Block INT, TERM, HUP and CHLD and return a non-blocking signalfd(2) of them;
 * ignore PIPE. fatal()s. */
int background_signals(void);

/* A socket for syslogd(8), which wesher-priv connects; or -1. */
int background_syslog(void);

/* A socket that is connected to the supervisor at path (NOTIFY_SOCKET). -1 if path
 * is NULL or unusable. */
int background_notify(const char *path);

/* chains.c */

/* The nftables chains that follow from the options. */

/* Those of routers and of the kill switch, if any. user is that of the gossip process. */
void forwarding_chains(struct nft *n, const struct policy *pol, uid_t user);
/* Those that all access rules share. */
void filter_chains(struct nft *n, const struct conf *conf);

/* Their parts. An interface is IIF or OIF; a key of conntrack is its state or status. */
#define IIF NFT_META_IIFNAME
#define OIF NFT_META_OIFNAME
void match_iface(struct nft *n, uint32_t key, uint32_t op, const char *name);
void match_ct_bit(struct nft *n, uint32_t key, uint32_t bit);
void mask_bits(struct nft *n, const void *bits, size_t len);
/* Load an NFT_FIB_RESULT_* of the route to the destination. */
void load_route(struct nft *n, uint32_t result);
void pass(struct nft *n);
/* These begin a rule, and the last two also end it. */
void rule_for_iface(struct nft *n, const char *chain, uint32_t key, uint32_t op,
    const char *name);
void pass_replies(struct nft *n, const char *chain);
void pass_ct_bit(struct nft *n, const char *chain, uint32_t key, uint32_t bit);

/* child.c */

struct child {
	struct runas user;
	int dir; /* its state directory, O_PATH */
	int exe; /* the program */
	int fds[PRIV_FD_NEXT]; /* by enum priv_fd; -1 becomes /dev/null */
};

/* Start the gossip process. Returns its pid, or -1 (errno). It executes its program
 * once the boundary has a record for it. Later errors are
 * written to the log pipe, and the exit status is 127. */
pid_t child_start(const struct child *c);

/* dirs.c */

/* Each of these returns a descriptor that is close-on-exec. Errors end the process
 * with a message. */

/* Make statedir, and in it the directory of the gossip process. Returns that one,
 * O_PATH. */
int
dirs_state(const char *statedir, const struct conf *c, const struct runas *as);

/*
 * Open Go wesher's state file in dir: that of the interface, else the common
 * one. -1 if there is none. If it is not a regular file of root's with one
 * name, the result is the end of an empty pipe.
 */
int dirs_go_state(const char *dir, const char *interface);

/* Lock the pid file, and note the pid and the network namespace. */
int dirs_lock(const char *rundir, const char *interface);

/* The directory of the file that the links of etcdir/resolv.conf lead to, or -1.
 * That file need not exist yet. */
int dirs_resolv_target(const char *etcdir);

/* launch.c */

/* What a start needs besides the options. */
struct launch {
	const char *priv; /* the path of wesher-priv */
	int gossip_fd; /* the program that becomes the gossip process */
	int conf_fd; /* what that process gets as PRIV_FD_CONF */
	const char *notify; /* NOTIFY_SOCKET, or NULL */
	const char *userspace; /* WG_QUICK_USERSPACE_IMPLEMENTATION, or NULL */
	struct launch_access access;
	ready_hook *on_ready; /* or NULL */
};

/*
 * Do all steps of a start that come before wesher-priv, which the caller executes
 * next. Unless c->foreground, only a process in the background returns. Afterwards
 * the standard descriptors and those of enum handover_fd are open, and no others,
 * and the process has the user and the limits of wesher-priv.
 * Errors end the process with a message.
 */
void launch_prepare(const struct conf *c, const struct launch *l);
/* The same for a wesher-priv, at this path, that only removes what a dead daemon left. */
void launch_remove(const struct conf *c, const char *priv);

/* Its parts, for tests: wesher-priv's options, and the files that SIGHUP compares. */
void launch_policy(const struct conf *c, struct policy *out);
/* The name of the first invalid field, or NULL. */
const char *launch_policy_error(const struct policy *p);
void launch_watch(struct handover *h, const struct launch *l,
    const char *etcdir, const char *keydir);

/* exec_priv.c */

/* A NULL-terminated argument or environment vector with its text. */
#define ARGVEC_MAX 64
struct argvec {
	char *v[ARGVEC_MAX];
	size_t n;
	char text[2048];
	size_t used;
};

/* Append one formatted word. 0, or -1: it does not fit. */
int argvec_add(struct argvec *vec, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

/* Exported for tests: exec_priv() with programs that the caller has chosen. */
int exec_priv_with(enum exec_priv what, const struct conf *c,
    const struct launch *l, char *const *envp, char *err, size_t errlen);
/* The environment: a fixed PATH, TZ and a supervisor's variables; no key is
 * among them. 0, or -1: it does not fit. */
int exec_priv_environ(char *const *envp, struct argvec *out);
/* c in a sealed memfd, close-on-exec; its descriptor, or -1 (errno). */
int exec_priv_memfd(const struct conf *c, const struct rules *r);

/*
 * Find wesher-priv: explicit (--priv; it and all its parents must be root's and
 * not writable by others), else beside wesher's executable self_fd or in the
 * libexec directory that belongs to it (owned by root or by the owner of
 * self_fd, not writable by others), else in the libexec directory that was
 * compiled in. path gets its canonical name. 0, or -1 with a line in err.
 */
int find_priv(const char *explicit, int self_fd, char path[PATH_MAX], char *err,
    size_t errlen);

/*
 * Exported for tests: check a canonical path. beside_owner may own the file, too;
 * NULL: it must be root's, with all directories above it.
 */
int find_priv_check(
    const char *canonical, const uid_t *beside_owner, char *err, size_t errlen);

/* hosts_process.c */

/*
 * Start the wesher-hosts that lies beside the program priv. fds gets wesher-priv's socket
 * and the table file. If the program cannot run, that is logged and the socket is closed
 * at its other end. Other errors end the process with a message.
 */
void
hosts_process_start(const struct policy *pol, const char *priv, int fds[2]);

/* listeners.c */

/* Members of this group may connect to the control socket. */
#define LISTEN_GROUP "wesher"

/* Listen at path, replacing an old socket. It belongs to root and, if that exists,
 * the group. The group id of the process changes meanwhile. -1: errno. */
int listen_unix(const char *path, const char *group);

/* The UDP socket of the carrier process, at a free port of every loopback address.
 * -1 after a warning: the daemon runs without it. */
int listen_fallback(const struct conf *c, uint16_t *port);

/* These end the process with a message when they fail. */

/* A bound membership socket; SOCK_STREAM listens. */
int listen_cluster(const struct conf *c, int type);
int listen_control(const char *rundir, const struct conf *c);
/* -1 without --metrics. The socket may be at an overlay address that the host of
 * this name has yet to get. */
int listen_metrics(const struct conf *c, const char *name);

/* priv_files.c */

/* Open the key, after making one if there is none, or if fresh. */
int priv_files_key(const char *dir, const char *interface, bool fresh);
int priv_files_expelled(const char *dir, const char *interface);
int priv_files_ledger(const char *dir, const char *interface);
int priv_files_rules(const char *dir, const char *interface);

/* priv_rules.c */

/* What wesher-priv uses in its sandbox; -1 for what it does not have. */
struct priv_rules {
	pid_t child; /* the process that it may kill */
	int resolv; /* directory of resolv.conf */
	int resolv_to; /* dirs_resolv_target() */
	int syslog, uapi; /* sockets */
};

/* Compile the filter into out. Returns the Landlock ruleset, or -1 if the kernel has
 * no Landlock. fatal()s. */
int priv_rules_make(const struct priv_rules *s, struct confinement *out);
/* The same for wesher-hosts, which will have the directory dir under that number. */
int hosts_rules_make(int dir, int number, struct confinement *out);

/* For tests: the filters for a struct priv_rules and for that number, on an
 * architecture (0: this one). The caller frees them. */
struct filter *priv_rules_filter(uint32_t arch, const void *rules);
struct filter *hosts_rules_filter(uint32_t arch, const void *number);

/* priv_task.c */

enum priv_task { PRIV_TASK_NONE, PRIV_TASK_REMOVE, PRIV_TASK_NEW_KEY };

/*
 * Parse the command line of wesher-priv(8). out gets the interface and no_etc_hosts,
 * and is zero otherwise. PRIV_TASK_NONE: err has a line that says what is wrong.
 */
enum priv_task
priv_task_parse(char *const argv[], struct conf *out, char *err, size_t errlen);

/* privileges.c */

/* The user of wesher-priv; uid 0 if there is none. fatal()s if it is no better than
 * root, or is that of the gossip process. */
struct runas privileges_user(uid_t gossip_user);

/* fatal()s if privileges_drop() will lack a capability. */
void privileges_check(void);

/*
 * Become the user, unless its uid is 0, so that the next program has only the capabilities
 * in caps. Returns whether the bounding set and the securebits are locked, which takes
 * CAP_SETPCAP. fatal()s.
 */
bool privileges_drop(const struct runas *as, uint32_t caps);

/* Set the resource limits of the next program. fatal()s. */
void privileges_limit(unsigned descriptors);

/* userspace.c */

/* A userspace WireGuard, for kernels without one. Errors are -errno. */

/* Find the program: wanted, a path or a name or NULL, if only root can replace it; else
 * wireguard-go. Returns buf, or NULL. */
const char *userspace_find(const char *wanted, char *buf, size_t size);
/*
 * Connect to the socket of an interface, waiting up to `wait` ms for a listener. ENOENT,
 * ECONNREFUSED: there is none; EPERM: socket, directory or listener are not root's.
 */
int userspace_connect(const char *dir, const char *name, int wait);
/* Start the program for a new interface, as wg-quick(8) does, and connect to it. EBUSY: a
 * different network namespace has that name. Errors are logged. */
int userspace_start(const char *path, const char *name);
/* Connect to the program that serves the interface, and start one if that is needed.
 * Returns -1 if there is none. */
int userspace_prepare(const char *name, const char *wanted, bool *started);

#endif
