#ifndef WESHER_ROUTES_REQUEST_H
#define WESHER_ROUTES_REQUEST_H

#include "common/clock.h"
#include "common/privmsg.h"

#define ROUTE_RETRY_INTERVAL (5 * US_PER_S)

/* The last request to wesher-priv about a route or a device. Zeros: there was none. */
struct route_request {
	uint32_t seq; /* 0: it is answered */
	int error;
	int64_t retry_at; /* after an error */
	bool is_granted;
};

/* An error of such a request in words. */
const char *route_refusal(int error);

/* seq is 0 if memory was short, which counts as a refusal. */
static inline void
route_request_sent(struct route_request *q, int64_t now, uint32_t seq)
{
	q->seq = seq;
	q->retry_at = now + ROUTE_RETRY_INTERVAL;
}

static inline bool
route_request_is_due(const struct route_request *q, int64_t now)
{
	return q->seq == 0 && !q->is_granted && now >= q->retry_at;
}

/* Take the answer. Returns true if it differs from the last one. */
static inline bool
route_request_answered(struct route_request *q, const struct priv_result *r)
{
	const bool is_news = r->error == 0 || r->error != q->error;

	q->seq = 0;
	q->error = r->error;
	q->is_granted = r->error == 0;
	return is_news;
}

#endif
