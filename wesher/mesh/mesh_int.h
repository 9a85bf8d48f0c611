#ifndef WESHER_MESH_MESH_INT_H
#define WESHER_MESH_MESH_INT_H

#include "common/check.h"
#include "common/clock.h"
#include "wesher/addr/kept_addr.h"
#include "wesher/addr/overlay_addr.h"
#include "wesher/addr/overlay_conflict.h"
#include "wesher/addr/underlay.h"
#include "wesher/join/attempt.h"
#include "wesher/join/failed_members.h"
#include "wesher/join/key_conflict.h"
#include "wesher/join/name_conflicts.h"
#include "wesher/join/reconnect.h"
#include "wesher/join/seeds.h"
#include "wesher/mesh/member_events.h"
#include "wesher/mesh/mesh.h"
#include "wesher/mesh/own_meta.h"
#include "wesher/mesh/save.h"
#include "wesher/mesh/start.h"
#include "wesher/nat/detect.h"
#include "wesher/nat/mapping.h"
#include "wesher/nat/portcheck.h"
#include "wesher/nat/relaying.h"
#include "wesher/report/graph_json.h"
#include "wesher/routes/unreachable.h"
#include "wesher/self/other_family.h"
#include "wesher/self/tunnel_addr.h"
#include "wesher/trust/admit.h"
#include "wesher/trust/expel.h"
#include "wesher/trust/invite.h"
#include "wesher/trust/key_rotation.h"
#include "wesher/trust/keyring.h"

/* Work for each member waits a moment in a mesh of this size: a malicious member
 * can invent names by the thousand. */
#define MANY_MEMBERS 64
#define SYNC_LATEST  (60 * US_PER_S) /* after the start, if a member answered */
#define MESH_ERRNOS  134 /* errno values that are counted apart */

struct mesh {
	const struct conf *conf; /* the caller's */
	struct mesh_ops ops;
	struct state state;
	struct swim *swim; /* NULL before mesh_up, as are the next three */
	struct peers *peers;
	struct seeds *seeds;
	struct failed_members *failed;
	int64_t now; /* of the call under way */

	/* This host, as HELLO describes it. */
	char name[NAME_MAX_LEN + 1];
	struct identity id; /* signing: zeros without --admin-key */
	uint16_t wgport;
	uint16_t wgport_asked; /* the same, unless that one is in use */
	uint16_t link; /* as struct meta has it */
	bool userspace; /* WireGuard is not the kernel's */
	struct adopted adopted;
	int64_t started;

	uint8_t signing_secret[SIGNING_SECRET_LEN];
	struct host_addr addr;
	struct kept_addr kept;
	struct other_family *others; /* NULL until one is needed */
	struct own_meta meta;
	struct overlay_addr overlay;
	struct overlay_probes probe;
	struct reach reach;
	struct checks checks;
	struct sight sight;
	struct relaying relaying;
	struct rotation rotation;
	struct key_choice key_choice;
	struct invited invited;
	struct overlay_conflict conflict;
	struct reconnect reconnect;
	struct save save;
	struct name_conflicts conflicts;
	struct graph_report reports[GRAPH_REPORTS];
	uint32_t errors[MESH_ERRNOS]; /* RESULTs by errno; 0: any other */

	int64_t alive_at; /* the next ALIVE */
	int64_t announce_at; /* at the latest; NEVER: not due */
	bool met; /* a member answered or joined */
	bool members_changed; /* and what follows from it is due */
	bool peer_missing; /* memory was short for one */
	bool go_changed; /* Go members hear of it, and replace their peers */
	int64_t changed_at; /* not before that */
	struct {
		int64_t
		    former_at; /* the next leave of a former name, earliest */
		bool seen; /* a member had this host's key */
		bool asked; /* for a new WireGuard key, once in a run */
	} shared;
	bool synced, sync_wanted, sync_anyway;
	int64_t sync_latest;
	bool returned; /* from a change of address: reconnect */
	bool leaving, finished;
	bool watched; /* `wesher monitor` follows events */
	bool forgetting; /* `wesher forget` is removing a member */
};

/* Seconds since 1970. */
int64_t mesh_wall(const struct mesh *m);
int64_t mesh_wall_us(const struct mesh *m);
/* "direct", "lan", "relayed", "none"; NULL: there is no tunnel. */
const char *mesh_path(const struct peer_view *v);
/* As the callback random of the structs of callbacks. */
uint32_t mesh_random(void *arg);
/* Fill a key; len is a multiple of 4. */
void mesh_random_key(uint8_t *key, size_t len);
/* When to tell the next member what others lack since then: ever less often. */
int64_t mesh_tell_next(int64_t now, int64_t since);
/* Does the sandbox allow a TCP connection to this address? */
bool mesh_connects(const struct mesh *m, const struct ipport *to);

/* commands.c: why no command can be carried out; NULL: it can. */
const char *mesh_not_now(const struct mesh *m);

/* status_json.c: seconds since the last handshake, -1: there was none. */
int64_t mesh_handshake_age(const struct mesh *m, const struct peer_view *v);
/* The member that relays the tunnel, or NULL. */
const struct member *
mesh_relay(const struct mesh *m, const struct peer_view *v);

#endif
