#ifndef WESHER_SWIM_PUSHPULL_H
#define WESHER_SWIM_PUSHPULL_H

#include "wesher/swim/pushpull_digest.h"
#include "wesher/swim/pushpull_state.h"
#include "wesher/swim/streams.h"

struct pushpull {
	int64_t next_at;
	bool
	    urgent; /* swim_exchange() has asked for it: send no digest first */
	struct digest digest;
	const struct member *asker; /* who gets the state that is being built */
	bool hides; /* the other side does not see inside members */
};

/*
 * Exchange states with m. A query comes first, and then only what m lacks, if
 * the table is large and m is a Go member or `query` is set.
 */
void pushpull_start(struct swim *s, const struct member *m, bool query);
/* The same with up to k random members (PICK_MAX at most). */
void pushpull_start_some(struct swim *s, unsigned k, bool query);
/* Send a state to `to`. NULL when out of memory. */
struct stream *pushpull_send(struct swim *s, const struct ipport *to,
    enum stream_use use, enum state_part part, bool join);
/* The answer to a push/pull that is no join. */
void pushpull_reply(
    struct swim *s, const struct stream *st, const uint8_t *body, size_t len);
/* The request of another member. Returns 0, or -1 when it is malformed. */
int pushpull_request(struct swim *s, const struct ipport *from,
    const uint8_t *body, size_t len, uint8_t **reply, size_t *replylen);
/* The interval for the present size of the table. */
int64_t pushpull_interval(const struct swim *s);
void pushpull_run(struct swim *s);

#endif
