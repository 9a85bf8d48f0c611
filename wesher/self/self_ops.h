#ifndef WESHER_SELF_SELF_OPS_H
#define WESHER_SELF_SELF_OPS_H

#include <sys/types.h>

#include <stdbool.h>
#include <stdint.h>

#include "common/addr.h"
#include "wesher/net/local_addr.h"
#include "wesher/state/state.h"

struct net_counters;

/* The layers of the sandbox, each true when no call for it failed. */
struct layers {
	uid_t uid;
	bool rooted; /* the state directory is "/" */
	bool no_caps, no_new_privs, filtered, limited;
	int landlock; /* the ABI, 0: none */
};

/* What the process does for the mesh. The simulator and the tests have their own. */
struct self_ops {
	void (*send)(const struct ipport *to, const uint8_t *plain, size_t len);
	/* The same from a port of its own, so that no router takes the packet
	 * for an answer. */
	void (*call)(const struct ipport *to, const uint8_t *plain, size_t len);
	void (*stream)(uint32_t id, const struct ipport *to, const uint8_t *msg,
	    size_t len);
	/* Relay between two addresses at this port; 0, or -1. */
	int (*relay)(
	    uint16_t port, const struct ipaddr *a, const struct ipaddr *b);
	void (*resolve)(unsigned target, const char *name);
	void (*trigger)(const struct ipaddr *overlay);
	/* The cluster keys of this state count from now on. */
	void (*use_keys)(const struct state *s);
	/* The key that opened what is being handled, by seal_key_id(). */
	uint32_t (*opened_by)(void);
	/* Write the state; 0, or -1 with errno. */
	int (*save)(const struct state *s);
	/* Can the sockets send to this address family? */
	bool (*reaches)(const struct ipaddr *ip);
	/* Accept packets only at these addresses. */
	void (*accept)(const struct local_filter *a);
	/* Does the sandbox allow a stream there? */
	bool (*connects)(const struct ipport *to);
	/* The result of mesh_check() or mesh_rotate(); doc NULL: no memory. */
	void (*checked)(uint32_t id, const char *doc);
	/* Which layers of the sandbox hold. */
	const struct layers *(*layers)(void);
	/* Messages sealed since the start. */
	uint64_t (*sealed)(void);
	/* The counters of the sockets. */
	const struct net_counters *(*net)(void);
	/* us since 1970. */
	int64_t (*wall)(void);
};

#endif
