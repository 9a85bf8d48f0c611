#ifndef PRIV_SETUP_H
#define PRIV_SETUP_H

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

/* Take the open key file, and read the key. fatal()s. */
void setup_key(struct wgkey *k, int fd);
/* Give file and interface a new key. 0 or -errno. */
int setup_rekey(struct wgkey *k, unsigned ifindex);

/*
 * Make or adopt the interface and bring it up. Key and port are set only if
 * they differ; a movable port that is in use is replaced. Each repair repeats this. 0, or -errno and *why; then a new
 * interface has been deleted.
 */
int setup_link(const struct policy *pol, struct wgkey *k, unsigned *ifindex,
    bool *created, const char **why);

/* Remove the interface, the rules and the unreachable routes. 0, or -1 (logged). */
int setup_unlink(const struct policy *pol);

#endif
