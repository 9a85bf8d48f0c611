#ifndef PRIV_KERNEL_NFTABLES_H
#define PRIV_KERNEL_NFTABLES_H

#include "common/nft.h"

/* The one nftables table of this mesh. Functions return 0 or -errno. */

/* Open a socket for requests, and with `watch` one for notices. */
int nftables_open(const char *interface, bool watch);
/* Replace all rules of the table at once by those that write() adds. */
int nftables_load(void (*write)(struct nft *n, void *arg), void *arg);
/* Delete the table, if there is one. */
int nftables_delete(void);
/* Read the counter of the access rules. False: the table has none. */
bool nftables_blocked(uint64_t *packets);
/* The socket for notices, or -1. */
int nftables_event_fd(void);
/* Read the notices. May a different program have changed the table? */
bool nftables_event_drain(void);

#endif
