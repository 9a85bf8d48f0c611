/*
 * The operator's command: the table of options. A row gives an option its flag,
 * its variable, its text in the help and its completion. A new option also needs a
 * field in struct conf or struct options, its commands in command_table.c, an entry
 * in wesher(8), and `make completions`.
 */
#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include <sodium.h>

#include "wesher/lib/lib.h"
#include "wesher/options/options_int.h"

const struct opt opts[NOPTS] = {
    [O_GRAPH] = {"graph", NULL, F_BOOL | F_NOENV, NULL, "true or false",
	"print a graph for Graphviz"},
    [O_JSON] = {"json", NULL, F_BOOL | F_NOENV, NULL, "true or false",
	"print JSON, for scripts"},
    [O_VERBOSE] = {"verbose", NULL, F_BOOL | F_NOENV, NULL, "true or false",
	"also show this host's keys, sandbox and counters"},
    [O_WATCH] = {"watch", NULL, F_BOOL | F_NOENV, NULL, "true or false",
	"refresh every two seconds"},
    [O_GENERATE] = {"generate", NULL, F_BOOL | F_NOENV, NULL, "true or false",
	"print a new random key, and change nothing"},
    [O_ROTATE] = {"rotate", NULL, F_BOOL | F_NOENV, NULL, "true or false",
	"replace the cluster key on all members"},
    [O_NOW] = {"now", NULL, F_BOOL | F_NOENV, NULL, "true or false",
	"with --rotate, refuse the old keys after about 30 seconds"},
    [O_NEW_WIREGUARD] = {"new-wireguard", NULL, F_BOOL | F_NOENV, NULL,
	"true or false", "create a new WireGuard key for the next start"},
    [O_RECORDS] = {"records", NULL, F_BOOL | F_NOENV, NULL, "true or false",
	"print all records of the mesh, for the options of wesher admit"},
    [O_REPLACE] = {"replace", NULL, F_BOOL | F_NOENV, NULL, "true or false",
	"replace a living member of that name"},
    [O_TICKET] = {"ticket", "NAMES", F_NOENV, NULL,
	"up to 63 characters of host names, with * for any, like 'web-*'",
	"the ticket for hosts of these names, like 'web-*'; expel also takes "
	"its id"},
    [O_EXPIRES] = {"expires", "TIME", F_NOENV, NULL,
	"a time from 1s to 3650d, like 90m, 12h or 30d",
	"how long the ticket takes new hosts (24h)"},
    [O_EXPEL] = {"expel", "NAME", F_NOENV, VALUES_MEMBERS, "a member's name",
	"sign the expulsion of a member"},
    [O_END_TICKET] = {"end-ticket", "ID", F_NOENV, NULL,
	"the id or the names of a ticket", "sign the end of a ticket"},
    [O_KEEP] = {"keep", NULL, F_BOOL | F_NOENV, NULL, "true or false",
	"keep the hosts that came by the ticket as members"},
    [O_UPGRADE] = {"upgrade", NULL, F_BOOL | F_NOENV, NULL, "true or false",
	"sign the end of the old format"},
    [O_FULL_TUNNEL] = {"full-tunnel", NULL, F_BOOL | F_NOENV, NULL,
	"true or false", "send all traffic of the device through this host"},
    [O_ENDPOINT] = {"endpoint", "HOST[:PORT]", F_NOENV, VALUES_HOSTS,
	"a name or address, optionally with a port, like vpn.example.org:51820",
	"where the device reaches this host (its address and WireGuard port)"},
    [O_MESH] = {"mesh", "ID", F_NOENV, NULL,
	"the 32 digits of mesh_id in `wesher status --json`",
	"the mesh for which sign signs: mesh_id in wesher status --json"},
    [O_NEW_ADMIN_FILE] = {"new-admin-file", "FILE", F_NOENV, VALUES_FILES,
	"the name of a file",
	"the key that replaces the administrator's; it is made if it is "
	"missing"},
    [O_NEW_PASSPHRASE_FILE] = {"new-passphrase-file", "FILE", 0, VALUES_FILES,
	"the name of a file", "read the new passphrase from a file"},
    [O_ADMIN_FILE] = {"admin-file", "FILE", 0, VALUES_FILES,
	"the name of a file", "the administrator's key (" DEF_ADMIN_FILE ")"},
    [O_PASSPHRASE_FILE] = {"passphrase-file", "FILE", 0, VALUES_FILES,
	"the name of a file",
	"read the key's passphrase from a file (ask on the terminal)"},
    [O_CLUSTER_KEY] = {"cluster-key", "KEY[,KEY]", F_SECRET | F_EMPTY, NULL, "",
	"cluster key, 32 bytes in base64 (the saved key)"},
    [O_CLUSTER_KEY_FILE] = {"cluster-key-file", "FILE", 0, VALUES_FILES,
	"the name of a file, or - for standard input",
	"read the cluster key from a file, or standard input (-)"},
    [O_INVITATION_FILE] = {"invitation-file", "FILE", 0, VALUES_FILES,
	"the name of a file, or - for standard input",
	"start with the invitation from wesher invite"},
    [O_JOIN] = {"join", "HOST[,HOST]", F_REPEAT, VALUES_HOSTS,
	"up to 64 hosts like host1 or [2001:db8::1]:7946",
	"members to join: HOST, HOST:PORT or [V6]:PORT"},
    [O_INIT] = {"init", NULL, F_BOOL, NULL, "true or false",
	"discard the saved members and keys"},
    [O_BIND_ADDR] = {"bind-addr", "ADDR", F_EMPTY, NULL,
	"a unicast address of this host", "address for gossip (all)"},
    [O_BIND_IFACE] = {"bind-iface", "IFACE", F_EMPTY, VALUES_DEVICES,
	"the name of a network interface",
	"network interface for gossip (all)"},
    [O_ADVERTISE_ADDR] = {"advertise-addr", "ADDR", 0, NULL,
	"a unicast address that other hosts can reach",
	"address to announce (found automatically)"},
    [O_CLUSTER_PORT] = {"cluster-port", "PORT", 0, NULL,
	"a port from 1 to 65535", "port for gossip, UDP and TCP (7946)"},
    [O_WIREGUARD_PORT] = {"wireguard-port", "PORT", 0, NULL,
	"a port from 1 to 65535", "port for the tunnels, UDP (51820)"},
    [O_OVERLAY_NET] = {"overlay-net", "CIDR", 0, NULL,
	"a network like 10.0.0.0/8 or fd00:1234::/64 that leaves at least "
	"2 host bits",
	"network of the overlay addresses (10.0.0.0/8)"},
    [O_EXCLUSIVE_NET] = {"exclusive-net", NULL, F_BOOL, NULL, "true or false",
	"make the overlay network unreachable outside of the tunnels"},
    [O_OVERLAY_ADDR] = {"overlay-addr", "ADDR", 0, NULL,
	"a host address inside --overlay-net",
	"fixed overlay address (derived from the host name)"},
    [O_INTERFACE] = {"interface", "NAME", 0, VALUES_MESHES,
	"1 to 15 characters without blanks, '/', ':' or '%'",
	"name of the WireGuard interface (wgoverlay)"},
    [O_MTU] = {"mtu", "N", 0, "auto", "auto or a number from 576 to 65535",
	"MTU of the interface (auto: as the default route allows)"},
    [O_KEEPALIVE] = {"keepalive", "SECONDS", 0, NULL,
	"a number of seconds from 0 to 65535",
	"interval of WireGuard's keepalives (0: off)"},
    [O_HOLD_DOWN] = {"hold-down", "TIME", 0, NULL,
	"a number of seconds from 0 to 86400, or like 10m or 1h",
	"how long to keep the working tunnel of a member that failed or left "
	"(10m)"},
    [O_FORGET_AFTER] = {"forget-after", "TIME", 0, NULL,
	"a number of seconds up to 30 days, or like 10m, 1h or 3d",
	"how long to retry a failed member (72h)"},
    [O_KEEP_INTERFACE] = {"keep-interface", NULL, F_BOOL, NULL, "true or false",
	"on SIGTERM, keep interface and tunnels"},
    [O_NO_ETC_HOSTS] = {"no-etc-hosts", NULL, F_BOOL, NULL, "true or false",
	"do not change /etc/hosts"},
    [O_HOSTS_DOMAIN] = {"hosts-domain", "DOM[,DOM]", F_REPEAT, NULL,
	"domains like example.org, 511 characters in all",
	"more domains that members' names in /etc/hosts may have (this host's "
	"domain)"},
    [O_ALLOW_STATIC] = {"allow-static", NULL, F_BOOL, NULL, "true or false",
	"accept members that have a fixed overlay address"},
    [O_ADMIN_KEY] = {"admin-key", "KEY[,KEY]", F_EMPTY, NULL,
	"up to 4 public keys that `wesher admin new` printed",
	"public keys of the administrators"},
    [O_ADMISSION] = {"admission", "MODE", 0, "off warn require",
	"off, warn or require",
	"off, warn or require: how to treat hosts that are not admitted "
	"(require with --admin-key, else off)"},
    [O_RELAY] = {"relay", "PORTS", 0, NULL,
	"up to 1,000 UDP ports from 1024 on, like 51900-51949",
	"UDP ports at which to relay tunnels that find no direct path, like "
	"51900-51949 (off)"},
    [O_RELAY_RATE] = {"relay-rate", "MBIT", 0, NULL,
	"a number of Mbit/s from 1 to 10000",
	"limit of all relayed tunnels, in Mbit/s (100)"},
    [O_ADVERTISE_ROUTES] = {"advertise-routes", "CIDR[,CIDR]", F_REPEAT, NULL,
	"", "networks to which this host forwards the packets of members"},
    [O_NO_SNAT] = {"no-snat", NULL, F_BOOL, NULL, "true or false",
	"do not masquerade, and let those networks open connections"},
    [O_ACCEPT_ROUTES] = {"accept-routes", "RANGE[,RANGE]", F_REPEAT, NULL, "",
	"accept the routes within NAME=CIDR from that member, or within CIDR "
	"from any"},
    [O_ADVERTISE_EXIT_NODE] = {"advertise-exit-node", NULL, F_BOOL, NULL,
	"true or false", "forward the packets of members to the internet"},
    [O_EXIT_NODE] = {"exit-node", "NAME[,NAME]", F_REPEAT, VALUES_MEMBERS, "",
	"reach the internet through one of these members, or not at all"},
    [O_DNS] = {"dns", "ADDR", 0, NULL, "the unicast address of one nameserver",
	"nameserver for --exit-node, and for the devices of --gateway"},
    [O_GATEWAY] = {"gateway", NULL, F_BOOL, NULL, "true or false",
	"carry the traffic of devices without wesher (wesher device)"},
    [O_RULES_FILE] = {"rules-file", "FILE", 0, VALUES_FILES,
	"the name of a file",
	"access rules for this host alone, without a signature"},
    [O_REQUIRE_RULES] = {"require-rules", "N", 0, NULL,
	"a version from 1 to 4294967295",
	"stay closed until this host has signed rules of version N or later"},
    [O_TRUST_IFACE] = {"trust-iface", "IFACE[,IFACE]", F_REPEAT, VALUES_DEVICES,
	"up to 16 names of network interfaces",
	"with access rules, let these interfaces reach the overlay address"},
    [O_PSK_FILE] = {"psk-file", "FILE", 0, VALUES_FILES, "the name of a file",
	"a secret for preshared keys with the members that have the same"},
    [O_REQUIRE_PSK] = {"require-psk", NULL, F_BOOL, NULL, "true or false",
	"have no tunnel without a preshared key"},
    [O_METRICS] = {"metrics", "WHERE", 0, "127.0.0.1:9946 unix:",
	"an address of this host with a port, like 127.0.0.1:9946 or "
	"[::1]:9946, or unix: and the path of a socket",
	"serve metrics at ADDR:PORT or unix:PATH (off)"},
    [O_LOG_LEVEL] = {"log-level", "LEVEL", 0, VALUES_LEVELS, VALUE_LEVEL,
	VALUE_LEVEL " (warn)"},
    [O_DEBUG] = {"debug", NULL, F_BOOL, NULL, "true or false",
	"stay in the foreground, log at level debug"},
    [O_USER] = {"user", "USER", 0, VALUES_USERS, "the name or number of a user",
	"unprivileged user, by name or number (_wesher)"},
    [O_PRIV] = {"priv", "PATH", 0, VALUES_FILES,
	"the path of a wesher-priv program",
	"wesher-priv to run, for developers"},
    [O_VERSION] = {"version", NULL, F_BOOL | F_NOENV, NULL, "",
	"print the version"},
    [O_HELP] = {"help", NULL, F_BOOL | F_NOENV, NULL, "", "print the help"},
};

