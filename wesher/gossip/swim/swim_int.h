/* The state and the internal functions of swim/, by source file. */
#ifndef WESHER_GOSSIP_SWIM_SWIM_INT_H
#define WESHER_GOSSIP_SWIM_SWIM_INT_H

#include "common/sys/sys.h"
#include "wesher/gossip/swim/swim.h"

#define MESSAGE_MAX 1024 /* bytes of any message but a push/pull */

/* member.c */

/* Write m's address as it was received into b. Returns its length, 4 or 16. */
size_t member_raw_addr(const struct member *m, uint8_t b[16]);

/*
 * The hash is keyed, so that nobody can choose names or addresses that collide.
 * Returns 0, or -1 when out of memory.
 */
int member_table_init(struct member_table *t, const uint64_t hashkey[2]);

/*
 * Add a name that is not in the table, at probe position pos % (n + 1); the
 * member that had this position becomes the last. NULL when out of memory.
 */
struct member *member_add(struct member_table *t, const char *name, size_t len,
    const void *meta, size_t metalen, uint32_t pos);
/* Free m; the last of the list takes its position. */
void member_remove(struct member_table *t, struct member *m);
/* The table is about to have n members: grow it in one step. */
void member_table_reserve(struct member_table *t, unsigned n);
void member_table_free(struct member_table *t);
/* Exchange two probe positions. */
void member_swap(struct member_table *t, unsigned a, unsigned b);

/*
 * Set an address of 4 or 16 bytes. wire_port is the port as received, which may
 * be 0; `port` is the effective port.
 */
void member_set_addr(struct member_table *t, struct member *m, const void *addr,
    size_t len, uint16_t wire_port, uint16_t port);
/* 0, or -1 when out of memory (the old metadata stays). */
int member_set_meta(struct member *m, const void *meta, size_t len);
/* Add a sample to m's smoothed round-trip time. */
void member_add_rtt_sample(struct member *m, int64_t us);

/*
 * member.evict_class: a full table evicts from the lowest class first, skipping
 * EVICT_NEVER.
 */
enum evict_class {
	EVICT_NEVER,
	EVICT_DEAD_UNSEEN,
	EVICT_UNSEEN,
	EVICT_DEAD,
	/*
	 * Packets came from its address, but no answer, so they may be spoofed.
	 */
	EVICT_HEARD,
	EVICT_CLASSES
};

TAILQ_HEAD(evict_list, member);

void evict_init(struct swim *s);
/* Move m to the list of its class, after its state has changed. */
void evict_reclassify(struct swim *s, struct member *m);
void evict_remove(struct swim *s, struct member *m);
/* Record that m has answered, or sent a push/pull from its own address. */
void member_mark_answered(struct swim *s, struct member *m);
/* Evict one member. Returns false if no member may be evicted. */
bool evict_one(struct swim *s);

/* merge.c */

/* Where a message about a member came from. */
struct via {
	struct ipport src; /* ip.len 0: this host */
	bool request; /* on an accepted stream: src.port means nothing */
	bool stream; /* in a push/pull */
	bool joining; /* in the answer to this host's join */
	bool query; /* in the answer to this host's query */
	bool first; /* the first entry of a state, which is its sender's own */
	bool settled; /* the report has waited, and was not refuted */
	bool quiet; /* no broadcast: this host knows no other member */
	struct ipport sender; /* where a refutation goes; ip.len 0: nowhere */
};

/* Returns false if the member was freed, because its name has passed to a different host. */
bool
merge_alive(struct swim *s, const struct msg_alive *a, const struct via *v);
void
merge_suspect(struct swim *s, const struct msg_accuse *a, const struct via *v);
void
merge_dead(struct swim *s, const struct msg_accuse *a, const struct via *v);
/* One entry of a push/pull. */
void merge_node(struct swim *s, const struct msg_node *n, const struct via *v);
/* Is the entry valid? If so, *addr is its canonical address. */
bool
merge_node_ok(struct swim *s, const struct msg_node *n, struct ipport *addr);
bool merge_vsn_ok(const struct slice *vsn);
/* Did the message come from the address that it is about? */
bool via_is_first_hand(const struct via *v, const struct ipport *about);
/*
 * Is this a second-hand report about an online member? Such a report is
 * delayed, so that the member can refute it.
 */
bool report_needs_confirmation(const struct member *m, const struct via *v);
bool merge_same_meta(const struct member *m, const struct slice *meta);
/* Do the metadata of a member at that address have the extension? */
bool merge_has_ext(const struct swim *s, const struct slice *meta,
    const struct ipport *at);
/* Accept the new address of a member that failed. */
void merge_moved(struct swim *s, struct member *m, const struct msg_alive *a);
/* Declare members dead whose suspicion has timed out. */
void merge_suspects_run(struct swim *s);
/* The highest incarnation of m that is accepted second-hand. m may be NULL. */
uint32_t
max_plausible_incarnation(const struct swim *s, const struct member *m);

/* The error with which a member answers the join of a host whose name is taken. */
#define NEW_NAME_REFUSAL \
	"the name of this host is taken, in a different letter case"

/*
 * Is this push/pull a join by a host whose name is taken? The body must be well
 * formed.
 */
bool new_name_refuses_join(struct swim *s, const uint8_t *body, size_t len);

/* addr_conflict.c */

#define TAKEOVERS_MAX 64 /* address claims that wait for a probe */
#define TAKEOVER_RATE 8 /* probes a second */

struct conflicts {
	TAILQ_HEAD(takeover_list, takeover) list;
	unsigned n;
	unsigned nprobed; /* since `since` */
	int64_t since;
	int64_t claimant_at; /* earliest next answer to a claimant */
};

void conflict_init(struct swim *s);
/*
 * Handle an alive message with a new address for a failed member. The address
 * is accepted unless the old address answers a probe. Returns false if the
 * message is not newer than m's entry.
 */
bool
conflict_failed(struct swim *s, struct member *m, const struct msg_alive *a);
/*
 * Refuse and report an alive message that claims m's name at another address.
 */
void conflict_with_online(struct swim *s, struct member *m,
    const struct msg_alive *a, const struct ipport *addr, const struct via *v);
