#ifndef WESHER_PEERS_PEERS_INT_H
#define WESHER_PEERS_PEERS_INT_H

#include <sys/queue.h>
#include <sys/tree.h>

#include <string.h>

#include "wesher/peers/peers.h"

struct peer;
struct saved_owners;

/* addr_owner.c */

/* A peer's claim to the address and key of its wanted tunnel. */
struct addr_owner {
	bool owns_addr, owns_key;
	bool claims; /* it announces an address that it may have */
	bool owned_before; /* in an earlier run, or before it failed */
	int64_t claimed_at; /* us: when the claim arrived */
	int64_t since; /* the same in s since 1970, or as saved; 0: unknown */
	int64_t owned_at; /* us: when it became the owner */
};

/*
 * Record what p claims. old is a copy of p before the news, and why is the
 * result of peer_validate().
 */
void addr_owner_claim(struct peers *ps, struct peer *p, const struct peer *old,
    enum peer_why why);

/*
 * Make p the owner of what it claims, if it may be. Returns why, or the reason
 * why p cannot be the owner. lost[0] is the peer that lost its key to p,
 * lost[1] the peer that lost its address, or NULL. The caller must check these
 * again.
 */
enum peer_why addr_owner_decide(
    struct peers *ps, struct peer *p, enum peer_why why, struct peer *lost[2]);

/* handshake.c */

struct handshake {
	int64_t at; /* the next step; NEVER: none is planned */
	int64_t stats_at; /* equals `at` while the step waits for counters */
	int64_t sent_at; /* when the last trigger was sent */
	int64_t doubt_at; /* without a handshake, path.c takes over then */
	int64_t fresh_at; /* older counters lack this tunnel */
	uint64_t rx; /* bytes received before that trigger */
	enum peers_news news; /* how the latest news arrived */
	uint16_t sent; /* attempts for this handshake */
	bool retrigger; /* trigger once, even after a handshake */
	bool passive; /* the other end is to initiate */
	bool announced; /* the other end was sent an alive, or a join */
	bool takes_over; /* this passive end is about to initiate */

	/*
	 * The steps after this host or the member has moved: send a trigger,
	 * read the counters and send a second one, then expect an answer.
	 */
	enum { MOVED_NONE, MOVED_SEND, MOVED_COUNT, MOVED_LISTEN } moved : 8;
	bool awaits_keepalive; /* the move is uncertain: wait longer */

	/* handshake.c checks whether Go wesher has dropped the session. */
	bool checking; /* a trigger was sent */
	int64_t check_at; /* the next check; NEVER: none is planned */
	int64_t check_due; /* the check needs counters newer than this */
	int64_t check_until;
};

/* Decide which end initiates, after news about the member. */
void handshake_news(struct peers *ps, struct peer *p, enum peers_news news);
/*
 * The kernel has set p's tunnel. fresh means that it has no session, moved that
 * its endpoint has changed.
 */
void
handshake_applied(struct peers *ps, struct peer *p, bool fresh, bool moved);
/* The session is about to end: choose the passive end for the next one. */
void handshake_restart(struct peer *p, enum peers_news news);
/* The session may be dead: reset the peer if a trigger gets no answer. */
void handshake_verify(struct peers *ps, struct peer *p);
void handshake_cancel(struct peer *p);
/* wesher-priv has sent all counters: run the steps that waited for them. */
void handshake_stats_done(struct peers *ps);
void handshake_tick(struct peers *ps, struct peer *p);

/* hold_down.c */

/* A tunnel that is kept although its member is reported as failed or left. */
struct hold_down {
	enum { HOLD_NONE, HOLD_ACTIVE, HOLD_EXPIRED } state : 8;
	enum peers_news news : 8; /* how the latest ignored news arrived */
	bool own_leave; /* the member itself announced that it leaves */
	bool left; /* it left; else it failed */
	bool has_rx; /* rx is valid */
	bool rx_rose; /* bytes were received during the hold-down */
	int64_t since; /* us: the start of the hold-down */
	int64_t rose_at; /* us: when received bytes last rose */
	int64_t at; /* the next check; NEVER: none */
	int64_t due; /* the check needs counters newer than this */
	uint64_t rx;
};