static const struct {
	const char *alias;
	enum opt_id id;
} aliases[] = {{"clusterkey", O_CLUSTER_KEY}, {"joinaddrs", O_JOIN}};

char
opt_letter(enum opt_id id)
{
	return id == O_DEBUG ? 'd' : id == O_HELP ? 'h' : '\0';
}

bool
opt_is_action(enum opt_id id)
{
	return id == O_TICKET || id == O_EXPEL || id == O_END_TICKET ||
	       id == O_UPGRADE || id == O_NEW_ADMIN_FILE;
}

bool
opt_excludes(enum opt_id a, enum opt_id b)
{
	static const enum opt_id excluded[][2] = {
	    {O_CLUSTER_KEY, O_CLUSTER_KEY_FILE},
	    {O_CLUSTER_KEY, O_INVITATION_FILE},
	    {O_CLUSTER_KEY_FILE, O_INVITATION_FILE},
	    {O_BIND_ADDR, O_BIND_IFACE}, {O_GENERATE, O_NEW_WIREGUARD},
	    {O_GENERATE, O_ROTATE}, {O_ROTATE, O_NEW_WIREGUARD},
	    {O_GRAPH, O_JSON}, {O_GRAPH, O_VERBOSE}, {O_GRAPH, O_WATCH}};
	size_t i;

	if (a != b && opt_is_action(a) && opt_is_action(b))
		return true;
	for (i = 0; i < sizeof(excluded) / sizeof(excluded[0]); i++)
		if ((excluded[i][0] == a && excluded[i][1] == b) ||
		    (excluded[i][0] == b && excluded[i][1] == a))
			return true;
	return false;
}

