#ifndef PRIV_SETUP_H
#define PRIV_SETUP_H

#include "priv/hosts.h"
#include "common/runas.h"
#include "priv/policy.h"

/*
 * The WireGuard key. Its locked memory is readable only while the key is set.
 */
struct wgkey {
	uint8_t *priv;
	uint8_t pub[WG_KEY_LEN];
	uint16_t port; /* that WireGuard has to have; 0: not known yet */
	uint16_t asked; /* the same, unless that one was in use */
	uint16_t listening; /* the last port that it got, or 0 */
	bool movable; /* this host was behind NAT: members expect any port */
	int fd; /* its file, open for one change; -1: after that */
	bool was_set; /* the last setup_link() set it, or the port */
};

/* The steps of a start. Those without an error in their result end the process
 * with a message. Descriptors are close-on-exec. */
/* Make the directories. Returns that of the gossip process, O_PATH. */
int setup_dirs(const struct policy *pol, const struct runas *as);
/* Lock the pid file and write the pid into it. */
int setup_lock(const struct policy *pol);
/* Who was expelled, if somebody can be. */
void setup_expelled(const struct policy *pol, struct expelled *x);
/*
 * Read the key of the interface. Make a new one if there is none, or if fresh.
 */
void setup_key(const struct policy *pol, struct wgkey *k, bool fresh);
/* Give file and interface a new key. 0 or -errno. */
int setup_rekey(struct wgkey *k, unsigned ifindex);
/* A bound membership socket; SOCK_STREAM listens. */
int setup_socket(const struct policy *pol, int type);
int setup_control(const struct policy *pol);
/* -1 without --metrics. It may be at an overlay address that the host of this
 * name has yet to get. */
int setup_metrics(const struct policy *pol, const char *name);
/* NULL with --no-etc-hosts */
struct hosts *setup_hosts(const struct policy *pol);

/*
 * Make or adopt the interface and bring it up. Key and port are set only if
 * they differ; a movable port that is in use is replaced. Each repair repeats this. 0, or -errno and *why; then a new
 * interface has been deleted.
 */
int setup_link(const struct policy *pol, struct wgkey *k, unsigned *ifindex,
    bool *created, const char **why);

/* Remove the interface, the rules, the unreachable routes and, unless h is NULL,
 * the hosts lines. 0, or -1 (logged). */
int setup_unlink(const struct policy *pol, struct hosts *h);

struct child {
	struct runas user;
	int dir; /* its state directory, O_PATH */
	int exe; /* the program */
	int fds[PRIV_FD_NEXT]; /* by enum priv_fd; -1 becomes /dev/null */
};

/* Start the gossip process. Returns its pid, or -1 (errno). Later errors are
 * written to the log pipe, and the exit status is 127. */
pid_t child_start(const struct child *c);

#endif