void conflict_ack(struct swim *s, uint32_t seqno);
/* m is back, has left or is about to be freed: end its probe. */
void conflict_forget(struct swim *s, const struct member *m);
void conflict_run(struct swim *s);
int64_t conflict_deadline(const struct swim *s);
void conflict_free(struct swim *s);

/* announce.c */

#define ANNOUNCE_BURST	   256 /* unicast alives in one burst, without Go members */
#define LISTED_CHECK_DELAY (15 * SEC)

struct announce {
	int64_t at; /* when the next burst is due, or NEVER */
	/*
	 * Push/pulls are retried until some member is known to list this host.
	 * These are the time of the next attempt (or NEVER) and the current
	 * backoff.
	 */
	int64_t listed_at, listed_gap;
	/* By then a member that was off at the last change of metadata is suspected. */
	int64_t suspected_by;
	bool again; /* a member listed this host as gone: announce it to all */
};

/*
 * member.announce: does the member still need a unicast alive from this host? A
 * join sets ANNOUNCE_LEARNED, and swim_announce() turns that into ANNOUNCE_DUE.
 */
enum announce_state { ANNOUNCE_NO, ANNOUNCE_LEARNED, ANNOUNCE_DUE };

/* Returns inc + 1, capped at INCARNATION_MAX. */
uint32_t next_incarnation(uint32_t inc);
/* Broadcast this host's alive with a new incarnation. */
void announce_renew(struct swim *s, uint32_t inc);
/* Another member has shown that it lists this host. */
void announce_mark_listed(struct swim *s);
/* Start a push/pull in `in` us, unless a member lists this host by then. */
void announce_schedule_check(struct swim *s, int64_t in);
/* Announce this host's address in the form that others list: 4 or 16 bytes. */
void announce_adopt_addr_form(struct swim *s, const struct slice *addr);
void announce_run(struct swim *s);
/*
 * Sign this host's entry again and update its traits, after its address or
 * metadata has changed.
 */
void announce_changed(struct swim *s);

/* pushpull_state.c */

#define PUSHPULL_MAX (7u << 20) /* bytes of a state that this host sends */

/*
 * Which entries to send in a push/pull. member.mark tells which entries the
 * receiver lacks.
 */
enum state_part {
	STATE_ALL,
	STATE_EMPTY, /* Nodes = 0 */
	STATE_SELF, /* this host alone */
	STATE_ONE_BURST, /* known entries and one burst of missing ones */
	STATE_KNOWN, /* only entries that the receiver knows */
	STATE_MISSING, /* only one burst of missing entries */
	/* The others are for members with META_INVENTORIES. */
	STATE_INVENTORY, /* this host, and a fingerprint of each alive member */
	STATE_EXACT_INVENTORY, /* the same, but nobody's word replaces an entry */
	STATE_NEWS, /* an inventory, and the entries that the receiver lacks */
	STATE_DIFFERENCE /* those entries, and the fingerprints that this host lacks */
};

/* member.mark while one push/pull is handled: what the other side lists. */
enum state_mark { MARK_NONE, MARK_OUTDATED, MARK_KNOWN };

/* Encode a state. malloc'ed, or NULL when out of memory. */
uint8_t *
state_build(struct swim *s, enum state_part part, bool join, size_t *len);

/* A summary of a received member table, made before it is merged. */
struct scan {
	struct msg_pushpull head;
	unsigned entries;
	unsigned alive; /* without this host */
	bool go_seen; /* a decoded entry belongs to a Go member */
	bool has_ext; /* the sender has the extension, or every member has */
	struct ipport sender; /* its announced address; ip.len 0: unclear */
	bool supports_nat; /* the sender supports members behind NAT */
	bool
	    has_inventory; /* the sender has left out the entries that are equal */
	/*
	 * The name in the first entry. If supports_nat is set, this is the
	 * sender's name.
	 */
	struct slice first, first_meta;
	uint8_t first_state;
	bool self; /* an entry has this host's name */
	bool self_here; /* that entry has this host's address */
	bool self_former; /* that entry may have a former address */
	bool self_tunnel_only; /* that entry is a tunnel-only member's */
	struct slice self_addr; /* in wire format */
	struct slice self_meta;
	struct ipport self_at;
	uint32_t self_inc;
	uint8_t self_state;
};

/* Check the framing of a whole state and mark the members. 0, or -1. */
int state_scan(struct swim *s, const uint8_t *body, size_t len,
    const struct via *v, struct scan *scan);
/* How many entries the other side lacks, or has in an outdated form. */
unsigned state_count_missing(const struct swim *s);
void state_unmark(struct swim *s);
/* Merge a state that was scanned. */
void state_merge(struct swim *s, const uint8_t *body, size_t len,
    const struct via *v);
/* Set the bit of m in a view for swim_config.reported. */
void state_view_add(uint8_t alive[MEMBER_IDS / 8], const struct member *m);
/* Pass the entries of a state that was scanned to ops->seen. */
void state_report(struct swim *s, const uint8_t *body, size_t len);

/* behind_nat.c */

#define GOSSIP_MAPPINGS 16

/* Remember the source of a tunnel-only member's ping from outside its tunnel. */
void behind_nat_note_ping(struct swim *s, const struct ipport *from,
    const struct msg_ping *p);

/*
 * Only tunnels reach the address of a tunnel-only member: wesher-protocol(7),
 * MEMBERS BEHIND NAT. Members without NAT support would declare it dead, so
 * they are told nothing about it.
 */

/*
 * Set has_ext, supports_nat and tunnel_only from the metadata and address of m.
 */
void member_update_traits(struct swim *s, struct member *m);
/* May messages about m be sent to the member at `to`? */
bool behind_nat_may_tell(const struct swim *s, const struct ipport *to,
    const struct member *m);
/* Does a tunnel through NAT show that m's host is running? */
bool behind_nat_host_is_up(const struct swim *s, const struct member *m);
/* Can this host send to m? */
bool behind_nat_is_reachable(const struct swim *s, const struct member *m);
/*
 * Forward m's first-hand announcement to the tunnel-only members. They have
 * tunnels to few members, so gossip alone would miss some of them.
 */
void behind_nat_forward(struct swim *s, const struct member *m);
bool behind_nat_paths_may_rest(const struct swim *s);
/* Is this one of many hosts that get their news from the publicly reachable members? */
bool behind_nat_relies_on_servers(const struct swim *s);
unsigned behind_nat_count_public(const struct swim *s);
/* Is this host publicly reachable, in a mesh whose tunnel-only members may not gossip with
 * each other? */
