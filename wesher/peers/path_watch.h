#ifndef WESHER_PEERS_PATH_WATCH_H
#define WESHER_PEERS_PATH_WATCH_H

#include "wesher/peers/peers.h"

/* What the counters of one tunnel have shown. */
struct path_watch {
	bool counted; /* rx and tx are valid */
	uint64_t rx, tx;
	int64_t since; /* counters that were requested earlier do not count */
	int64_t heard_at; /* when received bytes last rose */
	unsigned flowing; /* readings in a row with received traffic */
	bool located; /* the endpoint was read since the tunnel came up */
	bool unanswered; /* traffic was sent since heard_at */
	struct ipport reported; /* the member was told that it is seen here */
};

/* The tunnel has no session and no counters. */
void path_watch_reset(struct peers *ps, struct peer *p);
/* What was received until now proves nothing. */
void path_watch_doubt(struct peers *ps, struct peer *p);
/* The tunnel works: find out by which way. */
void path_watch_up(struct peers *ps, struct peer *p);
/* The way has changed. */
void path_watch_route(struct peers *ps, struct peer *p, enum peers_path route);
/* Read the counters in a moment. */
void path_watch_soon(struct peers *ps);
void path_watch_tick(struct peers *ps);
/* wesher-priv has sent all counters. */
void path_watch_stats_done(struct peers *ps);

#endif
