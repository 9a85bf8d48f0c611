#ifndef WESHER_TRUST_KEY_ROTATION_H
#define WESHER_TRUST_KEY_ROTATION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/addr.h"
#include "wesher/proto/node_meta.h"
#include "wesher/swim/member.h"

/*
 * Members replace the cluster key while they run: wesher-protocol(7), CLUSTER
 * KEYS. Each uses the newest key that the receiver has.
 */
struct mesh;

struct rotation {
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

void rotation_init(struct rotation *r);
/* False: this is no message about keys. */
bool rotation_packet(struct mesh *m, int64_t now, const struct ipport *from,
    const uint8_t *plain, size_t len);
void rotation_members_changed(struct mesh *m, int64_t now);
/* The state was written. */
void rotation_saved(struct mesh *m);
void rotation_tick(struct mesh *m, int64_t now);
int64_t rotation_deadline(const struct mesh *m);
/* Stop accepting the former keys whose time is over. */
void rotation_expire(struct mesh *m);

/* A member was expelled: replace the key when others know that. */
void rotation_expelled(struct mesh *m, int64_t now);

/* What this host announces about its keys. */
void rotation_meta(const struct mesh *m, struct meta *meta);
/* Has this member not got the key in use? */
bool rotation_lacks(const struct mesh *m, const struct member *mb);

#endif
