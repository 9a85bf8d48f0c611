#ifndef WESHER_SWIM_FORMER_ADDR_H
#define WESHER_SWIM_FORMER_ADDR_H

#include "wesher/swim/merge.h"

#define FORMERS	    4 /* of this host */
#define MOVED_MAX   64 /* other members */
#define REFUTED_MAX 2 /* leaves of one former address */
#define FORMER_TIME (300 * SEC) /* others may list an old address so long */

struct former_addrs {
	struct former {
		struct ipport at;
		int64_t until;
		uint32_t inc; /* its highest known one there */
		unsigned refuted; /* how often a higher one was listed */
	} own[FORMERS];
	unsigned nown;
	int64_t tell_at; /* the next leave of an own address, at the earliest */
	struct moved {
		struct member *m; /* NULL: free */
		struct ipport from;
		uint32_t inc; /* with which it left there */
		int64_t until;
		int64_t retell_at; /* when to gossip its alive, or NEVER */
	} moved[MOVED_MAX];
	unsigned nmoved;
};

/* This host has left an address, with that incarnation. */
void former_addr_add(struct swim *s, const struct ipport *at, uint32_t inc);
bool former_addr_is(struct swim *s, const struct ipport *at);
/* `to` still lists this host at `at`, with incarnation inc: send the leave. */
void former_addr_tell(struct swim *s, const struct ipport *at, uint32_t inc,
    const struct ipport *to);

/* m left `from` with incarnation inc, and has another address. */
void former_addr_moved(
    struct swim *s, struct member *m, const struct ipport *from, uint32_t inc);
/*
 * Another member lists m at `at`. True when m moved from there; the sender is
 * then told, if it can be without ending m at its new address.
 */
bool former_addr_stale(struct swim *s, const struct member *m,
    const struct ipport *at, uint32_t inc, const struct via *v);
void former_addr_forget(struct swim *s, const struct member *m);
void former_addr_run(struct swim *s);
int64_t former_addr_deadline(const struct swim *s);

#endif
