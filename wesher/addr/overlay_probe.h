#ifndef WESHER_ADDR_OVERLAY_PROBE_H
#define WESHER_ADDR_OVERLAY_PROBE_H

#include <stdbool.h>
#include <stdint.h>

#include "wesher/swim/swim.h"

/* The choice of a free overlay address before a join: wesher-protocol(7),
 * Choosing an address. */
struct addrs;

/* Decide whether this host probes before it joins. */
void overlay_probe_start(struct addrs *addrs, int64_t now, bool has_seeds);
/* Is this host still choosing, so that it must not answer members? */
bool overlay_probe_hides(const struct addrs *addrs, int64_t now);
/* Mark the claim of a member in the answer to a probe. */
void overlay_probe_mark_claim(struct addrs *addrs, const struct swim_seen *e);
/* Choose an address if an answer has come. */
void overlay_probe_follow_up(struct addrs *addrs, int64_t now);

#endif
