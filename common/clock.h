#ifndef COMMON_CLOCK_H
#define COMMON_CLOCK_H

#include <stdint.h>

#define US_PER_MS 1000LL
#define US_PER_S  1000000LL
#define NEVER	  INT64_MAX

/* CLOCK_MONOTONIC in us, for short waits and the limits of the log. The `now`
 * of all else is from struct awake. */
int64_t clock_now(void);

/*
 * A clock that stops while the process is stopped, starved, or suspended with
 * the host. Otherwise others would seem to have been silent for that time. The
 * owner sets due to the time at which it means to run again; 0: unknown.
 */
struct awake {
	int64_t due, slept; /* us; slept is the total */
};
#define AWAKE_LATE (5 * US_PER_S) /* a process that is later was asleep */

/* The present time. */
int64_t awake_now(struct awake *a);
/* The same from a given CLOCK_BOOTTIME. For tests. */
int64_t awake_at(struct awake *a, int64_t raw);

static inline int64_t
earlier(int64_t a, int64_t b)
{
	return a < b ? a : b;
}

#endif
