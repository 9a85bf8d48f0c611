#ifndef COMMON_HOSTNAME_H
#define COMMON_HOSTNAME_H

#include <stddef.h>

/* How the managed lines of /etc/hosts end, before the name of the interface; and
 * those of Go wesher before 0.3. */
#define HOSTS_MARK     "# ! managed automatically by wesher interface "
#define HOSTS_MARK_OLD "# ! MANAGED AUTOMATICALLY !"

#define HOSTS_FILE_MAX (16 * 1024 * 1024) /* bytes */

/*
 * Why a member's name may not be in /etc/hosts: "its name is ...", or NULL if it
 * may. It must be a legal host name (check_hostname) and not that of this host,
 * self, in its short or long form. What follows its first dot must be the domain
 * of this host or one of domains (D[,D]...).
 */
const char *hostname_error(
    const char *name, size_t len, const char *self, const char *domains);

#endif
