#ifndef WESHER_CLI_SESSION_H
#define WESHER_CLI_SESSION_H

#include "wesher/cli/plan.h"
#include "wesher/cli/proxy.h"

/*
 * What the commands share that sign on a member: invite, expel, admin upgrade and admin
 * replace. The functions return an exit status: 0, 1, or 2 if no daemon answers. Errors
 * are logged.
 */
struct session {
	const struct options *o;
	struct proxy proxy;
	struct host_report host;
	struct roster *roster;
	struct admin_key key;
	struct plan plan;
};

/* Find the daemon, and read root's files and the public part of the key. Call
 * session_end() in any case. */
int
session_start(struct session *s, const struct conf *c, const struct options *o);
void session_end(struct session *s);
/* Refuse a key that is no administrator's here. */
int session_check_key(const struct session *s);
/* Get the roster for a name, or the whole one if it is NULL. This begins a new plan. */
int session_ask(struct session *s, const char *name);
/* Ask for the passphrase, unless that was done. */
int session_unlock(struct session *s);
/* Sign the plan and give it to the daemon. Its answer goes to out, unless that is NULL. */
int session_publish(struct session *s, FILE *out);
/* Sign the admission of this host, which the first host of a mesh lacks. */
int session_admit_self(struct session *s);

/* Check a roster against root's ledger, which may be NULL. */
int roster_check(struct roster *r, const struct ledger *l);
/* Give signed records to the daemon. */
int records_publish(const struct proxy *p, const struct record *v, size_t n,
    bool replace, FILE *out);

#endif
