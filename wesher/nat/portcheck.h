#ifndef WESHER_NAT_PORTCHECK_H
#define WESHER_NAT_PORTCHECK_H

#include <sys/queue.h>

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/addr.h"
#include "common/check.h"
#include "wesher/nat/detect.h"
#include "wesher/proto/message.h"

/* `wesher check`: are the ports between this host and others open? */
struct nat;

/* One command tests at most this many hosts, a member at up to two addresses. */
#define PORTCHECK_HOSTS_MAX 8

struct portcheck_host {
	char name[NAME_MAX_LEN + 1]; /* as given, or the member's name */
	struct ipport at; /* ip.len 0: not resolved */
	bool is_member; /* name is that of a member */
	/* The member's address of the other family, or NULL. Its announced
	 * address comes first in the list. */
	const struct portcheck_host *twin;
	char note[224]; /* why the ports are not tested; "": they are */
	uint32_t id; /* of the stream */
	/* An even number for the dial-back request. The UDP pings use seqno +
	 * 1. */
	uint32_t seqno;
	enum dial_back_answer answer; /* to the dial-back request */
	char why[160]; /* why the request failed; "": it has not */
	/* This host's address, as the other host sees it. */
	struct ipaddr observed;
	bool acked; /* the host has answered a UDP ping */
	bool udp, tcp; /* its dial-back has arrived by that protocol */
};

struct portcheck {
	TAILQ_ENTRY(portcheck) entry;
	uint32_t id;
	int64_t ping_at, end_at;
	/* The check does not end before this time, so that a handshake can
	 * finish. */
	int64_t earliest;
	bool awaits_counters; /* the check ends once the counters are read */
	unsigned n;
	struct portcheck_host host[2 * PORTCHECK_HOSTS_MAX];
	struct msg_scratch scratch;
};

struct portchecks {
	TAILQ_HEAD(, portcheck) list;
	unsigned n;
};

void portcheck_init(struct portchecks *c);
void portcheck_free(struct portchecks *c);
/* The cluster address at which this host reaches a member: that of the path in use,
 * the one that a join has reached, or the announced one. */
struct ipport
portcheck_member_addr(const struct nat *nat, const struct member *mb);
/* As mesh_check(). */
uint32_t portcheck_start(
    struct nat *nat, int64_t now, const char *host, char *reply, size_t len);

/* The name of HOST has resolved to these addresses: test each. If n is 0, why
 * is the reason. */
void portcheck_resolved(struct nat *nat, int64_t now, uint32_t id,
    const struct ipaddr *addrs, size_t n, const char *why);
/* Look for answers to a check in a packet or a stream. Other handlers still get
 * the message. */
void portcheck_packet(struct nat *nat, const uint8_t *plain, size_t len);
void portcheck_request(struct nat *nat, int64_t now, uint8_t type,
    const uint8_t *body, size_t len);
/* The stream `id` has ended. why is NULL if it was answered. */
void portcheck_reply(struct nat *nat, int64_t now, uint32_t id,
    const uint8_t *body, size_t len, const char *why);
void portcheck_tick(struct nat *nat, int64_t now);
int64_t portcheck_deadline(const struct nat *nat);

/* portcheck_json.c: returns the result (gossip/control.h), malloc'ed, or NULL
 * when out of memory. */
char *portcheck_json(const struct nat *nat, const struct portcheck *c);

#endif
