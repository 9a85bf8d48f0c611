#ifndef WESHER_NAT_DETECT_H
#define WESHER_NAT_DETECT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/addr.h"
#include "wesher/proto/message.h"
#include "wesher/swim/member.h"

/* NAT detection: can other members reach this host? See wesher-protocol(7),
 * INSIDE MEMBERS. */
struct nat;

enum reach_state {
	REACH_UNKNOWN,
	REACH_REACHABLE, /* unsolicited packets arrive */
	REACH_BEHIND_NAT /* NAT or a firewall drops them */
};

struct nat_detect {
	enum reach_state state;
	bool fixed; /* reachable by --advertise-addr or --bind-addr */
	uint32_t seqno; /* of the requests; the dial-backs repeat it */
	uint32_t again; /* the stream of the request sent at ask_at */
	bool udp, tcp; /* a dial-back has arrived by that protocol */
	/* Requests in a row that got no dial-back although this host was
	 * reachable. */
	unsigned doubts;
	int64_t asked; /* when the last request was sent */
	int64_t until; /* when the wait for dial-backs ends; or NEVER */
	/* After an answer without a dial-back, a join waits until this time for
	 * the answers of other members. */
	int64_t patience;
	int64_t ask_at; /* when the next request is sent; or NEVER */
	int64_t pause; /* the interval between requests while behind NAT */
	/* Behind NAT: when to check next whether members still answer. */
	int64_t lost_at;
};

/* How a member has answered a dial-back request. */
enum dial_back_answer {
	DIAL_BACK_NO_ANSWER,
	DIAL_BACK_UNSUPPORTED, /* it runs Go wesher or an older release */
	/* It is behind NAT itself, and cannot test this host. */
	DIAL_BACK_BEHIND_NAT,
	DIAL_BACK_SENT
};

void nat_detect_init(struct nat *nat);
/* Send a dial-back request with this seqno to `to`, on the stream `id`. */
void nat_detect_send_request(
    struct nat *nat, uint32_t id, const struct ipport *to, uint32_t seqno);
/* Start a test with the member at `to`. Returns the id for nat_detect_reply(),
 * or 0 if the sandbox allows no connection there. */
uint32_t
nat_detect_start(struct nat *nat, int64_t now, const struct ipport *to);
/* This host's network has changed: test again soon. */
void nat_detect_again(struct nat *nat, int64_t now);
/* A member has changed: test again if it can give a better result. */
void
nat_detect_member_event(struct nat *nat, int64_t now, const struct member *by);
/* The stream `id` has ended. why is NULL if it was answered. */
enum dial_back_answer nat_detect_reply(struct nat *nat, int64_t now,
    uint32_t id, const uint8_t *body, size_t len, const char *why);
/* Handle a dial-back by UDP. Returns false if the packet is not one. */
bool nat_detect_packet(
    struct nat *nat, int64_t now, const uint8_t *plain, size_t len);
/* Answer a dial-back request, or note a dial-back by TCP. Returns false if
 * swim/ must answer the stream. */
bool nat_detect_request(struct nat *nat, int64_t now, const struct ipport *from,
    uint8_t type, const uint8_t *body, size_t len, uint8_t **reply,
    size_t *replylen);
/* Read an answer or a dial-back, and the address that the member observed for
 * this host. */
enum dial_back_answer
nat_detect_read_ack(const struct msg_ack *a, struct ipaddr *observed);
void nat_detect_tick(struct nat *nat, int64_t now);
int64_t nat_detect_deadline(const struct nat *nat);

#endif
