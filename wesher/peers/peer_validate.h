#ifndef WESHER_PEERS_PEER_VALIDATE_H
#define WESHER_PEERS_PEER_VALIDATE_H

#include "wesher/peers/peers.h"

/* A WireGuard peer, as it is wanted or as the kernel has it. */
struct tunnel {
	uint8_t key[WG_KEY_LEN];
	struct ipport endpoint; /* as announced; none behind NAT */
	struct ipaddr addr; /* its overlay address, the only allowed IP */
	uint8_t attempt;
	uint16_t link; /* the random number of its interface, or 0 */
	uint32_t punch_at; /* s since 1970: when an older member punches */
	bool behind_nat; /* no member can reach it */
	bool bound_gossip; /* it takes no gossip through tunnels */
	bool has_paths; /* both ends understand path messages */
	bool relays, carries; /* for others; and also over TCP */
	bool offers; /* it routes networks or devices */
	bool shares_psk; /* it has the same --psk-file */
	bool is_go; /* a Go wesher: it announces no extension */
	bool is_static; /* addr does not derive from its name */
};

/* Are both tunnels the same for wesher-priv and WireGuard? */
bool tunnel_eq(const struct tunnel *a, const struct tunnel *b);

/* Has the member created its interface again, and so lost the session? */
bool tunnel_is_lost(const struct tunnel *want, const struct tunnel *have);

/*
 * Validate what a member announces, apart from conflicts with other peers.
 * Returns PEER_PENDING if it may have a tunnel, and sets *want then. *want is
 * also set if only its endpoint is bad or it claims this host's address.
 */
enum peer_why peer_validate(const struct peers_config *cfg,
    const struct member *m, struct tunnel *want);

/* Why the name of this peer gets no line in /etc/hosts; NULL: it gets one. */
const char *
peer_no_hosts_line(const struct peers_config *cfg, const struct peer *p);

/* Describe p->why for the status and the log. */
void peer_why_str(
    const struct peers *ps, const struct peer *p, char *buf, size_t len);

#endif
