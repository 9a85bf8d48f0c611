/*
 * Membership: which hosts are in the mesh, and which of them are online. swim.c
 * explains the protocol. Start with swim_new(), feed swim_packet(), call
 * swim_tick() at swim_deadline(), and read the table of struct member.
 *
 * "Online" means alive or suspect. A "tunnel-only" member is behind NAT, and
 * announces an overlay address that only tunnels reach. A "Go member" runs the
 * original wesher. A "state" is the member table as a push/pull
 * (an exchange of member tables over TCP) carries it. An "alive" is the message
 * with which a member is announced. Its "incarnation" is a version number that
 * the member raises to override older messages about itself.
 */
#ifndef WESHER_GOSSIP_SWIM_SWIM_H
#define WESHER_GOSSIP_SWIM_SWIM_H

#include <sys/queue.h>
#include <sys/tree.h>

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/values/values.h"
#include "wesher/gossip/proto/proto.h"

struct bcast;
struct suspicion;
struct swim;
struct unconfirmed;

/* member.c */

/*
 * The table of members. The core owns and changes it; others read it.
 */
enum member_state { MEMBER_ALIVE, MEMBER_SUSPECT, MEMBER_DEAD, MEMBER_LEFT };

#define MEMBER_IDS 256

struct member {
	/* A lookup by name reads only this first cache line. */
	struct member *name_next;
	uint32_t name_hash, addr_hash;
	char *name; /* passes check_name(); the metadata follow its NUL */
	void *udata; /* for the caller's use; NULL at first */
	int64_t since; /* us: last change of state */

	/* What the member has announced. */
	struct ipport at; /* canonical; ip.len 0 before the first address */
	uint16_t wire_port; /* as received: 0 is the cluster port */
	uint8_t vsn[6];
	uint32_t incarnation;
	uint16_t metalen; /* 512 at most */
	uint8_t namelen;
	bool mapped : 1; /* the address was received as ::ffff:a.b.c.d */
	bool has_ext : 1; /* the metadata has the extension field */
	bool tunnel_only : 1; /* its address is reached through tunnels only */
	bool supports_nat : 1; /* it supports members behind NAT */

	bool is_self : 1;
	bool connected : 1; /* failed or left, but its tunnel still works */
	/* Another host owns the name in a different letter case. */
	bool yields_name : 1;
	bool heard : 1; /* a packet or stream came from its address */
	/* None has come since this host changed its metadata. */
	bool is_silent : 1;
	bool answered : 1; /* an ack or a push/pull came from its address */
	/* It had answered from that address before it failed and left the table. */
	bool answered_earlier : 1;
	/* Its digest of the records has matched since the last command. */
	bool confirmed_records : 1;
	/* summary.state is newer than the metadata, by the word of a different member. */
	bool is_vouched : 1;
	uint8_t sweep : 2; /* enum sweep_state */
	uint8_t misses : 2; /* unanswered passes of a sweep, in a row */
	uint16_t rtt; /* see member_rtt() */
	uint8_t state; /* enum member_state */
	struct meta_summary summary;

	/* Only this folder uses the rest, except key, chain and heard_at. */
	uint8_t mark : 2; /* enum state_mark */
	uint8_t announce : 2; /* enum announce_state */
	uint8_t evict_class : 4; /* enum evict_class */
	uint8_t expectation : 2; /* enum expectation */
	/*
	 * A unique number from 1 to MEMBER_IDS, or MEMBER_IDS + 1 if all were
	 * taken.
	 */
	unsigned id : 10;
	unsigned slot : 22; /* index into member_table.list */
	/* The last incarnation that the member itself sent in a packet. */
	uint32_t direct_inc;
	uint32_t confirmed_inc; /* like direct_inc, but push/pulls count too */
	uint32_t key; /* the id of the cluster key that it used last, or 0 */
	uint32_t chain; /* a digest of its chain of signatures, or 0 */
	uint32_t heard_at; /* s: its last packet, if `heard` is set */
	LIST_ENTRY(member) by_addr;
	TAILQ_ENTRY(member) evict;
	struct suspicion *suspicion;
	struct unconfirmed *unconfirmed;
	struct bcast *bcast; /* its entry in the broadcast queue */
};

