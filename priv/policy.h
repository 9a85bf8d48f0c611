#ifndef PRIV_POLICY_H
#define PRIV_POLICY_H

#include <sys/tree.h>

#include "common/ledger.h"
#include "common/privmsg.h"
#include "common/rules.h"
#include "common/handover.h"
#include "priv/expelled.h"
#include "priv/kernel/wg.h"
#include "priv/kernel/rtnl.h"
#include "priv/resolv.h"
#include "priv/vacant.h"

/* The table of peers. It holds values only; apply.c and repair.c change the
 * kernel. */
struct peer {
	RB_ENTRY(peer) byep, byaddr, bykey; /* bykey next to the key */
	struct wg_peer w; /* wanted; for an adopted peer, as found */
	struct wg_peer k; /* as read from the kernel last */
	/* The last endpoint that w had. The kernel keeps an endpoint until it
	 * gets a different one. */
	struct ipaddr last_ep;
	char *name; /* NULL for an adopted peer */
	uint8_t omission; /* the enum hosts_omission that was logged last */
	bool hosts, adopted, pending, unsure; /* unsure: a change failed */
	bool is_admitted, by_ticket;
	bool name_is_taken; /* see trust_name_is_taken() */
	uint32_t admitted; /* the time of its admission */
	uint64_t number; /* of the record that admits it; or 0 */
	bool passive; /* as it was asked for */
	bool seen; /* by the running repair */
	bool device;
	bool
	    remote; /* a device of a different member: WireGuard has only its address */
	unsigned nprefixes, nseen; /* nseen: by the running repair */
	int64_t until; /* ms; a former peer's address waits until then */
};
RB_HEAD(tree_key, peer);
RB_HEAD(tree_addr, peer);
RB_HEAD(tree_ep, peer);

/* An allowed IP of a peer beside its own address. */
struct prefix {
	RB_ENTRY(prefix) entry;
	struct ipnet net;
	struct peer *peer;
};
RB_HEAD(tree_net, prefix);

struct peers {
	struct tree_key bykey;
	struct tree_addr byaddr;
	struct tree_ep byep;
	struct tree_addr former; /* addresses that wait for a new peer */
	struct tree_net prefixes;
	size_t n, nformer, nadopted, nprefixes;
	bool inside; /* the kernel has shown an endpoint in the overlay
		      * network */
};

#define PEER_FRESH 180 /* seconds; the lifetime of a WireGuard session */

struct peer *peers_by_key(struct peers *ps, const uint8_t key[WG_KEY_LEN]);
struct peer *peers_by_addr(struct peers *ps, const struct ipaddr *a);
/* A peer with that address as endpoint, configured or learned; or NULL. */
struct peer *peers_by_endpoint(struct peers *ps, const struct ipaddr *a);
/* The former peer for which an address still waits; or NULL. */
struct peer *peers_former(struct peers *ps, const struct ipaddr *a);
/*
 * The first peer with a key >= key (NULL: the first of all), and the next one.
 */
struct peer *peers_from(struct peers *ps, const uint8_t *key);
struct peer *peers_next(struct peer *p);

/* Insert a peer. Nobody may have its key or address. A peer without a name is
 * adopted. NULL when out of memory. */
struct peer *peers_add(
    struct peers *ps, const struct wg_peer *w, const char *name, size_t len);
/* Change name, endpoint and keepalive of a peer. Returns p, or NULL when out of
 * memory, with nothing changed. */
struct peer *peers_set(struct peers *ps, struct peer *p,
    const struct wg_peer *w, const char *name, size_t len);
/* Remove a peer. If its last handshake is younger than PEER_FRESH, its address
 * waits. now is in ms, wall in seconds. */
void peers_remove(struct peers *ps, struct peer *p, int64_t now, int64_t wall);
/* Remove former peers whose address waits no longer. */
void peers_expire(struct peers *ps, int64_t now);
/* Is the last known handshake younger than PEER_FRESH? */
bool peers_fresh(const struct peer *p, int64_t wall);

struct prefix *prefix_find(struct peers *ps, const struct ipnet *net);
/* The next prefix behind net, or NULL. A net of zeros is before all. */
struct prefix *prefix_behind(struct peers *ps, const struct ipnet *net);
/* These change only the table. 0 or -errno. */
int prefix_keep(struct peers *ps, const struct ipnet *net, struct peer *q);
void prefixes_forget(struct peers *ps, struct peer *q);