bool behind_nat_needs_news(const struct swim *s);
/* A few of those hosts then call behind_nat_forward() for each change of a member. */
void behind_nat_forward_news(struct swim *s, const struct member *m);
/* Tell a member through its tunnel that it is suspected, since gossip may miss it. */
void behind_nat_warn_suspect(struct swim *s, const struct member *m);
/*
 * Did the tunnel-only member m send this message itself, from outside the
 * tunnel?
 */
bool behind_nat_is_first_hand(const struct swim *s, const struct member *m,
    const struct via *v);
/* Does the member at `to` support NAT? */
bool behind_nat_supported_at(const struct swim *s, const struct ipport *to);

/* The user state of a push/pull says whether its sender supports NAT. */
#define NAT_MARK_LEN 6
void behind_nat_put_mark(uint8_t mark[NAT_MARK_LEN]);
bool behind_nat_has_mark(const uint8_t *user, size_t len);

/*
 * Announce this tunnel-only host to m. The packet includes a ping, whose ack
 * goes to the packet's source address and so passes the NAT.
 */
void behind_nat_hello(struct swim *s, const struct member *m);
/* Handle an ack if it answers behind_nat_hello(). */
void behind_nat_ack(struct swim *s, const struct ipport *from,
    const struct msg_ack *ack);

/* broadcast_queue.c */

struct bcast {
	RB_ENTRY(bcast) entry;
	struct member *m;
	uint32_t id;
	uint16_t len;
	uint8_t sent;
	bool alive; /* an alive, which is encoded from m when sent */
	bool newcomer;
	uint8_t max_sends; /* reduced transmission limit; 0: not reduced */
	uint8_t msg[];
};

/*
 * The broadcast queue holds only the newest message about each member. Alive
 * messages are not stored but encoded when they are sent. This saves memory
 * when thousands of members join at once.
 */
#define BCAST_LONG_QUEUE \
	64 /* in a longer queue newcomers are sent less often */
#define BCAST_TRANSMITS_MIN 2 /* the least number of transmissions */

struct bcast_queue {
	RB_HEAD(bcast_tree, bcast) tree; /* least sent, longest, newest first */
	unsigned n;
	uint32_t next_id;
	/* Encode the alive of m. Returns the length, or -1. */
	ssize_t (*encode)(const struct member *m, uint8_t *buf, size_t cap);
};

void bcast_clear(struct bcast_queue *q);

/*
 * Queue a copy of an encoded message about m. The old message is outdated,
 * so it is dropped even if there is no memory for the new one.
 */
void
bcast_put(struct bcast_queue *q, struct member *m, const void *msg, size_t len);
/* Queue the alive of m. */
void bcast_put_alive(struct bcast_queue *q, struct member *m, bool newcomer);
/* Drop the message about m, if any. */
void bcast_drop(struct bcast_queue *q, struct member *m);

/*
 * Add queued messages to the packet c, least sent first and then longest first.
 * A message is dropped after `limit` transmissions. Messages about tunnel-only
 * members are skipped unless the receiver supports NAT.
 */
void bcast_fill(struct bcast_queue *q, unsigned limit, bool supports_nat,
    struct msg_compound *c);

/*
 * Another member has sent the message about m. In a long queue this counts as
 * a transmission.
 */
void bcast_heard(struct bcast_queue *q, struct member *m, unsigned limit);

/* mult * ceil(log10(n + 1)). */
unsigned bcast_limit(unsigned mult, unsigned n);

/* copy_probe.c */

/* These questions can be open at the same time, about different addresses. */
enum {
	PROBE_FOR_EARLIER_RUN,
	PROBE_FOR_DUPLICATE,
	PROBE_FOR_CLONE,
	COPY_PROBES
};

struct copy_probe {
	enum {
		COPY_NOT_PROBED,
		COPY_SILENT, /* so far */
		COPY_IS_SELF, /* The pings arrive at this host. */
		COPY_FOUND
	} state;
	struct ipport at; /* where the copy would be */
	uint32_t seqno; /* Each helper adds its number to this. */
	unsigned asked, nacked; /* a bit for each helper */
};

/* Forget p's last result. One of the next two functions then sends the pings. */
void
copy_probe_start(struct swim *s, struct copy_probe *p, const struct ipport *at);
void
copy_probe_ping(struct swim *s, const struct copy_probe *p, bool by_udp_too);
/* See swim_copy_probe_ask(). */
void copy_probe_ask(struct swim *s, struct copy_probe *p, unsigned helper,
    const struct ipport *via);
/* May this host answer a ping or an indirect ping for its name that has this number? */
bool copy_probe_may_answer(struct swim *s, uint32_t seqno);
void copy_probe_ack(struct swim *s, uint32_t seqno);
void copy_probe_nack(struct swim *s, uint32_t seqno);

/* earlier_run.c */

#define EARLIER_PROBES_MAX 8 /* in one run of this host */

struct earlier_run {
	struct ipport at; /* the address that was probed last */
	struct ipport told_by; /* the member that lists this host there */
	uint32_t inc;
	int64_t until; /* the end of the probe; NEVER: none is under way */
	unsigned nprobes;
	bool taken; /* a different host lives at that address */
};

/* Who owns an entry that has this host's name and a different address? */
enum entry_owner {
	OWNER_OTHER, /* a different host has the name */
	OWNER_SELF, /* this host had that address */
	OWNER_UNKNOWN /* the address is being probed */
};

void earlier_run_init(struct swim *s);
/*
 * Decide who owns an entry with this host's name at `at`. This may start a
 * probe of that address.
 */
enum entry_owner earlier_run_owner(struct swim *s, const struct ipport *at,
    uint32_t inc, const struct slice *meta, const struct via *v);
/*
 * Record that another host with this name runs at `at`, and report the
 * conflict. No further leave is sent for that address.
 */
void earlier_run_taken(struct swim *s, const struct ipport *at);
/* The address is probed again, since the other host may be gone. */
void earlier_run_forget_taken(struct swim *s, const struct ipport *at);
int64_t earlier_run_deadline(const struct swim *s);
void earlier_run_tick(struct swim *s);

