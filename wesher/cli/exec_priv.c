/*
 * The operator's command becomes wesher-priv. Runs as root. The options in
 * struct conf are checked; the environment is not, so wesher-priv gets a new
 * one. The cluster key leaves this process only in a sealed memfd, which
 * wesher-priv hands on to the gossip process without mapping it.
 */
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/fileio.h"
#include "common/log.h"
#include "common/privmsg.h"
#include "wesher/cli/exec_priv.h"
#include "wesher/cli/find_priv.h"
#include "wesher/lib/admins_str.h"
#include "wesher/lib/host_port.h"

#define PATH_SAFE "PATH=/usr/sbin:/usr/bin:/sbin:/bin"

int
argvec_add(struct argvec *vec, const char *fmt, ...)
{
	size_t room = sizeof(vec->text) - vec->used;
	char *at = vec->text + vec->used;
	va_list ap;
	int n;

	va_start(ap, fmt);
	n = vsnprintf(at, room, fmt, ap);
	va_end(ap);
	if (n < 0 || (size_t)n >= room || vec->n + 1 >= ARGVEC_MAX)
		return -1;
	vec->used += (size_t)n + 1;
	vec->v[vec->n++] = at;
	vec->v[vec->n] = NULL;
	return 0;
}

/* --NAME VALUE, or nothing if there is no value. */
static int
add_value(struct argvec *out, const char *name, const char *value)
{
	if (value[0] == '\0')
		return 0;
	return argvec_add(out, "--%s", name) || argvec_add(out, "%s", value);
}

static int
add_number(struct argvec *out, const char *name, unsigned n)
{
	return argvec_add(out, "--%s", name) || argvec_add(out, "%u", n);
}

static int
add_address(struct argvec *out, const char *name, const struct ipaddr *a)
{
	char text[IPADDR_STRLEN];

	return add_value(out, name, a->len == 0 ? "" : ipaddr_str(a, text));
}

/* wesher-priv checks what is required. */
static int
add_admins(struct argvec *out, const struct conf *c)
{
	char text[ADMINS_TEXT];

	if (c->admission != ADMISSION_REQUIRE)
		return 0;
	return add_value(out, "admin-key", admins_str(&c->admins, text));
}

static int
add_relay(struct argvec *out, const struct conf *c)
{
	return c->relay.first != 0 &&
	       (add_number(out, "relay-first", c->relay.first) ||
		   add_number(out, "relay-last", c->relay.last));
}

/* The range of the cluster port and the ports of --join, if it has any. */
static int
add_connect(struct argvec *out, const struct conf *c)
{
	struct port_range r = {c->cluster_port, c->cluster_port};
	char host[CONF_JOINLEN];
	uint16_t port;
	uint32_t i;

	for (i = 0; i < c->njoin; i++) {
		if (!host_port_parse(c->join[i], host, sizeof(host), &port) ||
		    port == 0)
			continue;
		r.first = port < r.first ? port : r.first;
		r.last = port > r.last ? port : r.last;
	}
	return r.first != r.last &&
	       (add_number(out, "connect-first", r.first) ||
		   add_number(out, "connect-last", r.last));
}

static int
add_switch(struct argvec *out, const char *name, bool on)
{
	return on ? argvec_add(out, "--%s", name) : 0;
}

int
exec_priv_argv(enum exec_priv what, const struct conf *c, int conf_fd,
    int gossip_fd, struct argvec *out)
{
	const char *level = log_level_name((enum log_level)c->log_level);
	char net[IPNET_STRLEN];

	memset(out, 0, sizeof(*out));
	if (argvec_add(out, "wesher-priv") ||
	    add_value(out, "interface", c->interface) ||
	    add_switch(out, "no-etc-hosts", c->no_etc_hosts))
		return -1;
	if (what != EXEC_START)
		return argvec_add(
		    out, what == EXEC_REMOVE ? "--remove" : "--new-key");
	return add_value(out, "overlay-net", ipnet_str(&c->overlay, net)) ||
		       add_address(out, "overlay-addr", &c->overlay_addr) ||
		       add_number(out, "cluster-port", c->cluster_port) ||
		       add_number(out, "wireguard-port", c->wireguard_port) ||
		       add_relay(out, c) || add_connect(out, c) ||
		       (c->mtu != 0 && add_number(out, "mtu", c->mtu)) ||
		       add_number(out, "keepalive", c->keepalive) ||
		       add_number(out, "forget-after", c->forget_after) ||
		       add_value(out, "user", c->user) ||
		       add_value(out, "log-level", level) ||
		       add_address(out, "bind-addr", &c->bind_addr) ||
		       add_address(out, "advertise-addr", &c->advertise_addr) ||
		       add_value(out, "bind-iface", c->bind_iface) ||
		       add_value(out, "hosts-domain", c->hosts_domains) ||
		       add_value(out, "metrics", c->metrics) ||
		       add_admins(out, c) ||
		       add_switch(out, "keep-interface", c->keep_interface) ||
		       /* With an invitation the key is new already. */
		       add_switch(
			   out, "init", c->init && !c->invitation.is_set) ||
		       add_switch(out, "exclusive-net", c->exclusive_net) ||
		       add_switch(out, "allow-static", c->allow_static) ||
		       add_switch(out, "foreground", c->foreground) ||
		       add_number(out, "conf-fd", (unsigned)conf_fd) ||
		       add_number(out, "gossip-fd", (unsigned)gossip_fd)
		   ? -1
		   : 0;
}

