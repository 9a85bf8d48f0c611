#ifndef COMMON_OVERLAY_H
#define COMMON_OVERLAY_H

#include <stddef.h>
#include <stdint.h>

#include "common/addr.h"

/*
 * The overlay address of a name and attempt, see Candidates in
 * wesher-protocol(7): the host bits of net are the last bits of an FNV-1a hash.
 * It may be the network or broadcast address, see check_overlay_host().
 */
void overlay_addr(const struct ipnet *net, const char *name, size_t namelen,
    unsigned attempt, struct ipaddr *out);

#endif
