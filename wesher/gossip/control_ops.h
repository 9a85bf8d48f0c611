#ifndef WESHER_GOSSIP_CONTROL_OPS_H
#define WESHER_GOSSIP_CONTROL_OPS_H

#include <stdint.h>

#include "wesher/gossip/control.h"

extern const struct control_command control_commands[];

/*
 * Serve the control socket (control.h) with this mesh behind it. now is the
 * mesh's clock; changed() is called when the mesh may have another deadline.
 * 0, or -1. control_stop() ends it.
 */
int control_ops_start(struct event_base *base, struct mesh *mesh,
    int64_t (*now)(void), void (*changed)(void));

#endif
