/*
 * wesher-priv's command line. wesher/cli/exec_priv.c writes it, but anybody who
 * is root can, so each value is checked here again.
 */
#include <stdio.h>
#include <string.h>

#include "common/check.h"
#include "common/log.h"
#include "priv/args.h"

enum kind {
	K_IFNAME,
	K_NET,
	K_ADDR,
	K_U16,
	K_U32,
	K_FD,
	K_USER,
	K_DOMAINS,
	K_METRICS,
	K_ADMINS,
	K_LEVEL
};
#define K_SWITCH (K_LEVEL + 1)

struct option {
	const char *name;
	int kind;
	size_t at; /* in struct policy */
	uint32_t min, max; /* of a number */
};

#define AT(member) offsetof(struct policy, member)
static const struct option options[] = {
    {"interface", K_IFNAME, AT(interface), 0, 0},
    {"overlay-net", K_NET, AT(overlay), 0, 0},
    {"overlay-addr", K_ADDR, AT(overlay_addr), 0, 0},
    {"cluster-port", K_U16, AT(cluster_port), 1, 65535},
    {"wireguard-port", K_U16, AT(wireguard_port), 1, 65535},
    {"relay-first", K_U16, AT(relay.first), 1, 65535},
    {"relay-last", K_U16, AT(relay.last), 1, 65535},
    {"connect-first", K_U16, AT(connect.first), 1, 65535},
    {"connect-last", K_U16, AT(connect.last), 1, 65535},
    {"mtu", K_U32, AT(mtu), 576, 65535},
    {"keepalive", K_U32, AT(keepalive), 0, 65535},
    {"forget-after", K_U32, AT(forget_after), 0, 2592000},
    {"user", K_USER, AT(user), 0, 0},
    {"log-level", K_LEVEL, AT(log_level), 0, 0},
    {"bind-addr", K_ADDR, AT(bind_addr), 0, 0},
    {"advertise-addr", K_ADDR, AT(advertise_addr), 0, 0},
    {"bind-iface", K_IFNAME, AT(bind_iface), 0, 0},
    {"hosts-domain", K_DOMAINS, AT(hosts_domains), 0, 0},
    {"metrics", K_METRICS, AT(metrics), 0, 0},
    {"admin-key", K_ADMINS, AT(admins), 0, 0},
    {"keep-interface", K_SWITCH, AT(keep_interface), 0, 0},
    {"no-etc-hosts", K_SWITCH, AT(no_etc_hosts), 0, 0},
    {"init", K_SWITCH, AT(init), 0, 0},
    {"exclusive-net", K_SWITCH, AT(exclusive_net), 0, 0},
    {"allow-static", K_SWITCH, AT(allow_static), 0, 0},
    {"foreground", K_SWITCH, AT(foreground), 0, 0},
    {"remove", K_SWITCH, AT(remove), 0, 0},
    {"new-key", K_SWITCH, AT(new_key), 0, 0},
    {"conf-fd", K_FD, AT(conf_fd), 3, 1 << 20},
    {"gossip-fd", K_FD, AT(gossip_fd), 3, 1 << 20},
};
#define NOPTIONS (sizeof(options) / sizeof(options[0]))

void
args_default(struct policy *out)
{
	*out = (struct policy){
	    .interface = DEF_INTERFACE,
	    .cluster_port = DEF_CLUSTER_PORT,
	    .wireguard_port = DEF_WIREGUARD_PORT,
	    .forget_after = DEF_FORGET,
	    .user = DEF_USER,
	    .log_level = LOG_L_WARN,
	    .conf_fd = -1,
	    .gossip_fd = -1,
	    .statedir = "/var/lib/wesher",
	    .keydir = "/var/lib/wesher-priv",
	    .rundir = "/run/wesher",
	    .etcdir = "/etc",
	};
	(void)ipnet_parse(DEF_OVERLAY_NET, &out->overlay);
}

static bool
number(const struct option *o, const char *s, void *at)
{
	uint32_t n;

	if (!check_number(s, o->min, o->max, &n))
		return false;
	if (o->kind == K_U16)
		*(uint16_t *)at = (uint16_t)n;
	else if (o->kind == K_U32)
		*(uint32_t *)at = n;
	else
		*(int *)at = (int)n;
	return true;
}

static bool
decode_value(const struct option *o, const char *s, struct policy *p)
{
	void *at = (char *)p + o->at;
	struct ipnet *net = at;
	struct ipport where;

	switch (o->kind) {
	case K_SWITCH:
		return *(bool *)at = true;
	case K_IFNAME:
		return check_ifname(s) && strlcpy(at, s, IFNAMSIZ) < IFNAMSIZ;
	case K_USER:
		return s[0] != '\0' &&
		       strlcpy(at, s, CONF_USERLEN) < CONF_USERLEN;
	case K_DOMAINS:
		return check_domains(s) &&
		       strlcpy(at, s, CONF_DOMAINS) < CONF_DOMAINS;
	case K_METRICS:
		return check_metrics(s, &where) &&
		       strlcpy(at, s, CONF_METRICS) < CONF_METRICS;
	case K_ADMINS:
		return admins_parse(s, at);
	case K_NET:
		return ipnet_parse(s, net) == 0 &&
		       net->bits + 2 <= net->ip.len * 8;
	case K_ADDR:
		return ipaddr_parse(s, at) == 0;
	case K_LEVEL:
		return (*(int *)at = log_level_parse(s)) != -1;
	default:
		return number(o, s, at);
	}
}

/* The option whose full name is at s, up to the end or a '='. */
static const struct option *
find(const char *s)
{
	size_t i, len = strcspn(s, "=");

	for (i = 0; i < NOPTIONS; i++)
		if (strlen(options[i].name) == len &&
		    memcmp(options[i].name, s, len) == 0)
			return &options[i];
	return NULL;
}

int
args_decode(char *const argv[], struct policy *out, char *err, size_t errlen)
{
	const struct option *o;
	const char *value;

	args_default(out);
	for (argv++; *argv != NULL; argv++) {
		o = strncmp(*argv, "--", 2) == 0 ? find(*argv + 2) : NULL;
		value = strchr(*argv, '=');
		if (o == NULL || (o->kind == K_SWITCH && value != NULL)) {
			snprintf(err, errlen,
			    "%s: no such option; wesher(8) starts this program",
			    *argv);
			return -1;
		}
		if (value != NULL)
			value++;
		else
			value = o->kind == K_SWITCH ? "" : *++argv;
		if (value == NULL || !decode_value(o, value, out)) {
			snprintf(err, errlen, "--%s: invalid value \"%s\"",
			    o->name, value == NULL ? "" : value);
			return -1;
		}
	}
	if (out->overlay_addr.len != 0 &&
	    !check_overlay_host(&out->overlay, &out->overlay_addr)) {
		snprintf(err, errlen,
		    "--overlay-addr: not a host address of --overlay-net");
		return -1;
	}
	return 0;
}
