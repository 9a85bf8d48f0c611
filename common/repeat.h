#ifndef COMMON_REPEAT_H
#define COMMON_REPEAT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/*
 * Limits lines of the log. Lines are alike if they come from one place in the
 * source and name the same subject. The first one passes. Others like it are
 * counted for a minute, then the last of them passes with the count. Memory is
 * fixed: when made-up subjects have filled it, further lines of that place are
 * counted as if they were alike, and lines of other places still pass.
 *
 * Those further lines are a flood, and so are lines alike beyond REPEAT_LINES
 * in a minute. A flood has a count of its own, for programs that watch the log.
 */
#define REPEAT_LINES 64 /* that pass in a minute, more or less */
#define REPEAT_SITE  8 /* of one place, when all are taken */
#define REPEAT_TIME  60000 /* ms */
#define REPEAT_TEXT  320 /* what is kept of a line */

struct repeat_line {
	uint8_t key[8];
	const void *site; /* NULL: free */
	int64_t at, last; /* when it passed, and when the last like it came */
	unsigned held; /* lines counted since then */
	int level;
};

struct repeat {
	uint8_t secret[16];
	uint64_t held; /* ever */
	unsigned flood; /* lines of a flood that were not reported yet */
	int flood_level; /* the most severe among them */
	int64_t flood_due; /* the earliest time of the next report */
	unsigned n; /* lines that were ever used */
	struct repeat_line line[REPEAT_LINES];
	/* The last one held back of each: no page of it is touched before. */
	char text[REPEAT_LINES][REPEAT_TEXT];
};

/* A line that would be logged, or not. now: monotonic ms. */
struct repeat_news {
	int64_t now;
	const void *site;
	const char *subject;
	size_t nsubject;
	int level;
	const char *text;
	size_t sentence; /* its length; pairs follow */
};

/* Log the last of `held` lines of the last `seconds`; it came `ago` s ago. */
typedef void repeat_say(
    int level, const char *text, unsigned held, int64_t seconds, int64_t ago);

/* The hash of a subject has a secret key, so that nobody can make two subjects
 * that look alike. */
void repeat_init(struct repeat *r);
/* May it pass? say() is called for counted lines that make room for it. */
bool
repeat_may(struct repeat *r, const struct repeat_news *news, repeat_say *say);
/* Call say() for the lines whose minute is over. */
void repeat_tick(struct repeat *r, int64_t now, repeat_say *say);
/* The lines of a flood since the last report: 0 if there are none, or if that
 * report is less than a minute old. r->flood_level is their level. */
unsigned repeat_flood(struct repeat *r, int64_t now);

#endif
