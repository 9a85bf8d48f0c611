#ifndef WESHER_NAT_DETECT_H
#define WESHER_NAT_DETECT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/addr.h"
#include "wesher/proto/message.h"
#include "wesher/swim/member.h"

/* Can other members reach this host? wesher-protocol(7), INSIDE MEMBERS. */
struct nat;

enum reach_state {
	REACH_UNKNOWN,
	REACH_OPEN, /* packets that nobody asked for arrive */
	REACH_INSIDE /* they do not */
};

struct nat_detect {
	enum reach_state state;
	bool fixed; /* the operator says so */
	uint32_t seqno; /* of the questions; calls repeat it */
	uint32_t again; /* the stream of the question at ask_at */
	bool udp, tcp; /* such a call came */
	unsigned doubts; /* questions without calls, of an open host */
	int64_t asked; /* when the last question left */
	int64_t until; /* a call may come until then; NEVER: none is awaited */
	int64_t
	    patience; /* older members' answers wait for others until then */
	int64_t ask_at; /* ask any member; NEVER: no need */
	int64_t pause; /* between two such questions of an inside host */
	int64_t lost_at; /* does any answer? Only for an inside host */
};

/* What the member that was asked knows. */
enum reach_answer {
	REACH_ASKED, /* no answer yet */
	REACH_OLD, /* it does not know inside members */
	REACH_BLIND, /* it is inside itself, and sees no more than this host */
	REACH_KNOWS
};

void nat_detect_init(struct nat *nat);
/* Ask the host at `to` to call back with that number, by the stream `id`. */
void nat_detect_send_request(
    struct nat *nat, uint32_t id, const struct ipport *to, uint32_t seqno);
/* Ask the member at `to`. The id for nat_detect_reply(), or 0: it cannot be
 * asked. */
uint32_t
nat_detect_start(struct nat *nat, int64_t now, const struct ipport *to);
/* The network of this host changed: look again. */
void nat_detect_again(struct nat *nat, int64_t now);
/* So did the membership. */
void
nat_detect_member_event(struct nat *nat, int64_t now, const struct member *by);
/* The end of the stream `id`; why NULL: an answer. */
enum reach_answer nat_detect_reply(struct nat *nat, int64_t now, uint32_t id,
    const uint8_t *body, size_t len, const char *why);
/* Was this packet a call? */
bool nat_detect_packet(
    struct nat *nat, int64_t now, const uint8_t *plain, size_t len);
/* Answer the question of another host, or take its call. False: it is none. */
bool nat_detect_request(struct nat *nat, int64_t now, const struct ipport *from,
    uint8_t type, const uint8_t *body, size_t len, uint8_t **reply,
    size_t *replylen);
/* What a member says in its answer or call, and where it sees this host. */
enum reach_answer
nat_detect_read_ack(const struct msg_ack *a, struct ipaddr *seen);
void nat_detect_tick(struct nat *nat, int64_t now);
int64_t nat_detect_deadline(const struct nat *nat);

#endif
