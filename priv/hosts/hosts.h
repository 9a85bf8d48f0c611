#ifndef PRIV_HOSTS_HOSTS_H
#define PRIV_HOSTS_HOSTS_H

#include <stddef.h>

#include "common/boundary/boundary.h"
#include "common/values/values.h"

/* text.c */

struct hosts_entry {
	struct ipaddr addr;
	const char *name; /* accepted by hostname_error() */
	uint8_t
	    *omission; /* NULL, or hosts_render() sets an enum hosts_omission */
};

/*
 * Compose the new text of a hosts file from the old one. The n entries, sorted
 * by address, become the managed lines of this interface, in the place of the
 * old ones or at the end. Lines of Go wesher before 0.3 are removed.
 *
 * A name that another line defines is left out. If two entries have one name,
 * ignoring case, the one in the old text stays, else that with the lower
 * address. The result is from malloc(3), or NULL.
 */
char *hosts_render(const char *old, size_t oldlen, const char *interface,
    const struct hosts_entry *e, size_t n, size_t *newlen);

/* file.c */

/* The managed lines of /etc/hosts, see FILES in wesher-hosts(8). */
struct hosts {
	int dirfd, lockfd;
	char name[NAME_MAX + 1];
	char interface[IFNAMSIZ];
	char beside[40]; /* the new file; each mesh has its own */
	uid_t
	    former_uid; /* with former_gid: the owner that a write could not keep */
	gid_t former_gid;
};

/*
 * Open the hosts file, name in the directory dirfd, and complete a write in place
 * that was interrupted. lockfd is locked during writes, so that two meshes on a
 * host do not lose each other's lines. It is open for reading and writing, because
 * it may hold a copy of the text. The caller closes both, and frees the result
 * with free(3). NULL when out of memory.
 */
struct hosts *
hosts_open(int dirfd, const char *name, const char *interface, int lockfd);

/*
 * Make the n entries the managed lines of this interface, as hosts_render()
 * does. Returns 1 if the file was written, 0 if nothing had to change, or
 * -errno with the old file intact. -EAGAIN: another mesh is writing. A missing
 * file is not created, and a link not followed.
 */
int hosts_write(struct hosts *h, const struct hosts_entry *e, size_t n);
/* Remove the managed lines. Waits up to 2 s for another mesh. Returns as
 * hosts_write(). */
int hosts_clear(struct hosts *h);

/* request.c */

/* Make the first n rows of the file `table` the managed lines, and note in each row why it
 * was left out. One row that is not allowed refuses all. */
struct hosts_answer hosts_serve(
    struct hosts *h, const struct hosts_setup *setup, int table, uint32_t n);

#endif
