/*
 * The gossip process: wesher-gossip, uid _wesher, root directory
 * /var/lib/wesher/<interface>. It does all work that faces the network, and
 * asks wesher-policy for what needs root (wesher-priv(8)). This file connects the
 * mesh to libevent, so that the mesh itself needs no event loop.
 *
 * No byte of the state file or the network is read before the sandbox is
 * entered, and files outside the chroot are opened first. Keys are kept in
 * sodium_malloc(3) memory.
 */
#include <sys/prctl.h>
#include <sys/stat.h>

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <event2/event.h>
#include <sodium.h>

#include "common/boundary/handover.h"
#include "common/log.h"
#include "common/pathnames.h"
#include "common/sys/sys.h"
#include "wesher/gossip/children/children.h"
#include "wesher/gossip/gossip_int.h"
#include "wesher/gossip/net/net.h"
#include "wesher/gossip/proto/proto.h"
#include "wesher/shared/lib/wall_clock.h"
#include "wesher/subprocesses/relay/relay.h"
#include "wesher/gossip/report/report.h"
#include "wesher/shared/state/state.h"

#define TIMER_OFF INT64_MIN

static struct {
	struct conf conf; /* without the keys */
	/* the cluster keys, from sodium_malloc(3) */
	uint8_t (*keys)[CLUSTER_KEY_LEN];
	uint8_t *rules; /* signed access rules, until the mesh has them */
	struct gossip_sandbox sandbox;
	struct event_base *base;
	struct timer tick;
	int64_t timer_deadline; /* the deadline that the timer is set to */
	struct awake clock;
	int64_t packet_at; /* arrival time of the current batch, or 0 */
	struct mesh *mesh;
	struct cipher *cipher;
	int null_fd; /* /dev/null, opened before the chroot */
	int resolver; /* the socket to the resolver process */
	int relay; /* the socket to the relay process, or -1 */
	unsigned bind_ifindex; /* of --bind-iface; 0: not known yet */
	int status;
} g;

/* The mesh's clock. It stands still while the host sleeps. */
static int64_t
now(void)
{
	int64_t before = g.clock.slept, t = awake_now(&g.clock);

	if (g.clock.slept != before)
		mesh_woke(g.mesh, t, g.clock.slept - before);
	return t;
}

/* Set the timer to the mesh's next deadline, or leave the event loop if the
 * mesh has finished. */
static void
rearm(void)
{
	int64_t d, t;

	if (mesh_finished(g.mesh)) {
		g.status = 0;
		event_base_loopbreak(g.base);
		return;
	}
	dns_feed_update(g.mesh);
	d = mesh_deadline(g.mesh);
	if (d == g.timer_deadline)
		return;
	g.timer_deadline = d;
	g.clock.due = 0;
	if (d != NEVER) {
		t = now();
		d = d > t ? d - t : 0;
		g.clock.due = t + d;
	}
	timer_in(&g.tick, d);
}

#define TRIM_INTERVAL (5 * US_PER_S)

static void
on_tick(void)
{
	static int64_t trim_at;

	g.timer_deadline = TIMER_OFF;
	mesh_tick(g.mesh, now());
	log_tick();
	if (clock_now() >= trim_at) {
		heap_trim();
		trim_at = clock_now() + TRIM_INTERVAL;
	}
	rearm();
}

static int
on_packet(const struct ipport *from, const uint8_t *plain, size_t len)
{
	if (g.packet_at == 0)
		g.packet_at = now();
	return mesh_packet(g.mesh, g.packet_at, from, plain, len);
}

static void
on_batch_done(void)
{
	g.packet_at = 0;
	rearm();
}

static int
on_request(const struct ipport *from, uint8_t type, const uint8_t *body,
    size_t len, uint8_t **reply, size_t *replylen)
{
	int err =
	    mesh_request(g.mesh, now(), from, type, body, len, reply, replylen);

	rearm();
	return err;
}

static void
on_reply(uint32_t id, uint8_t type, const uint8_t *body, size_t len)
{
	mesh_reply(g.mesh, now(), id, type, body, len);
	rearm();
}

static void
on_failed(uint32_t id, int error, const char *why)
{
	mesh_failed(g.mesh, now(), id, error, why);
	rearm();
}

static void
on_trapped(const struct ipaddr *at)
{
	mesh_trapped(g.mesh, now(), at);
}

