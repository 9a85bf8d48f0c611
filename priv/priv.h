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

/*
 * wesher-priv, the privileged process: see wesher-priv(8). Each section declares what
 * one file exports, and a file calls only the files of earlier sections. Times are in
 * ms on the clock of env.now, unless they are said to be seconds since 1970.
 */
struct nft;

/* daemon.c */

/* Take the pipe of the command that waits for the start, or -1; and /dev/null, or -1 in
 * the foreground. */
void daemon_use(int front, int null);

/* Let the front process exit, and leave its session and terminal. 1: done; 0:
 * the daemon is in the foreground; -1: done, but it had been interrupted. */
int daemon_ready(void);

/* Log how the gossip process ended. wanted: it was told to end. explained: it
 * has printed its own reason for status 1 on the terminal. */
void daemon_log_child_exit(int status, bool wanted, bool explained);

/* hup.c */

/* Note the state of the watched files. h must stay valid. */
void hup_prepare(const struct handover *h);
/* Log the answer to SIGHUP. */
void daemon_hup(void);

/* forward.c */

/* Execute the command wesher with this command line. */
_Noreturn void forward_to_command(char *argv[]);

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
/* When the name was expelled; 0: never. */
uint32_t expelled_since(struct expelled *x, const char *name, size_t len);
/* 0, or -errno: EEXIST if it was already expelled at that time or later. */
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
	struct bucket bucket;
	struct bucket extra; /* for lines above the log level of wesher-priv */
	unsigned long dropped; /* lines since the last report */
	int64_t logged; /* ms of that report, or 0 */
	size_t len;
	bool skip; /* the rest of an overlong line is discarded */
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
/* Reset the supervisor's watchdog, and set the status line to these counts. */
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
	bool
	    had_peer; /* in this run; otherwise only a VACANT request named it */
	bool seen; /* the running repair has found its route */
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

/* peers.c: the table of peers. It holds values only, and does not change the kernel. */

struct peer {
	RB_ENTRY(peer) byep, byaddr, bykey; /* bykey next to the key */
	struct wg_peer w; /* as wanted; for an adopted peer, as found */
	struct wg_peer k; /* as last read from the kernel */
	/* The last endpoint that w had. The kernel keeps an endpoint until it
	 * gets a different one. */
	struct ipaddr last_ep;
	char *name; /* NULL for an adopted peer */
	uint8_t omission; /* the enum hosts_omission that was logged last */
	bool hosts; /* it gets an entry in /etc/hosts */
	bool adopted; /* an earlier run left it, and no request has named it */
	bool pending; /* a change of it is queued */
	bool unsure; /* a change failed, so the kernel's state is unknown */
	bool is_admitted, by_ticket;
	bool name_is_taken; /* see trust_name_is_taken() */
	uint32_t admitted; /* the time of its admission, in s since 1970 */
	uint64_t number; /* of the record that admits it; or 0 */
	bool passive; /* this host waits for the peer's handshake */
	bool seen; /* the running repair has found it in the kernel */
	bool device; /* a phone or the like, behind a gateway */
	/* A device of a different member: WireGuard has only its address. */
	bool remote;
	unsigned nprefixes;
	unsigned nseen; /* prefixes that the running repair has found */
	int64_t until; /* a removed peer's address is reserved until then */
};
RB_HEAD(tree_key, peer);
RB_HEAD(tree_addr, peer);
RB_HEAD(tree_ep, peer);

/* An allowed IP that a peer has in addition to its own address. */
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
	struct tree_addr former; /* removed peers whose address is reserved */
	struct tree_net prefixes;
	size_t n, nformer, nadopted, nprefixes;
	/* The kernel has shown an endpoint in the overlay network. */
	bool inside;
};

#define SESSION_LIFETIME 180 /* seconds; the lifetime of a WireGuard session */

struct peer *peers_by_key(struct peers *ps, const uint8_t key[WG_KEY_LEN]);
struct peer *peers_by_addr(struct peers *ps, const struct ipaddr *a);
/* A peer with that address as endpoint, configured or learned; or NULL. */
struct peer *peers_by_endpoint(struct peers *ps, const struct ipaddr *a);
/* The removed peer for which an address is reserved; or NULL. */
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
/* Remove a peer. If its last handshake is younger than SESSION_LIFETIME, its address
 * stays reserved. now is in ms, wall in seconds. */