/* duplicate_name.c */

enum duplicate_name_state {
	DUPLICATE_NONE, /* the last join showed no possible duplicate */
	DUPLICATE_ASKED, /* the entry's host has shown no sign of life */
	DUPLICATE_ALIVE
};

struct duplicate_name {
	enum duplicate_name_state state;
	uint32_t inc; /* only a running host raises the entry above this */
	/*
	 * If no duplicate answers by this time, the entry counts as this host's
	 * own.
	 */
	int64_t until;
};

/*
 * Judge the answer to a join at `via`. Returns OWNER_SELF if no duplicate is in
 * the way, and OWNER_UNKNOWN if the join has to be repeated.
 */
enum entry_owner duplicate_name_judge(struct swim *s, const struct ipport *via,
    const struct scan *scan);
void duplicate_name_found(struct swim *s);

/* feed.c */

/*
 * A Go member hangs if it gets 100 events at once: wesher-protocol(7), GO
 * MEMBERS.
 */
#define GO_BURST  64
#define BURST_GAP (2 * SEC)
#define FEEDS_MAX 256

struct feed_progress {
	unsigned nmissing; /* entries that the member still lacks; 0: unknown */
	unsigned stalls; /* queries since that number last fell */
};

struct feeds {
	TAILQ_HEAD(feed_list, feed) list;
	unsigned n;
};

void feed_init(struct swim *s);
/* Is the table too large to send to a Go member in one push/pull? */
bool feed_is_needed(const struct swim *s);
/* Ask `to` in two seconds which entries it still lacks. */
void feed_add(struct swim *s, const struct ipport *to, unsigned nmissing);
/* A query has ended. Ask again, unless the feed is complete or stuck. */
void feed_continue(struct swim *s, const struct ipport *to,
    struct feed_progress last, unsigned nmissing);
bool feed_has(const struct swim *s, const struct ipport *to);
void feed_run(struct swim *s);
int64_t feed_deadline(const struct swim *s);
void feed_free(struct swim *s);

/* former_addr.c */

#define FORMER_ADDRS_MAX 4 /* former addresses of this host */
#define MOVED_MAX	 64 /* remembered moves of other members */
#define FORMER_ADDR_TTL	 (300 * SEC) /* lifetime of a former address */

struct former_addrs {
	struct former {
		struct ipport at;
		int64_t until;
		/* the highest incarnation known at that address */
		uint32_t inc;
		unsigned refuted; /* how often the leave was refuted */
	} own[FORMER_ADDRS_MAX];
	unsigned nown;
	/* The earliest time to send another leave for a former address. */
	int64_t tell_at;
	struct moved {
		struct member *m; /* NULL: free */
		struct ipport from;
		uint32_t inc; /* the incarnation of its leave at `from` */
		int64_t until;
		int64_t retell_at; /* when to gossip its alive, or NEVER */
	} moved[MOVED_MAX];
	unsigned nmoved;
};

void former_addr_init(struct swim *s);
/* This host has left an address, with that incarnation. */
void former_addr_add(struct swim *s, const struct ipport *at, uint32_t inc);
bool is_own_former_addr(struct swim *s, const struct ipport *at);
/* `to` still lists this host at `at`, with incarnation inc: send the leave. */
void former_addr_send_leave(struct swim *s, const struct ipport *at,
    uint32_t inc, const struct ipport *to);

/* Remember m's address and incarnation, before m gets a different address. */
void former_addr_moved(struct swim *s, struct member *m);
/*
 * Returns true if `at` is an address that m has moved away from. The sender of
 * the stale entry is then sent m's old leave, unless that leave would also
 * override m's current entry.
 */
bool former_addr_stale(struct swim *s, const struct member *m,
    const struct ipport *at, uint32_t inc, const struct via *v);
void former_addr_forget(struct swim *s, const struct member *m);
void former_addr_run(struct swim *s);
int64_t former_addr_deadline(const struct swim *s);

/* gossip.c */

struct gossip {
	int64_t phase; /* random offset of the gossip timer */
	int64_t next_at;
};

void gossip_init(struct swim *s);
/* Send one message. */
void gossip_send(struct swim *s, const struct ipport *to, const void *msg,
    size_t len);
/* Finish c, and send it unless it is empty. */
void gossip_send_compound(struct swim *s, const struct ipport *to,
    struct msg_compound *c);
/*
 * Send one message, and piggyback queued broadcasts if the member at `to` has
 * been heard from.
 */
void gossip_send_piggyback(struct swim *s, const struct ipport *to,
    const void *msg, size_t len);
/* Send an answer. Broadcasts are added to answers at a limited rate. */
void gossip_answer(struct swim *s, const struct ipport *to, const void *msg,
    size_t len);

/* Send m's alive, as it stands in the table. */
void gossip_send_alive(struct swim *s, const struct ipport *to,
    const struct member *m);
/*
 * Send a suspicion of m by this host, which m refutes on receipt. With
 * MSG_DEAD, send the leave of m.
 */
void gossip_send_accuse(struct swim *s, const struct ipport *to,
    const struct member *m, enum msg_type type, uint32_t inc);

/* Queue an encoded message about m. */
void gossip_message(struct swim *s, struct member *m, const uint8_t *msg,
    size_t len);
/* Queue m's alive. newcomer: m is new, or was dead or left. */
void gossip_alive(struct swim *s, struct member *m, bool newcomer);
/* Queue a suspect or dead message about m; dead from m itself is a leave. */
void gossip_accuse(struct swim *s, struct member *m, enum msg_type type,
    uint32_t inc, struct slice from);
ssize_t gossip_encode_alive(const struct member *m, uint8_t *buf, size_t cap);

/* Mark the member at this source address as heard from. */
void gossip_heard(struct swim *s, const struct ipport *from);
/* Start the timer if something is queued. */
void gossip_arm(struct swim *s);
/* Send one packet each to a few members at once. Returns their number. */
unsigned gossip_round(struct swim *s);
void gossip_run(struct swim *s);
int64_t gossip_deadline(const struct swim *s);

/* indirect_probe.c */

#define INDIRECT_MAX 1024

