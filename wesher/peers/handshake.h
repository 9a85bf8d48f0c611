#ifndef WESHER_PEERS_HANDSHAKE_H
#define WESHER_PEERS_HANDSHAKE_H

#include "wesher/peers/peers.h"

/* The longest time that an answer through a tunnel is expected to take. */
#define ANSWER_TIMEOUT (1 * US_PER_S)

struct handshake {
	int64_t at; /* the next step; NEVER: none is planned */
	int64_t stats_at; /* equals `at` while the step waits for counters */
	int64_t sent_at; /* when the last trigger was sent */
	int64_t doubt_at; /* without a handshake, path.c takes over then */
	int64_t fresh_at; /* older counters lack this tunnel */
	uint64_t rx; /* bytes received before that trigger */
	enum peers_news news; /* how the latest news arrived */
	uint16_t sent; /* attempts for this handshake */
	bool retrigger; /* trigger once, even after a handshake */
	bool passive; /* the other end is to initiate */
	bool announced; /* the other end was sent an alive, or a join */
	bool takes_over; /* this passive end is about to initiate */

	/*
	 * The steps after this host or the member has moved: send a trigger,
	 * read the counters and send a second one, then expect an answer.
	 */
	enum { MOVED_NONE, MOVED_SEND, MOVED_COUNT, MOVED_LISTEN } moved : 8;
	bool awaits_keepalive; /* the move is uncertain: wait longer */

	/* go_session.c checks whether Go wesher has dropped the session. */
	bool checking; /* a trigger was sent */
	int64_t check_at; /* the next check; NEVER: none is planned */
	int64_t check_due; /* the check needs counters newer than this */
	int64_t check_until;
};

/* Decide which end initiates, after news about the member. */
void handshake_news(struct peers *ps, struct peer *p, enum peers_news news);
/*
 * The kernel has set p's tunnel. fresh means that it has no session, moved that
 * its endpoint has changed.
 */
void
handshake_applied(struct peers *ps, struct peer *p, bool fresh, bool moved);
/* The session is about to end: choose the passive end for the next one. */
void handshake_restart(struct peer *p, enum peers_news news);
/* The session may be dead: reset the peer if a trigger gets no answer. */
void handshake_verify(struct peers *ps, struct peer *p);
void handshake_cancel(struct peer *p);
/* wesher-priv has sent all counters: run the steps that waited for them. */
void handshake_stats_done(struct peers *ps);
void handshake_tick(struct peers *ps, struct peer *p);
/* Send one datagram into the tunnel. */
void handshake_trigger(const struct peers *ps, const struct peer *p);
/* Reset the peer if nothing was received since the last trigger. */
void handshake_reset_if_silent(struct peers *ps, struct peer *p);

/* Run the check that is due at check_at (go_session.c). */
void go_session_check(struct peers *ps, struct peer *p);

#endif
