#ifndef WESHER_JOIN_SEEDS_H
#define WESHER_JOIN_SEEDS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/addr.h"

/*
 * Where to join the mesh, and when to try again. The targets are the hosts of
 * --join and the members of the last run. Each is tried with a growing interval
 * until it has answered once. A host of --join is tried again when no member is
 * at its addresses. The caller passes the time, and resolves and joins on
 * request.
 */
struct seeds;

struct seeds_ops {
	/* Resolve a name; answer later with seeds_resolved(target). */
	void (*resolve)(void *arg, unsigned target, const char *name);
	/* Start a join. Returns its id, or 0 when out of memory. */
	uint32_t (*attempt)(void *arg, const struct ipport *to);
	/* Is a living member at this address? */
	bool (*known)(void *arg, const struct ipport *to);
	/* The number of living members, this host included. */
	unsigned (*living)(void *arg);
	uint32_t (*random)(void *arg);
};

struct seeds *seeds_new(const struct seeds_ops *ops, void *arg, uint16_t port);
void seeds_free(struct seeds *s);

/*
 * Add HOST, HOST:PORT, [v6]:PORT or a bare v6 address, or try a known one
 * again. Returns 0, or -1 if it is malformed, there are CONF_JOIN hosts
 * already, or memory is short.
 */
int seeds_add(struct seeds *s, const char *spec, int64_t now);
/* Add a member of the last run, once. Returns 0, or -1 when out of memory. */
int seeds_add_addr(struct seeds *s, const struct ipport *to, int64_t now);
/* This member of the last run has become reachable: try it once at once, even if
 * a different one has answered. */
void seeds_try_now(struct seeds *s, const struct ipport *to, int64_t now);
/* Do not try this member of the last run again. */
void seeds_drop(struct seeds *s, const struct ipport *to);

void seeds_tick(struct seeds *s, int64_t now);
int64_t seeds_deadline(const struct seeds *s);

/* The name of a target has been resolved. If n is 0, why is the reason. */
void seeds_resolved(struct seeds *s, int64_t now, unsigned target,
    const struct ipaddr *addrs, size_t n, const char *why);
enum join_outcome {
	JOIN_REACHED, /* another member answered */
	JOIN_SELF, /* the target is this host */
	JOIN_FAILED
};
void seeds_tried(struct seeds *s, int64_t now, uint32_t id,
    enum join_outcome how, const char *why);
/* That attempt has only prepared a join: begin again with its target. */
void seeds_try_again(struct seeds *s, int64_t now, uint32_t id);

/* alone: no living member is left that this host can join. */
void seeds_members_changed(struct seeds *s, int64_t now, bool alone);
/* Count the hosts of --join, without this host. */
unsigned seeds_count_join_hosts(const struct seeds *s);
/* Count the members of the last run that are still tried. */
unsigned seeds_count_saved(const struct seeds *s);
/* Has a join through any target succeeded? */
bool seeds_any_reached(const struct seeds *s);
/* Count the targets that are not reached yet. */
unsigned seeds_pending(const struct seeds *s);

/* This host's network has changed: try all pending targets at once. */
void seeds_hurry(struct seeds *s, int64_t now);
/* As seeds_hurry(), but also try the hosts of --join that were reached before.
 * If this host is alone, also try the members of the last run again. */
void seeds_restart(struct seeds *s, int64_t now, bool alone);

#endif
