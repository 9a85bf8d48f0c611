#ifndef WESHER_PEERS_HANDSHAKE_H
#define WESHER_PEERS_HANDSHAKE_H

#include "wesher/peers/peers.h"

#define ANSWER_WAIT (1 * US_PER_S)

struct handshake {
	int64_t at; /* the next trigger; NEVER: none planned */
	int64_t stats_at; /* equals at while that waits for counters */
	int64_t sent_at; /* the last trigger */
	uint64_t rx; /* received bytes before it */
	enum peers_news news; /* how the last came: which end triggers first */
	uint16_t sent; /* triggers of this plan */
	bool again; /* trigger once, although there was a handshake */
	bool passive; /* the other end is to begin */
	bool told; /* that this end is ready; a join tells all */
	bool turned; /* passive no longer: begin */

	/* This host or the member moved: trigger, count, trigger, listen. */
	enum { MOVED_NO, MOVED_SEND, MOVED_COUNT, MOVED_LISTEN } moved : 8;
	bool patient; /* listen for long: perhaps neither has moved */

	/* Go wesher may have dropped the session: trigger and listen. */
	bool checking; /* triggered */
	int64_t check_at; /* NEVER: none planned */
	int64_t check_due; /* it needs counters younger than this */
	int64_t check_until;
};

/* News of the member were checked. */
void handshake_news(struct peers *ps, struct peer *p, enum peers_news news);
/* The kernel has p's tunnel: fresh without a session, moved with one. */
void
handshake_applied(struct peers *ps, struct peer *p, bool fresh, bool moved);
/* The session is about to end. */
void handshake_anew(struct peer *p, enum peers_news news);
/* The session may be dead: add the peer again if nothing comes back. */
void handshake_verify(struct peers *ps, struct peer *p);
void handshake_cancel(struct peer *p);
/* All counters that were asked for have come. */
void handshake_counted(struct peers *ps);
void handshake_tick(struct peers *ps, struct peer *p);
/* Send one datagram into the tunnel. */
void handshake_trigger(const struct peers *ps, const struct peer *p);
/* If nothing was received since the last trigger, remove the peer and add it. */
void handshake_reset_if_silent(struct peers *ps, struct peer *p);

/* go_session.c: check_at has come. */
void go_session_check(struct peers *ps, struct peer *p);

#endif
