#ifndef WESHER_TRUST_PUBLISH_H
#define WESHER_TRUST_PUBLISH_H

#include "wesher/trust/records.h"

/*
 * The records that the administrator's commands give to this host. They take effect
 * together or not at all. The command then waits until the members confirm them.
 */
struct trust;

#define PUBLISH_WAITING_MAX 20 /* as many clients of root can connect */

/* A command that waits for its answer. */
struct waiting {
	uint32_t id;
	int64_t until;
	int64_t resend_at;
	struct record about; /* the record that the answer is about */
	unsigned expulsions; /* among its records */
	bool was_known; /* an expulsion: a host had that name */
	uint64_t ticket; /* an expulsion: the host may have this ticket; or 0 */
};

struct publish {
	struct record *staged; /* malloc'ed */
	size_t nstaged;
	int64_t staged_at;
	struct waiting *waiting; /* malloc'ed */
	unsigned nwaiting;
};

void publish_free(struct publish *p);
/* Skip the word "replace" at the start of a command's operand. Returns false if it is
 * not there. */
bool publish_take_replace(const char **text);
/* As mesh_stage(), mesh_publish() and mesh_expel(). */
bool publish_stage(struct trust *trust, int64_t now, const char *text,
    char *reply, size_t len);
uint32_t publish_command(struct trust *trust, int64_t now, const char *text,
    char *reply, size_t len);
uint32_t publish_old_expulsion(struct trust *trust, int64_t now,
    const char *text, char *reply, size_t len);

/* confirm.c: answer the commands whose records the members have, or whose time is up. */
void publish_follow_up(struct trust *trust, int64_t now);
int64_t publish_deadline(const struct publish *p);
/* Does this record end memberships, so that the cluster key is replaced? */
bool publish_removes(const struct record *r);

#endif
