/* Finds ports for a further mesh of this host. */
#include <glob.h>
#include <unistd.h>

#include "common/pathnames.h"
#include "common/sys/sys.h"
#include "wesher/command/manage/manage_int.h"
#include "wesher/shared/lib/host_port.h"

#define PORTS_TRIED 20

uint16_t
free_port(uint16_t port, uint16_t step)
{
	int fd = -1, i;

	for (i = 0;
	     i < PORTS_TRIED && (fd = listen_any(port, SOCK_DGRAM)) == -1; i++)
		port += step;
	close(fd);
	return port;
}

/* Returns the interface of a running mesh that has the cluster port of c, or NULL. */
static const char *
find_port_holder(const struct conf *c)
{
	const char *found = NULL;
	struct start_record r;
	glob_t g = {0};
	size_t i;

	(void)glob(RUN_DIR "/*.start", 0, NULL, &g);
	for (i = 0; i < g.gl_pathc; i++) {
		char *name = g.gl_pathv[i] + sizeof(RUN_DIR);

		*strrchr(name, '.') = '\0';
		if (pidfile_is_held(name) && !netns_is_other(RUN_DIR, name) &&
		    start_record_load(&r, name) && !moves_port(&r, c))
			found = pool_printf("%s", name);
	}
	globfree(&g);
	return found;
}

/* Every member's sandbox allows connections to the spare port, so that one goes first. */
static uint16_t
free_cluster_port(uint16_t taken)
{
	if (free_port(SPARE_CLUSTER_PORT, 1) == SPARE_CLUSTER_PORT)
		return SPARE_CLUSTER_PORT;
	return free_port(taken, 1);
}

/* Nobody calls a host behind NAT, so its ports need no firewall rule. */
int
change_take_free_ports(struct change *ch)
{
	const struct conf *c = &ch->conf;
	const bool *given = ch->options.given;
	const uint16_t port = free_cluster_port(c->cluster_port);
	/* WireGuard's port looks free while its mesh uses a different one behind NAT. */
	const uint16_t wgport = free_port(
	    c->wireguard_port + 1 +
		(port == SPARE_CLUSTER_PORT ? 0 : port - c->cluster_port),
	    1);
	const char *holder = find_port_holder(c);
	struct settings edits = {0};

	if (holder == NULL || ch->daemon.is_running || given[O_BIND_ADDR] ||
	    given[O_BIND_IFACE])
		return 0;
	if (given[O_CLUSTER_PORT] || given[O_JOIN] || !c->invitation.is_set ||
	    !health_is_behind_nat(ch, holder))
		return ERROR(-1,
		    "the mesh on %s has port %u: add --cluster-port %u "
		    "--wireguard-port %u, and write any --join as HOST:PORT",
		    holder, c->cluster_port, port, wgport);
	edits.value[O_CLUSTER_PORT] = pool_printf("%u", port);
	if (!given[O_WIREGUARD_PORT])
		edits.value[O_WIREGUARD_PORT] = pool_printf("%u", wgport);
	return change_edit(ch, &edits) == -1 ? -1 : change_resolve(ch);
}
