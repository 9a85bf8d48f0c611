#ifndef PRIV_ARGS_H
#define PRIV_ARGS_H

#include <stddef.h>

#include "common/handover.h"

#define ARGS_ADVICE "wesher(8) of the same release starts this program"

enum args_task { ARGS_NONE, ARGS_START, ARGS_REMOVE, ARGS_NEW_KEY };

/*
 * Parse the command line of wesher-priv(8). out gets the interface and no_etc_hosts,
 * and is zero otherwise. ARGS_NONE: err has a line that says what is wrong.
 */
enum args_task
args_decode(char *const argv[], struct policy *out, char *err, size_t errlen);

/* Read and check the struct in fd. NULL, or the name of the first invalid field. */
const char *args_handover(int fd, struct handover *out);

#endif
