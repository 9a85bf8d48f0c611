#ifndef WESHER_LAUNCH_PRIVILEGES_H
#define WESHER_LAUNCH_PRIVILEGES_H

#include <stdbool.h>
#include <stdint.h>

#include "common/runas.h"

#define PRIV_USER "_wesher-priv"

/* The user of wesher-priv; uid 0 if there is none. fatal()s if it is no better than
 * root, or is that of the gossip process. */
struct runas privileges_user(uid_t gossip_user);

/* fatal()s if privileges_drop() will lack a capability. */
void privileges_check(void);

/*
 * Become the user, unless its uid is 0, so that the next program has only the capabilities
 * in caps. Returns whether the bounding set and the securebits are locked, which takes
 * CAP_SETPCAP. fatal()s.
 */
bool privileges_drop(const struct runas *as, uint32_t caps);

/* Set the resource limits of the next program. fatal()s. */
void privileges_limit(unsigned descriptors);

#endif
