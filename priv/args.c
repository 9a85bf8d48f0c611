/*
 * wesher-priv's command line, and the struct that the command hands over. The
 * command has checked the values, but anybody who is root can write them, so each
 * is checked here again.
 */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/check.h"
#include "common/log.h"
#include "priv/args.h"

#define IS_STRING(field) (memchr(field, '\0', sizeof(field)) != NULL)

static enum args_task
task_named(const char *option)
{
	if (strcmp(option, "--start") == 0)
		return ARGS_START;
	if (strcmp(option, "--remove") == 0)
		return ARGS_REMOVE;
	return strcmp(option, "--new-key") == 0 ? ARGS_NEW_KEY : ARGS_NONE;
}

enum args_task
args_decode(char *const argv[], struct policy *out, char *err, size_t errlen)
{
	const char *name = DEF_INTERFACE;
	enum args_task task = ARGS_NONE;
	unsigned tasks = 0;

	memset(out, 0, sizeof(*out));
	for (argv++; *argv != NULL; argv++) {
		if (strcmp(*argv, "--interface") == 0)
			name = argv[1] == NULL ? "" : *++argv;
		else if (strncmp(*argv, "--interface=", 12) == 0)
			name = *argv + 12;
		else if (strcmp(*argv, "--no-etc-hosts") == 0)
			out->no_etc_hosts = true;
		else if ((task = task_named(*argv)) != ARGS_NONE)
			tasks++;
		else
			break;
	}
	if (*argv != NULL)
		snprintf(
		    err, errlen, "%s: no such option; " ARGS_ADVICE, *argv);
	else if (!check_ifname(name))
		snprintf(
		    err, errlen, "--interface: invalid value \"%s\"", name);
	else if (tasks != 1)
		snprintf(err, errlen,
		    "expected --remove or --new-key; " ARGS_ADVICE);
	else {
		strlcpy(out->interface, name, sizeof(out->interface));
		return task;
	}
	return ARGS_NONE;
}

/* An address, or none. */
static bool
is_addr(const struct ipaddr *a)
{
	return (a->len == 0 || a->len == 4 || a->len == 16) &&
	       check_is_zero(a->b + a->len, sizeof(a->b) - a->len);
}

static bool
are_ports(const struct policy *p)
{
	uint16_t i;

	if (p->connect.n > CONF_PORTS)
		return false;
	/* In a routing rule port 0 would match every port. */
	for (i = 0; i < p->connect.n; i++)
		if (p->connect.port[i] == 0)
			return false;
	return p->cluster_port != 0 && p->wireguard_port != 0 &&
	       p->relay.first <= p->relay.last;
}

static bool
are_ranges(const struct ranges *r, const struct ipnet *overlay)
{
	const struct ipnet all = {.ip.len = 4};
	size_t i;

	if (r->n > RANGES_MAX || r->nadvertised > ADVERTISED_MAX)
		return false;
	for (i = 0; i < r->n; i++)
		if (!IS_STRING(r->v[i].from) ||
		    (!ranges_is_routable(&r->v[i].net, overlay) &&
			ipnet_cmp(&r->v[i].net, &all) != 0))
			return false;
	for (i = 0; i < r->nadvertised; i++)
		if (!ranges_is_routable(&r->advertised[i], overlay))
			return false;
	return is_addr(&r->dns);
}

const char *
args_policy_error(const struct policy *p)
{
	if (!IS_STRING(p->interface) || !check_ifname(p->interface) ||
	    !IS_STRING(p->bind_iface) ||
	    (p->bind_iface[0] != '\0' && !check_ifname(p->bind_iface)))
		return "interface";
	if (!is_addr(&p->overlay.ip) ||
	    p->overlay.bits + 2 > p->overlay.ip.len * 8)
		return "overlay network";
	if (!is_addr(&p->bind_addr) || !is_addr(&p->advertise_addr) ||
	    !is_addr(&p->overlay_addr) ||
	    (p->overlay_addr.len != 0 &&
		!check_overlay_host(&p->overlay, &p->overlay_addr)))
		return "address";
	if (!are_ranges(&p->ranges, &p->overlay))
		return "route";
	if (!are_ports(p))
		return "port";
	if ((p->mtu != 0 && p->mtu < 576) || p->mtu > 65535 ||
	    p->keepalive > 65535 || p->forget_after > 30 * 86400 ||
	    p->admins.n > ADMIN_KEYS || (unsigned)p->log_level > LOG_L_DEBUG)
		return "number";
	if (!IS_STRING(p->hosts_domains) ||
	    (p->hosts_domains[0] != '\0' && !check_domains(p->hosts_domains)))
		return "domain";
	return NULL;
}

const char *
args_handover(int fd, struct handover *out)
{
	unsigned i;

	if (pread(fd, out, sizeof(*out), 0) != (ssize_t)sizeof(*out) ||
	    out->version != HANDOVER_VERSION || out->size != sizeof(*out))
		return "version";
	/* kill(2) takes lower numbers for groups of processes. */
	if (out->child <= 1 || out->user == 0)
		return "gossip process";
	for (i = 0; i < HANDOVER_WATCHED; i++)
		if (!IS_STRING(out->watched[i].path))
			return "file";
	if (!IS_STRING(out->hosts_name) || strchr(out->hosts_name, '/') != NULL)
		return "file";
	if (out->sandbox.nfilter > HANDOVER_FILTER_MAX)
		return "filter";
	return args_policy_error(&out->pol);
}
