#ifndef WESHER_JOIN_ATTEMPT_H
#define WESHER_JOIN_ATTEMPT_H

#include <sys/queue.h>

#include <stdbool.h>
#include <stdint.h>

#include "wesher/nat/detect.h"
#include "wesher/swim/swim.h"

/* Which overlay addresses are free, before a join: wesher-protocol(7),
 * Choosing. */
struct mesh;

enum join_step {
	JOIN_ASK, /* can members reach this host? */
	JOIN_PROBE, /* which overlay addresses are free? */
	JOIN_LAST
};

struct overlay_probe {
	TAILQ_ENTRY(overlay_probe) entry;
	struct ipport to;
	uint32_t id; /* of the first step; seeds.c knows all steps by it */
	uint32_t step; /* id of the step under way, 0: none */
	enum join_step at;
	enum reach_answer answer;
	bool refused; /* a living member there has this host's name */
};

struct overlay_probes {
	TAILQ_HEAD(, overlay_probe) list;
	bool decide; /* an answer came: choose */
	int64_t hidden_until;
};

void overlay_probe_init(struct overlay_probes *p);
void overlay_probe_free(struct overlay_probes *p);
/* The seeds are known: does this host probe? */
void overlay_probe_start(struct mesh *m, int64_t now);
/* Must this host not answer yet? */
bool overlay_probe_hides(const struct mesh *m, int64_t now);
/* Join there, after a probe if one is due. Returns an id, 0: out of memory. */
uint32_t
overlay_probe_join(struct mesh *m, int64_t now, const struct ipport *to);
/* The question of that id was answered, or failed: why is a short clause. */
void overlay_probe_asked(struct mesh *m, int64_t now, uint32_t id,
    enum reach_answer answer, const char *why);
/* A member in the answer to a probe. */
void overlay_probe_entry(struct mesh *m, const struct swim_seen *e);
/*
 * A probe or join has ended. Sets *id to what overlay_probe_join returned. True:
 * the join is still to come.
 */
bool overlay_probe_done(
    struct mesh *m, const struct swim_join_result *res, uint32_t *id);
/* Choose an address, and start the joins that wait for it. */
void overlay_probe_follow_up(struct mesh *m, int64_t now);

#endif
