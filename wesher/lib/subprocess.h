#ifndef WESHER_LIB_SUBPROCESS_H
#define WESHER_LIB_SUBPROCESS_H

#include <sys/types.h>

#include <stdint.h>
#include <unistd.h>

/* What the children of the gossip process do after their fork. */
struct filter;

#define SUBPROCESS_PARENT_FD (STDERR_FILENO + 1) /* the socket to the parent */
#define SUBPROCESS_EXTRA_FD  (STDERR_FILENO + 2)

/*
 * Set the title, end with the parent, and close all descriptors but sock and
 * extra (-1: none), which get the numbers above. Ends the process on an error.
 */
void subprocess_detach(const char *title, pid_t parent, int sock, int extra);

/*
 * Give up all capabilities, files and system calls that rules() does not allow.
 * A new descriptor must have a number below `files`. Returns 0, or -1.
 */
int subprocess_confine(
    struct filter *(*rules)(uint32_t arch, const void *arg), unsigned files);

#endif
