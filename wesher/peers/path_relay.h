#ifndef WESHER_PEERS_PATH_RELAY_H
#define WESHER_PEERS_PATH_RELAY_H

#include "wesher/peers/peers.h"

struct relay_port {
	uint8_t key[WG_KEY_LEN]; /* of the relay */
	struct ipport at; /* the endpoint there; ip.len 0: none */
};

/* The relay of one tunnel. */
struct path_relay {
	uint8_t asked[WG_KEY_LEN]; /* the relay that is being asked */
	unsigned rank; /* so many have failed in this search */
	int64_t rtt; /* to the relay that has answered */
	struct relay_port port; /* the last that a relay gave */
	/* The one before it, whose answer may be late, and that of the last notice.
	 * They count once packets come from there. */
	struct relay_port former, noticed;
	int64_t renew_at; /* NEVER: the tunnel is not relayed */
	bool refused; /* the last answer was a refusal */
};

/* The steps of PATH_REQUESTING, PATH_RELAYING and PATH_PAUSING. */
int64_t path_relay_request(struct peers *ps, struct peer *p);
int64_t path_relay_dial(struct peers *ps, struct peer *p);
int64_t path_relay_pause(struct peers *ps, struct peer *p);
/* The relay has announced itself, as at its start: it may have lost its ports. */
void path_relay_restarted(struct peers *ps, const struct peer *relay);
/* Handle a message of a relay. */
void path_relay_recv(struct peers *ps, const struct peer *relay,
    const struct ipport *from, const struct path_message *m);
/* Is this endpoint of p's tunnel a port of a relay? */
bool
path_relay_is_at(struct peers *ps, struct peer *p, const struct ipport *at);
/* The member that relays p's tunnel, or NULL. */
const struct peer *path_relay_of(const struct peers *ps, const struct peer *p);
/* Is there a relay to ask for p's tunnel? */
bool path_relay_exists(const struct peers *ps, const struct peer *p);
void path_relay_tick(struct peers *ps, struct peer *p);

#endif