/*
 * Apply the member's state to p. Returns PEER_GONE if its tunnel must be
 * removed, and PEER_OK if the tunnel stays unchanged for now. PEER_PENDING
 * means that the member is alive and its announcement must be validated.
 */
enum peer_why
hold_down_check(struct peers *ps, struct peer *p, enum peers_news news);

/*
 * Check a tunnel that is held down, if that is due. Returns true if the caller
 * must check p again.
 */
bool hold_down_tick(struct peers *ps, struct peer *p);

/* The member is alive, and its tunnel is no longer held. */
void hold_down_resumed(struct peers *ps, struct peer *p, enum peers_news news);

/* path_candidates.c */

struct path_candidate {
	struct ipport at;
	uint16_t tag; /* its echoes have this number; never 0 */
	enum peers_origin origin : 8;
	enum peers_outcome outcome : 8;
	uint8_t rank; /* the lowest is tried first */
	uint8_t failures; /* trials in a row without an answer */
	bool selected; /* the present state is going to try it */
};

/* The endpoints at which a member may be reached. */
struct path_candidates {
	struct ipport contact; /* where a join has reached its gossip port */
	struct endpoints told; /* in the member's name */
	bool told_by_tunnel; /* and so surely by the member itself */
	/* Counted for a working IPv6 tunnel, since the last success. */
	uint8_t ipv4_trials;
	struct ipport chosen; /* the one to switch to */
	uint16_t last_tag;
	unsigned n;
	struct path_candidate c[PEERS_CANDIDATES_MAX];
};

enum path_selection {
	SELECT_OPEN, /* those that may answer without punching */
	SELECT_ALL,
	SELECT_BEST
};

/* Build the list again from its sources. */
void path_candidates_update(struct peers *ps, struct peer *p);
void
path_candidates_select(struct peers *ps, struct peer *p, enum path_selection s);
/* Take the next selected candidate for a trial, or return NULL. */
const struct path_candidate *path_candidates_next(struct path_candidates *all);
/* Count a trial of this endpoint. Returns its tag, or 0. */
uint16_t
path_candidates_try(struct path_candidates *all, const struct ipport *at);
/* The candidate with that tag or endpoint, or NULL. */
struct path_candidate *
path_candidates_by_tag(struct path_candidates *all, uint16_t tag);
/* Take a public IPv4 endpoint for which a working tunnel may be interrupted, or
 * return NULL. */
const struct path_candidate *
path_candidates_next_ipv4(struct path_candidates *all);
/* Is there one at this address, with any port? */
bool path_candidates_have(
    const struct path_candidates *all, const struct ipaddr *ip);
/* The tunnel works at this endpoint; wesher-priv does not allow it. */
void
path_candidates_worked(struct path_candidates *all, const struct ipport *at);
void
path_candidates_refused(struct path_candidates *all, const struct ipport *at);
/* This host is in a different network: earlier failures say nothing. */
void path_candidates_forgive(struct path_candidates *all);
/* Has the member answered at an address, so that it is no victim's? */
bool path_candidates_may_dial(const struct peer *p);
/* Is the member seen at one of this host's outer addresses? */
bool path_candidates_share_router(const struct peers *ps, const struct peer *p);
/* List the addresses at which a reachable member may take streams and messages.
 * Returns their number. */
unsigned path_candidates_turns(
    const struct peer *p, struct ipaddr ip[PEERS_CANDIDATES_MAX]);
/* Is it an address of the member in a local network of this host? */
bool path_candidates_is_local(
    const struct peers *ps, const struct peer *p, const struct ipaddr *ip);

/* path_punch.c */

/* When both ends open their routers to each other. */
struct path_punch {
	int64_t at; /* this end offers no earlier */
	unsigned rounds; /* that have failed since the last change */
	bool second; /* the next turn follows one of the other end */
	bool answered; /* the member has answered an offer of this search */
	bool takes_part; /* it has in this search or in the last */
	bool ever_answered;
	bool repeated; /* the candidates are being tried for the second time */
	unsigned offers; /* sent in this state */
	unsigned helper; /* counts through the members that can forward */
	int64_t delay; /* from the start of PATH_SYNCING to the punch */
	bool awaits_sync; /* this end has answered the offer with this nonce */
	uint32_t offered;
	int64_t prompted_until; /* limits what the member makes this end send */

