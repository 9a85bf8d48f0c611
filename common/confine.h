#ifndef COMMON_CONFINE_H
#define COMMON_CONFINE_H

#include <linux/filter.h>

#include <stdint.h>

/* The sandbox that the command has compiled for wesher-priv or wesher-hosts. */
#define CONFINE_FILTER_MAX 512 /* instructions */
struct confinement {
	uint32_t caps; /* those that stay, as bits */
	uint8_t landlock; /* the ABI of the ruleset; 0: the kernel has none */
	uint16_t nfilter; /* 0: a build without sandboxes */
	struct sock_filter filter[CONFINE_FILTER_MAX];
};

/* Enter it for good, and close ruleset, which is Landlock's. Returns NULL, or the step
 * that failed (errno); then the process must end. */
const char *confine(struct confinement *c, int ruleset);

#endif
