#ifndef WESHER_SWIM_SUSPICION_H
#define WESHER_SWIM_SUSPICION_H

#include <sys/tree.h>

#include <stdbool.h>
#include <stdint.h>

struct member;

/* A suspicion and its deadline: Lifeguard, section IV-B. */
struct suspicion {
	RB_ENTRY(suspicion) entry;
	uint64_t id;
	struct member *m;
	int64_t start, min, max, deadline; /* us */
	unsigned k, c; /* confirmations wanted and seen */
	uint64_t from[]; /* hashes of the accusers, c + 1 of them */
};

struct suspicions {
	RB_HEAD(suspicion_tree, suspicion) tree; /* by deadline */
	struct suspicion *first; /* asked for after each packet */
	uint64_t next_id;
	unsigned n;
};

/* mult * max(1, log10 n) * interval, in us. */
int64_t suspect_min(unsigned mult, unsigned n, int64_t interval);
/* max - (max - min) * log(c + 1) / log(k + 1), never below min; min if !k. */
int64_t suspect_timeout(unsigned c, unsigned k, int64_t min, int64_t max);

/*
 * Set m->suspicion. from is the hash of the first accuser, which cannot confirm
 * it. Returns 0, or -1 when out of memory.
 */
int suspect_start(struct suspicions *s, struct member *m, uint64_t from,
    unsigned k, int64_t min, int64_t max, int64_t now);
/* True when a new accuser brought the deadline nearer. */
bool suspect_confirm(struct suspicions *s, struct suspicion *sp, uint64_t from);
/* End m's suspicion, if any. */
void suspect_stop(struct suspicions *s, struct member *m);

/* The first deadline, INT64_MAX when there is none. */
int64_t suspect_deadline(const struct suspicions *s);
/* The suspect whose time is over at now, or NULL. */
struct member *suspect_due(const struct suspicions *s, int64_t now);
void suspect_free(struct suspicions *s);

#endif