enum opt_id
opt_find(const char *name, size_t n)
{
	size_t i;

	for (i = 0; i < NOPTS; i++)
		if (strlen(opts[i].name) == n &&
		    memcmp(opts[i].name, name, n) == 0)
			return (enum opt_id)i;
	for (i = 0; i < sizeof(aliases) / sizeof(aliases[0]); i++)
		if (strlen(aliases[i].alias) == n &&
		    memcmp(aliases[i].alias, name, n) == 0)
			return aliases[i].id;
	return NOPTS;
}

static int
set_port(const char *v, uint16_t *out)
{
	uint32_t n;

	if (!check_number(v, 1, 65535, &n))
		return -1;
	*out = (uint16_t)n;
	return 0;
}

static int
set_ifname(const char *v, char out[IFNAMSIZ])
{
	if (!check_ifname(v))
		return -1;
	strlcpy(out, v, IFNAMSIZ);
	return 0;
}

static int
set_bind_addr(const char *v, struct conf *c)
{
	memset(&c->bind_addr, 0, sizeof(c->bind_addr));
	/* Go wesher takes a name, and then uses all addresses. */
	if (value_is_name(v))
		return 0;
	if (value_bind_addr(v, &c->bind_addr) == -1)
		return -1;
	/* 0.0.0.0 and :: are the default. */
	if (ipaddr_is_any(&c->bind_addr))
		memset(&c->bind_addr, 0, sizeof(c->bind_addr));
	return 0;
}

