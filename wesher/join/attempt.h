#ifndef WESHER_JOIN_ATTEMPT_H
#define WESHER_JOIN_ATTEMPT_H

#include <sys/queue.h>

#include <stdbool.h>
#include <stdint.h>

#include "wesher/nat/detect.h"
#include "wesher/swim/swim.h"

/* The joins that are under way, each with its steps. */
struct join;

struct join_attempt {
	TAILQ_ENTRY(join_attempt) entry;
	struct ipport to;
	uint32_t id; /* of the first stream; seeds.c uses it for all */
	/* The ids of the streams under way; 0: none. */
	uint32_t test; /* can members reach this host? */
	uint32_t probe; /* which overlay addresses are free? */
	uint32_t exchange; /* the join proper, after both */
	bool awaits_test; /* the exchange needs its result */
	enum dial_back_answer answer;
	bool refused; /* a living member there has this host's name */
};

struct join_attempts {
	TAILQ_HEAD(, join_attempt) list;
};

void join_attempts_init(struct join_attempts *p);
void join_attempts_free(struct join_attempts *p);
/* Start a join, with NAT detection and a probe first if they are needed.
 * Returns its id, or 0 when out of memory. */
uint32_t
join_attempt_start(struct join *join, int64_t now, const struct ipport *to);
/* The dial-back request `id` has ended. If it has failed, why is a short
 * clause. */
void join_attempt_detected(struct join *join, int64_t now, uint32_t id,
    enum dial_back_answer answer, const char *why);
/* A probe or join has ended. Sets *id to what join_attempt_start() returned.
 * Returns true if it was a probe, and the join is still to come. */
bool join_attempt_done(
    struct join *join, const struct swim_join_result *res, uint32_t *id);
/* Begin the steps that have become possible. */
void join_attempts_follow_up(struct join *join, int64_t now);

#endif
