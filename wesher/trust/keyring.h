#ifndef WESHER_TRUST_KEYRING_H
#define WESHER_TRUST_KEYRING_H

#include "wesher/proto/node_meta.h"
#include "wesher/swim/member.h"

/* Which cluster key seals a message: wesher-protocol(7), CLUSTER KEYS. */
struct mesh;

struct key_choice {
	/* Who sent the last message, and the key that sealed it. */
	struct ipport asker;
	uint32_t asked_with;
	struct ipport late; /* the last one that used an old key */
	bool failed; /* the last stream did */
	uint32_t guess; /* random: which key the next one tries then */
};

/* This host's keys by name, the one in use first. */
uint32_t key_choice_id(const struct mesh *m, unsigned i);
/* What a member announces about its keys. False: nothing, because it runs Go
 * wesher or an older release. */
bool key_choice_read(const struct member *mb, struct meta *meta);
bool key_choice_has(const struct meta *meta, uint32_t id);

/* A message has come from there. */
void key_choice_heard(struct mesh *m, const struct ipport *from);
/* The callback confides of struct swim_ops. */
bool key_choice_confides(void *arg, const struct ipport *to);
/* A stream that this host opened was answered, or has failed. */
void key_choice_stream_done(struct mesh *m, bool ok);

#endif
