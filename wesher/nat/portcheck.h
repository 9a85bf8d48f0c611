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
struct mesh;

#define CHECK_HOSTS 8 /* of one command */

struct check_host {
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

struct check {
	TAILQ_ENTRY(check) entry;
	uint32_t id;
	int64_t ping_at, end_at;
	int64_t earliest; /* the end: a handshake takes a moment */
	bool counting; /* asked for the kernel's counters, then it ends */
	unsigned n;
	struct check_host host[CHECK_HOSTS];
	struct msg_scratch scratch;
};

struct checks {
	TAILQ_HEAD(, check) list;
	unsigned n;
	uint32_t last_id;
};

void check_init(struct checks *c);
void check_free(struct checks *c);
/* Is it the id of a check, or of a stream of one? */
bool check_is_id(uint32_t id);

/* The name of HOST has these addresses: try each. n 0: none, for the reason
 * why. */
void check_resolved(struct mesh *m, int64_t now, uint32_t id,
    const struct ipaddr *addrs, size_t n, const char *why);
/* See whether this answers a check; others may handle it as well. */
void check_packet(struct mesh *m, const uint8_t *plain, size_t len);
void check_request(
    struct mesh *m, int64_t now, uint8_t type, const uint8_t *body, size_t len);
/* The end of the stream `id`; why NULL: an answer. False: it is not of a check. */
bool check_reply(struct mesh *m, int64_t now, uint32_t id, const uint8_t *body,
    size_t len, const char *why);
void check_tick(struct mesh *m, int64_t now);
int64_t check_deadline(const struct mesh *m);

/* check_json.c: the result (control.h), malloc'ed; NULL: no memory. */
char *check_json(const struct mesh *m, const struct check *c);

#endif