struct member_table {
	struct member **list; /* n members in probe order */
	unsigned n, cap;
	/* Two hash tables with hashsize chains each. */
	struct member **by_name;
	LIST_HEAD(member_chain, member) * by_addr;
	unsigned hashsize; /* a power of two */
	uint64_t hashkey[2];
	bool id_taken[MEMBER_IDS];
};

/* NULL when there is none. */
struct member *
member_find(const struct member_table *t, const char *name, size_t len);
/* The next member whose name differs from this one only in letter case, or NULL. The
 * search begins with after = NULL. */
struct member *member_next_spelling(const struct member_table *t,
    const char *name, const struct member *after);
/* A member that announced this address and port, or NULL. */
struct member *
member_find_addr(const struct member_table *t, const struct ipport *a);

/* The member's metadata, metalen bytes; NULL if it has none. */
static inline const uint8_t *
member_meta(const struct member *m)
{
	return m->metalen == 0 ? NULL
			       : (const uint8_t *)m->name + m->namelen + 1;
}

/* The member's canonical address and port. */
static inline void
member_ipport(const struct member *m, struct ipport *out)
{
	*out = m->at;
}

/*
 * The member's smoothed round-trip time in us, from direct pings over UDP. It
 * is -1 before the first ack, and after the member has failed or left.
 */
#define MEMBER_RTT_UNIT 100 /* us; up to 6.5 s */
static inline int64_t
member_rtt(const struct member *m)
{
	return m->rtt == 0 ? -1 : (int64_t)m->rtt * MEMBER_RTT_UNIT;
}

/* "alive", "suspect", "failed", "left". */
const char *member_state_name(unsigned state);

/* A keyed hash, whose collisions other hosts cannot predict. */
uint64_t
member_hash(const struct member_table *t, const void *data, size_t len);

/* swim.c */

/*
 * The membership core: SWIM with Lifeguard, as memberlist speaks it. It does no
 * I/O and has no clock and no global state. The caller passes `now`
 * (microseconds of a monotonic clock) with decrypted packets and stream
 * messages, and gets packets, streams and events through callbacks. A callback
 * may only call swim_* functions that are marked "reentrant".
 */

struct swim_profile {
	int64_t probe_interval, probe_timeout; /* us */
	/*
	 * How long a probe on behalf of another member waits before it sends a
	 * nack.
	 */
	int64_t nack_delay;
	int64_t gossip_interval;
	int64_t gossip_to_dead;
	int64_t pushpull_interval;
	int64_t stream_timeout;
	unsigned gossip_fanout;
	unsigned indirect_checks;
	unsigned retransmit_mult;
	unsigned suspicion_mult, suspicion_max_mult;
	unsigned awareness_max; /* exclusive upper bound of the health score */
	/*
	 * Switches for experiments. no_awareness: the probe interval is fixed,
	 * and there are no nacks and no sweeps.
	 * no_suspicion_scaling: every suspicion has
	 * the minimum timeout. no_buddy: a ping does not tell a suspect about
	 * the suspicion. no_unconfirmed: second-hand reports of a death apply
	 * at once.
	 */
	bool no_awareness, no_suspicion_scaling, no_buddy, no_unconfirmed;
};

extern const struct swim_profile swim_wan;

enum swim_event_type {
	SWIM_EV_JOIN, /* new, or back from dead or left */
	SWIM_EV_UPDATE, /* new metadata; or the member itself announced its
			 * incarnation for the first time */
	SWIM_EV_VOUCHED, /* m has made the same mass update as this host */
	SWIM_EV_SUSPECT, /* alive -> suspect */
	SWIM_EV_REFUTED, /* suspect -> alive */
	SWIM_EV_FAILED, /* -> dead */
	SWIM_EV_LEFT, /* -> left */
	SWIM_EV_ANSWERED, /* m has answered for the first time */
	SWIM_EV_SILENT, /* a probe got no direct ack in time */
	SWIM_EV_INDIRECT_ACK, /* the probe got a late or indirect ack */
	SWIM_EV_REAPED, /* m is about to be freed */
	SWIM_EV_CONFLICT, /* *addr has claimed m's name and was refused */
	SWIM_EV_SELF_CONFLICT, /* *addr claims this host's name; m is NULL */
	SWIM_EV_RETURNED, /* this host has its new address; m is NULL */
	SWIM_EV_LEAVE_DONE /* the leave was sent often enough; m is NULL */
};

