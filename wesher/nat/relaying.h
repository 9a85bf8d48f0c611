#ifndef WESHER_NAT_RELAYING_H
#define WESHER_NAT_RELAYING_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/addr.h"
#include "common/check.h"
#include "wesher/swim/member.h"

/*
 * Members relay the tunnels of others that find no direct path:
 * wesher-protocol(7), INSIDE MEMBERS. relay_ask.c asks, relay_give.c answers, and
 * the process of relay/ forwards.
 */
struct mesh;

enum relaying_kind { RELAYING_ASK = 'Y', RELAYING_ANSWER = 'y' };

/* One end of the tunnel to the other asks, or is answered. */
struct relaying_msg {
	enum relaying_kind kind;
	uint16_t port; /* at the relay; 0: none, as in each question */
	uint8_t key[WG_KEY_LEN]; /* the other end's, for WireGuard */
};
void relaying_send(
    struct mesh *m, const struct member *to, const struct relaying_msg *r);
/* False: this is no such message. */
bool relaying_packet(struct mesh *m, int64_t now, const struct ipport *from,
    const uint8_t *plain, size_t len);

/* The name of a pair, whichever is first: the exclusive or of their keys. */
void relaying_pair(const uint8_t a[WG_KEY_LEN], const uint8_t b[WG_KEY_LEN],
    uint8_t pair[WG_KEY_LEN]);

/* Ask for a relay of the tunnel to `to`. refused: by so many. */
void relay_ask(void *arg, const struct member *to, unsigned refused);
void relay_answered(struct mesh *m, int64_t now, const struct member *by,
    const struct member *to, uint16_t port);

/* The pairs that this host relays for. */
struct relay_pair;
struct relaying {
	struct relay_pair *pair; /* by port; NULL: it relays nothing */
	unsigned n;
	uint64_t bytes, packets, dropped, refused; /* by the relay process */
};
/* True, or out of memory. */
bool relay_give_init(struct mesh *m);
/* The port for these two, or 0. */
uint16_t relay_give(struct mesh *m, int64_t now, const struct member *a,
    const struct member *b, const uint8_t key[WG_KEY_LEN]);

#endif
