#ifndef PRIV_HOSTS_FILE_H
#define PRIV_HOSTS_FILE_H

#include "priv/hosts/text.h"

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

#endif