static int
set_path(const char *v, const char **out)
{
	if (v[0] == '\0')
		return -1;
	*out = v;
	return 0;
}

static int
set_ticket(const char *v, const char **out)
{
	const size_t len = strspn(v, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNO"
				     "PQRSTUVWXYZ0123456789-_.*");

	return v[len] == '\0' && len < TICKET_NAMES ? set_path(v, out) : -1;
}

static int
set_endpoint(const char *v, const char **out)
{
	char host[CONF_JOINLEN];
	uint16_t port;

	return host_port_parse(v, host, sizeof(host), &port) ? set_path(v, out)
							     : -1;
}

static int
set_trusted(const char *v, struct conf *c)
{
	char name[IFNAMSIZ];
	const char *part;
	size_t i, len;

	while ((part = value_part(&v, &len)) != NULL) {
		snprintf(name, sizeof(name), "%.*s", (int)len, part);
		for (i = 0; i < TRUSTED_IFACES_MAX && c->trusted[i][0] != '\0';
		     i++)
			continue;
		if (i == TRUSTED_IFACES_MAX || len >= sizeof(name) ||
		    strchr(name, '*') != NULL ||
		    set_ifname(name, c->trusted[i]) == -1)
			return -1;
	}
	return 0;
}

static int
set_mesh(const char *v, uint8_t id[MESH_ID_LEN])
{
	size_t len;

	return sodium_hex2bin(
		   id, MESH_ID_LEN, v, strlen(v), NULL, &len, NULL) == 0 &&
		       len == MESH_ID_LEN
		   ? 0
		   : -1;
}