	/* Without messages, the ends agree on a time by their clocks. */
	int64_t agreed_at; /* NEVER: none */
	uint32_t announced; /* the later time of both items 7, as last seen */
	int64_t agreed_until; /* limits what changing metadata causes */
	unsigned agreed_left; /* further such times */
};

/* The steps of PATH_OFFERING and PATH_SYNCING. */
int64_t path_punch_offer(struct peers *ps, struct peer *p);
int64_t path_punch_sync(struct peers *ps, struct peer *p);
/* Handle an offer, an answer or a sync that came from this address. */
void path_punch_recv(struct peers *ps, struct peer *p,
    const struct ipport *from, const struct path_message *m);
/* Open this host's router to the selected candidates. */
void path_punch_all(struct peers *ps, struct peer *p);
/* The circumstances have changed: punching may work at once. */
void path_punch_reset(struct peers *ps, struct peer *p);
/* Leave the first turn to the other end. */
void path_punch_yield(struct peers *ps, struct peer *p);
/* This turn is over: plan the next, later each time. */
void path_punch_postpone(struct peers *ps, struct peer *p);
/* The metadata of one end may have a new time to punch. */
void path_punch_update(struct peers *ps, struct peer *p);
void path_punch_tick(struct peers *ps, struct peer *p);

/* path_relay.c */

struct relay_port {
	uint8_t key[WG_KEY_LEN]; /* of the relay */
	struct ipport at; /* the endpoint there; ip.len 0: none */
};

/* The relay of one tunnel. */
struct path_relay {
	uint8_t asked[WG_KEY_LEN]; /* the relay that is being asked */
	unsigned rank; /* so many have failed in this search */
	int64_t rtt; /* to the relay that has answered */
	struct relay_port port; /* the last that a relay gave */
	/* The one before it, whose answer may be late, and that of the last notice.
	 * They count once packets come from there. */
	struct relay_port former, noticed;
	int64_t renew_at; /* NEVER: the tunnel is not relayed */
	bool refused; /* the last answer was a refusal */
};

/* The steps of PATH_REQUESTING, PATH_RELAYING and PATH_PAUSING. */
int64_t path_relay_request(struct peers *ps, struct peer *p);
int64_t path_relay_dial(struct peers *ps, struct peer *p);
int64_t path_relay_pause(struct peers *ps, struct peer *p);
/* The relay has announced itself, as at its start: it may have lost its ports. */
void path_relay_restarted(struct peers *ps, const struct peer *relay);
/* Handle a message of a relay. */
void path_relay_recv(struct peers *ps, const struct peer *relay,
    const struct ipport *from, const struct path_message *m);
/* Is this endpoint of p's tunnel a port of a relay? */
bool
path_relay_is_at(struct peers *ps, struct peer *p, const struct ipport *at);
/* The member that relays p's tunnel, or NULL. */
const struct peer *path_relay_of(const struct peers *ps, const struct peer *p);
/* Is there a relay to ask for p's tunnel? */
bool path_relay_exists(const struct peers *ps, const struct peer *p);
void path_relay_tick(struct peers *ps, struct peer *p);

/* path_signal.c */

/* Do both ends take gossip through the tunnel, and so can exchange echoes? */
bool path_signal_echoes(const struct peers *ps, const struct peer *p);
/* Send something into the tunnel that the other end answers. */
void path_signal_echo(struct peers *ps, struct peer *p, uint16_t tag);
/* The gossip address at which packets reach the member outside its tunnel. */
void path_signal_addr(const struct peer *p, struct ipport *at);
/* All such addresses, from i = 0 on. Returns false after the last. */
bool path_signal_nth_addr(const struct peer *p, unsigned i, struct ipport *at);
/* Begin a message to p's member, with the nonce of p's search. */
void path_signal_fill(const struct peers *ps, const struct peer *p,
    enum path_kind kind, struct path_message *m);
