#ifndef WESHER_CLI_EXEC_PRIV_H
#define WESHER_CLI_EXEC_PRIV_H

#include <stdbool.h>
#include <stddef.h>

#include "common/conf.h"
#include "wesher/cli/options.h"
#include "wesher/launch/launch.h"

/* What wesher-priv is run for. */
enum exec_priv {
	EXEC_START,
	EXEC_REMOVE /* what a dead daemon left behind */
};

/*
 * Become wesher-priv; returns (-1) only when that failed, with a line in err.
 * All descriptors but the standard ones are closed first. It begins with
 * launch_prepare() or launch_remove(), whose errors end the process.
 */
int exec_priv(enum exec_priv what, const struct conf *c,
    const struct options *o, char *const *envp, char *err, size_t errlen);

/* The value of a variable in envp, or NULL. */
const char *exec_priv_variable(char *const *envp, const char *name);

/* A NULL-terminated argument or environment vector with its text. */
#define ARGVEC_MAX 64
struct argvec {
	char *v[ARGVEC_MAX];
	size_t n;
	char text[2048];
	size_t used;
};

/* Append one formatted word. 0, or -1: it does not fit. */
int argvec_add(struct argvec *vec, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

/* Exported for tests: exec_priv() with programs that the caller has chosen. */
int exec_priv_with(enum exec_priv what, const struct conf *c,
    const struct launch *l, char *const *envp, char *err, size_t errlen);
/* The environment: a fixed PATH, TZ and a supervisor's variables; no key is
 * among them. 0, or -1: it does not fit. */
int exec_priv_environ(char *const *envp, struct argvec *out);
/* c in a sealed memfd, close-on-exec; its descriptor, or -1 (errno). */
int exec_priv_memfd(const struct conf *c, const struct rules *r);

#endif
