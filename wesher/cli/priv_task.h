#ifndef WESHER_CLI_PRIV_TASK_H
#define WESHER_CLI_PRIV_TASK_H

#include "common/conf.h"

enum priv_task { PRIV_TASK_NONE, PRIV_TASK_REMOVE, PRIV_TASK_NEW_KEY };

/*
 * Parse the command line of wesher-priv(8). out gets the interface and no_etc_hosts,
 * and is zero otherwise. PRIV_TASK_NONE: err has a line that says what is wrong.
 */
enum priv_task
priv_task_parse(char *const argv[], struct conf *out, char *err, size_t errlen);

/* Do what that command line asks, with c as room for the options. Returns the exit
 * status. */
int priv_task_main(char *const argv[], struct conf *c);

#endif