/* Send a message to an address, unless too many were sent. */
void path_signal_send_at(
    struct peers *ps, const struct ipport *at, const struct path_message *m);
/* Send it to a member: through its tunnel if that works, else to its address. */
void path_signal_send(
    struct peers *ps, const struct peer *to, const struct path_message *m);
/* Send it by a member that forwards it. Returns false if there is none. */
bool path_signal_by_helper(
    struct peers *ps, const struct peer *to, const struct path_message *m);
/* Can this host send to that member, which others can reach? */
bool path_signal_reaches(const struct peer *p);
/* The time since this host sent what m answers. */
int64_t path_signal_rtt(const struct peers *ps, const struct path_message *m);

/* path_watch.c */

/* What the counters of one tunnel have shown. */
struct path_watch {
	bool counted; /* rx and tx are valid */
	uint64_t rx, tx;
	int64_t since; /* counters that were requested earlier do not count */
	int64_t heard_at; /* when received bytes last rose */
	unsigned flowing; /* readings in a row with received traffic */
	bool located; /* the endpoint was read since the tunnel came up */
	bool unanswered; /* traffic was sent since heard_at */
	struct ipport reported; /* the member was told that it is seen here */
};

/* The tunnel has no session and no counters. */
void path_watch_reset(struct peers *ps, struct peer *p);
/* What was received until now proves nothing. */
void path_watch_doubt(struct peers *ps, struct peer *p);
/* The tunnel works: find out by which way. */
void path_watch_up(struct peers *ps, struct peer *p);
/* The way has changed. */
void path_watch_route(struct peers *ps, struct peer *p, enum peers_path route);
/* Read the counters in a moment. */
void path_watch_soon(struct peers *ps);
void path_watch_tick(struct peers *ps);
/* wesher-priv has sent all counters. */
void path_watch_stats_done(struct peers *ps);

/* path.c */

/* wesher-priv of the member needs this long to set this host's peer. */
#define GREETING_DELAY (15 * US_PER_MS)
/* The time that both hosts may need beside the round trips. */
#define ANSWER_SLACK (100 * US_PER_MS)

/* The states of a path. The table in path_steps.c has their order. */
enum path_state {
	PATH_OFF, /* both ends use their announced addresses: handshake.c */
	PATH_UP,
	PATH_CHECKING, /* does the tunnel still work? */
	PATH_WAITING, /* for the next search, or for the other end's */
	PATH_GREETING, /* the member has to know this host */
	PATH_DIALING, /* the candidates that need no punching */
	PATH_REQUESTING, /* a port at a relay */
	PATH_RELAYING, /* the tunnel is tried at that port */
	PATH_OFFERING, /* both ends exchange their endpoints */
	PATH_SYNCING, /* until the moment at which both punch */
	PATH_PUNCHING, /* all candidates */
	PATH_CONNECTING, /* by TCP */
	PATH_FAILED, /* the search has found nothing, or nothing better */
	PATH_SETTLING, /* a better path has answered */
	PATH_PAUSING, /* the relay, whose packets would undo the switch */
	PATH_SWITCHING,
	PATH_STATES
};

/* How the tunnel to one member finds its way. */
struct path {
	enum path_state state, logged;
	unsigned steps; /* made in this state */
	int64_t at; /* the next step; NEVER: none */
	bool reads; /* that step needs counters from then */
	int64_t due; /* the time of a step that waits for them */

	enum peers_path route; /* the way that works */
	struct ipport home; /* its endpoint, or that of the last one */
	int64_t lost_at; /* since when the route is PEERS_PATH_NONE */
	int64_t route_at; /* when the route or its endpoint last changed */
	int64_t warned_at; /* when an outage was last logged */
	int64_t rtt; /* of the last answer; 0: unknown */
	bool stale; /* the other end has probably lost the session */
	bool echoed; /* an echo was answered: no firewall drops them */
	bool replied; /* one was, since the last loss */
	bool needs_ping_reply; /* only a reply to an echo ends this search */
	bool confirmed; /* the better path has answered again */
	bool
	    waits_for_keepalive; /* this check waits for WireGuard's keepalive */

