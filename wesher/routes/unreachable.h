#ifndef WESHER_ROUTES_UNREACHABLE_H
#define WESHER_ROUTES_UNREACHABLE_H

#include "wesher/peers/peers.h"

/*
 * Tell wesher-priv which overlay addresses have no tunnel: wesher-priv(8),
 * Unreachable routes.
 */
struct routes;

/* The addresses that members had in earlier runs. */
void unreachable_start(struct routes *routes);
/* As the callback addr of struct peers_ops. */
void unreachable_changed(struct routes *routes, const char *name,
    const struct ipaddr *addr, enum peers_addr what);
/* Ask again for a living member that gets no tunnel. */
void unreachable_renew(const struct routes *routes, const struct peer_view *v);
/* Free all addresses of a member; false: it has none. */
bool unreachable_forget(struct routes *routes, const char *name);

#endif
