#ifndef WESHER_TRUST_KEYRING_H
#define WESHER_TRUST_KEYRING_H

#include "wesher/proto/node_meta.h"
#include "wesher/swim/member.h"

/* Which cluster key seals a message: wesher-protocol(7), CLUSTER KEYS. */
struct trust;

struct keyring {
	/* The source of the last message, and the key that sealed it. */
	struct ipport last_sender;
	uint32_t last_key_id;
	/* The last sender that used an old key. */
	struct ipport outdated_sender;
	bool stream_failed; /* the last outgoing stream has failed */
	uint32_t guess; /* random; selects the key to try after a failure */
	uint32_t door_key; /* its id; 0: there is none */
	bool seals_for_door; /* the stream that is being opened gets that key */
};

/* Returns the id of this host's key number i. Key 0 is the one in use. */
uint32_t keyring_id(const struct trust *trust, unsigned i);
/* Decode a member's metadata. Returns false if they list no keys, as with Go
 * wesher or an older release. */
bool keyring_read_meta(const struct member *mb, struct meta *meta);
bool keyring_meta_has(const struct meta *meta, uint32_t id);

/* Did the door key, or the cluster key in use, seal the current message? */
bool keyring_by_door(const struct trust *trust);
bool keyring_by_present_key(const struct trust *trust);
/* Note the source of the current message, and the key that sealed it. */
void keyring_note_sender(struct trust *trust, const struct ipport *from);
/* May a push/pull with this host list the other members? */
bool keyring_may_list_members(struct trust *trust, const struct ipport *to);
/* A stream that this host opened was answered, or has failed. */
void keyring_stream_done(struct trust *trust, bool ok);
/* As mesh_key_for(). */
uint32_t keyring_key_for(const struct trust *trust, const struct ipport *to);

#endif
