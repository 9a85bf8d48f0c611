#ifndef WESHER_TRUST_TRUST_H
#define WESHER_TRUST_TRUST_H

#include "wesher/join/join.h"
#include "wesher/trust/admit.h"
#include "wesher/trust/door.h"
#include "wesher/trust/exchange.h"
#include "wesher/trust/expel.h"
#include "wesher/trust/invite.h"
#include "wesher/trust/key_rotation.h"
#include "wesher/trust/keyring.h"
#include "wesher/trust/names.h"
#include "wesher/trust/publish.h"
#include "wesher/trust/records.h"
#include "wesher/trust/spread.h"
#include "wesher/trust/standing.h"

/* Who is a member, and with which keys. */
struct trust {
	struct self *self;
	const struct conf *conf;
	struct state *state;
	struct membership *mesh; /* of the state */
	struct join *join;
	/* Those of the options, after all successions. Without any, only the cluster
	 * key decides who is a member. */
	struct admins admins;

	struct records records;
	/* The count of changes that the tunnels have followed. */
	unsigned records_seen;
	struct admit admit;
	struct spread spread;
	struct door door;
	struct exchange exchange;
	struct publish publish;
	struct keyring keyring;
	struct key_rotation rotation;
	struct expel expel;
	struct invite invite;
};

void trust_init(struct trust *trust, struct join *join);
void trust_free(struct trust *trust);
/* wesher-priv takes requests, and this host has not yet made any for a tunnel. */
void trust_prepare(struct trust *trust);
void trust_start(struct trust *trust, int64_t now);
void trust_member_event(struct trust *trust, const struct swim_event *ev);
void trust_members_changed(struct trust *trust, int64_t now);
void trust_tick(struct trust *trust, int64_t now);
int64_t trust_deadline(const struct trust *trust);

static inline bool
is_other_living_member(const struct member *mb)
{
	return !mb->is_self && mb->state <= MEMBER_SUSPECT;
}

#endif