/* A probe that this host makes for another member. */
struct indirect_probe {
	TAILQ_ENTRY(indirect_probe) fifo; /* oldest first */
	RB_ENTRY(indirect_probe) entry;
	uint32_t seqno; /* of this host's ping */
	uint32_t request_seqno; /* the sequence number of the request */
	struct ipport to; /* where the answer goes */
	bool nack; /* a nack was requested and is not sent yet */
	int64_t nack_at, end;
};
TAILQ_HEAD(indirect_fifo, indirect_probe);
RB_HEAD(indirect_tree, indirect_probe);

struct indirect {
	struct indirect_fifo list;
	struct indirect_tree by_seqno;
	/* The oldest probe that may still need a nack. */
	struct indirect_probe *next_nack;
	int64_t started_at;
	unsigned n;
};

void indirect_init(struct swim *s);
void indirect_request(struct swim *s, const struct ipport *from,
    const struct msg_indirect *r);
/* Is this host behind NAT known to be off without a ping? With NULL, its name is unknown. */
bool indirect_is_gone(const struct swim *s, const struct member *m);
void indirect_ack(struct swim *s, uint32_t seqno);
void indirect_probe_run_timers(struct swim *s);
int64_t indirect_deadline(const struct swim *s);
void indirect_free(struct swim *s);

/* streams.c */

enum stream_use {
	USE_PERIODIC,
	USE_JOIN,
	USE_QUERY, /* read the other side's state for the caller */
	USE_INVENTORY, /* a second push/pull may follow, with what the other side lacks */
	USE_FEED, /* Nodes = 0, to learn what a Go member lacks */
	USE_PING
};

/* A stream that this host has opened. */
struct stream {
	TAILQ_ENTRY(stream) entry;
	uint32_t id;
	enum stream_use use;
	struct ipport to;
	uint32_t seqno; /* USE_PING */
	struct feed_progress progress; /* USE_FEED */
};

struct streams {
	TAILQ_HEAD(stream_list, stream) list;
	uint32_t next_id;
};

void stream_init(struct swim *s);
struct stream *
stream_new(struct swim *s, enum stream_use use, const struct ipport *to);
/* May this host open a stream to `to`? */
bool stream_allowed(const struct swim *s, const struct ipport *to);
/* Ping m over TCP, if that is allowed. */
void stream_ping(struct swim *s, const struct member *m, uint32_t seqno);
void stream_free_all(struct swim *s);

/* join.c */

struct joins {
	/*
	 * Until this time, a push/pull that finds new members is soon followed
	 * by another.
	 */
	int64_t until;
	unsigned learned; /* new members found by the current join */
	struct {
		unsigned n; /* since `since` */
		int64_t since, end, next_at;
	} returns;
};

/* The answer to a join or query. */
void join_reply(struct swim *s, const struct stream *st, const uint8_t *body,
    size_t len);
/* Handle an error message that came as the answer to a push/pull. */
void join_refused(struct swim *s, const struct stream *st, const uint8_t *body,
    size_t len);
/* A stream failed, or its answer is unusable; why is a short clause. */
void join_failed(struct swim *s, const struct stream *st, int error,
    const char *why);
/*
 * Schedule a push/pull in a few seconds, to learn of hosts that joined at about
 * the same time.
 */
void join_exchange_soon(struct swim *s);
/*
 * Count a new or returning member. Many of them in a short time trigger an
 * early push/pull.
 */
void join_count_arrival(struct swim *s);

/* leave.c */

#define MOVE_SILENCE	 SEC /* between a leave and the return elsewhere */
#define RETURN_PUSHPULLS 3 /* push/pulls at a new address */

struct leave {
	bool returns; /* this host returns under another address */
	int64_t end, return_at;
	struct ipaddr new_addr; /* len 0: none */
	uint16_t new_port;
	int64_t catch_up_at; /* when to repeat the push/pulls, or NEVER */
};

void leave_init(struct swim *s);
/* The last copy of the leave has been sent. */
void leave_sent(struct swim *s);
void leave_run(struct swim *s);

/* pick.c */

#define PICK_MAX 16 /* gossip_fanout and indirect_checks at most */

/*
 * Up to k different random members for which want() holds, never this host
 * and not `except`. Returns how many.
 */
unsigned pick_members(struct swim *s, unsigned k,
    bool (*want)(const struct swim *, const struct member *),
    const struct member *except, struct member **out);
/*
 * Pick among the alive members that were heard. If there are none, pick one
 * alive member that was not heard.
 */
unsigned pick_alive(struct swim *s, unsigned k, const struct member *except,
    struct member **out);
bool pick_is_alive(const struct swim *s, const struct member *m);
/*
 * Alive, heard, and not silent in a sweep: wesher-protocol(7) says why other
 * members get few packets.
 */
bool pick_is_heard(const struct swim *s, const struct member *m);

/* probe.c */

/*
 * Lifeguard's local health: the score grows while this host seems to be the
 * slow one, and makes its probes longer.
 */
struct aware {
	unsigned score; /* 0 (healthy) .. max - 1 */
	unsigned max; /* 0: switched off */
};

/* Add delta (may be negative) and keep the score in its range. */
void health_adjust(struct aware *a, int delta);
/* The interval times score + 1. */
int64_t health_scale_interval(const struct aware *a, int64_t interval);

/* This host's probes: one at a time. */
struct probe {
	struct member *m; /* NULL: no probe is under way */
	uint32_t seqno, incarnation;
	int64_t sent_at, indirect_at, end;
	bool indirect; /* other members were asked to probe m */
	bool rerouted; /* the path has changed: measure no round trip */
	bool has_public_helper; /* one of the helpers is publicly reachable */
	unsigned asked, nacks; /* nacks expected and received */
	unsigned round;
	unsigned index; /* of the next target, in the table's order */
	int64_t next_at;
};

/* Probe m. No other probe may be under way. */
void probe_start(struct swim *s, struct member *m);
void probe_run(struct swim *s);
int64_t probe_deadline(const struct swim *s);
/* Complete the current probe if seqno matches. */
void probe_ack(struct swim *s, uint32_t seqno, const struct slice *payload);
void probe_nack(struct swim *s, uint32_t seqno);
/* Answer a ping. */
void
probe_ping(struct swim *s, const struct ipport *from, const struct msg_ping *p);
void probe_send_ack(struct swim *s, const struct ipport *to, uint32_t seqno);
/* Ask `via` to ping m and to forward the ack. */
void probe_send_indirect(struct swim *s, const struct member *via,
    const struct member *m, uint32_t seqno, bool wants_nack);
