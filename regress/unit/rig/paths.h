#ifndef REGRESS_PATHS_RIG_H
#define REGRESS_PATHS_RIG_H

/*
 * The paths of one host in virtual time. The rig plays its WireGuard, the network
 * and the other members. These only answer, and never search by themselves. A
 * test says where a member can be reached, and reads what was sent and shown.
 */
#include "regress/unit/rig/peers.h"
#include "wesher/gossip/proto/proto.h"

#define MS	       US_PER_MS
#define S	       US_PER_S
#define RTT	       (40 * MS)
#define TIMER_INTERVAL (100 * MS) /* of the played WireGuard */
#define INITIATION_LEN 148
#define KEEPALIVE_LEN  32
#define DATA_LEN       128
#define RELAY_PORT     7001
#define FALLBACK_PORT  9999
#define REMOTES_MAX    4
#define ARRIVALS_MAX   4096

/* A member that the rig plays. */
struct remote {
	struct member *m;
	struct meta meta;
	struct ipport at, lan; /* its WireGuard; ip.len 0: out of reach */
	bool open; /* `at` answers. Otherwise its router drops the packets. */
	bool punches; /* a sync opens it */
	bool down; /* it answers and forwards nothing */
	bool filters; /* its firewall drops all that comes through the tunnel */
	bool no_icmp; /* it drops all but gossip */
	bool refuses; /* it is a relay without a free port */
	bool connected; /* by TCP */
	bool uploads, downloads; /* a program on this host sends, or receives */

	/* Its end of the tunnel. */
	bool has_session;
	struct ipport via; /* this host sees its packets come from there */
	int64_t sent_at, keepalive_at;

	/* This host's end. */
	struct kernel_peer {
		bool exists, keepalive;
		struct ipport endpoint;
		int64_t handshake, sent_at, initiated_at, retry_until;
		int64_t unanswered_since;
		uint64_t rx, tx;
		bool has_staged; /* a ping waits for the handshake */
		struct path_message staged;
	} k;

	unsigned sets, resets, moves; /* requests; moves change the endpoint */
	unsigned received[PATH_RELAY_PAUSED + 1], old_requests;
	struct path_message last; /* that it has received */
};

struct arrival {
	int64_t at;
	struct remote *by;
	enum { A_HANDSHAKE, A_DATA, A_MESSAGE, A_OLD_REPLY, A_TCP, A_ACK } what;
	struct ipport via; /* ip.len 0: outside the tunnel */
	size_t len;
	struct path_message m;
};

struct played_net {
	struct peers_ops ops;
	struct remote remote[REMOTES_MAX];
	struct arrival arrival[ARRIVALS_MAX];
	unsigned nremotes, narrivals, stats, punches, ticks;
	int64_t timer_at;
	uint32_t random;
	int64_t
	    stalled_until; /* nothing arrives until then, and nothing is lost */
	bool no_udp; /* this host's network drops it */
	bool withholds_counters; /* wesher-policy is slow to send them */
	int error; /* wesher-priv refuses the next request with it */
	struct ipaddr in_overlay; /* it refuses this endpoint */
	unsigned victim_packets, victim_bytes;
};
extern struct played_net net;

/* No member is in this network. */
extern const struct ipport victim;

uint32_t net_random(void *arg);

/* The member with that overlay address, or with that public one. */
struct remote *remote_at(const struct ipaddr *ip);

bool is_same(const struct ipport *a, const struct ipport *b);
struct arrival *expect(struct remote *by, int what, const struct ipport *via);
struct path_message message_of(const struct remote *r, enum path_kind kind);

/* Send into the tunnel. Returns true if the packet gets past the firewall. */
bool transmit(struct remote *r, size_t len);

/* This host gets a message from that address, as nat/nat.c passes it on. */
void deliver(const struct ipaddr *from, const struct path_message *m);

/* A packet of the member arrives in the tunnel, and WireGuard roams. */
bool receive(struct remote *r, const struct ipport *via, size_t len);

void complete_handshake(struct remote *r, const struct ipport *via);

/*
 * Go to the next event, but not beyond `end`. Requests to wesher-priv stay open
 * until the next step.
 */
void step(int64_t end);

void run(int64_t us);
enum peers_path route(const struct remote *r);

/* Does the tunnel carry packets, and is it shown with this path? */
bool works(const struct remote *r, enum peers_path path);

bool works_within(int64_t us, const struct remote *r, enum peers_path path);

/* This host hears the member's metadata. */
void publish(struct remote *r, enum peers_news news);

/* A reachable member at 192.0.2.k, which this host does not know yet. */
struct remote *open_remote(uint8_t k, uint32_t caps);

/* The same behind a router at 203.0.113.k, which lets nothing in. */
struct remote *behind_nat_remote(uint8_t k, uint32_t caps);

/* A reachable member with a tunnel that works. */
struct remote *joined_remote(uint8_t k, uint32_t caps);

/* A member behind NAT whose tunnel works by that path. */
struct remote *connected_remote(uint8_t k, uint32_t caps, enum peers_path path);

/* Start this host. Behind NAT it has 192.168.1.2, and is seen at `outer`. */
void start_host(bool behind_nat, bool adopted);

int setup_paths(void **state);
int teardown_paths(void **state);

/* For a different case in the same test. */
void start_again(void **state);

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup_paths, teardown_paths)

#endif
