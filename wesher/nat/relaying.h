#ifndef WESHER_NAT_RELAYING_H
#define WESHER_NAT_RELAYING_H

#include <stdbool.h>
#include <stdint.h>

#include "common/check.h"
#include "wesher/proto/nat_message.h"
#include "wesher/relay/relay.h"
#include "wesher/swim/member.h"

/*
 * Members relay the tunnels of others that find no direct path:
 * wesher-protocol(7), Relays. relay_client.c sends requests, relay_server.c
 * answers them, and the process of relay/ forwards the packets.
 */
struct nat;
struct relay_pair;

/* The pairs for which this host relays. */
struct relaying {
	struct relay_pair *pair; /* by port; NULL: this host relays nothing */
	unsigned n;
	/* As the relay process last reported them. */
	uint64_t bytes, packets, dropped, refused;
};

/* Handle a request or a reply from the member that announces this address. */
void relaying_recv(struct nat *nat, int64_t now, const struct ipport *from,
    const struct relay_message *r);
void relaying_send(
    struct nat *nat, const struct member *to, const struct relay_message *r);
/* Compute the exclusive or of two keys. For the two ends of a tunnel it is the
 * id of their pair. For that id and a relay's key it is their distance. */
void relaying_xor_keys(const uint8_t a[WG_KEY_LEN], const uint8_t b[WG_KEY_LEN],
    uint8_t pair[WG_KEY_LEN]);

/* Request a relay for the tunnel to `to`. The nearest `refused` relays have
 * refused, and are skipped. */
void relay_client_request(
    struct nat *nat, const struct member *to, unsigned refused);
void relay_client_recv_reply(struct nat *nat, int64_t now,
    const struct member *by, const struct member *to, uint16_t port);

/* Returns false when out of memory. */
bool relay_server_init(struct nat *nat);
/* Returns the port for the tunnel between a and b, or 0 to refuse. key is the
 * WireGuard key of b. */
uint16_t
relay_server_allocate(struct nat *nat, int64_t now, const struct member *a,
    const struct member *b, const uint8_t key[WG_KEY_LEN]);
/* The relay process has sent its counters. c is NULL if it has ended. */
void relay_server_report(struct nat *nat, const struct relay_counters *c);

#endif
