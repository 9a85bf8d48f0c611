#ifndef WESHER_LAUNCH_LAUNCH_H
#define WESHER_LAUNCH_LAUNCH_H

#include "common/handover.h"
#include "common/rules.h"
#include "wesher/launch/background.h"

/* Access rules and the secret of --psk-file. Zeros: there are none. */
struct launch_access {
	struct rules signed_rules, local;
	bool free_slot; /* of the file for the signed ones */
	char local_file[PATH_MAX]; /* absolute */
	const uint8_t *psk;
};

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

#endif
