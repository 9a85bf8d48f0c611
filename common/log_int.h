#ifndef COMMON_LOG_INT_H
#define COMMON_LOG_INT_H

#include <stdbool.h>

#include "common/log.h"

/* logline.c */

/*
 * A line of the log: a sentence and, behind "; ", key=value pairs. A tab in the
 * format separates them:
 *
 *	"%s at %s joined\tevent=joined member=%s addr=%s"
 *
 * A pair is key=CONVERSION or key=WORD. Pairs with an empty or NULL string, and
 * those that do not fit, are left out. Values are quoted if necessary. In a
 * daemon's log each "=" of the sentence becomes \075, so that a search for KEY=
 * finds only pairs.
 */
#define LOG_LINE     1024 /* with its NUL */
#define LOG_SENTENCE 640 /* its limit if pairs follow */

struct logline {
	char text[LOG_LINE]; /* escaped */
	size_t sentence; /* its length */
	/* The strings in the sentence, without its numbers. */
	char subject[LOG_LINE];
	size_t nsubject;
};

/* err is the errno at the end of the sentence, or LOGLINE_OK. asis, for the
 * operator's command, keeps "=" if no pairs follow. */
#define LOGLINE_OK (-1)
void logline_make(struct logline *l, int err, bool asis, const char *fmt,
    va_list ap) __attribute__((format(printf, 4, 0)));

/* Escape one character at src, if necessary. Returns the length in out, without
 * NUL; *took is the length at src. n > 0. */
#define LOGVIS_MAX 8
size_t
logvis_one(char out[LOGVIS_MAX], const void *src, size_t n, size_t *took);

/* repeat.c */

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
