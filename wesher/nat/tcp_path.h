#ifndef WESHER_NAT_TCP_PATH_H
#define WESHER_NAT_TCP_PATH_H

#include <sys/queue.h>

#include "wesher/proto/tcp_message.h"
#include "wesher/swim/member.h"

/*
 * The TCP connections that carry WireGuard's packets between a client and a member
 * that relays: wesher-protocol(7), TCP. They are opened and accepted here, and the
 * process of carrier/ moves the packets. peers/ decides when a tunnel uses one.
 */
struct nat;
struct tcp_conn;

/* The other slots of the carrier are for connections that this host opens. */
#define TCP_CLIENTS_MAX 240

struct tcp_paths {
	LIST_HEAD(, tcp_conn) list; /* the newest first */
	unsigned last_slot;
	uint16_t serial;
	uint16_t wgport; /* as the carrier knows it */
};

/*
 * Start to connect to the relay at this address, unless this host is connected or
 * connecting. peers_tcp_changed() is called when the connection is up, has failed
 * or is lost, but never from within these three functions.
 */
void tcp_path_open(
    struct nat *nat, const struct member *relay, const struct ipport *at);
/* Get the WireGuard endpoint that stands for a UDP port of the relay. Returns false
 * unless this host is connected. */
bool tcp_path_endpoint(const struct nat *nat, const struct member *relay,
    uint16_t port, struct ipport *out);
/* Close the connection that this host has opened, or give up connecting. */
void tcp_path_close(struct nat *nat, const struct member *relay);

/* Does this host accept connections? */
bool tcp_path_offered(const struct nat *nat);
/* Answer the request of a client, while its stream is handled. */
enum tcp_answer tcp_path_accept(struct nat *nat, const struct tcp_request *r);
/* The stream of tcp_path_open() has ended. why is NULL if it was answered. */
void
tcp_path_reply(struct nat *nat, uint32_t id, uint8_t answer, const char *why);
/* The carrier reports the end of a connection, or with 0 its own. */
void tcp_path_ended(struct nat *nat, uint32_t conn);
/* Close the connections to and from a member that has left or is forgotten. */
void tcp_path_forget(struct nat *nat, const struct member *m);

void tcp_path_tick(struct nat *nat);
int64_t tcp_path_deadline(const struct nat *nat);
void tcp_path_free(struct nat *nat);

#endif
