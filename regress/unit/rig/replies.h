#ifndef REGRESS_UNIT_RIG_REPLIES_H
#define REGRESS_UNIT_RIG_REPLIES_H

/*
 * The rig of mesh.h with surroundings that answer by themselves, for the tests of rules/ and routes/.
 * In pass_time(), wesher-priv keeps the routes, devices and access rules that it grants,
 * and the members answer pings.
 */
#include <sys/param.h>

#include "regress/unit/rig/mesh.h"
#include "wesher/shared/lib/event.h"

#define OPEN_REQUESTS_MAX 2048
#define SELF_KEY	  0x80 /* each byte of this host's WireGuard key */

struct played {
	union policy_msg request[OPEN_REQUESTS_MAX]; /* by their number */
	enum policy_type unsent; /* these requests run out of memory */
	enum policy_type refused; /* the next `refusals` of these get `error` */
	unsigned refusals;
	int error;

	struct policy_route route[OPEN_REQUESTS_MAX];
	unsigned nroutes;
	/* The rest of the kernel, by the byte that each key consists of. */
	struct policy_peer_set peer[256]; /* namelen 0: there is none */
	uint64_t rx[256];
	struct policy_ep endpoint[256];
	uint8_t rules[4096];
	size_t rules_len;
	bool denies; /* the last request for default deny */
};
extern struct played played;

/* The last result of a command that returned an id. */
struct last_result {
	char doc[2048];
	unsigned n;
};
extern struct last_result done;

/* The last event of each kind, as `wesher monitor` gets it. */
struct last_event {
	char member[80];
	bool has_why;
	unsigned n;
};
extern struct last_event events[EVENT_KINDS];

/* The reply to a command that is answered at once. */
extern char reply[768];

#define assert_has(text, part) assert_non_null(strstr(text, part))

void refuse_next(unsigned n, enum policy_type type, int error);
struct ipnet prefix(const char *text);

/* The entry of a prefix, which is added without a key if it is missing. */
struct policy_route *kernel_entry(const struct policy_ip *addr, uint32_t bits);

/* The byte of the key to which the kernel sends a prefix; 0: it has no such route. */
unsigned kernel_router(const char *text);

void send_counters(uint32_t seq);
void pass_time(int64_t us);

/* Long enough for each consequence that waits for no timeout. */
void settle(void);

int setup_replies(void **state);

#endif
