#ifndef WESHER_NAT_MAPPING_H
#define WESHER_NAT_MAPPING_H

#include <stddef.h>
#include <stdint.h>

#include "common/addr.h"
#include "wesher/proto/node_meta.h"
#include "wesher/swim/member.h"

/*
 * The endpoints of this host. It cannot know those to which a router maps its
 * WireGuard port, so members report what they observe: see wesher-protocol(7),
 * PATHS.
 */
struct nat;

/* One address at which members see this host's WireGuard. */
struct observation {
	struct ipport at;
	uint32_t by; /* the name hash of the member that reported the port */
	int64_t heard_at; /* the last report of the address, by any member */
	int64_t port_at; /* the last report of the port */
	bool varies; /* other members see other ports: a symmetric router */
};

#define OBSERVATIONS_MAX 4

struct mapping {
	struct observation seen[OBSERVATIONS_MAX]; /* the newest first */
	unsigned nseen;
	uint16_t wgport; /* this host's own, when they were made */
	int64_t limited_until; /* limits how often reports change them */
	/* Until there is an observation, a router is assumed to keep the port. */
	struct ipaddr source[2]; /* of this host's streams, for IPv4 and IPv6 */
	struct ipaddr neighbour; /* the outer address of a member in the LAN */
	struct outer mapped; /* the endpoint in this host's metadata */
	int64_t changed_at; /* when `mapped` last changed */
};

/* Encode the endpoint that this host observes for a member behind NAT. Returns
 * the length, or 0 if there is nothing to report. */
size_t
mapping_put_observed(struct nat *nat, const struct member *of, uint8_t *buf);
/* A member reports the endpoint that it observes for this host. */
void mapping_recv_observed(
    struct nat *nat, const struct member *by, const struct ipport *at);
/* A member has seen a stream of this host come from that address. */
void mapping_note_source(struct nat *nat, const struct ipaddr *ip);
/* Learn the router's address from a member, if it is in this host's LAN. */
void mapping_note_member(struct nat *nat, const struct member *m);
/* Does no member keep confirming the IPv4 address of this host's router? */
bool mapping_is_guessed(const struct nat *nat);
/* This host is in a different network. */
void mapping_forget(struct nat *nat);
/* Pass this host's endpoints to peers/ and into its metadata. */
void mapping_publish(struct nat *nat);

#endif