struct swim_event {
	enum swim_event_type type;
	struct member *m;
	/* The message came from the member's announced address. */
	bool direct;
	/* The message came in a push/pull, not in a packet. */
	bool pushpull;
	/* The message came in the answer to a join. */
	bool joining;
	/* SWIM_EV_JOIN: the member returns after a failure. */
	bool back;
	/* SWIM_EV_JOIN: the name was not in the table. */
	bool is_new;
	/* SWIM_EV_UPDATE: the metadata or the address changed. */
	bool changed;
	/* SWIM_EV_UPDATE: the address changed. */
	bool moved;
	/* SWIM_EV_CONFLICT: the claim has the WireGuard key of m. */
	bool same_key;
	const struct ipport *addr; /* conflicts: the other address */
	/* SWIM_EV_SILENT: a ping that may be sent to any address of m. */
	const struct slice *ping;
};

/*
 * An entry in the answer to a query, other than that of this host. It is well
 * formed, but nothing confirms it. The pointers are valid during the call.
 */
struct swim_seen {
	const char *name; /* not terminated */
	size_t namelen;
	const uint8_t *meta;
	size_t metalen;
	enum member_state state;
	struct ipport addr;
};

enum swim_stream_kind { SWIM_STREAM_PUSHPULL, SWIM_STREAM_PING };

/* How a join ended. */
struct swim_join_result {
	uint32_t id;
	struct ipport to;
	bool ok; /* a valid answer was merged, or reported for a query */
	bool only_self; /* this host reached itself */
	bool refused_name; /* another member there has this host's name */
	bool other_case; /* the taken name differs in letter case */
	bool former; /* an earlier run of this host may be listed: retry */
	bool query; /* SWIM_JOIN_QUERY was set */
	/* The contacted member has left, perhaps to change its address. */
	bool moving;
	bool listed; /* the answer lists this host at its address */
	/* The member that has answered, which may announce a different address
	 * than `to`; NULL: unknown. */
	const struct member *by;
	unsigned members; /* entries in the answer */
	unsigned learned; /* entries that were new members */
	/*
	 * This host's metadata in the answer, valid during the call, or NULL.
	 */
	const uint8_t *self_meta;
	size_t self_metalen;
	uint32_t self_inc;
	struct ipport self_at; /* ip.len 0: the answer lacks this host */
	int error; /* as given to swim_stream_failed(), or 0 */
	const char *why; /* when !ok: a clause, valid during the call */
};

/* Traits of a member. */
#define SWIM_TUNNEL_ONLY  0x1 /* only tunnels reach the member */
#define SWIM_SUPPORTS_NAT 0x2 /* it supports members behind NAT */
#define SWIM_HAS_EXT	  0x4 /* it has a valid extension field */
#define SWIM_DIGESTS	  0x8 /* it answers digests */

/* An announcement, and how it has reached this host. */
struct swim_announcement {
	struct slice name, meta;
	struct ipport at;
	/* This host has connected to the announced address, and this is the answer. */
	bool is_own_answer;
};

/* Paths that rest above this number of members go on resting down to three quarters of it. */
#define SWIM_REST_UNTIL(rest_above) ((rest_above)*3 / 4)

/* A tunnel with keepalives has a handshake within this time. */
#define SWIM_REKEY_SILENCE_MAX 150000000 /* us */