void peers_remove(struct peers *ps, struct peer *p, int64_t now, int64_t wall);
/* Free the removed peers whose reservation has ended. */
void peers_expire(struct peers *ps, int64_t now);
/* Is the last known handshake younger than SESSION_LIFETIME? */
bool peers_has_session(const struct peer *p, int64_t wall);

struct prefix *prefix_find(struct peers *ps, const struct ipnet *net);
/* The next prefix after net, or NULL. A net of zeros is before all. */
struct prefix *prefix_after(struct peers *ps, const struct ipnet *net);
/* Give a prefix to q in the table only. 0 or -errno. */
int prefix_keep(struct peers *ps, const struct ipnet *net, struct peer *q);
/* Remove one prefix, or all of q, from the table only. */
void prefix_forget(struct peers *ps, struct prefix *x);
void prefixes_forget(struct peers *ps, struct peer *q);

/* What trust.c and policy.c work on. */

enum { RULES_SIGNED, RULES_LOCAL };

/* What requests are checked against. */
struct policy_env {
	const struct policy *pol;
	unsigned ifindex;
	uint8_t pubkey[WG_KEY_LEN];
	struct ipaddr self; /* len 0 before SELF */
	struct ipaddr adopted_self; /* the interface's address at the start */
	uint16_t wgport;
	struct rtnl_host host;
	struct ipaddr dns[RESOLV_MAX];
	size_t ndns;
	struct peers peers;
	struct vacants vacants;
	struct expelled expelled;
	struct rules rules[2]; /* signed, and of --rules-file */
	bool denies; /* the last FILTER request asked for default deny */
	int64_t now, wall; /* ms, monotonic; seconds since 1970 */
	struct ledger ledger; /* last, since most of it is never touched */
};

/* A well-formed PEER_SET. */
struct want {
	const char *name;
	size_t namelen;
	unsigned attempt;
	bool hosts, passive, renew, device;
	struct wg_peer w; /* addr: a static address, or derived by the policy */
	const uint8_t *oldkey; /* the key that it replaces, or NULL */
	struct chain chain;
	struct identity id;
	bool reset; /* end the peer's WireGuard session */
	bool is_admitted; /* set by the policy: the chain is valid */
	bool name_is_taken;
	struct peer *old; /* set by the policy: the peer with oldkey */
	struct peer *
	    gateway; /* set by the policy, for a device of a different member */
};

/* trust.c */

/* The administrators' keys, after all successions. */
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
/* Check a record, and save what it revokes in the ledger. 0 or -errno. */
int
trust_note(struct policy_env *e, const struct record *r, const char *own_name);

/* policy.c */

/* Check a PEER_SET or SELF by the rules of wesher-priv(8), Refused requests.
 * Return 0 with the address in w->w.addr or *out, or -errno. */
int policy_peer(struct policy_env *e, struct want *w);
int policy_self(struct policy_env *e, const char *name, size_t len,
    unsigned attempt, struct ipaddr *out);
/* Check a ROUTE to a peer, which may be NULL. 0 or -errno. */
int
policy_prefix(struct policy_env *e, const struct ipnet *net, struct peer *q);
/* May a peer keep this allowed IP? */
bool policy_keeps_prefix(
    const struct policy_env *e, const struct ipnet *net, const struct peer *q);
/* The name and the key by which a document grants rights to a peer. NULL if the peer
 * has not proven it. */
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
/* The prefix length of an unreachable route: that of a host, or with
 * --exclusive-net that of the overlay network if a is its address. */
uint8_t
policy_unreachable_bits(const struct policy_env *e, const struct ipaddr *a);

/* The state of the running process, which all later sections share. */

/* The WireGuard key. Its locked memory is readable only while the key is set. */
struct wgkey {
	uint8_t *priv;
	uint8_t pub[WG_KEY_LEN];
	uint16_t port; /* the listen port to set; 0: not known yet */
	uint16_t asked; /* the requested port, even if it was in use */
	uint16_t listening; /* the port that was last set, or 0 */
	bool
	    may_move_port; /* this host was behind NAT: members expect any port */
	int fd; /* the key file, open for one change; -1 after it */
	bool was_set; /* the last setup_link() set the key or the port */
};