static bool
is_member_addr(const struct ipaddr *ip)
{
	return mesh_has_member_at(g.mesh, ip);
}

static bool
is_joining(void)
{
	return mesh_is_alone(g.mesh);
}

static void
on_resolved(unsigned target, const struct ipaddr *addrs, size_t n,
    const char *why)
{
	mesh_resolved(g.mesh, now(), target, addrs, n, why);
	rearm();
}

static int
save_state(const struct state *s)
{
	static bool may_have_previous = true;

	if (state_save(g.sandbox.root, STATE_FILE, s) == -1)
		return -1;
	if (may_have_previous && !s->is_provisional)
		(void)unlinkat(g.sandbox.root, STATE_PREVIOUS_FILE, 0);
	may_have_previous = s->is_provisional;
	return 0;
}

static void
use_keys(const struct state *s)
{
	uint8_t all[CIPHER_KEYS_MAX][CLUSTER_KEY_LEN];
	unsigned n = old_keys_all(s, all);

	if (g.cipher == NULL)
		g.cipher = cipher_new(all, n);
	else
		cipher_set_keys(g.cipher, all, n);
	sodium_memzero(all, sizeof(all));
}

static uint32_t
opened_by(void)
{
	return cipher_decrypted_by(g.cipher);
}

static uint32_t
key_for(const struct ipport *to)
{
	return mesh_key_for(g.mesh, to);
}

static uint64_t
encrypted_count(void)
{
	return cipher_count(g.cipher);
}

static int
pass_to_fallback(uint32_t conn, bool accepted)
{
	return fallback_add(conn, accepted, net_share_stream());
}

static const struct self_ops mesh_ops = {
    .wall = wall_clock_us,
    .host_name = gethostname,
    .encrypted_count = encrypted_count,
    .use_keys = use_keys,
    .decrypted_by = opened_by,
    .net = net_counters,
    .send = net_send,
    .dial_back = net_dial_back,
    .relay = relay_send_request,
    .relay_has_port = relay_has_port,
    .fallback_port = fallback_port,
    .fallback_take_stream = pass_to_fallback,
    .fallback_end = fallback_remove,
    .fallback_set_wgport = fallback_set_wireguard,
    .stream = net_stream,
    .preconnect = net_preconnect,
    .resolve = resolver_ask,
    .trigger = net_trigger_handshake,
    .probe_forwarding = net_probe_forwarding,
    .route = net_route,
    .source = net_source,
    .probe = net_probe,
    .save = save_state,
    .inspect = policy_inspect,
    .reaches = net_reaches,
    .accept = net_filter,
    .connects = gossip_sandbox_connects,
    .command_done = control_command_done,
    .layers = gossip_sandbox_layers,
};

/* A socket stays bound to an interface that is gone, even if a new one gets its
 * name. PPP makes a new one for each connection. */
static void
follow_interface(unsigned ifindex)
{
	if (ifindex == 0 || ifindex == g.bind_ifindex)
		return;
	if (g.bind_ifindex == 0 || net_rebind(g.conf.cluster_port) == 0)
		g.bind_ifindex = ifindex;
	else if (errno != ENODEV) /* ENODEV: gone again, and a NET follows */
		fatal("cannot listen at the new interface %s (start wesher "
		      "again)",
		    g.conf.bind_iface);
}

static bool
on_policy_record(const union policy_msg *m)
{
	switch (m->h.type) {
	case POLICY_HELLO:
		mesh_hello(g.mesh, now(), &m->hello);
		break;
	case POLICY_NET:
		follow_interface(m->net.bind_ifindex);
		mesh_net(g.mesh, now(), &m->net);
		break;
	case POLICY_RESULT:
		mesh_result(g.mesh, now(), &m->result);
		break;
	case POLICY_STAT:
		mesh_stat(g.mesh, now(), &m->stat);
		if (m->stat.flags & POLICY_STAT_LAST) {
			control_refreshed();
			metrics_refreshed();
		}
		break;
	case POLICY_COUNTERS:
		mesh_counters(g.mesh, now(), &m->counters);
		break;
	case POLICY_DUMP:
		mesh_dump(g.mesh, now(), &m->dump);
		break;
	case POLICY_KEPT:
		mesh_adopt_route(g.mesh, &m->route);
		return true;
	case POLICY_LEAVE:
		mesh_leave(g.mesh, now());
		break;
	case POLICY_STOP:
		mesh_stop(g.mesh, now());
		break;
	default:
		return false;
	}
	rearm();
	return true;
}

