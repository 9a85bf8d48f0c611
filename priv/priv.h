#ifndef PRIV_PRIV_H
#define PRIV_PRIV_H

#include "common/bucket.h"
#include "priv/setup.h"

/* What the files of the running wesher-priv share. */

/* Decides which requests are allowed, see wesher-priv(8). */
enum priv_state { PS_START, PS_READY, PS_UP, PS_SYNCED, PS_LEAVING };

/* Changes on their way to the kernel. apply_flush() deletes routes, changes
 * peers, adds routes, and then answers each request. */
struct pend {
	struct priv_result res;
	struct peer *p; /* NULL for PEER_DEL and ROUTE */
	int wg, rt; /* index of its last change, or -1 */
	bool fresh, route;
};

#define BATCH 512
/* Free entries in each queue before a step. The largest step is a PEER_SET that
 * replaces two devices of other members and takes over a prefix. */
#define BATCH_STEP_MAX 8
struct batch {
	size_t withheld; /* entries; the fuzzer shortens the queues by these */
	int wgerr[BATCH], delerr[BATCH], adderr[BATCH];
	size_t nwg, ndel, nadd, npend;
	struct wg_change wg[BATCH];
	struct rtnl_change del[BATCH], add[BATCH];
	struct pend pend[BATCH];
};

/* The nftables table. */
struct table {
	/* The chains that the command has written, for routes and for access rules. */
	const void *routes, *rules;
	size_t nroutes, nrules;
	int64_t held; /* ms; since when that of an earlier run is kept, or 0 */
	int64_t at; /* when that ends, or when a failed load is repeated */
	uint64_t blocked; /* its counter, as read last */
	struct table_input {
		uint16_t ports[2]; /* WireGuard's next and present one */
		struct ipaddr self;
		uint8_t pad;
	} input; /* of the last load */
	bool is_loaded;
	/* The table of an earlier run goes when the start has succeeded. */
	bool is_unneeded;
	bool has_filter; /* the kernel has taken the chains of access rules */
	bool falls_back; /* to default deny, in the present load */
	bool is_cut; /* even that has failed, so the peers are removed */
	bool lost_peers; /* those wait for the next repair */
	struct priv_result told; /* the last report of its state */
	int error; /* the last one, which is logged once; or 0 */
};

/* Signed access rules on their way, and their file. */
struct access {
	int fd;
	bool slot, file_slot; /* for the next document: here, and in the file */
	bool is_unsaved;
	_Alignas(struct rules_head) uint8_t document[2][RULES_BYTES_MAX];
};

/* The request to wesher-hosts. */
struct names {
	size_t nrows;
	bool is_waiting; /* for its answer */
	bool was_look; /* no peer had changed */
	int64_t late_at; /* ms; when a missing answer is reported, or 0 */
	int error; /* the last one, which is logged once; or 0 */
};

#define OUTQ_MAX       4352
#define DISPATCH_ROUND 256 /* records read at a time */

/* The caller sets env.now and env.wall. */
struct priv {
	struct policy_env env;
	enum priv_state state;
	int boundary;
	struct wgkey *wgkey;
	uid_t user; /* of the gossip process */
	char name[NAME_MAX_LEN + 1]; /* the kernel's host name */
	struct bucket changes, vacants; /* limits of requests */
	struct bucket said; /* limit of log lines about refusals and repairs */
	struct bucket
	    rule_notices; /* limit of those that are followed at once */
	struct bucket net_notices; /* limit of readings after NET_SETTLE */
	uint64_t refused;

	/* records for the gossip process, in `out` */
	size_t outhead, nout;
	bool adopting, stats; /* STATs are being sent */
	uint32_t stats_seq;
	uint8_t stats_at[WG_KEY_LEN]; /* key of the next STAT */
	struct priv_net net; /* the last NET */
	uint8_t layers, landlock; /* sandbox layers, as in NET */

