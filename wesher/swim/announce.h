#ifndef WESHER_SWIM_ANNOUNCE_H
#define WESHER_SWIM_ANNOUNCE_H

#include <stdbool.h>

#include "wesher/proto/message.h"
#include "wesher/swim/member.h"

#define EXT_BURST    256 /* unicast alives at a time */
#define EXT_GAP	     (SEC / 4)
#define LISTED_CHECK (15 * SEC)

struct swim;

struct announce {
	int64_t at; /* of the next burst of unicast alives, or NEVER */
	/* Until another member shows that it knows this host: when to exchange
	 * states with one (or NEVER), and the gap after that. */
	int64_t listed_at, listed_gap;
	bool again; /* a member listed this host as gone: announce it to all */
};

/* member.announce: learned by a join, then handed over by swim_announce. */
enum announce_state { ANNOUNCE_NO, ANNOUNCE_LEARNED, ANNOUNCE_DUE };

/* The incarnation after inc; it stays at the ceiling. */
uint32_t announce_above(uint32_t inc);
/* Broadcast this host's alive with a new incarnation. */
void announce_renew(struct swim *s, uint32_t inc);
/* Send this host's alive to every living member, in bursts. */
void announce_to_all(struct swim *s);
/* Another member knows this host. */
void announce_listed(struct swim *s);
/* Announce again in `in` us unless another member shows that by then. */
void announce_check(struct swim *s, int64_t in);
/* Announce the address in the form under which others list it. */
void announce_adopt(struct swim *s, const struct slice *addr);
void announce_run(struct swim *s);
/* This host's entry has another address or other metadata. */
void announce_changed(struct swim *s);

#endif