/* Decides which requests are allowed, see wesher-priv(8). */
enum priv_state { PS_START, PS_READY, PS_UP, PS_SYNCED, PS_LEAVING };

/* A request that is answered after the next apply_flush(). */
struct pend {
	struct priv_result res;
	struct peer *p; /* NULL for PEER_DEL and ROUTE */
	int wg, rt; /* index of its last change of a peer and a route, or -1 */
	bool fresh; /* the peer is new to the kernel */
	bool route; /* it needs a route */
};

#define BATCH 512
/* Free entries in each queue before a step. The largest step is a PEER_SET that
 * replaces two devices of other members and takes over a prefix. */
#define BATCH_STEP_MAX 8
/* Changes on their way to the kernel. */
struct batch {
	size_t withheld; /* the fuzzer shortens the queues by so many entries */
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
	int64_t held_since; /* the table of an earlier run is kept; or 0 */
	int64_t at; /* when that table is replaced, or a failed load repeated */
	uint64_t
	    blocked; /* the last reading of the counter of dropped packets */
	struct table_input {
		uint16_t
		    ports[2]; /* WireGuard's next and present listen port */
		struct ipaddr self;
		uint8_t pad;
	} input; /* what the last load was made from */
	bool is_loaded;
	/* The table of an earlier run is deleted when the start has succeeded. */
	bool is_unneeded;
	bool has_filter; /* the kernel has taken the chains of access rules */
	bool falls_back; /* the present load is default deny, as a fallback */
	bool is_cut; /* default deny has failed too, so the peers are removed */
	bool lost_peers; /* the next repair must restore the removed peers */
	struct priv_result reported; /* to the gossip process, last */
	int error; /* the last error, so that it is logged once; or 0 */
};

/* Signed access rules while they are received, and their file. */
struct access {
	int fd;
	/* Which of two slots gets the next document: here, and in the file. */
	bool slot, file_slot;
	bool is_unsaved;
	_Alignas(struct rules_head) uint8_t document[2][RULES_BYTES_MAX];
};

/* The request to wesher-hosts. */
struct names {
	size_t nrows;
	bool is_waiting; /* the answer has not come yet */
	bool was_check; /* it only checks the file: no peer had changed */
	int64_t late_at; /* when a missing answer is reported, or 0 */
	int error; /* the last error, so that it is logged once; or 0 */
};

#define OUTQ_MAX       4352 /* records queued for the gossip process */
#define DISPATCH_ROUND 256 /* records read at a time */

/* The caller sets env.now and env.wall. */
struct priv {
	struct policy_env env;
	enum priv_state state;
	int boundary; /* the socket to the gossip process */
	struct wgkey *wgkey;
	uid_t user; /* of the gossip process */
	char name[NAME_MAX_LEN + 1]; /* the kernel's host name */

	/* Rate limits. */
	struct bucket changes, vacants; /* requests */
	struct bucket log_limit; /* log lines about refusals and repairs */
	struct bucket
	    rule_notices; /* kernel notices that are handled at once */
	struct bucket
	    net_notices; /* readings of the network after NET_SETTLE */
	uint64_t refused; /* requests so far */

	/* Records for the gossip process, in `out`. */
	size_t outhead, nout;
	bool stats; /* STATs are being sent */
	bool adopting; /* these STATs describe the adopted peers */
	uint32_t stats_seq;
	uint8_t stats_at[WG_KEY_LEN]; /* key of the next STAT */
	struct priv_net net; /* the last NET */
	uint8_t layers, landlock; /* sandbox layers, as in NET */

	/* When the gossip process last wrote and read, and the peers were dumped. */
	int64_t heard_at, sent, dumped_at;
	/* When a repair, a reading of the network and /etc/hosts are due; or 0. */
	int64_t repair_at, net_at, hosts_at;
	int64_t
	    foreign_repair_at; /* the last repair that another program has caused */
	int64_t
	    repair_wait; /* the delay of the next try while repairs fail; or 0 */
	bool
	    hosts_check_only; /* no peer has changed since /etc/hosts was written */
	bool bypassing; /* gossip and WireGuard are routed past a VPN */
	int routing_error; /* the last error, so that it is logged once; or 0 */
	struct names names;
	struct table table;

