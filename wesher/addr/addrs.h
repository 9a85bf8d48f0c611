#ifndef WESHER_ADDR_ADDRS_H
#define WESHER_ADDR_ADDRS_H

#include "wesher/addr/kept_addr.h"
#include "wesher/addr/overlay_addr.h"
#include "wesher/addr/overlay_conflict.h"
#include "wesher/addr/overlay_probe.h"
#include "wesher/addr/underlay.h"
#include "wesher/self/self.h"

/* Which underlay and overlay addresses this host has. */
struct addrs {
	struct self *self;
	const struct conf *conf;
	struct state *state;

	struct underlay underlay;
	struct kept_addr kept;
	struct overlay_addr overlay;
	struct overlay_conflict conflict;
};

void addrs_init(struct addrs *addrs, struct self *self);
void addrs_free(struct addrs *addrs);
/* back is true if the member had failed and has returned. */
void
addrs_member_event(struct addrs *addrs, const struct swim_event *ev, bool back);
/* These two also run before the mesh starts, unlike in other subjects. */
void addrs_tick(struct addrs *addrs, int64_t now);
int64_t addrs_deadline(const struct addrs *addrs);

#endif
