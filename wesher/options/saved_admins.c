/*
 * Who admits members, over restarts: a host that came by an invitation has no options
 * for it. Only root reads and writes these files, and only --admission off ends
 * admission.
 */
#include <sys/stat.h>

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/log.h"
#include "common/sys/sys.h"
#include "wesher/lib/lib.h"
#include "wesher/options/options_int.h"

#define NAME_SIZE 64

struct saved {
	uint32_t admission;
	struct admins admins;
	bool is_damaged;
};

static struct ledger ledger;

static const char *
file_name(const char *interface, const char *suffix, char name[NAME_SIZE])
{
	snprintf(name, NAME_SIZE, "%s%s", interface, suffix);
	return name;
}

static int
open_dir(void)
{
	return open(PRIV_DIR, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

static bool
parse(char *text, struct saved *s)
{
	char *keys = strchr(text, ' ');

	text[strcspn(text, "\n")] = '\0';
	if (keys == NULL)
		return false;
	*keys++ = '\0';
	s->admission = strcmp(text, "warn") == 0 ? ADMISSION_WARN
						 : ADMISSION_REQUIRE;
	return admins_parse(keys, &s->admins);
}

static struct saved
load(int dir, const char *interface)
{
	char name[NAME_SIZE], *text;
	struct saved s = {0};
	struct stat st;
	size_t len;

	text = file_read(dir, file_name(interface, ".admins", name),
	    ADMINS_TEXT + 16, &len, &st);
	if (text == NULL)
		return (struct saved){.is_damaged = errno != ENOENT};
	text[len] = '\0'; /* there is room for it */
	if (st.st_uid != 0 || (st.st_mode & 022) || !parse(text, &s))
		s = (struct saved){.is_damaged = true};
	free(text);
	return s;
}

static void
save(const struct conf *c, int dir)
{
	char text[ADMINS_TEXT + 16], admins[ADMINS_TEXT], name[NAME_SIZE],
	    tmp[NAME_SIZE];
	const int len = snprintf(text, sizeof(text), "%s %s\n",
	    c->admission == ADMISSION_WARN ? "warn" : "require",
	    admins_str(&c->admins, admins));
	const int r = file_replace(dir,
	    file_name(c->interface, ".admins", name),
	    file_name(c->interface, ".admins~", tmp), text, (size_t)len);

	if (r != 0)
		log_warnx(PRIV_DIR
		    "/%s: %s: the next start needs --admin-key, too",
		    name, strerror(-r));
}

/* Returns as ledger_open(). After an error the ledger is empty. */
static int
open_ledger(int dir, const char *interface, bool writable)
{
	char name[NAME_SIZE];
	const int err = ledger_open(
	    &ledger, dir, file_name(interface, LEDGER_SUFFIX, name), writable);

	if (err != 0)
		memset(&ledger.head, 0, sizeof(ledger.head));
	return err;
}

static void
follow_successions(struct conf *c, const struct options *o)
{
	const struct admins given = c->admins;
	char text[ADMINS_TEXT];

	ledger_follow(&ledger, &c->admins);
	if (memcmp(&given, &c->admins, sizeof(given)) != 0 &&
	    opt_is_given(o, O_ADMIN_KEY))
		log_warnx("--admin-key names a key that was replaced: this "
			  "host uses %s; put that there",
		    admins_str(&c->admins, text));
}

/* Does this start have a different mesh than the last one, as far as root can tell? */
static bool
leaves_mesh(const struct conf *c)
{
	return c->invitation.is_new &&
	       (check_is_zero(c->mesh, MESH_ID_LEN) ||
		   memcmp(c->mesh, ledger.head.mesh, MESH_ID_LEN) != 0);
}

static bool
loses_admin(const struct conf *c, struct saved *s)
{
	uint32_t i;

	ledger_follow(&ledger, &s->admins);
	for (i = 0; i < s->admins.n; i++)
		if (!admins_have(&c->admins, s->admins.key[i]))
			return true;
	return false;
}

static void
forget_mesh(int dir, const char *interface)
{
	char name[NAME_SIZE];

	(void)unlinkat(dir, file_name(interface, LEDGER_SUFFIX, name), 0);
	(void)unlinkat(dir, file_name(interface, RULES_SUFFIX, name), 0);
}

/* Expulsions of the old format name neither signer nor mesh. The gossip process passes
 * on again those that still count. */
static void
update_files(const struct conf *c, int dir, struct saved *s, bool fresh)
{
	char name[NAME_SIZE];

	if (s->admission != c->admission ||
	    memcmp(&s->admins, &c->admins, sizeof(s->admins)) != 0)
		save(c, dir);
	if (leaves_mesh(c) || loses_admin(c, s))
		(void)unlinkat(
		    dir, file_name(c->interface, ".expelled", name), 0);
	if (fresh)
		forget_mesh(dir, c->interface);
	if (!c->invitation.is_set || check_is_zero(c->mesh, MESH_ID_LEN) ||
	    open_ledger(dir, c->interface, true) != 0)
		return;
	if (check_is_zero(ledger.head.mesh, MESH_ID_LEN) ||
	    c->v1_ended > ledger.head.v1_ended) {
		memcpy(ledger.head.mesh, c->mesh, MESH_ID_LEN);
		ledger.head.v1_ended = c->v1_ended;
		(void)ledger_save_head(&ledger);
	}
	close(ledger.fd);
}

static void
take_saved(struct conf *c, const struct options *o, const struct saved *s)
{
	if (s->is_damaged)
		fatalx(PRIV_DIR
		    "/%s.admins: damaged: give --admin-key, or --admission off",
		    c->interface);
	c->admins = s->admins;
	if (!o->has_admission)
		c->admission = s->admission;
	if (c->init && s->admins.n > 0)
		log_warnx("--init keeps the administrator's key, so this host "
			  "needs a new admission; --admission off ends that");
}

static void
start_with_admission(
    struct conf *c, const struct options *o, int dir, struct saved *s)
{
	const int err = open_ledger(dir, c->interface, false);
	const bool fresh = c->init || leaves_mesh(c);

	if (err == -EBADMSG && !fresh)
		fatalx(PRIV_DIR "/%s" LEDGER_SUFFIX
				": damaged: remove it, and the daemon writes "
				"it again from its records",
		    c->interface);
	if (!leaves_mesh(c) || c->init)
		follow_successions(c, o);
	if (!fresh && !check_is_zero(ledger.head.mesh, MESH_ID_LEN)) {
		memcpy(c->mesh, ledger.head.mesh, MESH_ID_LEN);
		c->v1_ended |= ledger.head.v1_ended;
	}
	/* Beside a running daemon this start will fail, and must change nothing. */
	if (!pidfile_is_held(c->interface))
		update_files(c, dir, s, fresh);
}

void
saved_admins(struct conf *c, const struct options *o)
{
	const bool off = o->has_admission && c->admission == ADMISSION_OFF;
	struct saved s;
	int dir;

	c->admission_is_given = o->has_admission;
	(void)mkdir(PRIV_DIR, 0700);
	if ((dir = open_dir()) == -1) /* wesher-priv says why */
		return;
	s = load(dir, c->interface);
	if (c->admins.n == 0 && !off)
		take_saved(c, o, &s);
	if (c->admission != ADMISSION_OFF && c->admins.n == 0)
		fatalx("--admission: give --admin-key, too");
	if (c->admission != ADMISSION_OFF)
		start_with_admission(c, o, dir, &s);
	else if (c->init && !pidfile_is_held(c->interface))
		forget_mesh(dir, c->interface);
	close(dir);
}

void
saved_admins_remove(const char *interface)
{
	char name[NAME_SIZE];
	const int dir = open_dir();

	if (unlinkat(dir, file_name(interface, ".admins", name), 0) == -1 &&
	    errno != ENOENT)
		log_warn("cannot remove " PRIV_DIR
			 "/%s (the next start needs --admission off, too)",
		    name);
	close(dir);
}

const struct ledger *
saved_ledger(const char *interface)
{
	const int dir = open_dir();
	const bool ok = dir != -1 && open_ledger(dir, interface, false) == 0;

	if (dir != -1)
		close(dir);
	return ok ? &ledger : NULL;
}

bool
saved_admins_read(const char *interface, struct admins *out)
{
	const struct ledger *l = saved_ledger(interface);
	const int dir = open_dir();

	if (dir == -1)
		return false;
	*out = load(dir, interface).admins;
	close(dir);
	if (l != NULL)
		ledger_follow(l, out);
	return out->n > 0;
}

bool
saved_admins_exist(const char *interface)
{
	char path[sizeof(PRIV_DIR) + NAME_SIZE];

	snprintf(path, sizeof(path), PRIV_DIR "/%s.admins", interface);
	return access(path, F_OK) == 0;
}
