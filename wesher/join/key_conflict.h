#ifndef WESHER_JOIN_KEY_CONFLICT_H
#define WESHER_JOIN_KEY_CONFLICT_H

#include <stdint.h>

#include "common/privmsg.h"

struct mesh;

/* The members have changed: look for one with this host's WireGuard key. */
void shared_key_look(struct mesh *m, int64_t now);
/* wesher-priv has made another key, or not. */
void
shared_key_result(struct mesh *m, int64_t now, const struct priv_result *r);

#endif
