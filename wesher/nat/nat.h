#ifndef WESHER_NAT_NAT_H
#define WESHER_NAT_NAT_H

#include "wesher/addr/addrs.h"
#include "wesher/nat/detect.h"
#include "wesher/nat/mapping.h"
#include "wesher/nat/portcheck.h"
#include "wesher/nat/recall.h"
#include "wesher/nat/relay_server.h"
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
	/* What nat_path_lost() leaves to the next tick, since peers/ is busy. */
	bool saw_inside; /* the path to an inside member is new or lost */
	bool needs_observer; /* a punch with a guessed port has failed */
	bool found_router; /* mapping.neighbour has changed */
	struct ipport rejoin; /* ip.len 0: no join */
	/* A lost path starts a join no earlier than this. The interval grows. */
	int64_t rejoin_at, rejoin_interval;
	int64_t exchange_at; /* an unknown member causes none earlier */
	struct recall recall;
};

/* Returns false when out of memory. */
bool nat_init(struct nat *nat, struct addrs *addrs);
void nat_free(struct nat *nat);
/* This host's addresses have changed. moved: so has the one that it announces. */
void nat_net_changed(struct nat *nat, bool moved);
/* A join has reached the member at this address. */
void
nat_joined(struct nat *nat, const struct member *m, const struct ipport *at);
/* The member has not answered this ping in time. */
void nat_member_silent(
    struct nat *nat, const struct member *m, const struct slice *ping);
/* The callbacks `roamed` and `lost` of struct peers_ops. */
void nat_roamed(struct nat *nat, const struct member *m);
void nat_path_lost(struct nat *nat, const struct member *m, bool first);
/* Handle a path message that came from this address. */
void nat_recv_path(
    struct nat *nat, const struct ipport *from, const struct path_message *m);
/* Handle the relay message of an older member that announces this address. */
void nat_recv_relay(
    struct nat *nat, const struct ipport *from, const struct relay_message *r);
void nat_member_event(struct nat *nat, const struct swim_event *ev);
void nat_tick(struct nat *nat, int64_t now);
int64_t nat_deadline(const struct nat *nat);

#endif
