#ifndef WESHER_SWIM_TWIN_H
#define WESHER_SWIM_TWIN_H

#include "wesher/swim/earlier_run.h"

struct scan;

enum twin_state {
	TWIN_NONE, /* the last answer had no such entry */
	TWIN_ASKED, /* the entry's host has shown no sign of life */
	TWIN_ALIVE
};

struct twin {
	enum twin_state state;
	uint32_t seqno; /* of the indirect pings */
	uint32_t inc; /* only a running host raises the entry above this */
	int64_t until; /* silence until then makes the entry this host's own */
};

/*
 * Judge the answer to a join at `via`. Returns OWNER_SELF if no twin is in the
 * way, and OWNER_UNKNOWN if the join has to be repeated.
 */
enum entry_owner
twin_judge(struct swim *s, const struct ipport *via, const struct scan *scan);
void twin_ack(struct swim *s, uint32_t seqno);
/* A ping with this host's name has arrived. */
void twin_pinged(struct swim *s);

#endif