enum { RULES_SIGNED, RULES_LOCAL };

/* What requests are checked against. */
struct policy_env {
	const struct policy *pol;
	unsigned ifindex;
	uint8_t pubkey[WG_KEY_LEN];
	struct ipaddr self; /* len 0 before SELF */
	struct ipaddr adopted_self; /* that the interface had at the start */
	uint16_t wgport;
	struct rtnl_host host;
	struct ipaddr dns[RESOLV_MAX];
	size_t ndns;
	struct peers peers;
	struct vacants vacants;
	struct expelled expelled;
	struct rules rules[2]; /* signed, and of --rules-file */
	bool denies; /* as the last FILTER has asked */
	int64_t now, wall; /* ms, monotonic; seconds since 1970 */
	struct ledger ledger; /* last, since most of it is never touched */
};

/* A well-formed PEER_SET. */
struct want {
	const char *name;
	size_t namelen;
	unsigned attempt;
	bool hosts, passive, renew, device;
	struct wg_peer w; /* addr: a static address, or derived here */
	const uint8_t *oldkey; /* NULL if it replaces none */
	struct chain chain;
	struct identity id;
	bool reset; /* end its session */
	bool is_admitted; /* set here: the chain is valid */
	bool name_is_taken;
	struct peer *old; /* set here: the peer with oldkey */
	struct peer *gateway; /* set here, for a device of a different member */
};

/* Check a PEER_SET or SELF by the rules of wesher-priv(8), Refused requests.
 * Return 0 with the address in w->w.addr or *out, or -errno. */
int policy_peer(struct policy_env *e, struct want *w);
int policy_self(struct policy_env *e, const char *name, size_t len,
    unsigned attempt, struct ipaddr *out);
/* Check a ROUTE to a peer, which may be NULL. 0 or -errno. */
int
policy_prefix(struct policy_env *e, const struct ipnet *net, struct peer *q);
/* May a peer keep this allowed IP? */
bool policy_keeps(
    const struct policy_env *e, const struct ipnet *net, const struct peer *q);
/* The name and the key by which a document grants rights to a peer. NULL: it has not
 * proven that one. */
const char *policy_proven_name(
    const struct policy_env *e, const struct rules *r, const struct peer *q);
const uint8_t *policy_proven_key(const struct peer *q);
/* Does this host wait for signed rules? It is default deny meanwhile. */
static inline bool
policy_awaits_rules(const struct policy_env *e)
{
	const struct rules *r = &e->rules[RULES_SIGNED];

	return r->version < e->pol->required_rules ||
	       (r->head == NULL && (e->ledger.head.has_rules || e->denies));
}
/* Does this host have access rules, or wait for them? */
static inline bool
policy_filters(const struct policy_env *e)
{
	return e->rules[RULES_SIGNED].head != NULL ||
	       e->rules[RULES_LOCAL].head != NULL || policy_awaits_rules(e);
}
/* Connections from the address of an earlier run go on before SELF. */
static inline const struct ipaddr *
policy_own_addr(const struct policy_env *e)
{
	return e->self.len != 0 ? &e->self : &e->adopted_self;
}
/* Check only the endpoint. 0 or -errno. */
int policy_endpoint(struct policy_env *e, const struct want *w);
/* Check whether an address may have an unreachable route. 0 or -errno. */
int policy_vacant(struct policy_env *e, const struct ipaddr *a);
/* A network of this host that equals or contains the overlay network, or NULL.
 * Its ip is the address of the host. */
const struct ipnet *policy_wide_lan(const struct policy_env *e);

/* trust.c: the administrators' keys, after all successions. */
struct admins trust_admins(const struct policy_env *e);
/* May that name have a tunnel with those keys? */
bool trust_admits(struct policy_env *e, struct want *w);
/*
 * Has a host chosen, by a ticket, a name that differs only in letter case from one
 * that is taken? Rules and /etc/hosts ignore case, so they must not know that host by
 * its name. It keeps its tunnel, which a free name would have given it, too.
 */
bool trust_name_is_taken(
    struct policy_env *e, const struct want *w, const char *own_name);
/* Check a record and keep what it ends. 0 or -errno. */
int
trust_note(struct policy_env *e, const struct record *r, const char *own_name);

#endif
