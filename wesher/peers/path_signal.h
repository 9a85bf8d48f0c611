#ifndef WESHER_PEERS_PATH_SIGNAL_H
#define WESHER_PEERS_PATH_SIGNAL_H

#include "wesher/peers/peers.h"

/* Do both ends take gossip through the tunnel, and so can exchange echoes? */
bool path_signal_echoes(const struct peers *ps, const struct peer *p);
/* Send something into the tunnel that the other end answers. */
void path_signal_echo(struct peers *ps, struct peer *p, uint16_t tag);
/* The gossip address at which packets reach the member outside its tunnel. */
void path_signal_addr(const struct peer *p, struct ipport *at);
/* All such addresses, from i = 0 on. Returns false after the last. */
bool path_signal_nth_addr(const struct peer *p, unsigned i, struct ipport *at);
/* Begin a message to p's member, with the nonce of p's search. */
void path_signal_fill(const struct peers *ps, const struct peer *p,
    enum path_kind kind, struct path_message *m);
/* Send a message to an address, unless too many were sent. */
void path_signal_send_at(
    struct peers *ps, const struct ipport *at, const struct path_message *m);
/* Send it to a member: through its tunnel if that works, else to its address. */
void path_signal_send(
    struct peers *ps, const struct peer *to, const struct path_message *m);
/* Send it by a member that forwards it. Returns false if there is none. */
bool path_signal_by_helper(
    struct peers *ps, const struct peer *to, const struct path_message *m);
/* Can this host send to that member, which others can reach? */
bool path_signal_reaches(const struct peer *p);
/* The time since this host sent what m answers. */
int64_t path_signal_rtt(const struct peers *ps, const struct path_message *m);

#endif
