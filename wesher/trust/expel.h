#ifndef WESHER_TRUST_EXPEL_H
#define WESHER_TRUST_EXPEL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/admission.h"
#include "common/addr.h"

/*
 * Names that the administrator has expelled, with the signatures, in the state
 * file. Members pass them on to those that know others: wesher-protocol(7),
 * ADMISSION.
 */
#define EXPELLED_MAX 1024

struct expelled_host {
	char *name; /* malloc'ed */
	struct admission by;
};

struct expelled_hosts {
	struct expelled_host *v;
	size_t n;
	int64_t since, tell_at; /* others know less since then; NEVER */
};

struct mesh;
struct member;

void expelled_free(struct expelled_hosts *x);
/* Add one. 1; 0: it was there; -1: no room or memory. */
int expelled_put(
    struct expelled_hosts *x, const char *name, const struct admission *by);
/* When that name was expelled; 0: never. */
uint32_t
expelled_at(const struct expelled_hosts *x, const char *name, size_t len);
/* A number for all of them together; 0: there are none. */
uint32_t expelled_sum(const struct expelled_hosts *x);

void expelled_start(struct mesh *m);
/* False: this is no such message. */
bool expelled_packet(struct mesh *m, int64_t now, const struct ipport *from,
    const uint8_t *plain, size_t len);
void expelled_members_changed(struct mesh *m, int64_t now);
void expelled_tick(struct mesh *m, int64_t now);
/* Tell this member some, if it announces other expulsions. */
void expelled_tell(struct mesh *m, const struct member *mb);

#endif
