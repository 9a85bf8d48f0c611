/*
 * Root's files in PRIV_DIR keep settings from one start to the next. Each is named after
 * the interface and has a suffix. The gossip process cannot write them.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/log.h"
#include "common/sys/sys.h"
#include "wesher/command/options/options_int.h"

const char *
root_file_path(
    const char *interface, const char *suffix, char path[ROOT_PATH_SIZE])
{
	snprintf(path, ROOT_PATH_SIZE, PRIV_DIR "/%s%s", interface, suffix);
	return path;
}

static int
root_dir_open(void)
{
	return open(PRIV_DIR, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

char *
root_file_load(const char *interface, const char *suffix, size_t max)
{
	char path[ROOT_PATH_SIZE], *text;
	struct stat st;
	size_t len;

	root_file_path(interface, suffix, path);
	if ((text = file_read(AT_FDCWD, path, max, &len, &st)) == NULL)
		return NULL;
	text[len] = '\0'; /* file_read() leaves room for the NUL. */
	if (st.st_uid == 0 && !(st.st_mode & 022))
		return text;
	free(text);
	errno = EPERM;
	return NULL;
}

int
root_file_replace(const char *interface, const char *suffix, const char *text)
{
	char path[ROOT_PATH_SIZE], tmp[ROOT_PATH_SIZE + 1];
	const int dir = root_dir_open();
	int err = 0;

	/* If the directory is missing, the start reports that. */
	if (dir == -1)
		return 0;
	snprintf(
	    tmp, sizeof(tmp), "%s~", root_file_path(interface, suffix, path));
	if (text[0] != '\0')
		err = file_replace(dir, path, tmp, text, strlen(text));
	else if (unlink(path) == 0)
		err = file_sync_dir(dir);
	close(dir);
	return err;
}

void
root_file_store(const char *interface, const char *suffix, const char *text,
    const char *option)
{
	char *saved = root_file_load(interface, suffix, strlen(text));
	const bool is_saved = saved != NULL && strcmp(saved, text) == 0;
	char path[ROOT_PATH_SIZE];
	int err;

	if (saved != NULL)
		freezero(saved, strlen(saved));
	if (!is_saved && !pidfile_is_held(interface) &&
	    (err = root_file_replace(interface, suffix, text)) != 0)
		log_warnx("%s: %s: the next start needs %s, too",
		    root_file_path(interface, suffix, path), strerror(-err),
		    option);
}

int
root_ledger_open(struct ledger *l, const char *interface, bool writable)
{
	char path[ROOT_PATH_SIZE];
	const int dir = root_dir_open();
	const int err =
	    dir == -1
		? -errno
		: ledger_open(l, dir,
		      root_file_path(interface, LEDGER_SUFFIX, path), writable);

	if (dir != -1)
		close(dir);
	if (err != 0)
		memset(&l->head, 0, sizeof(l->head));
	return err;
}
