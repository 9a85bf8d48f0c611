#ifndef WESHER_SIGN_SIGN_INT_H
#define WESHER_SIGN_SIGN_INT_H

#include "wesher/gossip/gossip.h"
#include "wesher/sign/sign.h"

/* passphrase.c */

/* Find the forms in the bytes of a file. Returns NULL, or why a new key cannot have
 * the first. */
const char *
passphrase_parse(const char *bytes, size_t len, struct passphrase *p);

/* Read the file that the option names, or ask if it is NULL. 0, or -1: logged. The
 * caller wipes p. */
int passphrase_get(const char *option, const char *file, struct passphrase *p);

/* admin_key.c */

/* Find the key in the text of its file, which is changed. */
bool admin_key_parse(char *text, struct admin_key *k);

/* Make a key and write it to a new file. */
int
admin_key_new(struct admin_key *k, const char *file, const char *passphrase);
/* Get the secret key. */
int admin_key_open(struct admin_key *k, const struct passphrase *p);

/* snapshot.c */

/* Returns false if it is full. */
bool snapshot_add(struct snapshot *r, const struct record *record, bool is_host,
    bool is_alive);
/* Fill it from the daemon's answer to `records`. */
void snapshot_parse(const json_t *doc, struct snapshot *r);
/* Copy what a different process has written, without malformed entries. */
void snapshot_copy(struct snapshot *to, const struct snapshot *from);

/* plan.c */

/* Is the last valid record of the name, in the roster or the ledger, an expulsion? */
bool plan_is_expelled(const struct plan *p, const char *name);
/* False if a key of the identity is zeros: in the old format that is an expulsion. */
bool plan_may_admit(const struct identity *id);

/* Sign one record, whose signer is set. */
void record_sign(struct record *r, const uint8_t secret[ADMIN_SECRET_LEN]);

/* proxy_worker.c */

/* Shared by the proxy and its workers. */

enum topic {
	TOPIC_HOST,
	TOPIC_INVITED,
	TOPIC_DEVICE,
	TOPIC_SNAPSHOT,
	TOPIC_CLUSTER_KEY,
	TOPIC_COMMAND
};

struct question {
	enum topic topic;
	char text[CONTROL_LINE_MAX]; /* a line for the daemon */
};

union report {
	struct host_report host;
	struct invited_report invited;
	struct device_report device;
};

/* Give up root, and answer q in r, in roster or on standard output. Returns the exit
 * status of the worker. */
int proxy_work(const struct conf *c, const struct options *o,
    const struct question *q, union report *r, struct snapshot *snapshot);

#endif
