#ifndef WESHER_PEERS_PEER_REQUEST_H
#define WESHER_PEERS_PEER_REQUEST_H

#include <sys/queue.h>

#include "wesher/peers/peer_validate.h"

/* A refused request is repeated after this delay, which doubles each time. */
#define RETRY_DELAY_MIN (5 * US_PER_S)

/* The request to wesher-priv for one peer. A peer has only one at a time. */
struct peer_request {
	TAILQ_ENTRY(peer) entry; /* in the list queue or flight */
	enum { REQ_NONE, REQ_QUEUED, REQ_SET, REQ_DEL } state;
	uint32_t seq;
	struct tunnel *sent; /* while REQ_SET, else NULL */
	int64_t retry_at; /* NEVER: not waiting */
	int32_t backoff; /* us */
	int16_t refused; /* the errno of the last refusal */
	bool reset; /* remove the peer and add it, for a new handshake */
	bool renew; /* set the endpoint of its path, even if it is the same */
	bool resend; /* the same tunnel, with different signatures or flags */
	bool keepalive; /* as requested last */
	bool handover; /* it waits for the former owner's request */
};

struct peer_requests {
	TAILQ_HEAD(, peer) queue, flight;
	unsigned nqueued, nflight;
	unsigned marked; /* unanswered since peers_mark_requests() */
	int64_t stats_at; /* when counters were last requested */
	int64_t stats_done_at; /* when the end of the answer came */
	uint32_t stats_seq;
	bool stats_refused; /* wesher-priv was still answering somebody else */
};

void peer_requests_init(struct peer_requests *r);

/* Queue p, unless the kernel has what is wanted or p waits until retry_at. */
void peer_enqueue(struct peers *ps, struct peer *p);
/* Queue p without waiting for retry_at. */
void peer_retry(struct peers *ps, struct peer *p);
/* Send queued requests, as far as the limit of unanswered ones allows. */
void peer_send_requests(struct peers *ps);
/* Have wesher-priv remove the peer and add it in one step. */
void peer_reset(struct peers *ps, struct peer *p);

/* Were the counters requested at `since` or later? If not, request them. */
bool peer_stats_fresh(struct peers *ps, int64_t since);
/* When to call peer_stats_fresh() again after it has returned false. */
int64_t peer_stats_due(const struct peers *ps);

#endif
