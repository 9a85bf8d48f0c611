#ifndef WESHER_STATE_EXPELLED_LIST_H
#define WESHER_STATE_EXPELLED_LIST_H

#include <stddef.h>
#include <stdint.h>

#include "common/admission.h"

/* The names that the administrator has expelled, with the signatures. */
#define EXPELLED_MAX 1024

struct expelled_host {
	char *name; /* malloc'ed */
	struct admission by;
	bool
	    is_foreign; /* no present administrator has signed it: it has no effect */
};

struct expelled_hosts {
	struct expelled_host *v;
	size_t n;
};

void expelled_free(struct expelled_hosts *x);
/* Add an expulsion, or replace an older one of that name. Returns 1 if it is
 * new, 0 if it was known, and -1 if the list is full or memory is short. */
int expelled_put(
    struct expelled_hosts *x, const char *name, const struct admission *by);
/* Returns NULL if the name is not expelled. */
struct expelled_host *
expelled_find(const struct expelled_hosts *x, const char *name, size_t len);
/* Returns the time of the name's expulsion, or 0 if there is none. */
uint32_t
expelled_at(const struct expelled_hosts *x, const char *name, size_t len);
/* Returns the checksum by which members compare their lists. Only a list without
 * effect has the checksum 0. */
uint32_t expelled_sum(const struct expelled_hosts *x);

#endif
