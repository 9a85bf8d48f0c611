/*
 * Root's files during a start, see start_undo.h. --init or the invitation of a different
 * mesh must replace key, ledger and rules before wesher-priv opens them, and the start can
 * still fail after that. So the directory INTERFACE.undo has a hard link to each file
 * until the daemon is ready. That covers files that are deleted or renamed over, but not
 * bytes that are written in place.
 *
 * The directory is filled and emptied under the name INTERFACE.undo~, so that no crash
 * leaves half of it.
 */
#include <sys/file.h>

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <sodium.h>

#include "common/log.h"
#include "common/sys/sys.h"
#include "wesher/launch/launch_int.h"

#define NAME_SIZE 64
/* Each start writes some files again. Larger ones count as changed. */
#define COMPARED_MAX ((size_t)1 << 20)

static struct {
	char prefix[NAME_SIZE], name[NAME_SIZE], tmp[NAME_SIZE];
	/* An empty file of this name marks the directory as that of this start. */
	char mark[NAME_SIZE];
	bool is_active;
} undo;

/* PRIV_DIR, and the directory with the links. */
struct dirs {
	int top, kept;
};

static void
set_names(const char *interface)
{
	snprintf(undo.prefix, NAME_SIZE, "%s.", interface);
	snprintf(undo.name, NAME_SIZE, "%s.undo", interface);
	snprintf(undo.tmp, NAME_SIZE, "%s.undo~", interface);
}

