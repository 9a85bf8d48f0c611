#ifndef WESHER_PEERS_PEER_REQUEST_H
#define WESHER_PEERS_PEER_REQUEST_H

#include <sys/queue.h>

#include "wesher/peers/peer_validate.h"

#define RETRY_MIN (5 * US_PER_S) /* after a refusal, doubled each time */

/* What is asked of wesher-priv for one peer: one request at a time. */
struct peer_request {
	TAILQ_ENTRY(peer) entry; /* of the queue, or those in flight */
	enum { REQ_NONE, REQ_QUEUED, REQ_SET, REQ_DEL } state;
	uint32_t seq;
	struct tunnel *sent; /* while REQ_SET, else NULL */
	int64_t retry_at; /* NEVER: not waiting */
	int32_t backoff; /* us */
	int16_t refused; /* the errno */
	bool reset; /* remove the peer and add it, for a new handshake */
	bool handover; /* it waits for the request of a peer that lost to it */
};

struct peer_requests {
	TAILQ_HEAD(, peer) queue, flight;
	unsigned nqueued, nflight;
	unsigned marked; /* of them, to be answered since peers_mark() */
	int64_t stats_at, stats_got; /* the last STATS, and its last answer */
	uint32_t stats_seq;
};

void peer_requests_init(struct peer_requests *r);

/* Queue p, unless the kernel has what is wanted or p waits until retry_at. */
void peer_enqueue(struct peers *ps, struct peer *p);
/* Queue p at once. */
void peer_retry(struct peers *ps, struct peer *p);
/* Send what is queued, a bounded number at a time. */
void peer_pump(struct peers *ps);
/* Have wesher-priv remove the peer and add it in one step. */
void peer_reset(struct peers *ps, struct peer *p);

/* Are all counters younger than since? If not, ask for them. */
bool peer_stats_fresh(struct peers *ps, int64_t since);
/* If they were not: when to call it again. */
int64_t peer_stats_due(const struct peers *ps);

#endif
