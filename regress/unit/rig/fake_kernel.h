#ifndef FAKE_KERNEL_H
#define FAKE_KERNEL_H

/*
 * A kernel for tests of wesher-priv. It defines every function of rtnl.h, wg.h,
 * nftables.h and hosts_socket.h, so the linker leaves out the real ones. Peers, routes and the
 * interface's address are arrays that a test reads and changes.
 */
#include <sys/mman.h>
#include <sys/socket.h>

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <sodium.h>

#include "priv/priv.h"
#include "wesher/policy/policy.h"
#include "regress/lib/tables.h"

#define FK_MAX 17000
/* key_replace() closes it, so no other file may get this number. */
#define FK_KEY_FD 512

struct fake_kernel {
	bool link, up;
	char kind[16];
	unsigned ifindex;
	uint32_t mtu;
	uint8_t privkey[WG_KEY_LEN], pubkey[WG_KEY_LEN];
	uint16_t port;
	struct wg_peer peers[FK_MAX];
	size_t npeers;
	struct fk_prefix { /* the further allowed IPs */
		struct ipnet net;
		uint8_t key[WG_KEY_LEN];
	} prefixes[FK_MAX];
	size_t nprefixes;
	size_t with_link; /* peers that went with the interface */
	struct ipaddr routes[FK_MAX], unreachable[FK_MAX];
	size_t nroutes, nunreachable;
	/* the network that is routed to "unreachable"; bits 0: none */
	struct ipnet net;
	struct ipaddr addr;
	struct rtnl_host host;
	struct ipnet lan[4]; /* networks with a route elsewhere */
	size_t nlans;
	/* an address that is routed into the WireGuard interface */
	struct ipaddr inside;

	/* the kernel sends a keepalive when its interval is set */
	unsigned greetings;
	unsigned applies, dumps, keysets, creates, route_calls;
	unsigned rulesets; /* calls of rtnl_rules_set() */
	struct wg_change last[512];
	size_t nlast;
	int create_error, up_error, table_error;
	/* errno of reading the host's addresses and routes, or 0 */
	int host_error;
	/* errno of starting the interface, and of looking it up */
	bool userspace;
	int wg_error; /* errno of every change */
	/* the order of the calls: t(able) d(el route) w(g) a(dd route) */
	char log[256];

	char hosts[64][64];
	size_t nhosts;
	/* The calls from number fault_at (the first is 1) to fault_end return
	 * `fault`. The change is not made, or (lost) it is made and only the
	 * answer is lost. */
	unsigned fault_at, fault_end, calls;
	int fault;
	bool lost;

	unsigned bypass; /* the interface that the mesh uses past a VPN */
	/* a different program has these UDP ports */
	uint16_t busy[4];

	unsigned hosts_writes;
	/* a program changed the file: the next write finds that out */
	bool hosts_spoiled;
	int hosts_error;
	int hosts_silence; /* -EAGAIN: wesher-hosts hangs; -EPIPE: it has ended */

	/* Unless NULL, these see what the fake does not keep. */
	void (*on_rules)(const struct rtnl_rules *want);
	void (*on_fixed)(const struct rtnl_fixed *want, size_t n);
	void (*on_table)(const struct nft *batch);
	bool refuses_rules; /* It takes only a table without access rules. */
};
extern struct fake_kernel fk;

/* Give priv/key.c a private key that consists of this byte. Returns its file. */
int fk_load_key(uint8_t byte, uint8_t pub[WG_KEY_LEN]);

struct wg_peer *fk_peer(const uint8_t *key);
struct fk_prefix *fk_prefix(const struct ipnet *net);
bool fk_route(const struct ipaddr *a);
bool fk_unreachable(const struct ipaddr *a);
void fk_change(const struct wg_change *c);

#endif
