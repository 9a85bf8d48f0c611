/*
 * wesher-priv is the parent of the other processes. Its filter lets it send only SIGKILL,
 * and only through two pidfds, so it cannot reach a process that has reused a pid.
 */
#include <sys/syscall.h>
#include <sys/wait.h>

#include <signal.h>
#include <unistd.h>

#include "priv/priv.h"

static pid_t gossip, policy; /* 0 once it has ended */
static int policy_status;

void
children_use(const struct handover *h)
{
	gossip = h->child;
	policy = h->policy;
}

void
children_tell(enum notice_type type, int value)
{
	const struct notice n = {type, value};

	(void)!write(HANDOVER_FD_NOTICES, &n, sizeof(n));
}

static void
kill_child(int pidfd)
{
	(void)syscall(SYS_pidfd_send_signal, pidfd, SIGKILL, NULL, 0);
}

void
gossip_kill(void)
{
	kill_child(HANDOVER_FD_GOSSIP);
}

/* The other children are wesher-hosts and, in a container, every orphan. */
void
children_reap(void)
{
	int status;
	pid_t pid;

	while ((pid = waitpid(-1, &status, WNOHANG)) > 0)
		if (pid == gossip) {
			gossip = 0;
			children_tell(NOTICE_GOSSIP_ENDED, status);
		} else if (pid == policy) {
			policy = 0;
			policy_status = status;
		}
}

/* The gossip process is awaited too, so that its ports are free for the next start. */
int
children_end(void)
{
	kill_child(HANDOVER_FD_POLICY);
	gossip_kill();
	if (gossip > 0)
		(void)waitpid(gossip, NULL, 0);
	if (policy > 0)
		(void)waitpid(policy, &policy_status, 0);
	return policy_status;
}