static void
on_policy_gone(const char *why)
{
	log_errorx("%s: ending; the tunnels stay", why);
	event_base_loopbreak(g.base);
}

static char *
metrics_page(size_t *len)
{
	return report_metrics(g.mesh, len);
}

static void
metrics_refresh(void)
{
	if (!mesh_may_request_stats(g.mesh) || policy_stats() == 0)
		metrics_refreshed();
}

#define MBIT (1000000 / 8) /* one megabit in bytes */

static void
warn_of_taken_ports(const struct relay_config *c)
{
	unsigned port, n = 0, first = 0;

	for (port = c->first; port <= c->last; port++)
		if (!relay_has_port((uint16_t)port) && n++ == 0)
			first = port;
	if (n > 0)
		log_warnx("a different program has one of the relay's ports: "
			  "leaving out %u%s until the next start",
		    first, n > 1 ? " and others" : "");
}

static void
start_relay(const struct conf_relay *conf)
{
	struct relay_config c;
	char why[128];

	g.relay = -1;
	if (conf->first == 0)
		return;
	c = (struct relay_config){conf->first, conf->last, conf->rate * MBIT};
	if ((g.relay = relay_fork(&c, why, sizeof(why))) == -1)
		fatalx("--relay: %s", why);
	warn_of_taken_ports(&c);
}

/* These processes start before the keys are read, so that they have none. */
static void
start_subprocesses(void)
{
	struct conf_relay relay;

	if ((g.resolver = resolver_fork()) == -1)
		fatal("cannot start the resolver process");
	if (pread(GOSSIP_FD_CONF, &relay, sizeof(relay),
		offsetof(struct conf, relay)) != sizeof(relay))
		relay = (struct conf_relay){0};
	start_relay(&relay);
	/* ENOTSOCK: launch/ has logged why there is no socket. */
	if (fallback_fork(GOSSIP_FD_FALLBACK, relay_bound_ports()) == -1 &&
	    errno != ENOTSOCK)
		log_warn("no tunnel of this host can use TCP: cannot start the "
			 "TCP fallback process");
	/* This comes last, so that the others do not inherit its shared memory. */
	dns_feed_fork();
}

static void
on_fallback_closed(uint32_t conn)
{
	mesh_fallback_closed(g.mesh, now(), conn);
	rearm();
}

static void
on_relay(const struct relay_counters *c)
{
	mesh_relay_report(g.mesh, now(), c);
	rearm();
}

static void
start_net(void)
{
	struct net_config nc = {
	    .base = g.base,
	    .udp = GOSSIP_FD_UDP,
	    .tcp = GOSSIP_FD_TCP,
	    .cipher = g.cipher,
	    .bind_addr = g.conf.bind_addr,
	    .overlay = g.conf.overlay,
	    .connects = gossip_sandbox_connects,
	    .handler = {on_packet, on_batch_done, on_request, on_reply,
		on_failed, on_trapped},
	    .known = is_member_addr,
	    .is_joining = is_joining,
	    .key = key_for,
	};

	memcpy(nc.bind_iface, g.conf.bind_iface, sizeof(nc.bind_iface));
	if (net_start(&nc) == -1)
		fatal("cannot use the membership sockets");
}

/* The part of the start that needs files outside the chroot. */
static void
start_before_sandbox(void)
{
	const char *why;

	if (cipher_init(false, &why) == -1)
		fatalx("%s", why);
	gossip_sandbox_warm_up();
	start_state_prepare(&g.conf);
	if ((g.base = event_base_new()) == NULL)
		fatalx("cannot start libevent");
	if (!timer_same_timeval(g.base))
		fatalx("libevent was built with another size of time_t: build "
		       "both with the same _TIME_BITS");
	g.timer_deadline = TIMER_OFF;
	if (timer_init(&g.tick, g.base, on_tick) == -1)
		fatal("timerfd");
	dns_feed_start(g.base);
	/* /dev/null replaces standard output once the key is printed. */
	g.null_fd = open("/dev/null", O_RDWR | O_CLOEXEC);
	if (g.null_fd == -1)
		fatal("/dev/null");
}