/* All callbacks are required, as are those of struct swim_config. */
struct swim_ops {
	/* Encrypt and send one packet of at most MSG_PLAIN_MAX bytes. */
	void (*send)(void *arg, const struct ipport *to, const uint8_t *plain,
	    size_t len);
	/*
	 * Connect to `to`, send msg, read one block and pass it to
	 * swim_stream_reply, or call swim_stream_failed; neither from within
	 * this call. msg is valid during the call.
	 */
	void (*stream)(void *arg, uint32_t id, enum swim_stream_kind kind,
	    const struct ipport *to, const uint8_t *msg, size_t len);
	void (*event)(void *arg, const struct swim_event *ev);
	void (*join_done)(void *arg, const struct swim_join_result *res);
	/*
	 * Returns the SWIM_* trait flags of a member with this metadata and
	 * address, or 0 if the metadata has no extension field.
	 */
	unsigned (*traits)(void *arg, const uint8_t *meta, size_t len,
	    const struct ipaddr *at);
	/* Is the host in this announcement admitted? The hook may swim_expel() the member
	 * of that name. It also sees claims of this host's name, where its result is ignored. */
	bool (*admits)(void *arg, const struct swim_announcement *a);
	/* Were these metadata signed before (< 0) or after (> 0) those of m?
	 * 0: unknown. */
	int (*order)(void *arg, const struct member *m,
	    const struct slice *meta);
	/* Are these metadata signed, and new only in what all members change at once? */
	bool (*is_mass_update)(void *arg, const struct member *m,
	    const struct slice *meta);
	/* Must gossip stay out of the tunnel to m, since that may rest? */
	bool (*is_on_demand)(const struct member *m);
	/* m has sent an ack or a push/pull. */
	void (*got_answer)(const struct member *m, int64_t now);
	/* Do these metadata have the WireGuard key of m? */
	bool (*same_key)(void *arg, const struct member *m,
	    const struct slice *meta);
	/* Is that an address of this host, announced or not? */
	bool (*is_local)(void *arg, const struct ipaddr *ip);
	/* Sign this host's metadata in place, for that address. */
	void (*sign)(void *arg, const struct ipport *at, uint8_t *meta,
	    size_t len);
	/* May a push/pull with that host list other members? */
	bool (*may_list_members)(void *arg, const struct ipport *to);
	/*
	 * A hash of the caller's state that the digest for m must cover, or 0.
	 */
	uint64_t (*digest)(void *arg, const struct member *m);
	/* 32 random bits. */
	uint32_t (*random)(void *arg);
	/* Called for each entry of a query's answer, before join_done. */
	void (*seen)(void *arg, const struct swim_seen *e);
	/* Is there a tunnel to this tunnel-only member? */
	bool (*has_tunnel)(void *arg, const struct member *m);
	/* The overlay address of m, if a session exists that gossip does not use; or NULL. */
	const struct ipaddr *(*unused_tunnel)(void *arg,
	    const struct member *m);
	/* Is the path to m up, and has its tunnel received anything since then? */
	bool (*tunnel_received)(const struct member *m, int64_t since);
	/* Has the tunnel to m missed a keepalive, and received nothing since? */
	bool (*is_tunnel_silent)(const struct member *m, int64_t now);
	/*
	 * Write the payload of an ack to a tunnel-only member: the endpoint at
	 * which this host sees it. Returns the length, at most
	 * SWIM_OBSERVATION_MAX.
	 */
	size_t (*put_observation)(void *arg, const struct member *m,
	    uint8_t *buf);
	/* An ack has arrived, perhaps for a ping that the caller has sent. */
	void (*got_ack)(void *arg, uint32_t seqno);
	/* An ack from `by` carried the payload of its put_observation. */
	void (*got_observation)(void *arg, const struct member *by,
	    const uint8_t *p, size_t len);
};

struct swim_config {
	const struct swim_profile *profile;
	const struct swim_ops *ops;
	void *arg;
	const char *name; /* copied */
	struct ipaddr addr; /* announced; v4 as 4 bytes */
	uint16_t port;
	const uint8_t *meta; /* copied, <= 512 bytes, may be empty */
	size_t metalen;
	uint32_t incarnation; /* initial value */
	unsigned max_members; /* table size limit, including this host */
	/*
	 * The addresses of tunnel-only members are in this network. ip.len 0:
	 * there are none.
	 */
	struct ipnet overlay;
	/*
	 * Called after a push/pull or a matching digest. `alive` is a bitmap,
	 * by member id, of the members that `from` considers alive.
	 */
	void (*reported)(void *arg, const struct member *from,
	    const uint8_t alive[MEMBER_IDS / 8]);
	/* May this host open a stream to `to`? */
	bool (*connects)(void *arg, const struct ipport *to);
	unsigned rest_above; /* --rest-above */
};

/* NULL when out of memory or the configuration is invalid. */
struct swim *swim_new(const struct swim_config *cfg, int64_t now);
void swim_free(struct swim *s);

