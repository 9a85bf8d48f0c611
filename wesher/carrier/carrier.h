#ifndef WESHER_CARRIER_CARRIER_H
#define WESHER_CARRIER_CARRIER_H

#include "common/addr.h"

/*
 * The carrier moves WireGuard's datagrams over TCP connections between a client
 * and a member that relays: wesher-protocol(7), TCP. It runs in its own process,
 * which has no key. WireGuard and the relay reach it at one UDP port, and the
 * loopback address to which they send selects the connection.
 */
struct event_base;

/*
 * A connection's number has 24 bits: a slot from 1 to CARRIER_SLOTS, and a serial
 * number that tells it from earlier connections in that slot. The slot is the
 * second byte of an address, so 127.0.0.1 and 127.255.255.255 are never used.
 */
#define CARRIER_SLOTS		   254
#define CARRIER_CONN(slot, serial) ((uint32_t)(slot) << 16 | (uint16_t)(serial))
#define CARRIER_SLOT(conn)	   ((conn) >> 16)

/* At the member that relays: the address at which the client appears. */
static inline struct ipaddr
carrier_client_addr(uint32_t conn)
{
	return (struct ipaddr){4,
	    {127, (uint8_t)(conn >> 16), (uint8_t)(conn >> 8), (uint8_t)conn}};
}

/* At the client: the address that stands for a UDP port of the other end. */
static inline struct ipaddr
carrier_remote_addr(uint32_t conn, uint16_t port)
{
	return carrier_client_addr(CARRIER_CONN(CARRIER_SLOT(conn), port));
}

/* The slot of either kind of address, or 0 for any other address. */
static inline unsigned
carrier_slot_of(const struct ipaddr *a)
{
	return a->len == 4 && a->b[0] == 127 && a->b[1] <= CARRIER_SLOTS
		   ? a->b[1]
		   : 0;
}

/*
 * Start the carrier process with the socket udp, which is closed here. Clients
 * may reach the ports of `relay`. Call this before the calling process holds any
 * secret. Returns 0, or -1 and sets errno.
 */
int carrier_fork(int udp, struct port_range relay);

/* A connection has ended. conn is 0 if the carrier process has, with all of them. */
typedef void carrier_fn(uint32_t conn);

/* Pass the carrier's reports to fn. Returns 0, or -1 and sets errno. */
int carrier_start(struct event_base *base, carrier_fn *fn);
void carrier_stop(void);

/* The carrier's UDP port, or 0 if there is no carrier. */
uint16_t carrier_port(void);
/*
 * Give the carrier a copy of a connected socket, in place of the connection that
 * had the slot. Returns 0, or -1 and sets errno.
 */
int carrier_add(uint32_t conn, bool accepted, int fd);
/* Close a connection. Its end is not reported. */
void carrier_remove(uint32_t conn);
/* Tell the carrier the port of this host's WireGuard. */
void carrier_set_wireguard(uint16_t port);

#endif
