#ifndef COMMON_RUNAS_H
#define COMMON_RUNAS_H

#include <sys/auxv.h>
#include <sys/types.h>

#include <stddef.h>
#include <unistd.h>

/* The unprivileged user. */
struct runas {
	uid_t uid;
	gid_t gid;
};

/*
 * Find a user by name or number, before any sandbox. A number without an entry
 * is its own group. 0, or -1 with a message in err: there is no such user, or
 * it is root or has root's group.
 */
int runas_find(const char *user, struct runas *out, char *err, size_t errlen);

/* Set the ids and drop all groups, for good. 0, or -1 (errno). */
int runas_ids(const struct runas *as);

/* Is this process set-user-ID, or has its file capabilities? Then any user
 * could have chosen the options. */
static inline int
runas_elevated(void)
{
	return getauxval(AT_SECURE) != 0 || getuid() != geteuid() ||
	       getgid() != getegid();
}

#endif
