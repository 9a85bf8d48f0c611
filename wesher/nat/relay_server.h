#ifndef WESHER_NAT_RELAY_SERVER_H
#define WESHER_NAT_RELAY_SERVER_H

#include <stdbool.h>
#include <stdint.h>

#include "common/check.h"
#include "wesher/proto/nat_message.h"
#include "wesher/proto/path_message.h"
#include "wesher/relay/relay.h"
#include "wesher/swim/member.h"

/*
 * This host relays the tunnels of other members: wesher-protocol(7), Relays. Their
 * requests are answered here, and the process of relay/ forwards the packets.
 */
struct nat;
struct relayed_pair;

/* The pairs for which this host relays. */
struct relaying {
	struct relayed_pair *pair; /* by port; NULL: this host relays nothing */
	unsigned n;
	/* As the relay process last reported them. */
	uint64_t bytes, packets, dropped, refused;
};

/* Returns false when out of memory. */
bool relay_server_init(struct nat *nat);
/* Handle a request or a pause in the name of `by`, which came from `from`. */
void relay_server_recv(struct nat *nat, const struct ipport *from,
    const struct member *by, const struct path_message *m);
/* Handle the request of an older member for its tunnel to `other`. */
void relay_server_recv_old(struct nat *nat, const struct member *by,
    const struct member *other, const struct relay_message *r);
/* The member's packets come from a different endpoint. */
void relay_server_roamed(struct nat *nat, const struct member *m);
/* The relay process has sent its counters. c is NULL if it has ended. */
void relay_server_report(struct nat *nat, const struct relay_counters *c);

#endif