	/* ms; when something is due, or 0 */
	int64_t heard, sent, dumped, repair_at, net_at, hosts_at;
	int64_t meddled; /* ms; the last repair because of other programs */
	int64_t repair_wait; /* ms to the next try while a repair fails, or 0 */
	bool hosts_look; /* only check the hosts file */
	bool bypassing; /* the mesh goes past a VPN */
	int routing_error; /* the last one, which is logged once; or 0 */
	struct names names;
	struct table table;

	/* Last, since most of their pages are never touched. */
	struct access access;
	struct batch batch;
	union priv_msg out[OUTQ_MAX];
};

/* Queue HELLO, a KEPT for each adopted prefix, and a STAT for each adopted peer. */
void dispatch_hello(struct priv *p);
/* Read records. 0, or -1 (logged): kill the gossip process. */
int dispatch_read(struct priv *p);
/* Serve one record of n bytes. Answers follow apply_flush(). 0 or -1, as above. */
int dispatch_one(struct priv *p, const union priv_msg *m, size_t n);
/* Send what is queued until the socket is full. 0, or -1: it is closed. */
int dispatch_write(struct priv *p);
/* The poll(2) events that the boundary is waited for. */
short dispatch_events(const struct priv *p);
/* Queue one record. */
void dispatch_put(struct priv *p, const void *rec);
/* Send LEAVE or STOP; no request is answered afterwards. */
void dispatch_end(struct priv *p, enum priv_type how);

/* Carry out a request that the policy allowed. The table changes here; the
 * kernel changes in apply_flush(), which also answers. 0, or -ENOMEM. */
int apply_set(struct priv *p, const struct want *w, struct priv_result *r);
void apply_del(struct priv *p, struct peer *q, struct priv_result *r);
/* Give a prefix to q, or remove it if q is NULL. 0 or -errno. */
int apply_prefix(struct priv *p, const struct ipnet *net, struct peer *q,
    struct priv_result *r);
/* Keep a vacant address unreachable for some seconds; 0: no longer. */
int apply_vacant(struct priv *p, const struct ipaddr *a, uint32_t seconds);
/* Remove a peer from table and kernel. keep, unless NULL, is an address that
 * another peer takes over: its route stays. */
void apply_drop(struct priv *p, struct peer *q, const struct ipaddr *keep);
/* Queue single changes. Call apply_room() before, which may flush. */
void apply_room(struct priv *p);
void apply_wg(struct priv *p, enum wg_op op, const struct wg_peer *w);
void apply_route(struct priv *p, const struct rtnl_change *c);
/* The prefix length of an unreachable route: that of a host, or with
 * --exclusive-net that of the overlay network if a is its address. */
uint8_t apply_bits(const struct policy_env *e, const struct ipaddr *a);
/* Add or delete an unreachable route. */
void apply_unreachable(struct priv *p, bool del, const struct ipaddr *a);
void apply_flush(struct priv *p);

/* These queue changes of allowed IPs. prefix_revoke() is for one that the table lacks. */
int prefix_give(struct priv *p, const struct ipnet *net, struct peer *q);
void prefix_remove(struct priv *p, const struct ipnet *net);
void prefix_revoke(struct priv *p, const struct ipnet *net);
/* Add all prefixes of a peer again, and remove those that its name does not allow. */
void prefixes_restore(struct priv *p, const struct peer *q);

/* What is done by time. */
#define HOSTS_DELAY    200 /* ms; changes are collected */
#define HOSTS_TIMEOUT  10000
#define HOSTS_END_WAIT 2500 /* wesher-hosts waits 2 s for a different mesh */
#define NET_SETTLE     100 /* ms; changes of the network are collected */
#define NET_DELAY      1000
#define REPAIR_EVERY   60000
#define REPAIR_RETRY   2000 /* doubled at each failure, up to REPAIR_EVERY */
#define DUMP_FEW       64 /* as many fit into one netlink message */
#define STATS_EVERY    200
#define DUMP_AGE(p)    ((p)->env.peers.n <= DUMP_FEW ? 20 : STATS_EVERY)

/* The hosts lines, or the network of this host, may have changed. */
void duty_hosts_changed(struct priv *p);
void duty_net_changed(struct priv *p);
/* Another program changed the interface or its routes: repair at once, but not
 * more often than every NET_DELAY, and not while repairs fail. */
