#ifndef REGRESS_SWIM_LAN_H
#define REGRESS_SWIM_LAN_H

#include "common/sys/sys.h"
#include "wesher/gossip/swim/swim.h"

/* The timing of memberlist for a LAN, which the papers use and which keeps tests short. */
static const struct swim_profile swim_lan = {
    .probe_interval = US_PER_S,
    .probe_timeout = US_PER_S / 2,
    .nack_delay = US_PER_S / 4,
    .gossip_interval = US_PER_S / 5,
    .gossip_to_dead = 30 * US_PER_S,
    .pushpull_interval = 30 * US_PER_S,
    .stream_timeout = 10 * US_PER_S,
    .gossip_fanout = 3,
    .indirect_checks = 3,
    .retransmit_mult = 4,
    .suspicion_mult = 4,
    .suspicion_max_mult = 6,
    .awareness_max = 8,
};

#endif
