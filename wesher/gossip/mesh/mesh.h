#ifndef WESHER_GOSSIP_MESH_MESH_H
#define WESHER_GOSSIP_MESH_MESH_H

/*
 * The mesh combines the modules from self/ to routes/ into one state machine,
 * which gossip/ or the simulator drives. The time is passed in, and output goes
 * through struct self_ops. The mesh starts once wesher-policy has sent this
 * host's key and overlay address, and the host has an address to announce.
 */
#include <stdbool.h>
#include <stdint.h>

#include "common/values/values.h"
#include "wesher/gossip/self/self.h"
#include "wesher/shared/state/state.h"

struct mesh;
struct peers;
struct relay_counters;
struct swim;

/* mesh.c, start.c */

/* Create the mesh. It takes over what st owns, and clears st. conf must outlive
 * the mesh; its keys are not used. Returns NULL when out of memory. */
struct mesh *
mesh_new(const struct conf *conf, const struct self_ops *ops, struct state *st);
void mesh_free(struct mesh *m);

/* Restore the signed access rules that wesher-policy has loaded. Call this first. */
void mesh_restore_rules(struct mesh *m, const uint8_t *b, size_t len);
/* The same for the compiled --rules-file. */
void mesh_keep_local_rules(struct mesh *m, const uint8_t *b, size_t len);
/* Before READY: request the unreachable routes for the addresses of earlier runs. */
void mesh_prepare(struct mesh *m);
/* One handler for each record that wesher-policy sends. */
void mesh_hello(struct mesh *m, int64_t now, const struct policy_hello *h);
void mesh_net(struct mesh *m, int64_t now, const struct policy_net *n);
void mesh_result(struct mesh *m, int64_t now, const struct policy_result *r);
void mesh_stat(struct mesh *m, int64_t now, const struct policy_stat *s);
void
mesh_counters(struct mesh *m, int64_t now, const struct policy_counters *c);
void mesh_dump(struct mesh *m, int64_t now, const struct policy_dump *d);
void mesh_adopt_route(struct mesh *m, const struct policy_route *r);
void mesh_leave(struct mesh *m, int64_t now);
void mesh_stop(struct mesh *m, int64_t now);

/* Is no other member online? */
bool mesh_is_alone(const struct mesh *m);
/* Is a member, in any state, at this address and the cluster port? */
bool mesh_has_member_at(const struct mesh *m, const struct ipaddr *ip);

/* Returns the cipher_key_id() of the cluster key for messages to this address, or
 * 0 for the key in use. */
uint32_t mesh_key_for(const struct mesh *m, const struct ipport *to);

/* The relay process has sent its counters. c is NULL if it has ended. */
void
mesh_relay_report(struct mesh *m, int64_t now, const struct relay_counters *c);
/*
 * A TCP fallback connection has closed. conn is 0 if the process that carries
 * these connections has exited.
 */
void mesh_fallback_closed(struct mesh *m, int64_t now, uint32_t conn);

void mesh_tick(struct mesh *m, int64_t now);
/* The process was suspended for `slept` us, which `now` does not include. */
void mesh_woke(struct mesh *m, int64_t now, int64_t slept);
int64_t mesh_deadline(const struct mesh *m);

/* Is everything sent and saved, so that the process can end with status 0? */
bool mesh_finished(const struct mesh *m);

struct mesh_view {
	const struct conf *conf;
	const char *name;
	struct ipaddr overlay; /* len 0: none yet */
	struct ipport announced; /* ip.len 0: none yet */
	uint8_t pubkey[WG_KEY_LEN];
	struct swim *swim; /* NULL before the start */
	struct peers *peers;
};
void mesh_view(struct mesh *m, struct mesh_view *v);
/*
 * May POLICY_STATS be requested yet? wesher-policy terminates this process if the
 * request comes too early.
 */
bool mesh_may_request_stats(const struct mesh *m);
/* Send POLICY_INSPECT if that is allowed yet. mesh_dump() gets the answer. */
void mesh_inspect(struct mesh *m, bool wants_drops);

/* `wesher monitor` has started or ended. While it runs, the tunnels are polled
 * for its events. */
void mesh_set_monitored(struct mesh *m, int64_t now, bool on);

/* dispatch.c */

/* Input from the network: see struct net_handler. */
int mesh_packet(struct mesh *m, int64_t now, const struct ipport *from,
    const uint8_t *plain, size_t len);
int mesh_request(struct mesh *m, int64_t now, const struct ipport *from,
    uint8_t type, const uint8_t *body, size_t len, uint8_t **reply,
    size_t *replylen);
void mesh_reply(struct mesh *m, int64_t now, uint32_t id, uint8_t type,
    const uint8_t *body, size_t len);
void mesh_failed(struct mesh *m, int64_t now, uint32_t id, int error,
    const char *why);
void mesh_trapped(struct mesh *m, int64_t now, const struct ipaddr *at);
void mesh_resolved(struct mesh *m, int64_t now, unsigned target,
    const struct ipaddr *addrs, size_t n, const char *why);

/* commands.c */

/* Set the mesh's clock, and give the request the time and the modules. */
void
mesh_prepare_request(struct mesh *m, int64_t now, struct control_request *rq);
/* Returns false, and refuses the request, while the mesh is starting or leaving. */
bool mesh_accept_request(struct control_request *rq);

/* `forget NAME`: remove a member that failed or left. */
bool mesh_forget(struct control_request *rq);
/* `join HOST[:PORT]`: join the mesh through that host. */
bool mesh_join_now(struct control_request *rq);
/* `applied`: are the settings of this start in force? */
bool mesh_applied(struct control_request *rq);
/* `joined`: `wesher up` has seen the membership work. Make it final, and save the state. */
bool mesh_joined(struct control_request *rq);
/* `check [HOST[:PORT]]`: test the ports between this host and that host, or some members. */
bool mesh_check(struct control_request *rq);
/* `doctor [NAME]`: probe the tunnel to that member, or to many. */
bool mesh_doctor(struct control_request *rq);
/* `dns-test` begins a test of the nameservers, and `dns-tested` asks whether it has ended. */
bool mesh_dns_test(struct control_request *rq);
bool mesh_dns_tested(struct control_request *rq);

/* findings.c */

/* `doctor-found JSON`: replace the findings of the command `wesher doctor`. */
bool mesh_doctor_found(struct control_request *rq);

/* review.c */

/* Bring the list of problems up to date, and store nothing. The mesh also does so every few seconds. */
void mesh_review_problems(struct mesh *m, int64_t now);

/* dns_view.c */

/* Give the DNS forwarder, which must have been started, the hosts and the exit node. */
void mesh_publish_dns(struct mesh *m);

#endif