/* Ping m. with_news: piggyback queued broadcasts. */
void probe_send_ping(struct swim *s, const struct member *m, uint32_t seqno,
    bool with_news);
/* Encode a ping for m. Returns its length. */
size_t probe_encode_ping(const struct swim *s, uint32_t seqno,
    const struct member *m, uint8_t buf[MESSAGE_MAX]);
/* Where to answer a ping that names a source address and came from `from`. */
void probe_reply_to(const struct swim *s, const struct slice *addr,
    uint16_t port, const struct ipport *from, struct ipport *out);

/* pushpull_digest.c */

/* The request that waits for its reply. */
struct digest {
	int64_t until; /* NEVER: there is none */
	struct ipport to;
	struct digest_message sent;
};

/* Send m a digest. A push/pull follows unless m answers with an equal one.
 * Returns false if only a push/pull will do. */
bool digest_start(struct swim *s, const struct member *m);
void digest_recv(struct swim *s, const struct ipport *from,
    const struct digest_message *d);
void digest_run(struct swim *s);

void digest_make_nonce(struct swim *s, uint8_t nonce[DIGEST_NONCE_LEN]);

/* How the entry of an online member is hashed. Alive and suspect are the same in each form. */
enum entry_form {
	FORM_WHOLE,
	FORM_SUMMARY, /* without the incarnation and the signature */
	FORM_EXPECTED /* the same, after the update that this host expects */
};
uint64_t entry_hash(const struct swim *s, const struct member *m,
    enum entry_form form, const uint8_t nonce[DIGEST_NONCE_LEN]);

/* inventory.c */

/* What the inventory of the push/pull that is being handled has shown. */
struct inventory {
	uint8_t equal[MEMBER_IDS /
		      8]; /* a view of the entries that were left out */
	uint8_t nonce[DIGEST_NONCE_LEN];
	uint32_t *
	    unmatched; /* of a request: fingerprints of no entry of this host */
	size_t nunmatched;
};

/* Mark the members whose entries are equal on both sides. False: out of memory. */
bool inventory_compare(struct swim *s, const struct inventory_message *in);
void inventory_clear(struct inventory *inv);
/* The next two write at most this many bytes, and return their number. */
size_t inventory_size_max(const struct swim *s);
size_t inventory_put_request(struct swim *s, bool wants_signatures, uint8_t *b);
size_t inventory_put_reply(const struct swim *s, uint8_t *b);

/* vouching.c */

enum expectation {
	EXPECT_NOTHING,
	EXPECT_UPDATE, /* The member has probably made this host's mass update. */
	EXPECT_ANSWER /* The last digest or inventory has asked about that. */
};

struct vouching {
	uint8_t nonce[DIGEST_NONCE_LEN]; /* of that question */
	int64_t fetch_at; /* the earliest time for a command's next fetch */
};

/* May m's mass updates be vouched for, and does m accept that for others? */
bool vouching_applies_to(const struct member *m);
/* This host has changed its metadata. The members that had its former state will follow. */
void vouching_expect(struct swim *s, const struct mesh_state *former);
/* Hashes in FORM_EXPECTED are about to be sent with this nonce. */
void vouching_ask(struct swim *s, const uint8_t nonce[DIGEST_NONCE_LEN]);
bool
vouching_has_asked(const struct swim *s, const uint8_t nonce[DIGEST_NONCE_LEN]);
/* The answer to the last question shows that the other side has the same hash of m. */
void vouching_confirm(struct swim *s, struct member *m);
/* Return to what the member itself has signed. */
void vouching_retract(struct swim *s, struct member *m);

/* pushpull.c */

struct pushpull {
	int64_t next_at;
	bool
	    urgent; /* swim_exchange() has asked for it: send no digest first */
	struct digest digest;
	struct inventory inventory;
	struct vouching vouching;
	/* The receiver of the answer that is being built. */
	const struct member *asker;
	bool omits_tunnel_only; /* the other side does not support NAT */
};

/*
 * Start a push/pull with m. If the table is large, and m is a Go member or
 * `query` is set, first fetch m's table to find out which entries m lacks.
 */
void pushpull_start(struct swim *s, const struct member *m, bool query);
/* Exchange states with up to k random members (PICK_MAX at most). */
void pushpull_start_some(struct swim *s, unsigned k, bool query);
/* Send a state to `to`. NULL when out of memory. */
struct stream *pushpull_send(struct swim *s, const struct ipport *to,
    enum stream_use use, enum state_part part, bool join);
/* Handle the answer to a push/pull other than a join. */
void pushpull_reply(struct swim *s, const struct stream *st,
    const uint8_t *body, size_t len);
/* Handle an inbound push/pull. Returns 0, or -1 if it is malformed. */
int pushpull_request(struct swim *s, const struct ipport *from,
    const uint8_t *body, size_t len, uint8_t **reply, size_t *replylen);

/* The interval for the present size of the table. */
int64_t pushpull_interval(const struct swim *s);
void pushpull_run(struct swim *s);

#define SMALL_GROUP_MAX 8

struct newcomers {
	struct ipport known[SMALL_GROUP_MAX]; /* each is due a push/pull */
	unsigned n;
	int64_t at; /* earliest time for these push/pulls */
};

/*
 * Store the addresses of the other alive members in `known`. Returns their
 * number, or 0 if there are more than SMALL_GROUP_MAX.
 */
unsigned
list_small_group(const struct swim *s, struct ipport known[SMALL_GROUP_MAX]);
/*
 * Call this when a push/pull from `sender` has added several members. It
 * schedules a push/pull with the n previously known members, so that they learn
 * of the new members too.
 */
void newcomers_tell_group(struct swim *s, const struct ipport *known,
    unsigned n, const struct ipport *sender);
void newcomers_run(struct swim *s);
int64_t newcomers_deadline(const struct swim *s);

/* ratelimit.c */

/*
 * In an idle mesh of any size a member gets about five pings a minute, and is
 * asked to probe another one only when a probe failed. All limits are far
 * above that. Rates are per second.
 */
