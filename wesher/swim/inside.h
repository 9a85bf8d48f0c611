#ifndef WESHER_SWIM_INSIDE_H
#define WESHER_SWIM_INSIDE_H

#include "wesher/proto/message.h"
#include "wesher/swim/pushpull_state.h"
#include "wesher/swim/swim.h"

/*
 * Inside members have an address that only tunnels reach: wesher-protocol(7),
 * INSIDE MEMBERS. Those that do not know such members would call them dead, so
 * they hear nothing of them.
 */

/* Read has_ext and inside from the metadata and address of m. */
void inside_learn(struct swim *s, struct member *m);
/* May the member at `to` hear of m? */
bool inside_tells(
    const struct swim *s, const struct ipport *to, const struct member *m);
/* Can this host send to m? */
bool inside_linked(const struct swim *s, const struct member *m);
/* This host has news of m from itself. Tell the inside members, which reach few
 * others: gossip alone would miss some. */
void inside_spread(struct swim *s, const struct member *m);
/* m has become a suspect. Gossip alone may not tell it, if it is inside. */
void inside_warn(struct swim *s, const struct member *m);
/* Is this news of an inside member from itself, before its tunnel works? */
bool inside_is_first_hand(
    const struct swim *s, const struct member *m, const struct via *v);
/* Does the member at `to` see inside members? */
bool inside_seen(const struct swim *s, const struct ipport *to);

/* The user state of a push/pull says whether its sender sees inside members. */
#define INSIDE_MARK_LEN 6
void inside_put_mark(uint8_t mark[INSIDE_MARK_LEN]);
bool inside_has_mark(const uint8_t *user, size_t len);

/* This host is inside: announce it to m, with a ping that m answers to where the
 * packet came from. */
void inside_hello(struct swim *s, const struct member *m);
/* An ack came from that address. */
void inside_ack(
    struct swim *s, const struct ipport *from, const struct msg_ack *ack);

#endif
