#ifndef WESHER_LAUNCH_PRIV_RULES_H
#define WESHER_LAUNCH_PRIV_RULES_H

#include "common/handover.h"

/* What wesher-priv uses in its sandbox; -1 for what it does not have. */
struct priv_rules {
	pid_t child; /* the process that it may kill */
	int resolv; /* directory of resolv.conf */
	int resolv_to; /* dirs_resolv_target() */
	int syslog, uapi; /* sockets */
};

/* Compile the filter into out. Returns the Landlock ruleset, or -1 if the kernel has
 * no Landlock. fatal()s. */
int priv_rules_make(const struct priv_rules *s, struct confinement *out);
/* The same for wesher-hosts, which will have the directory dir under that number. */
int hosts_rules_make(int dir, int number, struct confinement *out);

/* For tests: the filters for a struct priv_rules and for that number, on an
 * architecture (0: this one). The caller frees them. */
struct filter *priv_rules_filter(uint32_t arch, const void *rules);
struct filter *hosts_rules_filter(uint32_t arch, const void *number);

#endif
