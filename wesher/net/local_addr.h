#ifndef WESHER_NET_LOCAL_ADDR_H
#define WESHER_NET_LOCAL_ADDR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/conf.h"
#include "common/privmsg.h"

/*
 * To which of this host's addresses other members may send. Without --bind-addr
 * the sockets are bound to the wildcard, and the kernel accepts what comes to
 * any address by any interface. All functions here are pure.
 */
#define LOCAL_FILTER_MAX (PRIV_NET_ADDRS + 3)

struct local_filter {
	bool ready; /* false: allow all */
	uint32_t ifindex; /* the WireGuard interface */
	bool bound; /* to one address: the kernel decides */
	bool all; /* the host has more addresses than wesher-priv can list */
	struct ipaddr overlay; /* allowed from tunnels at most */
	bool tunnels; /* streams may come through them */
	struct ipaddr addr[LOCAL_FILTER_MAX];
	size_t n;
};

struct local_filter_from {
	const struct conf *conf;
	const struct priv_net *net;
	struct ipaddr announced, former, former_other,
	    overlay; /* len 0: none */
	bool tunnels;
};
void
local_filter_fill(struct local_filter *a, const struct local_filter_from *f);

/* May a packet or stream to the address local be handled, which came by the
 * interface ifindex (0: unknown)? If not, *why says why. */
bool local_filter_ok(const struct local_filter *a, const struct ipaddr *local,
    unsigned ifindex, bool stream, const char **why);

/*
 * Choose the address to announce: --advertise-addr, --bind-addr, the first IPv4
 * or other address of --bind-iface, a public one of the interfaces of the
 * default routes, the source of the default route, any other. False: there is
 * none.
 */
bool local_addr_pick(const struct conf *conf, const struct priv_net *net,
    bool (*reaches)(const struct ipaddr *ip), struct ipaddr *out);
/*
 * Keep announcing the old address although local_addr_pick() has chosen pick?
 * Yes while the host has it and either has no default route, or the address is
 * public and was not that of the default route.
 */
bool local_addr_keep(const struct ipaddr *announced, const struct ipaddr *pick,
    const struct priv_net *before, const struct priv_net *net);

/* Is it one of the host's? */
bool local_addr_is_own(const struct priv_net *net, const struct ipaddr *ip);

/* Could members send to it? */
bool local_addr_is_usable(
    const struct ipaddr *a, bool (*reaches)(const struct ipaddr *ip));
/* Neither private nor in the overlay network. */
bool local_addr_is_public(const struct conf *conf, const struct ipaddr *a);

/* RFC 1918, RFC 6598 and fc00::/7. */
bool ipaddr_is_private(const struct ipaddr *a);

/* Are both in one /24, or one /64? Most local networks have that size. */
bool ipaddr_same_lan(const struct ipaddr *a, const struct ipaddr *b);

#endif
