/*
 * The ports that --join named, over restarts: the sandbox must allow TCP to them, or a
 * saved member on such a port cannot be joined. They are not taken from the state file,
 * because the gossip process would then choose the rules of its next sandbox. Only root
 * reads and writes the file, which has a port on each line, the newest first.
 */
#include <sys/stat.h>

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/log.h"
#include "common/sys/sys.h"
#include "wesher/gossip/gossip.h"
#include "wesher/options/options_int.h"

#define TEXT_SIZE (CONF_SAVED_PORTS * sizeof("65535\n"))

static void
load(struct conf *c, int dir, const char *name)
{
	struct stat st;
	size_t len, n = 0;
	char *text = file_read(dir, name, TEXT_SIZE, &len, &st), *rest = text;

	if (text == NULL)
		return;
	text[len] = '\0'; /* there is room for it */
	if (st.st_uid != 0 || (st.st_mode & 022))
		log_warnx(
		    PRIV_DIR "/%s: ignored: not only root can write it", name);
	else
		while (rest != NULL && n < CONF_SAVED_PORTS)
			c->saved_ports[n++] = (uint16_t)strtonum(
			    strsep(&rest, "\n"), 1, UINT16_MAX, NULL);
	free(text);
}

static void
save(const struct conf *c, int dir, const char *name)
{
	char text[TEXT_SIZE], tmp[70];
	struct conf_ports to;
	size_t len = 0, i;
	int r;

	/* The first one is the cluster port, which is always allowed. */
	conf_ports(c, &to);
	for (i = 1; i < to.n && i <= CONF_SAVED_PORTS; i++)
		len += (size_t)snprintf(
		    text + len, sizeof(text) - len, "%u\n", to.port[i]);
	if (len == 0) {
		(void)unlinkat(dir, name, 0);
		return;
	}
	snprintf(tmp, sizeof(tmp), "%s~", name);
	if ((r = file_replace(dir, name, tmp, text, len)) != 0)
		log_warnx(PRIV_DIR "/%s: %s: the next start needs --join, too",
		    name, strerror(-r));
}

void
saved_ports(struct conf *c)
{
	int dir = open(PRIV_DIR, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	char name[64];

	if (dir == -1) /* wesher-priv says why */
		return;
	snprintf(name, sizeof(name), "%s.ports", c->interface);
	if (!c->init)
		load(c, dir, name);
	/* Beside a running daemon this start will fail, and must change nothing. */
	if ((c->init || c->njoin > 0) && !pidfile_is_held(c->interface))
		save(c, dir, name);
	close(dir);
}
