#ifndef WESHER_ROUTES_UNREACHABLE_H
#define WESHER_ROUTES_UNREACHABLE_H

#include "wesher/peers/peers.h"

/* The overlay addresses without a tunnel, which wesher-priv makes unreachable:
 * wesher-priv(8), Unreachable routes. */
struct routes;
struct device;

/* Make the addresses that members had in earlier runs unreachable. */
void unreachable_start(struct routes *routes);
/* peers/ reports that an address has gained or lost its tunnel, or is free. */
void unreachable_changed(struct routes *routes, const char *name,
    const struct ipaddr *addr, enum peers_addr what);
/* A device has gained or lost its tunnel. It is listed in both cases, since after a reboot
 * its packets must not wait for the gateway's offer. */
void unreachable_list_device(struct routes *routes, const struct device *d);
/* Before each save: list the tunnels and devices, which a reboot would end. With
 * saves_living, the state has all living members, and these need no entry. */
void unreachable_list_tunnels(struct routes *routes, bool saves_living);
/* Renew the route of a living member that gets no tunnel. */
void unreachable_renew(const struct routes *routes, const struct peer_view *v);
/* Free all addresses of a member. Returns false if it has none. */
bool unreachable_forget(struct routes *routes, const char *name);

#endif
