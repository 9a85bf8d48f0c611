#ifndef WESHER_NAT_NAT_H
#define WESHER_NAT_NAT_H

#include "wesher/addr/addrs.h"
#include "wesher/nat/detect.h"
#include "wesher/nat/mapping.h"
#include "wesher/nat/portcheck.h"
#include "wesher/nat/recall.h"
#include "wesher/nat/relaying.h"
#include "wesher/nat/tcp_path.h"

/* By which path this host and a member reach each other. */
struct nat {
	struct self *self;
	const struct conf *conf;
	struct state *state;
	struct addrs *addrs;

	struct nat_detect detect;
	struct mapping mapping;
	struct relaying relaying;
	struct tcp_paths tcp;
	struct portchecks portchecks;
	struct recall recall;
};

/* Returns false when out of memory. */
bool nat_init(struct nat *nat, struct addrs *addrs);
void nat_free(struct nat *nat);
void nat_member_event(struct nat *nat, const struct swim_event *ev);
void nat_tick(struct nat *nat, int64_t now);
int64_t nat_deadline(const struct nat *nat);

#endif