	struct ipport endpoint; /* as requested last; ip.len 0: none */
	bool leftover; /* the kernel still has an earlier one */
	uint16_t tag; /* of the candidate that it is, or 0 */
	bool pointing; /* wesher-priv has not yet set it */
	bool resets; /* the next request also ends the session */
	int64_t pause; /* from then to the next step; 0: it gets no echo */

	int64_t search_at; /* the next search while no way works */
	unsigned searches; /* that have failed in a row */
	unsigned yields; /* to the other end, since the last search */
	uint32_t nonce; /* answers to this search repeat it */

	struct path_candidates candidates;
	struct path_relay relay;
	struct path_punch punch;
	struct path_watch watch;
};

/* What all paths share. */
struct paths {
	struct endpoints own;
	struct outer outer; /* item 7 of this host's metadata */
	bool observed; /* a member has seen this host's WireGuard packets */
	int64_t poll_at; /* the next reading of the counters; NEVER: none */
	int64_t hurry_at; /* when waiting paths search again; NEVER: none */
	int64_t hurried_at;
	struct bucket messages;
	struct bucket replies; /* what the messages of others cause */
};

void paths_init(struct paths *all);
void paths_tick(struct peers *ps);

/* Is p's endpoint chosen here? */
static inline bool
path_is_on(const struct path *t)
{
	return t != NULL && t->state != PATH_OFF;
}

/* Is it open whether, or by which way, the tunnel works? */
static inline bool
path_is_searching(const struct path *t)
{
	return t->state == PATH_CHECKING ||
	       (t->route == PEERS_PATH_NONE && t->state != PATH_UP);
}

static inline bool
path_is_direct(const struct path *t)
{
	return t->route == PEERS_PATH_DIRECT || t->route == PEERS_PATH_LAN;
}

/* Does the tunnel need a path, even if it works at the announced address? */
bool path_is_needed(const struct peers *ps, const struct peer *p);
/* Does the tunnel work, but not at the address that the member announces? */
bool path_is_detour(const struct peer *p);
/* Does the tunnel work, and search for a better path from time to time? */
bool path_seeks_better(const struct peer *p);
/* Return p's path, which may be off, or NULL when out of memory. */
struct path *path_of(struct peer *p);
/* Choose p's endpoint here from now on. Returns false when out of memory. */
bool path_start(struct peers *ps, struct peer *p, bool goes_first);
/* Leave p's endpoint to handshake.c. */
void path_stop(struct peer *p);
/* What is wanted for p may have changed. */
void path_update(struct peers *ps, struct peer *p, const struct peer *old,
    enum peers_news news);
/* The session is gone: begin again. */
void path_restart(struct peers *ps, struct peer *p, bool goes_first);
/* As peers_self_moved(), for one tunnel. */
void path_self_moved(struct peers *ps, struct peer *p, bool surely);
/* wesher-priv has set p's tunnel. fresh means that it has no session. */
void path_applied(struct peers *ps, struct peer *p, bool fresh);
/* wesher-priv has refused the request. Returns true if the path is to blame. */
bool path_refused(struct peers *ps, struct peer *p, int error);
void path_tick(struct peers *ps, struct peer *p);
int64_t path_deadline(const struct peer *p);
/* Does p's tunnel have to keep a router's mapping? */
bool path_keeps_alive(const struct peers *ps, const struct peer *p);

/* The following are for the other files of paths. */
void path_enter(struct peers *ps, struct peer *p, enum path_state state);
/* Make the step that is due, and all that follow without a wait. */
void path_run_steps(struct peers *ps, struct peer *p);
/* Plan the next step. */
void path_schedule(struct peers *ps, struct peer *p, int64_t wait);
/* The tunnel works. */
void path_up(struct peers *ps, struct peer *p);
/* Bytes have come through the tunnel during a search. */
void path_heard(struct peers *ps, struct peer *p);
/* A better endpoint than that of the working tunnel is known. */
void path_switch(struct peers *ps, struct peer *p, const struct ipport *to);
/* The tunnel may be broken: check it if it is up. */
void path_doubt(struct peers *ps, struct peer *p);
/*
 * A probe was lost in state `was`, or a message came that anybody can forge. If that
 * began a check, the check must not take a firewall in the overlay for a broken tunnel.
 */