#define LIMIT_SLOTS	    256 /* token buckets, indexed by address hash */
#define LIMIT_STRANGER	    50 /* acks to non-members */
#define LIMIT_REDIRECTED    8 /* acks to an address that sent no ping */
#define LIMIT_PIGGYBACK	    16 /* answers that carry broadcasts */
#define LIMIT_INDIRECT	    64 /* probes for all other members */
#define LIMIT_PER_REQUESTER 4 /* probes for any one member */
#define LIMIT_UNHEARD_RATE  1 /* gossip packets to members never heard */
#define LIMIT_UNHEARD_BYTES 400
#define LIMIT_DIGESTS \
	4 /* answers to digests, which hash the table; see limit_digest() */
#define LIMIT_CORRECTIONS 16 /* answers to outdated accusations */

struct limits {
	struct bucket stranger, piggyback, relays, unheard, corrections;
	int64_t digests_until;
	/* Arrays of LIMIT_SLOTS buckets, allocated on first use. */
	struct bucket *claimed, *asker;
};

void limit_init(struct limits *l);
void limit_free(struct limits *l);
/* May a ping seen from `from` be answered to `to`? */
bool limit_answer(struct swim *s, const struct ipport *from,
    const struct ipport *to);
/* May this host answer a digest? All hosts send one within seconds of a mass update. */
bool limit_digest(struct swim *s);
/* May this host probe a member for `from`? */
bool limit_indirect(struct swim *s, const struct ipport *from);
/* Take a token from a bucket. Returns false if it is empty. */
bool limit_take(const struct swim *s, struct bucket *b);

/* refute.c */

/* The ceiling of incarnations: wesher-protocol(7), Incarnations. */
#define INCARNATION_MAX 0xF0000000u
/*
 * A member starts with the time as its incarnation, and raises it by at most one a second. So
 * a second-hand report that exceeds both by more than this is not trusted.
 */
#define INCARNATION_JUMP 4096u
/* Returns the highest incarnation that a host with this one can have reached, also by a restart. */
uint32_t incarnation_limit(const struct swim *s, uint32_t known);
#define REFUTE_GAP SEC /* between two bursts of refutations */
/* A second refutation within this time is also sent by unicast. */
#define REFUTE_REPEAT_WINDOW (10 * SEC)
#define REFUTE_UNICASTS_MAX  64
/* The minimum time between push/pulls that verify an incarnation jump. */
#define JUMP_QUERY_GAP (10 * SEC)

struct refute {
	int64_t last_at; /* the last burst */
	int64_t at; /* when a delayed refutation is due, or NEVER */
	uint32_t inc; /* the incarnation that the delayed burst refutes */
	struct ipport to;
	int64_t ask_at; /* earliest time to verify another jump */
	/* A refutation has worsened the health score since the last probe. */
	bool health_penalized;
};

void refute_init(struct swim *s);
/* Handle an alive message that has this host's name. */
void refute_alive(struct swim *s, const struct msg_alive *a,
    const struct ipport *addr, const struct via *v);
/*
 * Refute a message that calls this host suspect, dead or left, or that
 * announces it with wrong data.
 */
void refute_accusation(struct swim *s, uint32_t inc, const struct via *v);
void refute_run(struct swim *s);

/* suspicion.c */

/* A suspicion and its deadline: Lifeguard, section IV-B. */
struct suspicion {
	RB_ENTRY(suspicion) entry;
	uint64_t id;
	struct member *m;
	int64_t start, min, max, deadline; /* us */
	unsigned k, c; /* confirmations wanted and seen */
	bool is_extended; /* once, to ask for a missed refutation */
	uint64_t from[]; /* hashes of the accusers, c + 1 of them */
};

struct suspicions {
	RB_HEAD(suspicion_tree, suspicion) tree; /* by deadline */
	struct suspicion *first; /* the earliest, cached for swim_deadline() */
	uint64_t next_id;
	unsigned n;
};

/* mult * max(1, log10 n) * interval, in us. */
int64_t suspect_min(unsigned mult, unsigned n, int64_t interval);
/* max - (max - min) * log(c + 1) / log(k + 1), never below min; min if !k. */
int64_t suspect_timeout(unsigned c, unsigned k, int64_t min, int64_t max);

/*
 * Set m->suspicion. from is the hash of the first accuser, which cannot confirm
 * it. Returns 0, or -1 when out of memory.
 */
int suspect_start(struct suspicions *s, struct member *m, uint64_t from,
    unsigned k, int64_t min, int64_t max, int64_t now);
/* True when a new accuser brought the deadline nearer. */
bool suspect_confirm(struct suspicions *s, struct suspicion *sp, uint64_t from);
/* Give the suspicion its minimum time, as if it were fully confirmed. */
void suspect_shorten(struct suspicions *s, struct suspicion *sp);
void suspect_extend(struct suspicions *s, struct suspicion *sp, int64_t until);
/* End m's suspicion, if any. */
void suspect_stop(struct suspicions *s, struct member *m);

/* The first deadline, INT64_MAX when there is none. */
int64_t suspect_deadline(const struct suspicions *s);
/* The suspect whose time is over at now, or NULL. */
struct member *suspect_due(const struct suspicions *s, int64_t now);
void suspect_free(struct suspicions *s);

/* sweep.c */

/* member.sweep: has the member been pinged in this pass, and has it answered? */
enum sweep_state { SWEEP_IDLE, SWEEP_DUE, SWEEP_WAITING };

struct sweep {
	int64_t step_at; /* the next pings; NEVER: no sweep is under way */
	int64_t pass_end;
	int64_t allowed_at; /* the earliest start of the next sweep */
	uint32_t seqno; /* of the pings to the witness in this pass */
	struct ipport witness; /* the member that answered last */
	unsigned pinged, witness_pings, witness_acks; /* in this pass */
	unsigned passes, void_passes; /* with and without a reliable witness */
};

/* Many members may have failed: ping all, unless that has just been done. */
void sweep_start(struct swim *s);
void sweep_stop(struct swim *s);
/* m has shown that it is running. */
void sweep_clear(struct member *m);
void sweep_ack(struct swim *s, const struct ipport *from, uint32_t seqno);
void sweep_run(struct swim *s);

/* unconfirmed.c */

#define UNCONFIRMED_WAIT (2 * SEC) /* for a refutation */
#define UNCONFIRMED_GAP	 SEC /* between two reports shown to one member */
#define ALIVE_RESEND_GAP (SEC / 4) /* between two answers to one member */

