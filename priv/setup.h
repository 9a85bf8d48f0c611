#ifndef PRIV_SETUP_H
#define PRIV_SETUP_H

#include "priv/hosts.h"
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
/* Open the expelled names and the ledger, if there is an --admin-key. */
void
setup_trust(const struct policy *pol, const char *keydir, struct policy_env *e);
/*
 * Read the key of the interface. Make a new one if there is none, or if fresh.
 */
void setup_key(
    const struct policy *pol, const char *keydir, struct wgkey *k, bool fresh);
/* Give file and interface a new key. 0 or -errno. */
int setup_rekey(struct wgkey *k, unsigned ifindex);
/* The hosts file with this name in the open directory dir. */
struct hosts *setup_hosts(const struct policy *pol, int dir, const char *name);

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

#endif