/* If --metrics has no socket, launch/ has logged why. */
static bool
has_metrics_socket(void)
{
	struct stat st;

	return g.conf.metrics[0] != '\0' &&
	       fstat(GOSSIP_FD_METRICS, &st) == 0 && S_ISSOCK(st.st_mode);
}

static void
start_in_sandbox(void)
{
	static const struct policy_client_handler ph = {
	    on_policy_record, on_policy_gone};
	const struct metrics_config mc = {.base = g.base,
	    .fd = GOSSIP_FD_METRICS,
	    .page = metrics_page,
	    .refresh = metrics_refresh};
	struct state *st = secret_new(sizeof(*st));

	start_state_load(&g.conf, g.keys, g.sandbox.root, st);
	close(GOSSIP_FD_GO_STATE);
	if (dup2(g.null_fd, STDOUT_FILENO) == -1)
		fatal("dup2");
	close(g.null_fd);
	sodium_free(g.keys);
	use_keys(st);
	if (g.cipher == NULL)
		fatalx("cannot keep the cluster key in guarded memory");
	/* `wesher key` and the next start read the cluster key from the state
	 * file. */
	if (save_state(st) == -1) {
		if (g.conf.must_save)
			fatal("cannot save the state in " STATE_DIR);
		log_warn("cannot save the state and the cluster key");
	}
	g.mesh = mesh_new(&g.conf, &mesh_ops, st);
	sodium_free(st);
	if (g.mesh == NULL)
		fatalx("out of memory");
	if (g.conf.rules_len > 0)
		mesh_restore_rules(g.mesh, g.rules, g.conf.rules_len);
	if (g.conf.local_rules_len > 0)
		mesh_keep_local_rules(g.mesh, g.rules + g.conf.rules_len,
		    g.conf.local_rules_len);
	free(g.rules);
	subprocess_set_supervised(g.conf.is_supervised);
	resolver_set_routes(&g.conf.routing);
	if (policy_client_start(g.base, GOSSIP_FD_BOUNDARY, &ph) == -1 ||
	    resolver_start(g.base, g.resolver, on_resolved) == -1 ||
	    (g.relay != -1 && relay_start(g.base, g.relay, on_relay) == -1) ||
	    fallback_start(g.base, on_fallback_closed) == -1 ||
	    dns_start(g.base) == -1 ||
	    control_ops_start(g.base, g.mesh, now, rearm) == -1)
		fatal("cannot start the event loop");
	if (has_metrics_socket() && metrics_start(&mc) == -1)
		fatal("cannot start the HTTP server of --metrics");
	start_net();
	/* Requests leave in order, even if the socket cannot take all at once. */
	mesh_prepare(g.mesh);
	if (policy_ready() == 0)
		fatalx("out of memory");
}

/* The exit status is 0 after LEAVE or STOP, and else 1. */
int
main(int argc, char *argv[])
{
	setproctitle_init(argc, argv, environ);
	setprogname("wesher"); /* for the titles of the subprocesses */
	/* Older kernels name the process after the descriptor that was executed. */
	(void)prctl(PR_SET_NAME, GOSSIP_PROGRAM, 0, 0, 0);
	log_init(LOG_D_PIPE, LOG_L_WARN, "wesher", GOSSIP_FD_LOG);
	signal(SIGINT, SIG_IGN);
	signal(SIGTERM, SIG_IGN);
	signal(SIGHUP, SIG_IGN);
	signal(SIGPIPE, SIG_IGN);
	gossip_sandbox_check();
	start_subprocesses();
	g.keys = conf_read(&g.conf, &g.rules);
	log_level_set((enum log_level)g.conf.log_level);
	log_limit();
	g.status = 1;
	start_before_sandbox();
	gossip_sandbox_configure(&g.sandbox, &g.conf);
	gossip_sandbox_enter(&g.sandbox);
	start_in_sandbox();
	event_base_dispatch(g.base);
	net_stop();
	control_stop();
	metrics_stop();
	resolver_stop();
	relay_stop();
	fallback_stop();
	dns_feed_stop();
	mesh_free(g.mesh);
	cipher_free(g.cipher);
	timer_stop(&g.tick);
	event_base_free(g.base);
	return g.status;
}