static int
set_admission(const char *v, uint32_t *out)
{
	static const char *const modes[] = {[ADMISSION_OFF] = "off",
	    [ADMISSION_WARN] = "warn",
	    [ADMISSION_REQUIRE] = "require"};

	for (*out = 0; *out <= ADMISSION_REQUIRE; (*out)++)
		if (strcmp(v, modes[*out]) == 0)
			return 0;
	return -1;
}

static bool *
boolean(enum opt_id id, struct conf *c, struct options *o)
{
	switch (id) {
	case O_INIT:
		return &c->init;
	case O_KEEP_INTERFACE:
		return &c->keep_interface;
	case O_NO_ETC_HOSTS:
		return &c->no_etc_hosts;
	case O_EXCLUSIVE_NET:
		return &c->exclusive_net;
	case O_ALLOW_STATIC:
		return &c->allow_static;
	case O_NO_SNAT:
		return &c->ranges.no_snat;
	case O_ADVERTISE_EXIT_NODE:
		return &c->ranges.is_exit_node;
	case O_GATEWAY:
		return &c->ranges.is_gateway;
	case O_REQUIRE_PSK:
		return &c->requires_psk;
	case O_FULL_TUNNEL:
		return &o->full_tunnel;
	case O_DEBUG:
		return &c->debug;
	case O_JSON:
		return &o->json;
	case O_VERBOSE:
		return &o->verbose;
	case O_WATCH:
		return &o->watch;
	case O_GRAPH:
		return &o->graph;
	case O_GENERATE:
		return &o->generate;
	case O_ROTATE:
		return &o->rotate;
	case O_NOW:
		return &o->now;
	case O_NEW_WIREGUARD:
		return &o->new_wireguard;
	case O_RECORDS:
		return &o->records;
	case O_REPLACE:
		return &o->replace;
	case O_KEEP:
		return &o->keep;
	case O_UPGRADE:
		return &o->upgrade;
	default:
		return NULL;
	}
}

/* The options of the commands that sign. */
static int
set_signing(enum opt_id id, const char *v, struct options *o)
{
	switch (id) {
	case O_TICKET:
		return set_ticket(v, &o->ticket);
	case O_END_TICKET:
		return set_ticket(v, &o->end_ticket);
	case O_EXPIRES:
		/* A bare 30 more likely means days than seconds. */
		return strpbrk(v, "smhd") != NULL &&
			       value_seconds(v, 3650 * 86400, &o->expires) ==
				   0 &&
			       o->expires > 0
			   ? 0
			   : -1;
	case O_EXPEL:
		return check_name(v, strlen(v)) ? set_path(v, &o->expel) : -1;
	case O_MESH:
		return set_mesh(v, o->mesh);
	case O_ADMIN_FILE:
		return set_path(v, &o->admin_file);
	case O_PASSPHRASE_FILE:
		return set_path(v, &o->pass_file);
	case O_NEW_ADMIN_FILE:
		return set_path(v, &o->new_admin_file);
	case O_NEW_PASSPHRASE_FILE:
		return set_path(v, &o->new_pass_file);
	default:
		return -1;
	}
}

