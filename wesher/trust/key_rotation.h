#ifndef WESHER_TRUST_KEY_ROTATION_H
#define WESHER_TRUST_KEY_ROTATION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/addr.h"
#include "wesher/proto/key_message.h"
#include "wesher/proto/node_meta.h"
#include "wesher/swim/member.h"

/*
 * Members replace the cluster key while they run: wesher-protocol(7), CLUSTER
 * KEYS. Each uses the newest key that the receiver has.
 */
struct trust;

struct key_rotation {
	unsigned lacking; /* living members without the key in use */
	int64_t since; /* they are told since then */
	int64_t tell_at; /* NEVER: all have it */
	bool unsaved; /* a crash would lose the key in use */
	bool spreading; /* this host has not yet said that all have it */
	/* A command waits for that until then; 0: none does. */
	uint32_t asked;
	int64_t answer_at;
	int64_t expelled_at; /* then the key is replaced; NEVER */
};

void key_rotation_init(struct key_rotation *r);
/* A new cluster key has arrived, as it is or in a box that key_box_sender() took. */
void key_rotation_recv(struct trust *trust, int64_t now,
    const struct ipport *from, const struct key_message *k);
void key_rotation_recv_box(struct trust *trust, int64_t now,
    const struct slice *sender, const uint8_t *box);
/* As mesh_rotate(). */
uint32_t key_rotation_command(
    struct trust *trust, int64_t now, bool at_once, char *words, size_t len);
void key_rotation_members_changed(struct trust *trust, int64_t now);
/* The state was written. */
void key_rotation_saved(struct trust *trust);
void key_rotation_tick(struct trust *trust, int64_t now);
int64_t key_rotation_deadline(const struct trust *trust);
/* Stop accepting the former keys whose time is over. */
void key_rotation_expire(struct trust *trust);

/* A member was expelled: replace the key when others know that. */
void key_rotation_expelled(struct trust *trust, int64_t now);

/* What this host announces about its keys. */
void key_rotation_meta(const struct trust *trust, struct meta *meta);
/* Has this member not got the key in use? */
bool key_rotation_lacks(const struct trust *trust, const struct member *mb);

#endif