void path_mistrust(struct peer *p, enum path_state was);
/* The tunnel is broken: search at once. */
void path_lost(struct peers *ps, struct peer *p);
/* Something has changed for the better: end the wait for the next search. */
void path_hurry(struct peers *ps, struct peer *p);
/* The other end is searching: leave the endpoint alone for a while. */
void path_yield(struct peers *ps, struct peer *p);
/*
 * Set the endpoint. Unless pause is 0, an echo follows once it is set, and the
 * next step that much later. Returns NEVER, for a step to pass on.
 */
int64_t path_point(struct peers *ps, struct peer *p, const struct ipport *to,
    uint16_t tag, int64_t pause);
/* Undo the last trial of a candidate. */
void path_return_home(struct peers *ps, struct peer *p);
/* Can the tunnel carry an echo without a handshake? */
bool path_has_session(const struct peers *ps, const struct peer *p);
/* The round trip to the member, as measured or guessed. */
int64_t path_rtt(const struct peer *p);
/* How long to wait for so many round trips of that length. */
int64_t path_timeout(const struct path *t, int64_t rtt, unsigned trips);

/* peer_validate.c */

/* A WireGuard peer, as it is wanted or as the kernel has it. */
struct tunnel {
	uint8_t key[WG_KEY_LEN];
	struct ipport endpoint; /* as announced; none behind NAT */
	struct ipaddr addr; /* its overlay address, the only allowed IP */
	uint8_t attempt;
	uint16_t link; /* the random number of its interface, or 0 */
	uint32_t punch_at; /* s since 1970: when an older member punches */
	bool behind_nat; /* no member can reach it */
	bool bound_gossip; /* it takes no gossip through tunnels */
	bool has_paths; /* both ends understand path messages */
	bool relays, carries; /* for others; and also over TCP */
	bool offers; /* it routes networks or devices */
	bool shares_psk; /* it has the same --psk-file */
	bool is_go; /* a Go wesher: it announces no extension */
	bool is_static; /* addr does not derive from its name */
};

/* Are both tunnels the same for wesher-priv and WireGuard? */
bool tunnel_eq(const struct tunnel *a, const struct tunnel *b);

/* Has the member created its interface again, and so lost the session? */
bool tunnel_is_lost(const struct tunnel *want, const struct tunnel *have);

/*
 * Validate what a member announces, apart from conflicts with other peers.
 * Returns PEER_PENDING if it may have a tunnel, and sets *want then. *want is
 * also set if only its endpoint is bad or it claims this host's address.
 */
enum peer_why peer_validate(const struct peers_config *cfg,
    const struct member *m, struct tunnel *want);

/* Why the name of this peer gets no line in /etc/hosts; NULL: it gets one. */
const char *
peer_no_hosts_line(const struct peers_config *cfg, const struct peer *p);

/* Describe p->why for the status and the log. */
void peer_why_str(
    const struct peers *ps, const struct peer *p, char *buf, size_t len);

/* peer_request.c */

/* A refused request is repeated after this delay, which doubles each time. */
#define RETRY_DELAY_MIN (5 * US_PER_S)

/* The request to wesher-priv for one peer. A peer has only one at a time. */
struct peer_request {
	TAILQ_ENTRY(peer) entry; /* in the list queue or flight */
	enum { REQ_NONE, REQ_QUEUED, REQ_SET, REQ_DEL } state;
	uint32_t seq;
	struct tunnel *sent; /* while REQ_SET, else NULL */
	int64_t retry_at; /* NEVER: not waiting */
	int32_t backoff; /* us */
	int16_t refused; /* the errno of the last refusal */
	bool reset; /* remove the peer and add it, for a new handshake */
	bool renew; /* set the endpoint of its path, even if it is the same */
	bool resend; /* the same tunnel, with different signatures or flags */
	bool keepalive; /* as requested last */
	bool handover; /* it waits for the former owner's request */
};