static int
open_dir(int at, const char *name)
{
	return openat(at, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

/* The next start may begin while a failed one still restores, so both take a lock. */
static struct dirs
dirs_open(void)
{
	const int top = open_dir(AT_FDCWD, PRIV_DIR);

	(void)flock(top, LOCK_EX);
	return (struct dirs){top, open_dir(top, undo.name)};
}

static void
dirs_close(const struct dirs *d)
{
	if (d->kept != -1)
		close(d->kept);
	if (d->top != -1)
		close(d->top);
}

/* The name of a different interface may begin with this one and a dot. */
static bool
is_of_interface(const char *name)
{
	const size_t len = strlen(undo.prefix);

	return strncmp(name, undo.prefix, len) == 0 &&
	       strpbrk(name + len, ".~") == NULL &&
	       strcmp(name, undo.name) != 0;
}

/* Visit the files of the interface in one directory. False if a visit returns false. */
static bool
each_file(const struct dirs *d, int in,
    bool (*visit)(const struct dirs *d, const char *name))
{
	DIR *list = fdopendir(open_dir(in, "."));
	const struct dirent *e;
	bool ok = list != NULL;

	while (ok && (e = readdir(list)) != NULL)
		ok = !is_of_interface(e->d_name) || visit(d, e->d_name);
	if (list != NULL)
		(void)closedir(list);
	return ok;
}

static bool
keep_file(const struct dirs *d, const char *name)
{
	return linkat(d->top, name, d->kept, name, 0) == 0;
}

static bool
is_same_file(const struct dirs *d, const char *name)
{
	struct stat now, kept;

	return fstatat(d->top, name, &now, AT_SYMLINK_NOFOLLOW) == 0 &&
	       fstatat(d->kept, name, &kept, AT_SYMLINK_NOFOLLOW) == 0 &&
	       now.st_ino == kept.st_ino;
}

static bool
has_same_bytes(const struct dirs *d, const char *name)
{
	size_t len[2] = {0};
	struct stat st;
	char *now, *kept;
	bool same;

	if (is_same_file(d, name))
		return true;
	now = file_read(d->top, name, COMPARED_MAX, &len[0], &st);
	kept = file_read(d->kept, name, COMPARED_MAX, &len[1], &st);
	same = now != NULL && kept != NULL && len[0] == len[1] &&
	       memcmp(now, kept, len[0]) == 0;
	freezero(now, len[0]);
	freezero(kept, len[1]);
	return same;
}

/* The link stays, so that an interrupted restore can be repeated. */
static bool
restore_file(const struct dirs *d, const char *name)
{
	char tmp[NAME_MAX + 2];

	if (is_same_file(d, name))
		return true;
	snprintf(tmp, sizeof(tmp), "%s~", name);
	(void)unlinkat(d->top, tmp, 0);
	return linkat(d->kept, name, d->top, tmp, 0) == 0 &&
	       renameat(d->top, tmp, d->top, name) == 0;
}

static bool
remove_if_new(const struct dirs *d, const char *name)
{
	return is_same_file(d, name) || unlinkat(d->top, name, 0) == 0;
}

static void
remove_tmp(int top)
{
	DIR *list = fdopendir(open_dir(top, undo.tmp));
	const struct dirent *e;

	if (list == NULL)
		return;
	while ((e = readdir(list)) != NULL)
		(void)unlinkat(dirfd(list), e->d_name, 0);
	(void)closedir(list);
	(void)unlinkat(top, undo.tmp, AT_REMOVEDIR);
}

static void
drop_links(const struct dirs *d)
{
	if (renameat(d->top, undo.name, d->top, undo.tmp) == -1)
		log_warn("cannot remove " PRIV_DIR
			 "/%s (remove it, or the next "
			 "start restores its files)",
		    undo.name);
	(void)file_sync_dir(d->top);
	remove_tmp(d->top);
}

static void
restore(const struct dirs *d)
{
	if (each_file(d, d->kept, restore_file) &&
	    each_file(d, d->top, remove_if_new) && file_sync_dir(d->top) == 0)
		drop_links(d);
	else
		log_warn(
		    "cannot restore the files of a failed start from " PRIV_DIR
		    "/%s (the next start tries again)",
		    undo.name);
}

void
start_undo_recover(const char *interface)
{
	struct dirs d;

	set_names(interface);
	d = dirs_open();
	if (d.kept != -1 && !pidfile_is_held(interface))
		restore(&d);
	dirs_close(&d);
}

static void
finish(void (*action)(const struct dirs *d))
{
	struct dirs d;

	if (!undo.is_active)
		return;
	undo.is_active = false;
	d = dirs_open();
	if (faccessat(d.kept, undo.mark, F_OK, 0) == 0)
		action(&d);
	dirs_close(&d);
}

static void
restore_at_exit(void)
{
	finish(restore);
}

static bool
make_links(struct dirs *d)
{
	remove_tmp(d->top);
	snprintf(undo.mark, NAME_SIZE, "%08x", randombytes_random());
	return mkdirat(d->top, undo.tmp, 0700) == 0 &&
	       (d->kept = open_dir(d->top, undo.tmp)) != -1 &&
	       file_new(d->kept, undo.mark, "", 0) == 0 &&
	       each_file(d, d->top, keep_file) && file_sync_dir(d->kept) == 0 &&
	       renameat(d->top, undo.tmp, d->top, undo.name) == 0;
}

/* A full disk must not keep the daemon from starting. */
void
start_undo_begin(const char *interface)
{
	struct dirs d;

	set_names(interface);
	d = dirs_open();
	if (d.kept != -1 && !pidfile_is_held(interface))
		fatalx(PRIV_DIR
		    "/%s: has the files from before a failed start: "
		    "move them up to " PRIV_DIR ", and remove it",
		    undo.name);
	if (d.top != -1 && !pidfile_is_held(interface)) {
		undo.is_active = make_links(&d) && atexit(restore_at_exit) == 0;
		if (!undo.is_active) {
			log_warn("a failure of this start cannot be "
				 "undone: " PRIV_DIR "/%s",
			    undo.name);
			remove_tmp(d.top);
		}
	}
	dirs_close(&d);
}

bool
start_undo_is_needed(void)
{
	struct dirs d;
	bool changed;

	if (!undo.is_active)
		return false;
	d = dirs_open();
	changed = !each_file(&d, d.kept, has_same_bytes);
	dirs_close(&d);
	return changed;
}

void
start_undo_commit(void)
{
	finish(drop_links);
}