/* A host whose name is not in the table. The pointers are valid during the call. */
struct swim_new_name {
	const char *name;
	struct ipport at;
	const uint8_t *meta;
	size_t metalen;
	bool is_vouched; /* a different member has listed it in an answer */
};
enum swim_name {
	SWIM_NAME_FREE,
	SWIM_NAME_YIELDS, /* it becomes a member, with yields_name */
	SWIM_NAME_TAKEN /* it is ignored, and its join is refused */
};
/*
 * Set the callback that judges each new name. Without one, all names are free.
 */
void swim_judge_names(struct swim *s,
    enum swim_name (*judge)(void *arg, const struct swim_new_name *n),
    void *arg);

/* Run the timers that have expired. */
void swim_tick(struct swim *s, int64_t now);
/* When to call swim_tick next (INT64_MAX: never). Reentrant. */
int64_t swim_deadline(const struct swim *s);

/*
 * Handle a decrypted packet. Returns 0, or a negative enum msg_error when it
 * had no effect. Malformed messages in it are counted and skipped.
 */
int swim_packet(struct swim *s, int64_t now, const struct ipport *from,
    const uint8_t *plain, size_t len);

/*
 * Handle a request on an accepted stream, as msg_stream_unwrap returned it.
 * *reply is the malloc'ed answer, or NULL. Returns 0, or -1 when the request
 * was unusable; *reply may be an error message then.
 */
int swim_stream_request(struct swim *s, int64_t now, const struct ipport *from,
    uint8_t type, const uint8_t *body, size_t len, uint8_t **reply,
    size_t *replylen);

/* The answer on a stream that ops->stream opened. */
void swim_stream_reply(struct swim *s, int64_t now, uint32_t id, uint8_t type,
    const uint8_t *body, size_t len);
/* The stream failed; why is a short clause ("connection refused"). */
void swim_stream_failed(struct swim *s, int64_t now, uint32_t id, int error,
    const char *why);

#define SWIM_JOIN_QUERY 0x01 /* only read the member list, without joining */

/* Start a join with an address. Returns the id for join_done. */
uint32_t
swim_join(struct swim *s, int64_t now, const struct ipport *to, unsigned flags);

/*
 * Announce this host directly to the members that it has learned of through
 * joins since the last call. Set up their tunnels first, because each receiver
 * starts a handshake (wesher-protocol(7), Handshakes).
 */
void swim_announce(struct swim *s, int64_t now);
/* Send this host's alive to one member. */
void swim_announce_to(struct swim *s, int64_t now, const struct member *m);
/*
 * A new path to m works. A running probe is repeated over it, and the
 * round-trip time is measured again.
 */
void swim_path_found(struct swim *s, const struct member *m);
/* The tunnel to m is silent. Probe m at once if few other members would. */
void swim_path_lost(struct swim *s, const struct member *m);
#define SWIM_COPY_HELPERS_MAX 4
/* Ask whether a different host has this host's name at that address. An answer causes
 * SWIM_EV_SELF_CONFLICT. Unless is_direct is set, only the next function sends anything. */
void swim_copy_probe_start(struct swim *s, int64_t now, const struct ipport *at,
    bool is_direct);
/* Send the direct ping of that probe again. */
void swim_copy_probe_repeat(struct swim *s, int64_t now);
/* Let the member at `via` send the ping. Helpers are numbered from 0, and each may be asked
 * at several addresses. By TCP, a member only says at once that the name is gone. */
void swim_copy_probe_ask(struct swim *s, unsigned helper,
    const struct ipport *via, bool by_tcp_too);
/* Has a different host answered the last such probe, and at that address? */
bool swim_copy_has_answered(const struct swim *s, const struct ipport *at);
/* Has each helper said that it gets no answer? */
bool swim_copy_helpers_are_done(const struct swim *s);
/* May m have new rules or keys that this host has not fetched yet, or be off and unable to? */
bool swim_awaits_update_of(const struct swim *s, const struct member *m);
/* Decode m's metadata, with the mesh state for which a member has vouched. 0, or -1. */
int member_meta_decode(const struct member *m, struct meta *out);
/*
 * A command waits for confirmations, so fetch the entries that have changed from a server. Returns
 * false if the members whose paths rest must be asked one by one.
 */
bool swim_fetch_signed_entries(struct swim *s, int64_t now);
/*
 * To how many members should this host pass on news in one of five quick rounds, if `usual` is
 * enough where all members do so? Those whose paths rest hear only from the servers.
 */