struct peer_requests {
	TAILQ_HEAD(, peer) queue, flight;
	unsigned nqueued, nflight;
	unsigned marked; /* unanswered since peers_mark_requests() */
	int64_t stats_at; /* when counters were last requested */
	int64_t stats_done_at; /* when the end of the answer came */
	uint32_t stats_seq;
	bool stats_refused; /* wesher-priv was still answering somebody else */
};

void peer_requests_init(struct peer_requests *r);

/* Queue p, unless the kernel has what is wanted or p waits until retry_at. */
void peer_enqueue(struct peers *ps, struct peer *p);
/* Queue p without waiting for retry_at. */
void peer_retry(struct peers *ps, struct peer *p);
/* Send queued requests, as far as the limit of unanswered ones allows. */
void peer_send_requests(struct peers *ps);
/* Have wesher-priv remove the peer and add it in one step. */
void peer_reset(struct peers *ps, struct peer *p);

/* Were the counters requested at `since` or later? If not, request them. */
bool peer_stats_fresh(struct peers *ps, int64_t since);
/* When to call peer_stats_fresh() again after it has returned false. */
int64_t peer_stats_due(const struct peers *ps);

/* peer_table.c */

/* The peers that own an overlay address or a key. All zeros is empty. */
struct peer_table {
	RB_HEAD(addr_tree, peer) by_addr;
	RB_HEAD(key_tree, peer) by_key;
};

/*
 * Allocate a peer for a new member and set it as the member's udata. Returns
 * NULL when out of memory.
 */
struct peer *peer_new(struct peers *ps, struct member *m);
void peer_free(struct peers *ps, struct peer *p);

/* The owner of this address or key, or NULL. */
struct peer *peer_by_addr(const struct peers *ps, const struct ipaddr *addr);
struct peer *peer_by_key(const struct peers *ps, const uint8_t key[WG_KEY_LEN]);

/* Make p the owner of the address or key in p->want. No peer may own it yet. */
void peer_own_addr(struct peers *ps, struct peer *p);
void peer_own_key(struct peers *ps, struct peer *p);
/* Release what p owns, if anything. Call it before p->want changes. */
void peer_release_addr(struct peers *ps, struct peer *p);
void peer_release_key(struct peers *ps, struct peer *p);

/* Each peer has one timer for all of its deadlines. All zeros is stopped. */
struct peer_timer {
	RB_ENTRY(peer) entry;
	int64_t at; /* no later than the peer's earliest deadline */
	uint64_t serial; /* orders timers with equal times; 0: stopped */
};

/* The running timers, the earliest first. All zeros is empty. */
struct peer_timers {
	RB_HEAD(timer_tree, peer) tree;
	unsigned n;
	uint64_t last_serial;
};

/* Make p due at that time, unless it is due earlier already. */
void peer_timer_set(struct peer_timers *t, struct peer *p, int64_t at);
void peer_timer_stop(struct peer_timers *t, struct peer *p);
/* When the first peer is due, or NEVER. */
int64_t peer_timers_first(const struct peer_timers *t);
/* Stop the first timer and return its peer, or NULL if no peer is due. */
struct peer *peer_timers_take(struct peer_timers *t, int64_t now);

/* addr_owner.c */

/*
 * Allocate a table for up to max owners. hashkey is the key of
 * crypto_shorthash(). Returns NULL when out of memory.
 */
struct saved_owners *saved_owners_new(const uint32_t hashkey[4], size_t max);
void saved_owners_free(struct saved_owners *so);

/* How many owners have not been removed yet. */
size_t saved_owners_left(const struct saved_owners *so);

/* tunnel_events.c */

struct tunnel_events {
	int64_t warn_at; /* the earliest time for the next warning */
	int64_t lost_at; /* when it last lost its session or its peer */
	bool up; /* it had a handshake and has not grown stale */
	uint8_t polls; /* 1 + polls since it sent without a session, or 0 */
};

