#ifndef REGRESS_UNIT_RIG_START_H
#define REGRESS_UNIT_RIG_START_H

/*
 * For the steps of a start: directories of the test, and a way to run a step that
 * ends the process.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <sys/stat.h>
#include <sys/wait.h>

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/boundary/conf.h"
#include "common/log.h"

#define UID 12345

extern char top[];
extern char state_dir[64], key_dir[64], run_dir[64];
extern struct conf conf;
extern char complaint[1024];

char *path(const char *dir, const char *name);
int setup(void **state);
int teardown(void **state);

#define ROOT()                      \
	do {                        \
		if (geteuid() != 0) \
			skip();     \
	} while (0)

/* Run f in a fork. Returns its exit status; complaint[] has its standard
 * error. */
int dies(void (*f)(void));

void make_file(const char *p, const char *text);

#endif