unsigned swim_fanout(const struct swim *s, unsigned usual);
/* Should this host pass news to m, which hears only from the servers? A few of them are drawn. */
bool swim_draws_to_tell(struct swim *s, const struct member *m);
/* Does a publicly reachable member other than m carry this host's news while paths rest? */
bool swim_has_other_server(const struct swim *s, const struct member *m);
/* Start a push/pull with a random member at the next tick. */
void swim_exchange(struct swim *s, int64_t now);
/* Start a push/pull with m immediately. */
void swim_exchange_with(struct swim *s, int64_t now, const struct member *m);
/*
 * Send this host's alive to every online member, for a change that cannot wait
 * for gossip.
 */
void swim_announce_all(struct swim *s, int64_t now);

/*
 * Announce new metadata, or a new address. Members treat a second address for
 * the same name as a conflict, so to change its address this host leaves and
 * returns within SWIM_MOVE_MAX (SWIM_EV_RETURNED).
 */
#define SWIM_MOVE_MAX 2000000 /* us */
void
swim_set_meta(struct swim *s, int64_t now, const uint8_t *meta, size_t len);
void swim_set_addr(struct swim *s, int64_t now, const struct ipaddr *addr,
    uint16_t port);

/* `former` has this host's previous name. Tell all members that it has left. */
void swim_leave_former_name(struct swim *s, int64_t now, struct member *former);

/*
 * This host was suspended for `slept` us, which `now` does not count. The probe
 * under way is void; and if others may have declared this host dead, they are
 * told that it is back.
 */
void swim_woke(struct swim *s, int64_t now, int64_t slept);

/*
 * Leave the mesh. SWIM_EV_LEAVE_DONE follows, immediately if no other member is
 * online.
 */
void swim_leave(struct swim *s, int64_t now);

/* Forget a member that failed or left. False: m is online, or is this host. */
bool swim_drop(struct swim *s, int64_t now, struct member *m);

/* Tell the Unix time, which bounds the incarnation of a member that has restarted. Reentrant. */
void swim_set_wall(struct swim *s, int64_t wall);
/* Forget a member that ops->admits refuses, whatever its state. */
void swim_expel(struct swim *s, int64_t now, struct member *m);

/* Get the address from which a tunnel-only member has recently pinged this host outside
 * its tunnel. Any member can forge that, so it serves only for diagnosis. Reentrant. */
bool swim_nat_mapping(const struct swim *s, const struct member *m,
    struct ipport *at);
/* This host's incarnation, to be saved. Reentrant. */
uint32_t swim_incarnation(const struct swim *s);
/* Health score, 0 = healthy. Reentrant. */
unsigned swim_health(const struct swim *s);
/* The member table, including this host. Reentrant. */
struct member_table *swim_members(struct swim *s);
/*
 * Count the online members (including this host) and the failed members.
 * Reentrant.
 */
unsigned swim_online(const struct swim *s);
unsigned swim_failed(const struct swim *s);
/* How many broadcasts are queued. Reentrant. */
unsigned swim_queued(const struct swim *s);

/* Messages and their plain bytes, by enum msg_type. */
#define SWIM_TYPES 14
struct swim_traffic {
	uint64_t n[SWIM_TYPES], bytes[SWIM_TYPES];
};

struct swim_counters {
	uint64_t pings, acks, indirect, tcp_pings, probes_failed;
	uint64_t suspicions, refutations, conflicts;
	/* Inbound (asked_*) and outbound (started_*) push/pulls. */
	uint64_t asked_ok, asked_failed, started_ok, started_failed;
	uint64_t relayed; /* probes for other members */
	struct swim_traffic in, out; /* in packets and streams */
	uint64_t bad_message; /* malformed, in a valid packet or stream */
	uint64_t bad_entry; /* invalid name, address, metadata or state */
	uint64_t bad_vsn; /* entries with invalid versions */
	uint64_t unadmitted; /* entries that ops->admits refused */
	uint64_t limited; /* refutations delayed by the rate limit */
	uint64_t table_full; /* new members that were dropped */
};
const struct swim_counters *swim_counters(const struct swim *s);
/*
 * Count a name conflict. The core does not count conflicts that have
 * swim_event.same_key set, so the caller decides about those. Reentrant.
 */
void swim_count_conflict(struct swim *s);

#endif