/* The polling of counters while events are being followed. */
struct tunnel_watch {
	/* The first poll is the baseline: it reports no tunnel as new. */
	enum { WATCH_OFF, WATCH_BASELINE, WATCH_ON } state;
	int64_t since; /* when the polling started */
	int64_t at; /* the next poll; NEVER: none */
	uint32_t seq; /* the sequence number of the last poll */
};

/* Report why p has no tunnel. Warnings in the log are rate-limited. */
void tunnel_report_refusal(struct peers *ps, struct peer *p);
/* Report the way that p's tunnel takes. */
void tunnel_report_path(const struct peers *ps, const struct peer *p);
/* outage.c: warn once if p's search for a path has failed for a minute. */
void tunnel_report_outage(struct peers *ps, struct peer *p);
void tunnel_events_tick(struct peers *ps);
/* Compare new counters with those in p. Call it before p is updated. */
void tunnel_events_stat(
    struct peers *ps, struct peer *p, const struct priv_stat *st);
/* wesher-priv has sent all counters. */
void tunnel_events_stats_done(struct peers *ps);

/* peers.c */

/* With more peers than this, work is spread in time and batched. */
#define SPREAD_THRESHOLD 64

/*
 * The WireGuard peer of one member. It outlives a forgotten member as a
 * tombstone, because wesher-priv reserves the address for the old key. If the
 * name returns with a new key, the request must name the old one.
 */
struct peer {
	RB_ENTRY(peer) by_addr, by_key; /* while it is their owner */
	struct tunnel want; /* valid if wanted or owner.claims */
	struct tunnel have; /* valid if applied or was_applied */
	bool wanted;
	bool applied; /* the kernel has the tunnel */
	bool was_applied; /* the kernel had have.key at some time */

	/* The kernel's counters, valid if has_stat. */
	bool has_psk; /* as the kernel has reported */
	bool has_stat;
	struct ipport endpoint;
	int64_t handshake; /* s since 1970; 0: none */
	uint64_t rx, tx;

	struct tunnel_events ev;
	struct addr_owner owner;
	struct hold_down hold;
	struct handshake hs;
	struct path *path; /* NULL until one is needed */
	struct peer_request req;
	struct peer_timer timer;

	TAILQ_ENTRY(peer) all, subset; /* subset: tombstones or blocked */
	struct member *m; /* NULL in a tombstone */
	int64_t tombstone_until; /* until then the old key may have a session */
	enum peer_why why : 8;
	bool hosts_line_warned; /* it gets no hosts line, which was logged */
	bool for_good; /* forgotten by `wesher forget` */
	uint8_t namelen;
	char name[];
};

TAILQ_HEAD(peer_list, peer);

struct peers {
	struct peers_config cfg;
	struct peer_table table;
	struct peer_list all, tombstones;
	struct peer_list blocked; /* other peers own their address or key */
	unsigned n, ntombstones, nblocked;
	struct peer_requests req;
	struct tunnel_watch watch;
	struct paths paths;
	struct saved_owners *saved; /* NULL: none is left */
	int64_t saved_until;
	int64_t now; /* as passed to the current call */
	struct peer_timers timers;
	bool seen_go_member; /* at any time in this run */
	int64_t ticked_at;
	int64_t unblocked_at; /* the last check of the blocked peers */
	int64_t unblock_at; /* the next one; NEVER: none is planned */
};

/*
 * Set one of p's deadlines, and make its timer expire by then. During p's own
 * tick an assignment is enough, since the tick sets the timer last.
 */
static inline void
peer_schedule(struct peers *ps, struct peer *p, int64_t *which, int64_t at)
{
	*which = at;
	peer_timer_set(&ps->timers, p, at);
}

/* Of two ends in the same state, the one with the smaller key initiates. */
static inline bool
peer_goes_first(const struct peers *ps, const struct peer *p)
{
	return memcmp(ps->cfg.self_key, p->want.key, WG_KEY_LEN) < 0;
}

/* Free a tombstone if it has expired and the kernel has no tunnel for it. */
void peer_expire_tombstone(struct peers *ps, struct peer *p);

#endif