const char *
exec_priv_variable(char *const *envp, const char *name)
{
	size_t n = strlen(name);

	for (; envp != NULL && *envp != NULL; envp++)
		if (strncmp(*envp, name, n) == 0 && (*envp)[n] == '=')
			return *envp + n + 1;
	return NULL;
}

int
exec_priv_environ(char *const *envp, struct argvec *out)
{
	static const char *const pass[] = {"TZ", "NOTIFY_SOCKET",
	    "SYSTEMD_EXEC_PID", "JOURNAL_STREAM", "WATCHDOG_USEC",
	    "WATCHDOG_PID", "WG_QUICK_USERSPACE_IMPLEMENTATION"};
	size_t i;

	memset(out, 0, sizeof(*out));
	if (argvec_add(out, "%s", PATH_SAFE) == -1)
		return -1;
	for (i = 0; i < sizeof(pass) / sizeof(pass[0]); i++) {
		const char *value = exec_priv_variable(envp, pass[i]);

		if (value != NULL &&
		    argvec_add(out, "%s=%s", pass[i], value) == -1)
			return -1;
	}
	return 0;
}

int
exec_priv_memfd(const struct conf *c)
{
	const int seals = F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_WRITE |
			  F_SEAL_SEAL;
	int fd = memfd_create("wesher-conf", MFD_CLOEXEC | MFD_ALLOW_SEALING);
	int saved;

	if (fd == -1)
		return -1;
	if ((saved = -file_overwrite(fd, c, sizeof(*c))) == 0 &&
	    fcntl(fd, F_ADD_SEALS, seals) == -1)
		saved = errno;
	if (saved == 0)
		return fd;
	close(fd);
	errno = saved;
	return -1;
}

/*
 * A copy that survives the exec, above the numbers that the gossip process
 * knows its descriptors by, so that wesher-priv can place those in any order.
 */
static int
inherit(int fd)
{
	return fcntl(fd, F_DUPFD, PRIV_FD_NEXT);
}

int
exec_priv(enum exec_priv what, const struct conf *c, const struct options *o,
    char *const *envp, char *err, size_t errlen)
{
	char path[PATH_MAX];
	struct argvec argv, env;
	int self, fd = -1;

	/*
	 * wesher-priv inherits no descriptor of others, like make's job pipes.
	 * The options were read before: a key file may be /dev/fd/63.
	 */
	closefrom(STDERR_FILENO + 1);
	self = open("/proc/self/exe", O_RDONLY | O_CLOEXEC);
	if (self == -1) {
		snprintf(err, errlen,
		    "cannot open /proc/self/exe: %s; mount /proc",
		    strerror(errno));
		return -1;
	}
	if (find_priv(o->priv, self, path, err, errlen) == -1)
		return -1;
	if (what != EXEC_START)
		self = -1;
	else if ((fd = exec_priv_memfd(c)) == -1 || (fd = inherit(fd)) == -1 ||
		 (self = inherit(self)) == -1) {
		snprintf(err, errlen,
		    "cannot pass on the options: %s; memfd_create(2) requires "
		    "Linux 3.17 and some free memory",
		    strerror(errno));
		return -1;
	}
	if (exec_priv_argv(what, c, fd, self, &argv) == -1 ||
	    exec_priv_environ(envp, &env) == -1) {
		snprintf(err, errlen,
		    "the options, TZ or a supervisor's variable is too long; "
		    "shorten it");
		return -1;
	}
	/* Both daemons touch little of large tables; a huge page has 2 MB. */
	(void)prctl(PR_SET_THP_DISABLE, 1, 0, 0, 0);
	execve(path, argv.v, env.v);
	snprintf(err, errlen, "cannot run %s: %s; install wesher again", path,
	    strerror(errno));
	return -1;
}