	/* Last, since most of their pages are never touched. */
	struct access access;
	struct batch batch;
	union priv_msg out[OUTQ_MAX];
};

/* schedule.c */

#define HOSTS_DELAY	200 /* collects changes of peers into one write */
#define HOSTS_TIMEOUT	10000
#define HOSTS_END_WAIT	2500 /* wesher-hosts waits 2 s for a different mesh */
#define NET_SETTLE	100 /* collects changes of the network into one reading */
#define NET_DELAY	1000 /* the same, once the rate limit is reached */
#define REPAIR_INTERVAL 60000
#define REPAIR_RETRY	2000 /* doubled at each failure, up to REPAIR_INTERVAL */
/* A suspend can look like WAIT_MAX of silence, which must not trip the watchdog. */
#define WAIT_MAX 10000

/* The /etc/hosts entries, or the network of this host, may have changed. */
void schedule_hosts(struct priv *p);
void schedule_net(struct priv *p);
/* Another program changed the interface or its routes: repair at once, but not
 * more often than every NET_DELAY, and not while repairs fail. */
void schedule_repair(struct priv *p);
/* The time from env.now until something is due, at most WAIT_MAX. */
int schedule_wait(const struct priv *p);

/* dispatch_queue.c */

/* Queue one record. */
void dispatch_put(struct priv *p, const void *rec);
/* Queue HELLO, a KEPT for each adopted prefix, and a STAT for each adopted peer. */
void dispatch_hello(struct priv *p);
/* Queue the state of the filter, if it has changed. */
void dispatch_filter_state(struct priv *p);
/* Send what is queued until the socket is full. 0, or -1: it is closed. */
int dispatch_write(struct priv *p);
/* The poll(2) events to wait for at the boundary. */
short dispatch_events(const struct priv *p);
/* Is a closed socket worth a log line? A gossip process that refuses to start closes
 * it, and logs the cause itself. */
bool dispatch_close_is_error(const struct priv *p);

/* device.c */

#define DUMP_SMALL_PEERS 64 /* so many fit into one netlink message */
#define STATS_INTERVAL	 200
#define DUMP_MAX_AGE(p) \
	((p)->env.peers.n <= DUMP_SMALL_PEERS ? 20 : STATS_INTERVAL)

/* Store what the kernel says about a peer in the table. */
void device_note(struct priv *p, struct peer *q, const struct wg_peer *k);
/* Read the device into d, and the state of its peers into the table. 0 or -errno. */
int device_read(struct priv *p, struct wg_device *d);
/* Read the counters of the peers unless they are younger than DUMP_MAX_AGE. */
void device_refresh(struct priv *p);
/* Remove all peers from the kernel, but not from the table. */
void device_remove_peers(unsigned ifindex);

/* subnets.c */

/* Does this accepted prefix have routes to the interface at present? */
bool subnets_has_route(const struct policy_env *e, const struct ipnet *prefix);
/* Set the routes of the accepted prefixes. Returns how many there were, or -errno
 * (logged). */
int subnets_set(struct priv *p);
/* Say in a NET whether this host forwards, and which accepted prefixes are its own
 * networks. */
void subnets_fill_net(struct priv *p, struct priv_net *n);

/* filter.c */

/* Write the chains of one document, behind a base chain of that name. */
void filter_write(
    struct nft *n, struct priv *p, const struct rules *r, const char *base);

/* table.c */

/* Load the nftables table, unless it is not needed. 0, or -errno and no change. */
int table_try(struct priv *p, bool falls_back);
/* The same, but a host with access rules falls back to default deny, which counts as
 * a success, and then to having no tunnels. */
int table_load(struct priv *p);
/* The same, unless the table is up to date or that of an earlier run has to stay. */
int table_set(struct priv *p);
/* Begin or end default deny for a host without signed rules; call apply_flush() first.
 * False: default deny has ended, or this kernel cannot filter. */
bool table_deny(struct priv *p, bool on);
/* Load the table again if a different program has changed it. */
void table_notices(struct priv *p);

/* apply_batch.c */

