#ifndef WESHER_TRUST_KEYRING_H
#define WESHER_TRUST_KEYRING_H

#include "wesher/proto/node_meta.h"
#include "wesher/swim/member.h"

/* Which cluster key seals a message: wesher-protocol(7), CLUSTER KEYS. */
struct trust;

struct keyring {
	/* Who sent the last message, and the key that sealed it. */
	struct ipport asker;
	uint32_t asked_with;
	struct ipport late; /* the last one that used an old key */
	bool failed; /* the last stream did */
	uint32_t guess; /* random: which key the next one tries then */
};

/* This host's keys by name, the one in use first. */
uint32_t keyring_id(const struct trust *trust, unsigned i);
/* What a member announces about its keys. False: nothing, because it runs Go
 * wesher or an older release. */
bool keyring_read_meta(const struct member *mb, struct meta *meta);
bool keyring_meta_has(const struct meta *meta, uint32_t id);

/* A message has come from there. */
void keyring_heard(struct trust *trust, const struct ipport *from);
/* The callback confides of struct swim_ops. */
bool keyring_may_list_members(struct trust *trust, const struct ipport *to);
/* A stream that this host opened was answered, or has failed. */
void keyring_stream_done(struct trust *trust, bool ok);
/* As mesh_key_for(). */
uint32_t keyring_key_for(const struct trust *trust, const struct ipport *to);

#endif
