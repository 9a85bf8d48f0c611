#ifndef WESHER_STATE_MEMBERSHIP_H
#define WESHER_STATE_MEMBERSHIP_H

#include <jansson.h>

#include "wesher/state/record_set.h"

/* The part of the state that says to which mesh with admission this host belongs. */
struct membership {
	/* A record of this mesh was accepted, or an invitation named the mesh. Until
	 * then the members agree on the least of the ids that they have derived. */
	bool has_id;
	uint8_t id[MESH_ID_LEN]; /* zeros: this host has no --admin-key */
	/* The id is its hash. Only hosts that were members know it; zeros: unknown. */
	uint8_t pass[MESH_PASS_LEN];
	bool old_format_ended;
	/* The saved cluster key is not known to be this mesh's: take any member's. */
	bool needs_key;
	struct record own; /* this host's admission; or RECORD_NONE */
	struct record_set records;
	/* Records of keys that are not among --admin-key. They have no effect, but a
	 * start with a mistyped option must not lose them. */
	struct record_set aside;
};

void membership_free(struct membership *m);
/* Set pass and id as they follow from this cluster key. */
void
membership_derive(struct membership *m, const uint8_t key[CLUSTER_KEY_LEN]);
/* Does this pass belong to that id? */
bool membership_is_pass(
    const uint8_t pass[MESH_PASS_LEN], const uint8_t id[MESH_ID_LEN]);
/* The key that opens only exchanges of records. Returns false if there is none. */
bool
membership_door_key(const struct membership *m, uint8_t key[CLUSTER_KEY_LEN]);

/* Read the object "Mesh" of the state file, which may be NULL. */
void membership_get(const json_t *j, struct membership *m);
/* Returns that object, or NULL if there is nothing to save. */
json_t *membership_put(const struct membership *m);

#endif
