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

/* Where a result comes from. It gives way only to one from as far or farther. */
enum vantage {
	VANTAGE_NONE, /* the last run, or a former network */
	VANTAGE_LAN,
	VANTAGE_IPV6,
	VANTAGE_IPV4 /* this family counts most: more members have it */
};

/* One dial-back request. */
struct nat_test {
	uint32_t id; /* of its stream; 0: a free entry */
	uint32_t seqno; /* the dial-backs repeat it */
	int64_t asked_at;
	int64_t until; /* when the wait for dial-backs ends; or NEVER */
	struct ipaddr observed; /* by the member; len 0: no answer yet */
	bool udp, tcp; /* a dial-back has arrived by that protocol */
	bool joins; /* a join has sent it, to whatever address it has */
	bool near; /* the member is in the same IPv6 network */
};

/* A start joins at eight saved members and eight addresses of each name. */
#define NAT_TESTS_MAX 32

struct nat_detect {
	enum reach_state state;
	enum vantage vantage; /* of that result */
	enum vantage
	    asked; /* the farthest that was asked since the last move */
	bool fixed; /* reachable by --advertise-addr or --bind-addr */
	bool proven; /* a host beyond the LAN has reached this one by IPv4 */
	struct nat_test tests[NAT_TESTS_MAX];
	unsigned ntests; /* started so far */
	/* Tests in a row that failed although this host was reachable. */
	unsigned doubts;
	/* After an answer without a dial-back, a join waits until this time for
	 * the answers of other members. */
	int64_t patience;
	int64_t ask_at; /* when the next request is sent; or NEVER */
	int64_t asked_at; /* when the last one was */
	struct ipaddr silent; /* it was asked last, and has not answered */
	unsigned unanswered; /* requests in a row */
	int64_t quick_at; /* a different member is asked then; or NEVER */
	int64_t pause; /* the interval between requests; it grows */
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
/* Begin with the result of the last run, if it may still hold. */
void nat_detect_restore(struct nat *nat, int64_t now);
void nat_detect_save(struct nat *nat);
/* Send a dial-back request with this seqno to `to`, on the stream `id`. */
void nat_detect_send_request(
    struct nat *nat, uint32_t id, const struct ipport *to, uint32_t seqno);
/* Start a test with the member at `to`, for a join. Returns the id for
 * nat_detect_reply(), or 0 if the sandbox allows no connection there. */
uint32_t
nat_detect_start(struct nat *nat, int64_t now, const struct ipport *to);
/* Is a test waiting for dial-backs? */
bool nat_detect_waits(const struct nat *nat);
/* Can a member test this host from outside of its LAN? */
bool nat_detect_has_tester(const struct nat *nat);
/* This host's network has changed: test again soon. */
void nat_detect_again(struct nat *nat, int64_t now);
/* Test again, as soon as the last test is a few seconds old. */
void nat_detect_soon(struct nat *nat, int64_t now);
/* The router may have a new address, which no member would report. */
void nat_detect_doubt(struct nat *nat, int64_t now);
/* A member has opened a stream to this host from that address. */
void nat_detect_stream(struct nat *nat, const struct ipaddr *from);
/* A member outside finds no way to this host, which only its LAN has tested. */
void nat_detect_hidden(struct nat *nat, int64_t now);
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
