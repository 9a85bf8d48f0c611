/*
 * Reads and replaces the configuration file. Whoever can write it chooses the policy of
 * wesher-priv, so it must be root's alone.
 */
#include <sys/stat.h>

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/log.h"
#include "wesher/command/options/options_int.h"

static const char *config_dir = "/nonexistent";

void
config_use_dir(const char *dir)
{
	config_dir = dir;
}

/* An ordinary user may check a draft of their own with wesher -n. */
static bool
is_protected(const struct stat *st)
{
	return (st->st_uid == 0 || st->st_uid == geteuid()) &&
	       !(st->st_mode & (S_IWGRP | S_IWOTH));
}

/* Returns NULL, or why the file cannot be used. */
static const char *
read_bytes(struct config_file *f, int fd)
{
	struct stat st, dir;
	char *bytes;
	ssize_t n;

	if (fstat(fd, &st) == -1 || !S_ISREG(st.st_mode))
		return "expected a regular file";
	if (!is_protected(&st))
		return "only root may be able to write it; try chown root and "
		       "chmod go-w";
	if (!f->is_chosen && stat(config_dir, &dir) == 0 && !is_protected(&dir))
		return "only root may be able to write its directory; try "
		       "chown root and chmod go-w there";
	if (st.st_size > CONFIG_BYTES_MAX)
		return "larger than 128 KiB; shorten it";
	bytes = pool_alloc((size_t)st.st_size + 1);
	if ((n = text_file_read_bytes(fd, bytes, (size_t)st.st_size, NULL)) ==
	    -1)
		return strerror(errno);
	f->bytes = bytes;
	f->len = (size_t)n;
	return NULL;
}

const char *
config_read(struct config_file *f, const char *interface, const char *chosen)
{
	char why[200];
	const char *error = why;
	struct stat st;
	int fd;

	*f = (struct config_file){.is_chosen = chosen != NULL,
	    .path = chosen != NULL
			? chosen
			: pool_printf("%s/%s.conf", config_dir, interface)};
	/* A link that leads nowhere is not a missing file, but an error. */
	if (chosen == NULL && lstat(f->path, &st) == -1 &&
	    (errno == ENOENT || errno == ENOTDIR))
		return NULL;
	if ((fd = open(
		 f->path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC)) == -1)
		service_file_error(f->path, errno, environ, why, sizeof(why));
	else {
		error = read_bytes(f, fd);
		close(fd);
	}
	return error == NULL ? NULL : pool_printf("%s: %s", f->path, error);
}

bool
config_eq(const struct config_file *a, const struct config_file *b)
{
	return a->len == b->len &&
	       (a->len == 0 || memcmp(a->bytes, b->bytes, a->len) == 0);
}

const char *
config_why_read_only(const struct config_file *f)
{
	struct stat st;

	if (f->is_chosen)
		return "was named by -f";
	if (lstat(f->path, &st) == -1)
		return NULL;
	if (S_ISLNK(st.st_mode))
		return "is a link";
	return st.st_mode & S_IWUSR ? NULL : "has no write permission";
}

/* The new file gets the mode and the group of the present one. Returns 0 or -errno. */
static int
replace(int dir, const struct config_file *f, const char *path)
{
	const char *tmp = pool_printf("%s.tmp~", f->path);
	int err = file_new(dir, tmp, f->bytes, f->len);
	struct stat st;

	if (err != 0)
		return err;
	if (stat(f->path, &st) == -1)
		st = (struct stat){.st_mode = 0644, .st_gid = (gid_t)-1};
	if (chown(tmp, (uid_t)-1, st.st_gid) == 0 &&
	    chmod(tmp, st.st_mode & 0755) == 0 && rename(tmp, path) == 0)
		return file_sync_dir(dir);
	err = -errno;
	(void)unlink(tmp);
	return err;
}

int
config_write(const struct config_file *f, const char *suffix)
{
	const char *path = pool_printf("%s%s", f->path, suffix);
	struct stat st;
	int dir, err;

	if (f->bytes == NULL && (unlink(path) == 0 || errno == ENOENT))
		return 0;
	if (mkdir(config_dir, 0755) == 0)
		(void)chmod(config_dir, 0755); /* whatever the umask is */
	if (stat(config_dir, &st) == 0 && !is_protected(&st)) {
		log_errorx("%s: only root may be able to write it; try chown "
			   "root and chmod go-w",
		    config_dir);
		return -1;
	}
	dir = open(config_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	err = dir == -1 ? -errno : replace(dir, f, path);
	if (dir != -1)
		close(dir);
	if (err != 0)
		log_errorx("cannot write %s: %s", path, strerror(-err));
	return err == 0 ? 0 : -1;
}
