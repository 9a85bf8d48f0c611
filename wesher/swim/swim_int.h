#ifndef WESHER_SWIM_SWIM_INT_H
#define WESHER_SWIM_SWIM_INT_H

#define SEC   1000000LL /* us */
#define NEVER INT64_MAX

#define MESSAGE_MAX 1024 /* bytes of any message but a push/pull */

#include "common/bucket.h"
#include "wesher/proto/message.h"
#include "wesher/swim/addr_conflict.h"
#include "wesher/swim/announce.h"
#include "wesher/swim/awareness.h"
#include "wesher/swim/broadcast_queue.h"
#include "wesher/swim/earlier_run.h"
#include "wesher/swim/evict.h"
#include "wesher/swim/feed.h"
#include "wesher/swim/former_addr.h"
#include "wesher/swim/gossip.h"
#include "wesher/swim/indirect_probe.h"
#include "wesher/swim/inside.h"
#include "wesher/swim/join.h"
#include "wesher/swim/leave.h"
#include "wesher/swim/member.h"
#include "wesher/swim/merge.h"
#include "wesher/swim/new_name.h"
#include "wesher/swim/pick.h"
#include "wesher/swim/probe.h"
#include "wesher/swim/pushpull.h"
#include "wesher/swim/pushpull_newcomers.h"
#include "wesher/swim/ratelimit.h"
#include "wesher/swim/refute.h"
#include "wesher/swim/streams.h"
#include "wesher/swim/suspicion.h"
#include "wesher/swim/swim.h"
#include "wesher/swim/twin.h"
#include "wesher/swim/unconfirmed.h"

enum swim_mode {
	SWIM_RUN,
	SWIM_LEAVING, /* the leave is being broadcast */
	SWIM_GONE, /* it was: answer pings, nothing else */
	SWIM_SILENT /* before the return under another address */
};

struct swim {
	const struct swim_profile *prof;
	const struct swim_ops *ops;
	void *arg;
	bool (*connects)(void *arg, const struct ipport *to);
	void (*reported)(void *arg, const struct member *from,
	    const uint8_t alive[MEMBER_IDS / 8]);
	enum swim_name (*judge_name)(void *arg, const struct swim_new_name *n);
	void *judge_arg;
	unsigned max_members;
	struct ipnet inside;
	unsigned ninside; /* members, with this host */
	uint32_t hello; /* random: see inside.c */
	struct bucket spread; /* the limit of inside_spread() */
	struct msg_scratch *scratch;

	int64_t now;
	enum swim_mode mode;
	uint32_t inc; /* this host's incarnation */
	struct member_table t;
	struct member *self;
	unsigned others_alive; /* alive or suspect, without this host */
	unsigned nleft; /* in the table, this host too */
	unsigned joined; /* members that became alive, ever */
	struct swim_counters count;

	struct announce announce;
	struct aware aware;
	struct bcast_queue queue;
	struct conflicts conflicts;
	struct earlier_run earlier;
	struct evict_list evict[EVICT_CLASSES];
	struct feeds feeds;
	struct former_addrs former;
	struct gossip gossip;
	struct indirect indirect;
	struct joins joins;
	struct leave leave;
	struct limits limits;
	struct newcomers newcomers;
	struct probe probe;
	struct pushpull pushpull;
	struct refute refute;
	struct streams streams;
	struct suspicions suspects;
	struct twin twin;
	struct unconfirmed_list unconfirmed;
};

uint32_t swim_random(struct swim *s, uint32_t n); /* 0 .. n - 1, n > 0 */
void swim_emit(struct swim *s, enum swim_event_type type, struct member *m,
    const struct via *v, bool direct);
/* meta: of the claim; NULL if it is about this host. */
void swim_emit_conflict(struct swim *s, struct member *m,
    const struct ipport *addr, const struct slice *meta);
/* Start the probe and push/pull timers if there is another member. */
void swim_arm(struct swim *s);
void swim_disarm(struct swim *s);
/* The only place where a member's state changes. */
void swim_set_state(struct swim *s, struct member *m, enum member_state state);
/* Free m and all that is known about it. */
void swim_forget(struct swim *s, struct member *m);
void swim_set_now(struct swim *s, int64_t now);
/* The slice of a NUL-terminated string. */
struct slice swim_str(const char *s);
bool swim_is_self(const struct swim *s, const struct slice *name);
/* A port as received: 0 is the cluster port. */
uint16_t swim_port(const struct swim *s, uint16_t port);

/* Count one message: its type, its length with the type byte. */
static inline void
swim_count(struct swim_traffic *t, uint8_t type, size_t len)
{
	if (type < SWIM_TYPES) {
		t->n[type]++;
		t->bytes[type] += len;
	}
}
/* Count those in c, which is not finished yet. */
void swim_count_all(struct swim_traffic *t, const struct msg_compound *c);

#endif
