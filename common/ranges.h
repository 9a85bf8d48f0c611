#ifndef COMMON_RANGES_H
#define COMMON_RANGES_H

#include "common/addr.h"

/*
 * The options about networks beyond the members: wesher(8), ROUTES. A range is
 * what this host accepts; a prefix is what a member routes within a range.
 */
#define RANGES_MAX     64
#define ADVERTISED_MAX 1024
/* The prefixes of this host, with the devices behind other members. */
#define PREFIXES_MAX   4096
#define RANGE_BITS_MIN 8
#define RANGE_NAME_MAX 64 /* as a host name of Linux */

struct range {
	struct ipnet net; /* 0.0.0.0/0 stands for --exit-node */
	char from[RANGE_NAME_MAX + 1]; /* a member; "": any */
};

struct ranges {
	uint16_t n, nadvertised;
	bool uses_exit_node, is_exit_node, is_gateway, no_snat;
	struct ipaddr dns; /* len 0: none */
	struct range v[RANGES_MAX];
	struct ipnet advertised[ADVERTISED_MAX];
};

/* The IPv4 destinations that are not reached through an exit node. */
#define PRIVATE_NETS 6
extern const struct ipnet private_nets[PRIVATE_NETS];

/* Does this host forward packets that come from the mesh? */
static inline bool
ranges_forward(const struct ranges *r)
{
	return r->nadvertised > 0 || r->is_exit_node || r->is_gateway;
}

/* Can members route this network, or accept it? */
bool ranges_is_routable(const struct ipnet *net, const struct ipnet *overlay);
/* The narrowest range that allows this prefix from that member; NULL: there is none.
 * A name of NULL matches every range. */
const struct range *
ranges_find(const struct ranges *r, const struct ipnet *net, const char *name);

#endif
