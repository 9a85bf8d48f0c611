#ifndef WESHER_GOSSIP_SANDBOX_H
#define WESHER_GOSSIP_SANDBOX_H

#include <sys/types.h>

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/addr.h"
#include "common/conf.h"
#include "wesher/mesh/mesh.h"

/* The sandbox of the gossip process: see wesher-priv(8), SANDBOXES. */
#define GOSSIP_PORTS	 CONF_PORTS
#define GOSSIP_FILES	 1024 /* descriptors: twice what all streams need */
#define GOSSIP_MEMORY	 (1ull << 30) /* bytes of address space */
#define GOSSIP_FILE_SIZE (32ull << 20) /* bytes: STATE_MAX */

struct gossip_sandbox {
	int abi; /* Landlock's: landlock_abi(), or less in tests; 0: none */
	/* TCP may go to these. The first is the cluster port. */
	uint16_t ports[GOSSIP_PORTS];
	size_t nports;
	bool binds; /* outgoing streams choose their address by bind(2) */
	/* All sockets are bound to an interface, and made again with it. */
	bool to_device;
	pid_t pid;
	/* Set by gossip_sandbox_enter: the state's directory. */
	int root;
};

/*
 * Forbid core dumps, then check the parent, and that this process has no more
 * privilege than CAP_SYS_CHROOT. Called before a key is read. fatal()s.
 */
void gossip_sandbox_check(void);

/*
 * Have the libraries do now what they do at first use and cannot do inside: read
 * random numbers, the time zone, the size of the memory. Call sodium_init()
 * before. fatal()s.
 */
void gossip_sandbox_warm_up(void);

/* What the operator's options need, for this process and this kernel. */
void gossip_sandbox_plan(struct gossip_sandbox *c, const struct conf *conf);

/*
 * Make the current directory the root, and drop all privileges that c does not
 * name, for good. fatal()s on any failure; a kernel without Landlock gets a
 * warning. Whatever needs a file outside, loads a library or makes another kind
 * of descriptor must be done before.
 */
void gossip_sandbox_enter(struct gossip_sandbox *c);

/* Its parts, for tests. 0, or -1 (errno). */
int gossip_sandbox_limits(void);
int gossip_sandbox_landlock(const struct gossip_sandbox *c);

/* What gossip_sandbox_enter has done. */
const struct layers *gossip_sandbox_layers(void);
/* Can TCP connect to that port? Landlock knows ports since ABI 4. */
bool gossip_sandbox_connects(uint16_t port);

/* sandbox_syscalls.c: the filter for a struct gossip_sandbox; the caller frees
 * it. NULL: out of memory. arch as for filter_new(). */
struct filter;
struct filter *gossip_sandbox_filter(uint32_t arch, const void *confine);

#endif
