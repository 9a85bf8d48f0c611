/*
 * wesher key prints, generates or rotates the cluster key, or replaces the WireGuard
 * key.
 */
#include <sodium.h>

#include "common/log.h"
#include "common/pathnames.h"
#include "wesher/command/cli/cli_int.h"
#include "wesher/command/client/client.h"
#include "wesher/command/launch/launch.h"

static int
generate(void)
{
	uint8_t key[CLUSTER_KEY_LEN];
	int ret;

	randombytes_buf(key, sizeof(key));
	ret = key_print_bytes(key);
	sodium_memzero(key, sizeof(key));
	return ret;
}

/* The new key takes effect at the next start. Setting it at once would break all
 * tunnels before the other members know the key. */
static int
new_wireguard(const struct conf *c)
{
	/* Otherwise the next start would roll back to the current key. */
	start_undo_recover(c->interface);
	if (pidfile_is_held(c->interface))
		log_warnx(
		    "%s: the running daemon keeps its WireGuard key; "
		    "to use the new one, run `wesher down` and `wesher up`",
		    c->interface);
	else
		warn_of_other_mesh(c->interface);
	if (saved_admins_exist(c->interface))
		log_warnx("%s: a new WireGuard key needs a new admission: run "
			  "`wesher request` after the next start, unless this "
			  "host has a ticket that has not expired; any device "
			  "needs a new configuration",
		    c->interface);
	priv_files_new_key(PRIV_DIR, c->interface);
	return 0;
}

int
key_main(struct conf *c, const struct options *o)
{
	if (o->generate)
		return generate();
	if (o->rotate)
		return need_root("key --rotate") == -1
			   ? 1
			   : daemon_command(c, o,
				 o->now ? "rotate-key now" : "rotate-key");
	if (need_root(o->new_wireguard ? "key --new-wireguard" : "key") == -1)
		return 1;
	if (o->new_wireguard)
		return new_wireguard(c);
	return key_print(c);
}
