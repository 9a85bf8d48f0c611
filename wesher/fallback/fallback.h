#ifndef WESHER_FALLBACK_FALLBACK_H
#define WESHER_FALLBACK_FALLBACK_H

/*
 * The TCP fallback carries WireGuard's datagrams over TCP connections between a
 * client and a member that relays: wesher-protocol(7), TCP. It runs in its own
 * process, titled "carrier", which holds no key. WireGuard and the relay reach
 * it at one UDP port, and the loopback address to which they send selects the
 * connection.
 */
#include "common/values/values.h"

struct event_base;

/*
 * A connection's number has 24 bits: a slot from 1 to FALLBACK_SLOTS, and a serial
 * number that tells it from earlier connections in that slot. The slot is the
 * second byte of an address, so 127.0.0.1 and 127.255.255.255 are never used.
 */
#define FALLBACK_SLOTS 254
#define FALLBACK_CONN(slot, serial) \
	((uint32_t)(slot) << 16 | (uint16_t)(serial))
#define FALLBACK_SLOT(conn) ((conn) >> 16)

/* On the relaying member: the loopback address from which the client appears. */
static inline struct ipaddr
fallback_client_addr(uint32_t conn)
{
	return (struct ipaddr){4,
	    {127, (uint8_t)(conn >> 16), (uint8_t)(conn >> 8), (uint8_t)conn}};
}

/* On the client: the loopback address that stands for a remote UDP port. */
static inline struct ipaddr
fallback_remote_addr(uint32_t conn, uint16_t port)
{
	return fallback_client_addr(FALLBACK_CONN(FALLBACK_SLOT(conn), port));
}

/*
 * Start the fallback process with the socket udp, which is closed here. Clients
 * may reach the ports of `relay`. Call this before the calling process holds
 * any secret. Returns 0, or -1 and sets errno.
 */
int fallback_fork(int udp, struct port_range relay);

/* A connection has closed. conn is 0 if the process has exited, closing all. */
typedef void fallback_fn(uint32_t conn);

/* Pass the process's reports to fn. Returns 0, or -1 and sets errno. */
int fallback_start(struct event_base *base, fallback_fn *fn);
void fallback_stop(void);

/* Returns the UDP port of the fallback process, or 0 if there is no such
 * process. */
uint16_t fallback_port(void);
/*
 * Give the process a copy of a connected socket, in place of the connection
 * that had the slot. Returns 0, or -1 and sets errno.
 */
int fallback_add(uint32_t conn, bool accepted, int fd);
/* Close a connection. This is not reported back. */
void fallback_remove(uint32_t conn);
/* Tell the process the port of this host's WireGuard. */
void fallback_set_wireguard(uint16_t port);

#endif
