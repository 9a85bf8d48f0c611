#ifndef WESHER_JOIN_SEEDS_H
#define WESHER_JOIN_SEEDS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/addr.h"

/*
 * Where to join the mesh, and when to try again: the hosts of --join and the
 * members of the last run. Each is tried with a growing interval until it
 * answered once; a host of --join again when no member is at its addresses.
 * Pure: the caller passes the time, and resolves and joins on request.
 */
struct seeds;

struct seeds_ops {
	/* Resolve a name; answer later with seeds_resolved(target). */
	void (*resolve)(void *arg, unsigned target, const char *name);
	/* Start a join; returns its id for seeds_tried, 0: out of memory. */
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
 * Add HOST, HOST:PORT, [v6]:PORT or a bare v6 address, or try a known one again.
 * 0, or -1: it is malformed, there are CONF_JOIN hosts, or memory is short.
 */
int seeds_add(struct seeds *s, const char *spec, int64_t now);
/* Add a member of the last run, once. 0, or -1 when out of memory. */
int seeds_add_addr(struct seeds *s, const struct ipport *to, int64_t now);
/* Do not try this member of the last run again. */
void seeds_drop(struct seeds *s, const struct ipport *to);

void seeds_tick(struct seeds *s, int64_t now);
int64_t seeds_deadline(const struct seeds *s);

/* n 0: why is the reason. */
void seeds_resolved(struct seeds *s, int64_t now, unsigned target,
    const struct ipaddr *addrs, size_t n, const char *why);
enum join_outcome {
	JOIN_REACHED, /* another member answered */
	JOIN_SELF, /* it is this host */
	JOIN_FAILED
};
void seeds_tried(struct seeds *s, int64_t now, uint32_t id,
    enum join_outcome how, const char *why);

void seeds_members_changed(struct seeds *s, int64_t now);
/* Hosts of --join other than this one. */
unsigned seeds_names(const struct seeds *s);
/* Members of the last run that are still tried. */
unsigned seeds_saved(const struct seeds *s);
/* Was any of them reached? */
bool seeds_any(const struct seeds *s);
/* How many were not reached yet. */
unsigned seeds_pending(const struct seeds *s);

/* This host's network changed: try all pending ones at once. */
void seeds_hurry(struct seeds *s, int64_t now);
/* The same, and try again what was reached before: the hosts of --join, and when
 * alone also the members of the last run. */
void seeds_again(struct seeds *s, int64_t now, bool alone);

#endif
