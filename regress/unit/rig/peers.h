#ifndef REGRESS_PEERS_RIG_H
#define REGRESS_PEERS_RIG_H

/*
 * The peers code in virtual time: members of any kind, its requests to
 * wesher-priv, and the answers. One rig per program.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>
#include <errno.h>

#include "common/log.h"
#include "common/sys/sys.h"
#include "common/values/values.h"
#include "wesher/gossip/peers/peers_int.h"
#include "wesher/gossip/swim/swim.h"

#define WALL 1000 /* the wall clock at the start */

struct asked {
	enum { SET, DEL } what;
	int64_t at;
	uint32_t seq;
	struct policy_peer_set set;
	uint8_t key[WG_KEY_LEN];
};

struct peers_world {
	struct peers *peers;
	struct peers_config cfg;
	struct asked asked[2048];
	unsigned nasked, answered, stats, triggers, announced, relays, lines;
	unsigned losses; /* calls of ops.lost */
	bool poor; /* requests to wesher-priv run out of memory */
	bool v4alone; /* the host has no IPv6 */
	uint32_t stats_seq;
	struct ipaddr triggered, addr; /* the last event, and its member */
	struct ipport seen; /* where the kernel sees all members; or ip.len 0 */
	unsigned refused; /* by so many, at the last question for a relay */
	enum peers_addr addr_is;
	uint32_t seq;
	int64_t now;
};
extern struct peers_world w;

void on_trigger(void *arg, const struct ipaddr *overlay);
int64_t on_wall(void *arg);
void on_announce(void *arg, struct member *m);

extern const struct peers_ops ops;

int setup(void **state);
int teardown(void **state);

/* Where others see this host, which is behind NAT. */
extern struct outer outer;

int setup_behind_nat(void **state);
bool is_passive(const struct asked *a);

/* The session ends, and the kernel begins another one. */
bool is_reset(const struct asked *a);

uint8_t *addr(struct member *m);

/* The member changes its metadata. */
void announce_bytes(struct member *m, const void *meta, size_t len);

void announce(struct member *m, const struct meta *meta);

/* A correct member: its key is k repeated, its name derives its address. */
struct member *member(const char *name, uint8_t k, bool ours);

void decode(const struct member *m, struct meta *meta);
void update(struct member *m, enum peers_news news);

/* wesher-priv answers the oldest open request. */
void answer_one(int error);

/* wesher-priv answers all open requests with this error. */
void answer(int error);

enum peer_why why(const struct member *m);
void stat_of(const struct member *m, int64_t handshake, uint64_t rx);

/* Let time pass; statistics report this handshake for every peer. */
void
run_for(int64_t us, const struct member *m, int64_t handshake, uint64_t rx);

bool is_zero(const uint8_t key[WG_KEY_LEN]);

/* The member fails, and its tunnel has no newer handshake. */
void bury(struct member *m);

void drop(struct member *m);

#endif
