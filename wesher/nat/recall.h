#ifndef WESHER_NAT_RECALL_H
#define WESHER_NAT_RECALL_H

#include "common/privmsg.h"

/* At most this many tunnels are recalled. */
#define RECALL_MAX 256

struct member;
struct nat;
struct state_node;

/* A tunnel of the last run that peers/ has not set yet. */
struct recalled {
	uint8_t key[WG_KEY_LEN];
	struct ipport
	    addr; /* where the member is joined: its overlay address */
	uint32_t seq; /* of the request to wesher-priv */
};

struct recall {
	struct recalled *v;
	unsigned n;
	int64_t until; /* when the remaining tunnels are removed */
};

/* Sends the request to wesher-priv if the member may have a tunnel. Returns its number,
 * or 0. */
typedef uint32_t recall_request(
    void *arg, const struct state_node *n, const struct priv_peer_set *p);
/* Request the tunnels of the saved members behind NAT. */
void
recall_start(struct nat *nat, int64_t now, recall_request *request, void *arg);
/* Pass each answer to a PEER_SET. Returns the address at which a member can be
 * joined if the answer says that its recalled tunnel exists, or else NULL. */
const struct ipport *
recall_result(struct nat *nat, const struct priv_result *r);
/* Remove a tunnel that has the member's overlay address and a different key.
 * Call it before peers/ learns of the member. */
void recall_make_way(struct nat *nat, const struct member *mb);
void recall_tick(struct nat *nat, int64_t now);
int64_t recall_deadline(const struct nat *nat);

#endif
