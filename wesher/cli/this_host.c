/*
 * What the administrator's key may sign about this host. The gossip process may be
 * taken over, so the name comes from the kernel and the WireGuard key from root's
 * file. Runs as root in the operator's command.
 */
#include <sys/stat.h>
#include <sys/wait.h>

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <sodium.h>

#include "common/base64.h"
#include "common/fileio.h"
#include "common/log.h"
#include "wesher/cli/cli.h"
#include "wesher/cli/exec_priv.h"
#include "wesher/cli/pidfile.h"
#include "wesher/cli/this_host.h"

#define KEY_FILE      PRIV_DIR "/%s.key"
#define KEY_FILE_SIZE (sizeof(KEY_FILE) + IFNAMSIZ)

static int
kernel_name(char name[NAME_MAX_LEN + 1])
{
	name[NAME_MAX_LEN] = '\0';
	if (gethostname(name, NAME_MAX_LEN) == 0 &&
	    check_name(name, strlen(name)))
		return 0;
	log_errorx("this host has no usable name: see hostname(1)");
	return -1;
}

/* Read the WireGuard keys. The caller wipes the private one. */
static int
wireguard_keys(
    const char *interface, uint8_t priv[WG_KEY_LEN], uint8_t pub[WG_KEY_LEN])
{
	char path[KEY_FILE_SIZE], *text;
	struct stat st;
	size_t len;
	bool ok;

	snprintf(path, sizeof(path), KEY_FILE, interface);
	text = file_read(AT_FDCWD, path, BASE64_SIZE(WG_KEY_LEN), &len, &st);
	if (text == NULL) {
		log_error("cannot read the WireGuard key %s", path);
		return -1;
	}
	text[len] = '\0'; /* there is room for it */
	ok = st.st_uid == 0 && !(st.st_mode & 077) &&
	     base64_take(priv, WG_KEY_LEN, text) != NULL &&
	     crypto_scalarmult_base(pub, priv) == 0;
	sodium_memzero(text, len);
	free(text);
	if (ok)
		return 0;
	log_errorx("WireGuard key %s is damaged or accessible to others: "
		   "make a new one with `wesher key --new-wireguard`",
	    path);
	return -1;
}

int
this_host_name(const struct host_report *r, char name[NAME_MAX_LEN + 1])
{
	char shown[NAME_MAX_LEN + 1];

	if (kernel_name(name) == -1)
		return -1;
	if (strcmp(name, r->name) == 0)
		return 0;
	log_errorx("the daemon reports the name %s, but this host is %s; "
		   "restart the daemon",
	    log_vis(shown, sizeof(shown), r->name, strlen(r->name)), name);
	return -1;
}

int
this_host_identity(
    const struct host_report *r, const char *interface, struct identity *id)
{
	uint8_t priv[WG_KEY_LEN];
	int ret = 0;

	if (!r->has_identity) {
		log_errorx("this host runs without --admin-key: start it with "
			   "the key that `wesher admin new` printed");
		return -1;
	}
	*id = r->id;
	/* Members of the group wesher may ask for a request. */
	if (geteuid() != 0)
		log_warnx("cannot compare the reported key with the saved one: "
			  "run this command as root for that");
	else
		ret = wireguard_keys(interface, priv, id->wireguard);
	sodium_memzero(priv, sizeof(priv));
	if (ret == -1)
		return -1;
	if (memcmp(id, &r->id, sizeof(*id)) == 0 && admin_may_admit(id))
		return 0;
	log_errorx(
	    "the daemon reports keys that are not the saved keys of this "
	    "host; restart the daemon");
	return -1;
}

static bool
needs_new_key(const struct conf *c)
{
	char path[KEY_FILE_SIZE];

	/* This start will fail, and the running daemon must keep its key. */
	if (pidfile_is_held(c->interface))
		return false;
	snprintf(path, sizeof(path), KEY_FILE, c->interface);
	return c->init || (access(path, F_OK) == -1 && errno == ENOENT);
}

/* As `wesher key --new-wireguard` does, but in a child. */
static int
make_key(const struct conf *c, const struct options *o, char *const *envp)
{
	char err[OPT_LINE + 512];
	int status;
	pid_t pid;

	(void)signal(SIGCHLD, SIG_DFL);
	if ((pid = fork()) == 0) {
		exec_priv(EXEC_NEW_KEY, c, o, envp, err, sizeof(err));
		log_errorx("%s", err);
		_exit(1);
	}
	if (pid != -1 && waitpid(pid, &status, 0) != -1)
		return status == 0 ? 0 : -1;
	log_error("fork");
	return -1;
}

/*
 * The seed is derived, so that a restart with the same invitation asks for the same
 * identity: the first one may have been signed already.
 */
static void
derive_seed(struct conf_invitation *i, const uint8_t priv[WG_KEY_LEN])
{
	static const uint8_t purpose[crypto_generichash_blake2b_PERSONALBYTES] =
	    "wesher invited";

	(void)crypto_generichash_blake2b_salt_personal(i->seed, sizeof(i->seed),
	    i->secret, sizeof(i->secret), priv, WG_KEY_LEN, NULL, purpose);
}

int
this_host_prove(struct conf *c, const struct options *o, char *const *envp)
{
	struct conf_invitation *i = &c->invitation;
	uint8_t priv[WG_KEY_LEN];
	char name[NAME_MAX_LEN + 1];
	struct identity id;
	int ret;

	if (kernel_name(name) == -1 ||
	    (needs_new_key(c) && make_key(c, o, envp) == -1))
		return -1;
	if ((ret = wireguard_keys(c->interface, priv, id.wireguard)) == 0) {
		derive_seed(i, priv);
		invite_signing_key(i, id.signing);
		invite_mac(i->secret, &id, name, i->proof);
	}
	sodium_memzero(priv, sizeof(priv));
	sodium_memzero(i->secret, sizeof(i->secret));
	return ret;
}
