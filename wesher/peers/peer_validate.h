#ifndef WESHER_PEERS_PEER_VALIDATE_H
#define WESHER_PEERS_PEER_VALIDATE_H

#include "wesher/peers/peers.h"

/* A WireGuard peer, as it is wanted or as the kernel has it. */
struct tunnel {
	uint8_t key[WG_KEY_LEN];
	struct ipport endpoint;
	struct ipaddr addr; /* its overlay address, the only allowed IP */
	uint8_t attempt;
	uint16_t link; /* its announced number, or 0 */
	uint32_t from; /* try the endpoint of an inside member then; s */
	bool inside; /* the member has no endpoint */
	bool bound; /* its gossip does not come by tunnels */
	bool is_go; /* a Go wesher: it announces no extension */
	bool is_static; /* addr does not derive from its name */
};

/* What WireGuard sees of both. */
bool tunnel_eq(const struct tunnel *a, const struct tunnel *b);

/* Has the member made its interface anew, and so lost the session? */
bool tunnel_is_lost(const struct tunnel *want, const struct tunnel *have);

/*
 * Check what a member announces against everything but other peers. Returns
 * PEER_PENDING if it may have a tunnel, and sets *want then. *want is also set
 * if only its endpoint is bad or it claims this host's address.
 */
enum peer_why peer_validate(const struct peers_config *cfg,
    const struct member *m, struct tunnel *want);

/* Why the name of this peer gets no line in /etc/hosts; NULL: it gets one. */
const char *
peer_no_hosts_line(const struct peers_config *cfg, const struct peer *p);

/* The sentence about p->why for status and log. */
void peer_why_str(
    const struct peers *ps, const struct peer *p, char *buf, size_t len);

#endif
