#ifndef TRACER_H
#define TRACER_H

/*
 * Run a function in a traced child, and kill it or fail its system calls at one
 * exact system call. A test of every call is a loop over n until the function
 * ends by itself.
 */
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/types.h>
#include <sys/uio.h>
#include <sys/user.h>
#include <sys/wait.h>

#include <elf.h>
#include <errno.h>
#include <signal.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#if defined(__x86_64__) || defined(__i386__)
#define TRACE_CAN_FAIL true
#else
#define TRACE_CAN_FAIL false
#endif

enum trace_how {
	TRACE_ENTRY, /* kill it before the n-th call is done */
	TRACE_EXIT, /* kill it after the n-th call */
	TRACE_FAIL, /* the n-th file call fails and does nothing */
	TRACE_FAIL_ON /* the n-th and all later ones fail */
};

struct trace {
	enum trace_how how;
	unsigned n; /* the first is 1 */
	int error; /* errno of a failed call */
	bool torn; /* each pwrite(2) writes half of its bytes */
};

#define TRACE_KILLED (-1) /* not an exit status */
#define TRACE_ENDED  (-2) /* the function made fewer than n calls */

/*
 * Run fn with each n in turn until it makes fewer than n calls. before() runs
 * before each. after() gets the result of fn, TRACE_KILLED or TRACE_ENDED.
 * Returns the number of calls.
 */
unsigned trace_sweep(struct trace t, int (*fn)(void), void (*before)(void),
    void (*after)(int result));

#endif
