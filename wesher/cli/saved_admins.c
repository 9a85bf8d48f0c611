/*
 * Who admits members, over restarts: a host that came by an invitation has no options
 * for it. Only root reads and writes the file.
 */
#include <sys/stat.h>

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/fileio.h"
#include "common/log.h"
#include "wesher/cli/cli.h"
#include "wesher/cli/pidfile.h"
#include "wesher/cli/saved_admins.h"
#include "wesher/lib/admins_str.h"

static bool
parse(char *text, struct conf *c)
{
	char *keys = strchr(text, ' ');

	text[strcspn(text, "\n")] = '\0';
	if (keys == NULL)
		return false;
	*keys++ = '\0';
	c->admission = strcmp(text, "warn") == 0 ? ADMISSION_WARN
						 : ADMISSION_REQUIRE;
	return admins_parse(keys, &c->admins);
}

static void
load(struct conf *c, int dir, const char *name)
{
	struct stat st;
	size_t len;
	char *text = file_read(dir, name, ADMINS_TEXT + 16, &len, &st);

	if (text == NULL)
		return;
	text[len] = '\0'; /* there is room for it */
	if (st.st_uid != 0 || (st.st_mode & 022) || !parse(text, c))
		fatalx(PRIV_DIR
		    "/%s: damaged: give --admin-key, or --admission off",
		    name);
	free(text);
}

static void
save(const struct conf *c, int dir, const char *name)
{
	char text[ADMINS_TEXT + 16], admins[ADMINS_TEXT], tmp[70];
	int len, r;

	snprintf(tmp, sizeof(tmp), "%s~", name);
	len = snprintf(text, sizeof(text), "%s %s\n",
	    c->admission == ADMISSION_WARN ? "warn" : "require",
	    admins_str(&c->admins, admins));
	r = file_replace(dir, name, tmp, text, (size_t)len);
	if (r != 0)
		log_warnx(PRIV_DIR
		    "/%s: %s: the next start needs --admin-key, too",
		    name, strerror(-r));
}

void
saved_admins(struct conf *c, const struct options *o)
{
	const uint32_t given = c->admission;
	bool off = o->has_admission && given == ADMISSION_OFF;
	char name[64];
	int dir;

	(void)mkdir(PRIV_DIR, 0700);
	dir = open(PRIV_DIR, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (dir == -1) /* wesher-priv says why */
		return;
	snprintf(name, sizeof(name), "%s.admins", c->interface);
	if (c->admins.n == 0 && !off && !c->init)
		load(c, dir, name);
	if (o->has_admission)
		c->admission = given;
	if (c->admission != ADMISSION_OFF && c->admins.n == 0)
		fatalx("--admission: give --admin-key, too");
	/* Beside a running daemon this start will fail, and must change nothing. */
	if (!pidfile_is_held(c->interface)) {
		if (c->admission == ADMISSION_OFF)
			(void)unlinkat(dir, name, 0);
		else
			save(c, dir, name);
	}
	close(dir);
}

bool
saved_admins_read(const char *interface, struct admins *out)
{
	int dir = open(PRIV_DIR, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	struct conf saved = {0};
	char name[64];

	if (dir == -1)
		return false;
	snprintf(name, sizeof(name), "%s.admins", interface);
	load(&saved, dir, name);
	close(dir);
	*out = saved.admins;
	return out->n > 0;
}

bool
saved_admins_exist(const char *interface)
{
	char path[sizeof(PRIV_DIR) + 64];

	snprintf(path, sizeof(path), PRIV_DIR "/%s.admins", interface);
	return access(path, F_OK) == 0;
}
