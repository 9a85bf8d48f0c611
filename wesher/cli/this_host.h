#ifndef WESHER_CLI_THIS_HOST_H
#define WESHER_CLI_THIS_HOST_H

#include "common/conf.h"
#include "wesher/cli/options.h"
#include "wesher/cli/proxy.h"

/*
 * The name and the keys of this host, as far as root knows them itself. The
 * functions return 0, or -1: logged.
 */

/* Get the name from the kernel. The daemon must have reported the same. */
int this_host_name(const struct host_report *r, char name[NAME_MAX_LEN + 1]);

/*
 * Get the WireGuard key from the file of wesher-priv. The daemon must have reported
 * the same. The signing key is the reported one: its secret belongs to the gossip
 * process. Without root the reported keys are taken, with a warning.
 */
int this_host_identity(
    const struct host_report *r, const char *interface, struct identity *id);

/* Get the public WireGuard key from that file. */
int this_host_key(const char *interface, uint8_t key[WG_KEY_LEN]);

/* Say if the invitation is for a different name. A new ticket is refused then. */
int this_host_check_invited(struct conf *c);

/*
 * Before a start with an invitation: fill in the seed and the proof or the admission of
 * c->invitation, and wipe its secret. Makes the WireGuard key if the start would.
 */
int this_host_prove(struct conf *c, const struct options *o);

#endif
