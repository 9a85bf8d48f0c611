#ifndef WESHER_RELAY_RELAY_INT_H
#define WESHER_RELAY_RELAY_INT_H

#include "wesher/relay/relay.h"

/*
 * The gossip process sends this to set the pair of a port. Empty addresses free
 * the port.
 */
struct relay_request {
	uint16_t port;
	struct ipaddr side[2];
};

/* Enter the sandbox of the relay process. Returns 0, or -1. */
int relay_confine(void);

#endif
