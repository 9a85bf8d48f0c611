#ifndef WESHER_SWIM_PUSHPULL_DIGEST_H
#define WESHER_SWIM_PUSHPULL_DIGEST_H

#include "common/addr.h"
#include "wesher/proto/digest_message.h"

struct member;
struct swim;

/* The request that waits for its reply. */
struct digest {
	int64_t until; /* NEVER: there is none */
	struct ipport to;
	struct digest_message sent;
};

/* Send m a digest. A push/pull follows unless m answers with an equal one.
 * Returns false if only a push/pull will do. */
bool digest_start(struct swim *s, const struct member *m);
void digest_recv(
    struct swim *s, const struct ipport *from, const struct digest_message *d);
void digest_run(struct swim *s);

#endif
