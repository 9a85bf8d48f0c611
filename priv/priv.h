#ifndef PRIV_PRIV_H
#define PRIV_PRIV_H

#include <sys/tree.h>

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/boundary/boundary.h"
#include "common/log.h"
#include "common/signed/signed.h"
#include "common/sys/sys.h"
#include "common/values/values.h"
#include "priv/kernel/kernel.h"

struct nft;

/* daemon.c */

/* Take the pipe of the process that waits for the start, or -1; and /dev/null, or -1 in
 * the foreground. */
void daemon_use(int front, int null);

/* Let the front process exit, and leave its session and terminal. 1: done; 0:
 * the daemon is in the foreground; -1: done, but it had been interrupted. */
int daemon_ready(void);

/* Log how the gossip process ended. wanted: it was told to end. explained: it
 * has printed its own reason for status 1 on the terminal. */
void daemon_child(int status, bool wanted, bool explained);

/* Note the state of the watched files. h must stay valid. */
void hup_prepare(const struct handover *h);
/* Log the answer to SIGHUP. */
void daemon_hup(void);

/* expelled.c */

/*
 * Names that the administrator has expelled, in a file of constant size: neither a
 * restart nor a full disk brings one back.
 */
#define EXPELLED_MAX 1024

struct expelled {
	int fd; /* open if there is an --admin-key */
	struct expelled_name {
		uint32_t time; /* s since 1970; 0: free */
		uint8_t hash[12];
	} name[EXPELLED_MAX];
};

/* Read the open file, and give a new one its size. 0, or -errno. */
int expelled_load(struct expelled *x, int fd);
/* When it was expelled; 0: never. */
uint32_t expelled_since(struct expelled *x, const char *name, size_t len);
/* 0, or -errno: EEXIST if it was, at that time or later. */
int
expelled_add(struct expelled *x, const char *name, size_t len, uint32_t time);

/* hosts_socket.c */

/* wesher-priv's connection to wesher-hosts. Functions return 0 or -errno, and -EPIPE once
 * that process has ended. */

/* Take the socket and the table file. */
void hosts_use(int socket, int table);
/* The socket, which is readable when there is an answer; or -1. */
int hosts_event_fd(void);
/* Send a request, without blocking. The earlier one must have been answered. */
int hosts_ask(const struct hosts_row *rows, size_t n);
/* Wait up to so many ms for the answer; -EAGAIN if there is none. */
int hosts_answer(struct hosts_answer *a, int wait);
/* Read row i as wesher-hosts has left it. Returns false if that fails. */
bool hosts_row(size_t i, struct hosts_row *row);

/* logfwd.c */

#define LOGFWD_LINE 1023 /* printable bytes of a forwarded line */

/* The log pipe of the gossip process. */
struct logfwd {
	int fd;
	struct bucket bucket, extra; /* extra: for lines above the level of
				      * wesher-priv */
	unsigned long dropped; /* lines since the last report */
	int64_t logged; /* ms of that report, or 0 */
	size_t len;
	bool skip; /* the rest of a long line */
	char buf[LOGFWD_LINE + 8];
};

/* rate is in lines per second. fd is non-blocking. */
void logfwd_init(struct logfwd *l, int fd, unsigned rate, unsigned burst);
/* Forward what the pipe holds, at most 64 KiB. False at its end. */
bool logfwd_read(struct logfwd *l, int64_t now);
/* Take n bytes of the stream. For tests. */
void logfwd_bytes(struct logfwd *l, const char *p, size_t n, int64_t now);

/* logsock.c */

/* Take a datagram socket for the syslogd(8) at path. log_sink() takes
 * syslog_send(). */
void syslog_use(int fd, const char *path);
void syslog_send(enum log_level level, const char *tag, const char *line);

/* Take the socket that is connected to the supervisor; -1: there is none. */
void notify_use(int fd);
void notify_send(const char *text);
/* Feed the watchdog, and set the status line to these counts. */
void notify_alive(unsigned members, unsigned alive, unsigned failed);

/* resolv.c */

/* Read resolv.conf in this open directory; -1: there is none. The open file, or -1,
 * stands in for it as long as it cannot be opened. */
void resolv_use(int dir, int file);
#define RESOLV_MAX 8 /* nameservers */

/*
 * Read at most max addresses into out and their number into *n. If the sandbox
 * forbids it, because the link leads to another directory than at the start,
 * keep both and log that once.
 */
void resolv_get(struct ipaddr *out, size_t max, size_t *n);

/*
 * Parse the "nameserver ADDRESS" lines of text. Returns how many went to out.
 */
size_t
resolv_parse(const char *text, size_t len, struct ipaddr *out, size_t max);

/* vacant.c */

/* Vacant addresses: a member had them, no peer has them now, and they have an
 * unreachable route. */
struct vacant {
	RB_ENTRY(vacant) byaddr, byend;
	struct ipaddr addr;
	int64_t end; /* ms; its route is deleted then */
	bool had_peer; /* in this run; else only VACANT has named it */
	bool seen; /* by the running repair */
};
RB_HEAD(tree_vacant, vacant);
RB_HEAD(tree_end, vacant);

struct vacants {
	struct tree_vacant byaddr;
	struct tree_end byend;
	size_t n;
};

struct vacant *vacant_find(struct vacants *vs, const struct ipaddr *a);
/* In the order of their ends; NULL at the end. */
struct vacant *vacant_first(struct vacants *vs);
struct vacant *vacant_next(struct vacant *v);
/* Insert an address or change its end. NULL when out of memory. */
struct vacant *
vacant_put(struct vacants *vs, const struct ipaddr *a, int64_t end);
void vacant_drop(struct vacants *vs, struct vacant *v);

/* policy.c */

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

/* setup.c */

/*
 * The WireGuard key. Its locked memory is readable only while the key is set.
 */
struct wgkey {
	uint8_t *priv;
	uint8_t pub[WG_KEY_LEN];
	uint16_t port; /* that WireGuard has to have; 0: not known yet */
	uint16_t asked; /* the same, unless that one was in use */
	uint16_t listening; /* the last port that it got, or 0 */
	bool movable; /* this host was behind NAT: members expect any port */
	int fd; /* its file, open for one change; -1: after that */
	bool was_set; /* the last setup_link() set it, or the port */
};

/* Take the open key file, and read the key. fatal()s. */
void setup_key(struct wgkey *k, int fd);
/* Give file and interface a new key. 0 or -errno. */
int setup_rekey(struct wgkey *k, unsigned ifindex);

/*
 * Make or adopt the interface and bring it up. Key and port are set only if
 * they differ; a movable port that is in use is replaced. Each repair repeats this. 0, or -errno and *why; then a new
 * interface has been deleted.
 */
int setup_link(const struct policy *pol, struct wgkey *k, unsigned *ifindex,
    bool *created, const char **why);

/* Remove the interface, the rules and the unreachable routes. 0, or -1 (logged). */
int setup_unlink(const struct policy *pol);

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
