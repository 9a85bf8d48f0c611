#ifndef COMMON_CAPS_H
#define COMMON_CAPS_H

#include <stdint.h>

#include <linux/capability.h>

/* Capabilities of this process, as sets of CAP_BIT(). Functions return 0, or -1
 * (errno). */
#define CAP_BIT(cap) (1ull << (cap))

/* The permitted capabilities. */
int caps_get(uint64_t *permitted);
/* Make caps the permitted, effective and inheritable capabilities. */
int caps_set(uint64_t caps);
/* Keep the present capabilities, and make those in passed ambient: the next program gets
 * them. */
int caps_pass_on(uint64_t present, uint64_t passed);
/* Remove all but keep from the bounding set, and all ambient capabilities. 1:
 * without CAP_SETPCAP the bounding set stays as it is. */
int caps_bound(uint64_t keep);
/* Lock the securebits, so that uid 0 gives no capabilities on exec or a change
 * of ids. 1: not done without CAP_SETPCAP. */
int caps_lock(void);
/* Remove all ambient capabilities. */
int caps_no_ambient(void);

#endif