/* Make room in the queues for one step, by a flush if necessary. */
void apply_reserve(struct priv *p);
/* Queue single changes, after apply_reserve(). */
void apply_wg(struct priv *p, enum wg_op op, const struct wg_peer *w);
void apply_route(struct priv *p, const struct rtnl_change *c);
/* Add or delete an unreachable route. */
void apply_unreachable(struct priv *p, bool del, const struct ipaddr *a);
/* Queue the answer r to a request about q, which may be NULL. */
struct pend *
apply_pending(struct priv *p, struct peer *q, const struct priv_result *r);
/* Remove a peer from the table; its address becomes vacant. */
void apply_vacate(struct priv *p, struct peer *q);
/* Delete routes, change peers, add routes, and then answer each request. */
void apply_flush(struct priv *p);

/* prefixes.c */

/* These queue changes of allowed IPs. prefix_revoke() is for one that the table lacks. */
int prefix_give(struct priv *p, const struct ipnet *net, struct peer *q);
void prefix_remove(struct priv *p, const struct ipnet *net);
void prefix_revoke(struct priv *p, const struct ipnet *net);
/* Add all prefixes of a peer again, and remove those that its name does not allow. */
void prefixes_restore(struct priv *p, const struct peer *q);

/* apply.c */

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

/* access.c */

/* Save that signed rules exist, and the enforced document if there is one. After a
 * failure repair() tries again. */
void access_save(struct priv *p);
/* Take a part of a document. 1: more must follow; 0: it is enforced; or -errno. */
int access_take(struct priv *p, const struct priv_rules_part *m);

/* routing.c */

/* Make the kernel's rules of policy routing those that env.host calls for. 1: they
 * route the mesh past a VPN; 0: there is no need; or -errno. */
int routing_set(struct priv *p);
/* Log such a result, if it differs from the last one. */
void routing_report(struct priv *p, int result);
/* Set and report, between two readings of the host's network. */
void routing_repair(struct priv *p);
/* Remove the rules, the routes of the accepted prefixes, and the nftables table. */
void routing_clear(void);

/* setup.c */

/* Take the open key file, and read the key. fatal()s. */
void setup_key(struct wgkey *k, int fd);
/* Give file and interface a new key. 0 or -errno. */
int setup_rekey(struct wgkey *k, unsigned ifindex);

/*
 * Make or adopt the interface and bring it up. Key and port are set only if
 * they differ; with may_move_port, a port that is in use is replaced. Each repair
 * repeats this. 0, or -errno and *why; then a new interface has been deleted.
 */
int setup_link(const struct policy *pol, struct wgkey *k, unsigned *ifindex,
    bool *created, const char **why);

/* Remove the interface, the rules and the unreachable routes. 0, or -1 (logged). */
int setup_unlink(const struct policy *pol);

/* names.c */

/* Send the names of the peers to wesher-hosts. */
void names_send(struct priv *p);
/* Take its answer, if there is one. */
void names_answered(struct priv *p);
/* Report that the answer is overdue. */
void names_late(struct priv *p);
/* Let the last request finish, and with `removes` remove wesher's /etc/hosts entries.
 * 0, or -1 (logged). */
int names_end(struct priv *p, bool removes);

/* repair.c */

/*
 * At the start, put the peers of an adopted interface into the table. Remove
 * those whose first allowed IP is no address in the overlay, and the further allowed
 * IPs that the options do not allow. 0 or -errno.
 */
int repair_adopt(struct priv *p);
/* Repair the unreachable routes, without a flush. Returns how many were
 * missing. */
size_t repair_unreachable(struct priv *p);
/* Compare the kernel with the table and repair it. */
void repair(struct priv *p);

/* request_dispatch.c */

/* Read records. 0, or -1 (logged): kill the gossip process. */
int dispatch_read(struct priv *p);
/* Serve one record of n bytes. Answers follow apply_flush(). 0 or -1, as above. */
int dispatch_one(struct priv *p, const union priv_msg *m, size_t n);
/* Send LEAVE or STOP; no request is answered afterwards. */
void dispatch_end(struct priv *p, enum priv_type how);

/* timers.c */

/* Read the network of the host, and send a NET if it has changed. */
void timers_read_net(struct priv *p);
/* Do what is due. 0, or -1 (logged): the gossip process is silent or does not read. */
int timers_run(struct priv *p);

/* loop.c */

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
 * after a leave or a stop. After a leave, the interface and the /etc/hosts
 * entries are removed.
 */
int loop_run(struct loop *l);

#endif