/*
 * The pending second-hand reports about a member, and timestamps that
 * rate-limit messages to it. The record is allocated on demand, and freed when
 * no report is pending and both rate limits have expired.
 */
struct unconfirmed {
	TAILQ_ENTRY(unconfirmed) entry; /* least recently used first */
	struct member *m;
	struct waiting *first; /* applied when due; NULL: it was refuted */
	struct waiting *next; /* the strongest report that came meanwhile */
	int64_t due, show_at; /* NEVER: nothing waits */
	int64_t shown_at; /* when m was last sent a report about itself */
	int64_t told_at; /* when m was last sent this host's alive */
};

struct unconfirmed_list {
	TAILQ_HEAD(unconfirmed_tailq, unconfirmed) list;
	int64_t at; /* the earliest `due` or `show_at` in the list */
};

void unconfirmed_init(struct swim *s);
/* Others say that m has new metadata, or that it died or left. */
void
unconfirmed_alive(struct swim *s, struct member *m, const struct msg_alive *a);
void unconfirmed_dead(struct swim *s, struct member *m, uint32_t inc,
    const struct slice *from);
/*
 * Others say that m has another address. True when m is also said to have
 * died or left, so that this may be its return.
 */
bool unconfirmed_elsewhere(struct swim *s, struct member *m,
    const struct msg_alive *a);
/*
 * Send the waiting death or leave of m to a member that still lists m as alive.
 */
void unconfirmed_forward(struct swim *s, const struct member *m,
    const struct via *v);
/*
 * Ask m for its incarnation. Others report a value that is too high to believe,
 * but false accusations may have forced m to raise it that far.
 */
void unconfirmed_ask_incarnation(struct swim *s, struct member *m);
/* m has changed: drop the reports that are outdated. */
void unconfirmed_drop_outdated(struct swim *s, struct member *m);
/* May m be sent a report about itself? Counts it as sent. */
bool unconfirmed_may_show(struct swim *s, struct member *m);
/* The record of m, made if there is none; NULL when out of memory. */
struct unconfirmed *unconfirmed_get(struct swim *s, struct member *m);

void unconfirmed_forget(struct swim *s, struct member *m);
void unconfirmed_run(struct swim *s);
int64_t unconfirmed_deadline(const struct swim *s);
void unconfirmed_free(struct swim *s);

/* swim.c */

#define SEC 1000000LL /* us */

enum swim_mode {
	SWIM_RUN,
	SWIM_LEAVING, /* the leave is being broadcast */
	SWIM_GONE, /* the leave was sent: only answer pings */
	SWIM_SILENT /* before the return under another address */
};

struct swim {
	uint32_t wall; /* see swim_set_wall() */
	const struct swim_profile *prof;
	const struct swim_ops *ops;
	void *arg;
	bool (*connects)(void *arg, const struct ipport *to);
	void (*reported)(void *arg, const struct member *from,
	    const uint8_t alive[MEMBER_IDS / 8]);
	enum swim_name (*judge_name)(void *arg, const struct swim_new_name *n);
	void *judge_arg;
	unsigned max_members;
	struct ipnet overlay;
	unsigned ntunnel_only; /* tunnel-only members, including this host */
	uint32_t
	    hello_secret; /* a secret for the seqno of behind_nat_hello() */
	/* See swim_nat_mapping(). The hash of a name selects the entry. */
	struct gossip_mapping {
		uint32_t name_hash;
		struct ipport at;
		int64_t expires;
	} mappings[GOSSIP_MAPPINGS];
	unsigned rest_above; /* see struct swim_config */
	struct bucket spread; /* rate limit of behind_nat_forward() */
	struct msg_scratch *scratch;

	int64_t now;
	enum swim_mode mode;
	uint32_t inc; /* this host's incarnation */
	struct member_table t;
	struct member *self;
	unsigned others_alive; /* alive or suspect, without this host */
	unsigned nleft; /* members that left, including this host */
	unsigned joined; /* members that became alive, ever */
	struct swim_counters count;

	struct announce announce;
	struct aware aware;
	struct bcast_queue queue;
	struct conflicts conflicts;
	struct copy_probe copy_probes[COPY_PROBES];
	struct earlier_run earlier;
	struct evict_list evict[EVICT_CLASSES];
	struct feeds feeds;
	struct former_addrs former;
	struct gossip gossip;
	struct indirect indirect;
	struct joins joins;
	struct leave leave;
	struct limits limits;
	struct newcomers newcomers;
	struct probe probe;
	struct pushpull pushpull;
	struct refute refute;
	struct streams streams;
	struct suspicions suspects;
	struct sweep sweep;
	struct duplicate_name duplicate_name;
	struct unconfirmed_list unconfirmed;
};

uint32_t swim_random(struct swim *s, uint32_t n); /* 0 .. n - 1, n > 0 */
void swim_emit(struct swim *s, enum swim_event_type type, struct member *m,
    const struct via *v, bool direct);
/*
 * Report that a host at addr claims m's name. meta is the claimant's metadata,
 * or NULL if m is this host.
 */
void swim_emit_conflict(struct swim *s, struct member *m,
    const struct ipport *addr, const struct slice *meta);
/* Start the probe and push/pull timers if there is another member. */
void swim_start_timers(struct swim *s);
void swim_stop_timers(struct swim *s);
/* The only place where a member's state changes. */
void swim_set_state(struct swim *s, struct member *m, enum member_state state,
    const char *why);
/* Log why a report about that member, whose name may be invalid, is ignored. */
void swim_log_ignored(const struct slice *name, const char *why);
/* Free m and all that is known about it. */
void swim_forget(struct swim *s, struct member *m);
void swim_set_now(struct swim *s, int64_t now);
/* The slice of a NUL-terminated string. */
struct slice swim_str(const char *s);
bool swim_is_self(const struct swim *s, const struct slice *name);
/* A port as received: 0 is the cluster port. */
uint16_t swim_port(const struct swim *s, uint16_t port);

/* Count one message: its type, its length with the type byte. */
static inline void
swim_count(struct swim_traffic *t, uint8_t type, size_t len)
{
	if (type < SWIM_TYPES) {
		t->n[type]++;
		t->bytes[type] += len;
	}
}

#endif
