/*
 * The poll loop of wesher-priv, inside its sandbox. On exit the tunnels are
 * removed only if the host is leaving the mesh.
 */
#include <sys/signalfd.h>
#include <sys/wait.h>

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <time.h>
#include <unistd.h>

#include "wesher/policy/policy.h"

enum { P_BOUNDARY, P_LOG, P_SIGNAL, P_RTNL, P_TABLE, P_WG, P_HOSTS, P_MAX };

static struct logfwd logfwd;
static struct awake awake;
static bool removing, boundary_closed;
static int64_t kill_at;
/* Without notices of nftables, poll whenever the process is awake anyway. */
static struct bucket table_polls = {.rate = 1, .burst = 1};

void
loop_clock(struct priv *p)
{
	p->env.now = awake_now(&awake) / US_PER_MS + 1; /* 0: timer is unset */
	p->env.wall = time(NULL);
}

static bool
leaving(const struct loop *l)
{
	return l->p->state == PS_LEAVING;
}

static void
begin_shutdown(struct loop *l, int sig)
{
	bool stop = sig == SIGUSR1 ||
		    (sig == SIGTERM && l->p->env.pol->keep_interface);

	if (leaving(l)) { /* the second signal */
		(void)kill(l->child, SIGKILL);
		return;
	}
	log_info("%s: %s\tevent=ending",
	    sig == SIGINT    ? "SIGINT"
	    : sig == SIGTERM ? "SIGTERM"
			     : "SIGUSR1",
	    stop ? "ending, tunnels stay" : "leaving the mesh");
	notify_send("STOPPING=1");
	removing = !stop;
	kill_at = l->p->env.now + PRIV_LEAVE_MAX * 1000;
	dispatch_end(l->p, stop ? PRIV_STOP : PRIV_LEAVE);
}

/* Report readiness, let the waiting command exit, and leave its terminal. */
static void
detach(struct loop *l)
{
	int r;

	log_info("ready\tevent=ready");
	notify_send("READY=1");
	if ((r = daemon_ready()) == 0)
		return;
	log_settings.dest = LOG_D_SINK;
	log_settings.tag = "wesher-priv";
	log_settings.sink = syslog_send;
	if (r == -1) /* the waiting command was interrupted */
		begin_shutdown(l, SIGINT);
}

static void
on_signal(struct loop *l)
{
	struct signalfd_siginfo si;

	while (read(l->sigfd, &si, sizeof(si)) == (ssize_t)sizeof(si))
		if (si.ssi_signo == SIGHUP)
			daemon_hup();
		else if (si.ssi_signo != SIGCHLD)
			begin_shutdown(l, (int)si.ssi_signo);
}

/* Reap children. Returns true, and logs why, if the gossip process has
 * exited. */
static bool
reap(struct loop *l)
{
	int status;
	pid_t pid;

	while ((pid = waitpid(-1, &status, WNOHANG)) != l->child)
		if (pid <= 0)
			return false;
	(void)logfwd_read(&logfwd, l->p->env.now);
	daemon_log_child_exit(status, leaving(l),
	    l->p->state == PS_START && !l->p->env.pol->foreground);
	return true;
}

/* A userspace WireGuard sends nothing unasked: an event means that it ended. */
static bool
device_lost(const struct loop *l, struct pollfd *pf)
{
	if (pf->revents == 0)
		return false;
	pf->fd = -1;
	if (!leaving(l))
		log_errorx("%s: the userspace WireGuard has ended\tevent=lost",
		    l->p->env.pol->interface);
	return !leaving(l);
}

static void
on_rtnl_events(struct priv *p)
{
	const struct rtnl_notices got = rtnl_event_drain(p->env.ifindex);
	struct rtnl_link link;

	if (!got.changed)
		return;
	schedule_net(p);
	/* A new routing rule may divert mesh traffic, so react at once. The
	 * rate limit prevents a fight with a program that reverts changes. */
	if (got.rules && bucket_take(&p->rule_notices, p->env.now))
		p->net_at = p->env.now;
	if (got.needs_repair ||
	    rtnl_link_get(p->env.pol->interface, &link) != 0 ||
	    link.ifindex != p->env.ifindex || !link.up)
		schedule_repair(p);
}

static void
serve(struct loop *l, struct pollfd *pf)
{
	struct priv *p = l->p;
	const enum priv_state was = p->state;

	if (pf[P_LOG].revents && !logfwd_read(&logfwd, p->env.now))
		pf[P_LOG].fd = -1;
	if (pf[P_SIGNAL].revents)
		on_signal(l);
	if (pf[P_TABLE].revents ||
	    (pf[P_TABLE].fd == -1 && bucket_take(&table_polls, p->env.now)))
		table_handle_events(p);
	if (pf[P_RTNL].revents)
		on_rtnl_events(p);
	if (pf[P_HOSTS].revents)
		names_read_answer(p);
	if (!boundary_closed &&
	    (device_lost(l, &pf[P_WG]) ||
		((pf[P_BOUNDARY].revents & ~POLLOUT) &&
		    (dispatch_events(p) & POLLIN) && dispatch_read(p) == -1) ||
		dispatch_write(p) == -1 || timers_run(p) == -1)) {
		boundary_closed = true;
		/* During shutdown a closed socket is expected. */
		if (!leaving(l))
			(void)kill(l->child, SIGKILL);
	}
	/* READY and later requests may be read in one round. */
	if (was == PS_START && p->state != PS_START && !leaving(l))
		detach(l);
	if (leaving(l) && p->env.now >= kill_at)
		(void)kill(l->child, SIGKILL);
}

int
loop_run(struct loop *l)
{
	struct priv *p = l->p;
	struct pollfd pf[P_MAX] = {
	    [P_BOUNDARY] = {.fd = p->boundary},
	    [P_LOG] = {.fd = l->logfd, .events = POLLIN},
	    [P_SIGNAL] = {.fd = l->sigfd, .events = POLLIN},
	    [P_RTNL] = {.fd = rtnl_event_fd(), .events = POLLIN},
	    [P_TABLE] = {.fd = nftables_event_fd(), .events = POLLIN},
	    [P_WG] = {.fd = wg_event_fd(), .events = POLLIN},
	    [P_HOSTS] = {.events = POLLIN},
	};
	const bool chatty = log_settings.level == LOG_L_DEBUG;

	logfwd_init(&logfwd, l->logfd, chatty ? 1000 : 50, chatty ? 1000 : 200);
	loop_clock(p);
	p->heard_at = p->sent = p->env.now;
	for (;;) {
		const int wait = schedule_wait(p);

		awake.due = (p->env.now + wait) * US_PER_MS;
		pf[P_BOUNDARY].events = dispatch_events(p);
		/* poll(2) would report a closed socket each time. */
		pf[P_BOUNDARY].fd = boundary_closed ? -1 : p->boundary;
		pf[P_HOSTS].fd = hosts_event_fd();
		if (poll(pf, P_MAX, wait) == -1 && errno != EINTR)
			fatal("poll");
		loop_clock(p);
		serve(l, pf);
		if (reap(l))
			break;
	}
	if (removing)
		(void)setup_unlink(p->env.pol);
	(void)names_end(p, removing);
	return leaving(l) ? 0 : 1;
}
