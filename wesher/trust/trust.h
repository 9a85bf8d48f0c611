#ifndef WESHER_TRUST_TRUST_H
#define WESHER_TRUST_TRUST_H

#include "wesher/join/join.h"
#include "wesher/trust/admit.h"
#include "wesher/trust/expel.h"
#include "wesher/trust/invite.h"
#include "wesher/trust/key_rotation.h"
#include "wesher/trust/keyring.h"

/* Who is a member, and with which keys. */
struct trust {
	struct self *self;
	const struct conf *conf;
	struct state *state;
	struct join *join;

	struct keyring keyring;
	struct key_rotation rotation;
	struct expel expel;
	struct invite invite;
};

void trust_init(struct trust *trust, struct join *join);
void trust_start(struct trust *trust, int64_t now);
void trust_member_event(struct trust *trust, const struct swim_event *ev);
void trust_members_changed(struct trust *trust, int64_t now);
void trust_tick(struct trust *trust, int64_t now);
int64_t trust_deadline(const struct trust *trust);

#endif
