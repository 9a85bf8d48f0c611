#ifndef WESHER_CLI_ROSTER_H
#define WESHER_CLI_ROSTER_H

#include <jansson.h>

#include "common/conf.h"
#include "common/privmsg.h"
#include "wesher/state/state.h"

/*
 * What a member says about its mesh, for a command that signs. It comes from the gossip
 * process or from a request, so every byte may be a lie. plan.c uses only what has a
 * valid signature.
 */
#define ROSTER_MAX   (RECORDS_TOTAL_MAX + EXPELLED_MAX + MAX_PEERS + FAILED_MAX)
#define ROSTER_DOORS 8

struct roster_entry {
	struct record record;
	uint8_t
	    is_host; /* the record is the claim of a host, not one of the set */
	uint8_t is_alive;
};

/* It is large, but only the entries in use take memory. */
struct roster {
	uint8_t mesh
	    [MESH_ID_LEN]; /* zeros: an older release, with only the old format */
	uint8_t has_id; /* a record has fixed the id */
	uint8_t old_format, informed;
	/* For an invitation. */
	uint8_t name_is_taken; /* in a different letter case */
	uint8_t allow_static;
	uint16_t cluster_port, wireguard_port;
	char overlay[IPNET_STRLEN];
	struct priv_ep doors[ROSTER_DOORS];
	uint32_t n;
	struct roster_entry entry[ROSTER_MAX];
};

/* Returns an empty roster for free(3). Ends the process when out of memory. */
struct roster *roster_new(void);
void roster_clear(struct roster *r);
/* Returns false if it is full. */
bool roster_add(
    struct roster *r, const struct record *record, bool is_host, bool is_alive);
/* Fill it from the daemon's answer to `records`. */
void roster_parse(const json_t *doc, struct roster *r);
/* Copy what a different process has written, without malformed entries. */
void roster_copy(struct roster *to, const struct roster *from);

static inline bool
roster_has_mesh(const struct roster *r)
{
	return !check_is_zero(r->mesh, MESH_ID_LEN);
}

#endif
