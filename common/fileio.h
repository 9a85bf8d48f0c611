#ifndef COMMON_FILEIO_H
#define COMMON_FILEIO_H

#include <sys/stat.h>

#include <fcntl.h>
#include <stddef.h>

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

#endif
