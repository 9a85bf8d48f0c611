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
};

struct expelled_hosts {
	struct expelled_host *v;
	size_t n;
};

void expelled_free(struct expelled_hosts *x);
/* Returns 1 if the expulsion is new, 0 if it was known, -1 without room or memory. */
int expelled_put(
    struct expelled_hosts *x, const char *name, const struct admission *by);
/* NULL: the name is not expelled. */
struct expelled_host *
expelled_find(const struct expelled_hosts *x, const char *name, size_t len);
/* When that name was expelled; 0: never. */
uint32_t
expelled_at(const struct expelled_hosts *x, const char *name, size_t len);
/* A checksum by which members compare their lists; 0: the list is empty. */
uint32_t expelled_sum(const struct expelled_hosts *x);

#endif
