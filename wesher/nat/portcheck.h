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

#define PORTCHECK_HOSTS_MAX 8 /* of one command */

struct portcheck_host {
	char name[NAME_MAX_LEN + 1]; /* as asked for, or a member's */
	struct ipport at; /* ip.len 0: not resolved */
	char note[224]; /* why its ports are not tried; "": they are */
	uint32_t id; /* of the stream */
	uint32_t seqno; /* even, of the question; the pings have the next */
	enum reach_answer answer; /* by TCP */
	char why[160]; /* there is none; "": not yet */
	struct ipaddr seen; /* this host, as that one sees it */
	bool acked; /* a ping by UDP */
	bool udp, tcp; /* it called back */
};

struct portcheck {
	TAILQ_ENTRY(portcheck) entry;
	uint32_t id;
	int64_t ping_at, end_at;
	int64_t earliest; /* the end: a handshake takes a moment */
	bool counting; /* asked for the kernel's counters, then it ends */
	unsigned n;
	struct portcheck_host host[PORTCHECK_HOSTS_MAX];
	struct msg_scratch scratch;
};

struct portchecks {
	TAILQ_HEAD(, portcheck) list;
	unsigned n;
};

void portcheck_init(struct portchecks *c);
void portcheck_free(struct portchecks *c);
/* As mesh_check(). */
uint32_t portcheck_start(
    struct nat *nat, int64_t now, const char *host, char *words, size_t len);

/* The name of HOST has these addresses: try each. n 0: none, for the reason
 * why. */
void portcheck_resolved(struct nat *nat, int64_t now, uint32_t id,
    const struct ipaddr *addrs, size_t n, const char *why);
/* See whether this answers a check; others may handle it as well. */
void portcheck_packet(struct nat *nat, const uint8_t *plain, size_t len);
void portcheck_request(struct nat *nat, int64_t now, uint8_t type,
    const uint8_t *body, size_t len);
/* The end of the stream `id`; why NULL: an answer. */
void portcheck_reply(struct nat *nat, int64_t now, uint32_t id,
    const uint8_t *body, size_t len, const char *why);
void portcheck_tick(struct nat *nat, int64_t now);
int64_t portcheck_deadline(const struct nat *nat);

/* portcheck_json.c: the result (control.h), malloc'ed; NULL: no memory. */
char *portcheck_json(const struct nat *nat, const struct portcheck *c);

#endif
