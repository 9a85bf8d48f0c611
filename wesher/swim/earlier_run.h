#ifndef WESHER_SWIM_EARLIER_RUN_H
#define WESHER_SWIM_EARLIER_RUN_H

#include "wesher/swim/merge.h"

#define EARLIER_PROBES_MAX 8 /* in one run of this host */

struct earlier_run {
	struct ipport at; /* the address that was probed last */
	struct ipport told_by; /* the member that lists this host there */
	uint32_t inc, seqno;
	int64_t until; /* the end of the probe; NEVER: none is under way */
	unsigned nprobes;
	bool taken; /* a different host lives at that address */
};

/* Whose is an entry with this host's name and a different address? */
enum entry_owner {
	OWNER_OTHER, /* a different host has the name */
	OWNER_SELF, /* this host had that address */
	OWNER_UNKNOWN /* the address is being probed */
};

/* Judge such an entry, and probe its address if necessary. */
enum entry_owner earlier_run_owner(struct swim *s, const struct ipport *at,
    uint32_t inc, const struct slice *meta, const struct via *v);
/* A ping for this host came. True: it is that probe, which gets no answer. */
bool earlier_run_ping(struct swim *s, uint32_t seqno);
void earlier_run_ack(struct swim *s, uint32_t seqno);
/* A different host lives at that address: never send its leave again. */
void earlier_run_taken(struct swim *s, const struct ipport *at);
void earlier_run_tick(struct swim *s);

#endif
