#ifndef COMMON_SYS_SYS_H
#define COMMON_SYS_SYS_H

#include <sys/stat.h>
#include <sys/types.h>
#include <sys/un.h>

#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/values/values.h"

/* A token bucket: rate tokens per second, at most burst. now is in ms. */
struct bucket {
	int64_t rate, burst, millis /* thousandths of a token */, at;
};

static inline bool
bucket_take(struct bucket *b, int64_t now)
{
	if (b->at == 0 || b->millis + (now - b->at) * b->rate > b->burst * 1000)
		b->millis = b->burst * 1000;
	else
		b->millis += (now - b->at) * b->rate;
	b->at = now;
	if (b->millis < 1000)
		return false;
	b->millis -= 1000;
	return true;
}

/* clock.c */

#define US_PER_MS 1000LL
#define US_PER_S  1000000LL
#define NEVER	  INT64_MAX

/* CLOCK_MONOTONIC in us, for short waits and the limits of the log. The `now`
 * of all else is from struct awake. */
int64_t clock_now(void);

/*
 * A clock that stops while the process is stopped, starved, or suspended with
 * the host. Otherwise others would seem to have been silent for that time. The
 * owner sets due to the time at which it means to run again; 0: unknown.
 */
struct awake {
	int64_t due, slept; /* us; slept is the total */
};
#define AWAKE_LATE (5 * US_PER_S) /* a process that is later was asleep */

/* The present time. */
int64_t awake_now(struct awake *a);
/* The same from a given CLOCK_BOOTTIME. For tests. */
int64_t awake_at(struct awake *a, int64_t raw);

static inline int64_t
earlier(int64_t a, int64_t b)
{
	return a < b ? a : b;
}

/* fileio.c */

/* Read and replace small files as a whole, so that nobody sees half of one.
 * dirfd is open for reading. */

/* The flags of every open(2) here; the sandboxes allow no others. */
#define FILE_O_READ  (O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC)
#define FILE_O_WRITE (O_WRONLY | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC)
#define FILE_O_NEW   (O_CREAT | O_EXCL | FILE_O_WRITE)

/*
 * Read a regular file of at most max bytes, and its fstat(2). Links are not
 * followed. The result is from malloc(3), or NULL with errno (EINVAL: not a
 * regular file, EFBIG).
 */
char *file_read(
    int dirfd, const char *name, size_t max, size_t *len, struct stat *st);

/* Make buf the content of an open file, on disk. On an error (-errno) it may
 * have half of it. */
int file_overwrite(int fd, const void *buf, size_t len);

/* Write bytes at an offset of an open file, on disk. 0 or -errno. */
int file_patch(int fd, const void *buf, size_t len, size_t offset);

/* Write a new file with mode 0600, replacing one of that name. 0, or -errno and
 * there is none. */
int file_new(int dirfd, const char *name, const void *buf, size_t len);

/* Write tmp, rename it to name, and sync the directory. 0, or -errno with the
 * old file intact; only if the last step fails the new one is in place. */
int file_replace(
    int dirfd, const char *name, const char *tmp, const void *buf, size_t len);

/* Succeeds on file systems that cannot sync directories. */
int file_sync_dir(int dirfd);

/* netns.c */

/*
 * The network namespace of a daemon. Containers and other namespaces may share
 * /run, and would find a daemon there whose interface they do not have.
 */

/* Note the namespace of this process, beside the pid file. 0, or -1: errno. */
int netns_note(const char *rundir, const char *interface);
/* Did the last daemon for this interface run in another one? */
bool netns_is_other(const char *rundir, const char *interface);

/* owned.c */

/* Directories and files that must belong to root. Links are not followed, and
 * descriptors are close-on-exec. */

/* Open a directory; make it if it is missing, and set its mode. fatal()s if
 * another user owns it or can write to it. */
int owned_dir(const char *path, mode_t mode);

/*
 * Can only root make or replace a file at this absolute path? Every directory
 * on the way must belong to root and be writable by nobody else; those with the
 * sticky bit are accepted except for the last. real gets the directory without
 * links. 0, or -1 (errno).
 */
int owned_place(const char *path, char real[PATH_MAX]);

/* Open the directory of etcdir/hosts, and write the file's name there into name. A
 * link to a different file below etcdir is followed. fatal()s. */
int owned_hosts_dir(const char *etcdir, char name[NAME_MAX + 1]);

/* Write the path of the pid file of an interface into path, and return it. */
const char *
owned_pid_path(char path[PATH_MAX], const char *rundir, const char *interface);

/*
 * Make rundir, lock the pid file and write the pid into it; the lock lasts until the
 * descriptor is closed. -1 if it is locked; then pid is that of the holder, or
 * "?". fatal()s on errors.
 */
int owned_lock(const char *rundir, const char *interface, char pid[16]);
/* The error for that case; it takes the interface, the pid and the interface. */
#define OWNED_IN_USE                                                           \
	"interface %s is in use by wesher, pid %s: `wesher leave --interface " \
	"%s` ends it; under systemd, change /etc/default/wesher and restart "  \
	"the unit"

#define RUN_DIR	      "/run/wesher"
#define PRIV_DIR      "/var/lib/wesher-priv" /* only root reads and writes there */
#define ETC_DIR	      "/etc"
#define PROGRAM_DIRS  "/usr/sbin:/usr/bin:/sbin:/bin"
#define SYSLOG_SOCKET "/dev/log"

/* seqpacket.c */

/* Records over a non-blocking SOCK_SEQPACKET socket. */

/* A connected pair, close-on-exec. 0, or -1 (errno). */
int seqpacket_pair(int sv[2]);

/*
 * Receive a record. Returns its length, which may exceed cap; 0 for an empty
 * record or a closed socket; or -1 with errno. EAGAIN: there is none; EBADMSG:
 * it had a descriptor.
 */
ssize_t seqpacket_recv(int fd, void *buf, size_t cap);

/* Send a record. 0, or -1 with errno; EAGAIN: try again later. */
int seqpacket_send(int fd, const void *buf, size_t len);

/* sockets.c */

/* Sockets are non-blocking and close-on-exec. Functions return -1 with errno on
 * errors. */

/*
 * A membership socket for packets (SOCK_DGRAM) or streams (SOCK_STREAM), not
 * yet bound. It reports the destination address of what it receives. If ip has
 * len 0 it becomes ::, which includes IPv4, or 0.0.0.0 without IPv6. iface is
 * the interface to bind to, or "".
 */
int sockets_open(struct ipaddr *ip, int type, const char *iface);
/* Bind the socket, and listen on one for streams. 0, or -1 and it is closed. */
int sockets_bind(int fd, const struct ipport *at, int type);
/* Close fd and return -1. errno stays. */
int sockets_fail(int fd);

/* uapi_socket.c */

/* The directory of the configuration sockets of userspace WireGuard. */
#define UAPI_DIR "/var/run/wireguard"

/* Find the socket of an interface. 0, or -errno: EPERM if it or its directory is not root's. */
int uapi_socket(const char *dir, const char *name, struct sockaddr_un *sun);

#endif
