#ifndef WESHER_PEERS_TUNNEL_EVENTS_H
#define WESHER_PEERS_TUNNEL_EVENTS_H

#include "wesher/peers/peers.h"

struct tunnel_events {
	int64_t warn_at; /* the earliest time for the next warning */
	int64_t lost_at; /* when it last lost its session or its peer */
	bool up; /* it had a handshake and has not grown stale */
	uint8_t polls; /* 1 + polls since it sent without a session, or 0 */
};

/* The polling of counters while events are being followed. */
struct tunnel_watch {
	/* The first poll is the baseline: it reports no tunnel as new. */
	enum { WATCH_OFF, WATCH_BASELINE, WATCH_ON } state;
	int64_t since; /* when the polling started */
	int64_t at; /* the next poll; NEVER: none */
	uint32_t seq; /* the sequence number of the last poll */
};

/* Report why p has no tunnel. Warnings in the log are rate-limited. */
void tunnel_report_refusal(struct peers *ps, struct peer *p);
/* Report the way that p's tunnel takes. */
void tunnel_report_path(const struct peers *ps, const struct peer *p);
/* outage.c: warn once if p's search for a path has failed for a minute. */
void tunnel_report_outage(struct peers *ps, struct peer *p);
void tunnel_events_tick(struct peers *ps);
/* Compare new counters with those in p. Call it before p is updated. */
void tunnel_events_stat(
    struct peers *ps, struct peer *p, const struct priv_stat *st);
/* wesher-priv has sent all counters. */
void tunnel_events_stats_done(struct peers *ps);

#endif