int
opt_set(enum opt_id id, const char *v, struct conf *c, struct options *o)
{
	switch (id) {
	case O_CLUSTER_KEY_FILE:
		return set_path(v, &o->key_file);
	case O_JOIN:
		return value_join(v, c);
	case O_BIND_ADDR:
		return set_bind_addr(v, c);
	case O_BIND_IFACE:
		return set_ifname(v, c->bind_iface);
	case O_ADVERTISE_ADDR:
		return value_advertise_addr(v, &c->advertise_addr);
	case O_OVERLAY_ADDR:
		return ipaddr_parse(v, &c->overlay_addr);
	case O_CLUSTER_PORT:
		return set_port(v, &c->cluster_port);
	case O_WIREGUARD_PORT:
		return set_port(v, &c->wireguard_port);
	case O_OVERLAY_NET:
		return value_overlay(v, &c->overlay);
	case O_INTERFACE:
		o->has_interface = true;
		return set_ifname(v, c->interface);
	case O_MTU:
		c->mtu = 0;
		return strcmp(v, "auto") == 0 ||
			       check_number(v, MTU_MIN, 65535, &c->mtu)
			   ? 0
			   : -1;
	case O_KEEPALIVE:
		return check_number(v, 0, 65535, &c->keepalive) ? 0 : -1;
	case O_HOSTS_DOMAIN:
		return value_domains(v, c);
	case O_ADMIN_KEY:
		return admins_parse(v, &c->admins) ? 0 : -1;
	case O_ADMISSION:
		return set_admission(v, &c->admission);
	case O_INVITATION_FILE:
		return set_path(v, &o->invitation_file);
	case O_RELAY:
		return value_ports(v, &c->relay.first, &c->relay.last);
	case O_RELAY_RATE:
		return check_number(v, 1, 10000, &c->relay.rate) ? 0 : -1;
	case O_DNS:
		return value_advertise_addr(v, &c->ranges.dns);
	case O_ENDPOINT:
		return set_endpoint(v, &o->endpoint);
	case O_RULES_FILE:
		return set_path(v, &o->rules_file);
	case O_REQUIRE_RULES:
		return check_number(v, 1, UINT32_MAX, &c->required_rules) ? 0
									  : -1;
	case O_TRUST_IFACE:
		return set_trusted(v, c);
	case O_PSK_FILE:
		return set_path(v, &o->psk_file);
	case O_METRICS:
		return value_metrics(v, c->metrics);
	case O_HOLD_DOWN:
		return value_seconds(v, 86400, &c->hold_down);
	case O_FORGET_AFTER:
		return value_seconds(v, 30 * 86400, &c->forget_after);
	case O_LOG_LEVEL:
		return value_level(v, &c->log_level);
	case O_USER:
		return value_user(v, c->user);
	case O_PRIV:
		return set_path(v, &o->priv);
	default:
		return opts[id].flags & F_BOOL
			   ? value_bool(v, boolean(id, c, o))
			   : set_signing(id, v, o);
	}
}

enum opt_id
opt_find_env(const char *var, size_t n)
{
	char name[32];
	size_t i;

	var += sizeof(ENV_PREFIX) - 1;
	n -= sizeof(ENV_PREFIX) - 1;
	if (n >= sizeof(name))
		return NOPTS;
	for (i = 0; i < n; i++) {
		if (islower((unsigned char)var[i]) || var[i] == '-')
			return NOPTS;
		name[i] = var[i] == '_' ? '-'
					: (char)tolower((unsigned char)var[i]);
	}
	return opt_find(name, n);
}
