#ifndef WESHER_MESH_MESH_INT_H
#define WESHER_MESH_MESH_INT_H

#include "wesher/mesh/mesh.h"
#include "wesher/routes/routes.h"
#include "wesher/trust/trust.h"

/* The inside of struct mesh. mesh/ changes it, and report/ reads it. */

/* Work for each member waits a moment in a mesh of this size: a malicious member
 * can invent names by the thousand. */
#define MANY_MEMBERS 64
#define SYNC_LATEST  (60 * US_PER_S) /* after the start, if a member answered */
#define MESH_ERRNOS  134 /* errno values that are counted apart */

#define MEMBER_VIEWS_MAX 64

struct own_meta {
	enum meta_dialect dialect;
	bool warned; /* of Go members that cannot read the dialect */
};

struct save {
	int64_t at; /* the next save; NEVER: nothing has changed */
	int64_t changed_at; /* the first change that is not saved */
	int64_t done_at; /* the last save that succeeded */
	bool failed; /* the last save has failed */
};

struct member_view {
	const struct member *from; /* NULL: a free entry */
	int64_t at;
	uint8_t alive[MEMBER_IDS / 8]; /* a bit for each member's id */
};

struct mesh {
	const struct conf *conf; /* the caller's */
	struct state state;

	/* The subjects. Each may call those before it. */
	struct self self;
	struct addrs addrs;
	struct nat nat;
	struct join join;
	struct trust trust;
	struct routes routes;

	struct own_meta meta;
	struct save save;
	struct member_view views[MEMBER_VIEWS_MAX];
	uint32_t errors[MESH_ERRNOS]; /* RESULTs by errno; 0: any other */

	int64_t alive_at; /* when the next ALIVE goes to wesher-priv */
	int64_t changed_at; /* the subjects hear of no change before then */
	bool go_changed; /* Go members hear of it, and replace their peers */
	bool peer_missing; /* memory was short for a member's peer */
	bool sync_anyway; /* SYNC does not wait for the saved members */
	int64_t sync_latest;
	bool finished;
	bool watched; /* `wesher monitor` follows events */
	bool forgetting; /* `wesher forget` is removing a member */
};

/* mesh.c: do what the call that is being handled has made possible or necessary. */
void mesh_follow_up(struct mesh *m, int64_t now);

/* start.c: begin, if wesher-priv has told the key and both addresses of this host. */
void mesh_up(struct mesh *m, int64_t now);

/* member_events.c */
extern const struct swim_ops member_events_ops;

/* member_views.c: the callback reported of struct swim_config. */
void member_view_store(
    void *arg, const struct member *from, const uint8_t alive[MEMBER_IDS / 8]);
/* The member is about to be freed. */
void member_view_forget(struct mesh *m, const struct member *mb);

/* own_meta.c: encode this host's metadata, and return the length. */
size_t own_meta_encode(const struct mesh *m, uint8_t buf[META_MAX]);
/* The hook announce of struct self_hooks. */
void own_meta_hook(void *arg);
/* Choose the dialect that the Go members can read. */
void own_meta_members_changed(struct mesh *m);

/* save.c: the hook save of struct self_hooks. */
void save_hook(void *arg, enum save_when when);
/* Count the sealed messages, and save soon if the saved count or list is old. */
void save_count(struct mesh *m, int64_t now);

#endif