void duty_meddled(struct priv *p);
/* Read the network of the host, and send a NET if it has changed. */
void duty_net(struct priv *p);
/* Do what is due. 0, or -1 (logged): the gossip process is silent or does not
 * read. */
int duties_run(struct priv *p);
/*
 * ms from env.now until something is due, at most WAIT_MAX. If the host is
 * suspended, up to that long counts as time, which must be far below
 * PRIV_SILENCE_MAX.
 */
#define WAIT_MAX 10000
int duties_wait(const struct priv *p);

/* Send the names of the peers to wesher-hosts, take its answer if there is one, and
 * report that there is none. */
void names_send(struct priv *p);
void names_answered(struct priv *p);
void names_late(struct priv *p);
/* Let the last request finish, and with `removes` remove the managed lines. 0, or -1
 * (logged). */
int names_end(struct priv *p, bool removes);

/*
 * At the start, put the peers of an adopted interface into the table. Remove
 * those whose first allowed IP is no address in the overlay, and the further allowed
 * IPs that the options do not allow. 0 or -errno.
 */
int repair_adopt(struct priv *p);
/* Repair the unreachable routes, without a flush. Returns how many were
 * missing. */
size_t repair_unreachable(struct priv *p);
/* Read the counters of the peers unless they are younger than DUMP_AGE. */
void repair_dump(struct priv *p);
/* Remove all peers from the kernel, but not from the table. */
void repair_cut(struct priv *p);
/* Compare the kernel with the table and repair it. */
void repair(struct priv *p);

/* Make the kernel's rules of policy routing those that env.host calls for. 1: they
 * lead the mesh past a VPN; 0: there is no need; or -errno. */
int routing_set(struct priv *p);
/* Log such a result, if it differs from the last one. */
void routing_report(struct priv *p, int result);
/* Both, between two readings of the host's network. */
void routing_repair(struct priv *p);
/* Remove them, the routes of the ranges, and the nftables table. */
void routing_clear(void);

/* Does this range have routes to the interface at present? */
bool subnets_has_route(const struct policy_env *e, const struct ipnet *range);
/* Make the routes of the ranges. Returns how many there were, or -errno (logged). */
int subnets_set(struct priv *p);
/* Say in a NET whether this host forwards, and which ranges are its own networks. */
void subnets_fill_net(struct priv *p, struct priv_net *n);

/* Load the nftables table, unless it is not needed. 0, or -errno and no change. */
int table_try(struct priv *p, bool falls_back);
/* The same, but a host with access rules falls back to default deny, which counts as
 * a success, and then to having no tunnels. */
int table_load(struct priv *p);
/* The same, unless it is up to date or that of an earlier run has to stay. */
int table_set(struct priv *p);
/* Begin or end default deny for a host without signed rules. False: it has ended, or
 * this kernel cannot filter. */
bool table_deny(struct priv *p, bool on);
/* Queue the state of the filter for the gossip process, if it has changed. */
void table_report(struct priv *p);
/* Load it again if a different program has changed it. */
void table_notices(struct priv *p);

/* Write the chains of one document, behind a base chain of that name. */
struct nft;
void filter_write(
    struct nft *n, struct priv *p, const struct rules *r, const char *base);
/* Save that signed rules exist, and the enforced document if there is one. After a
 * failure repair() tries again. */
void access_save(struct priv *p);
/* Take a part of a document. 1: more must follow; 0: it is enforced; or -errno. */
int access_take(struct priv *p, const struct priv_rules_part *m);

/* Execute the command wesher with this command line. */
_Noreturn void forward_to_command(char *argv[]);

struct loop {
	struct priv *p;
	pid_t child;
	int logfd; /* the log pipe */
	int sigfd; /* signalfd(2) */
};

/* Set env.now and env.wall. */
void loop_clock(struct priv *p);
/*
 * Serve until the gossip process has ended. Returns the exit status, which is 0
 * after a leave or a stop. After a leave, interface and hosts lines are
 * removed.
 */
int loop_run(struct loop *l);

#endif
