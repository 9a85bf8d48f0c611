#ifndef WESHER_GOSSIP_GOSSIP_H
#define WESHER_GOSSIP_GOSSIP_H

/*
 * The gossip process, which does all work that faces the network. This folder
 * starts it, puts it into its sandbox, connects the mesh to the event loop, and
 * serves the control socket and the metrics.
 */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/boundary/boundary.h"

/* gossip.c */

/*
 * The main function of `wesher --gossip`, which launch/ starts as _wesher with
 * the descriptors of enum priv_fd. It enters its chroot, drops its remaining
 * privileges, and runs the mesh until it is told to stop. Returns the exit
 * status: 0 after LEAVE or STOP, else 1.
 */
int gossip_main(void);

#endif
