#ifndef REGRESS_PFC_H
#define REGRESS_PFC_H

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/sandbox/sandbox.h"

/*
 * Compare a filter with its reviewed file in regress/vectors/filters, so that no
 * system call can enter a list unnoticed. The file PROGRAM has the rules for x86_64:
 * each line is a call, the conditions on its arguments, and the action. The file
 * PROGRAM.VARIANT has the lines that a different machine or setting removes (-) and
 * adds (+). WESHER_PFC_WRITE=1 in the environment rewrites the files.
 */

/* Returns whether f has the rules of the file name, and prints the differences.
 * Frees f. To rewrite the files, call it for PROGRAM before its variants. */
bool pfc_same(struct filter *f, const char *name);

#endif
