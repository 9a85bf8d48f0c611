/*
 * Parses the command line and the environment with the table in
 * options/option_table.c. A flag overrides its variable, and the variables of options
 * that it excludes. The first mistake ends the command before anything changes. No
 * error shows a key, or anything that looks like a key.
 */
#include <sys/param.h>

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "common/log.h"
#include "wesher/cli/cli_int.h"

#define SHOWN_LEN 80
#define LABEL_LEN (SHOWN_LEN + 40)

struct parser {
	struct conf *c;
	struct options *o;
	char *err;
	size_t errlen;
	const char *value[NOPTS]; /* as given, or NULL */
	bool is_flag[NOPTS]; /* given as a flag, not a variable */
};

static int __attribute__((format(printf, 2, 3)))
fail(struct parser *p, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(p->err, p->errlen, fmt, ap);
	va_end(ap);
	return -1;
}

/* Format "--mtu 12" or "WESHER_MTU=12" for an error message. A secret value is left
 * out. */
static const char *
format_option(enum opt_id id, const char *spelling, const char *value, bool env,
    char buf[LABEL_LEN])
{
	char shown[SHOWN_LEN];

	if (opts[id].flags & F_SECRET)
		strlcpy(buf, spelling, LABEL_LEN);
	else
		snprintf(buf, LABEL_LEN, "%s%s%s", spelling,
		    env || (opts[id].flags & F_BOOL) ? "=" : " ",
		    value_for_error(value, shown, sizeof(shown)));
	return buf;
}

/* Two variables of one option, such as WESHER_JOIN and its alias, have no order, so
 * their values must agree. "true" and "1" are the same value. */
static bool
same_value(enum opt_id id, const char *a, const char *b)
{
	bool x, y;

	if ((opts[id].flags & F_BOOL) && value_bool(a, &x) == 0 &&
	    value_bool(b, &y) == 0)
		return x == y;
	return strcmp(a, b) == 0;
}

/* Apply one option. spelling is how it was written: "--mtu" or "WESHER_MTU". */
static int
apply_option(struct parser *p, enum opt_id id, const char *spelling,
    const char *value, bool env)
{
	char label[LABEL_LEN], why[OPT_LINE];

	format_option(id, spelling, value, env, label);
	if ((env || opt_is_action(id)) && p->value[id] != NULL &&
	    !(opts[id].flags & F_REPEAT) &&
	    !same_value(id, p->value[id], value))
		return fail(p, "%s: given twice with different values", label);
	p->value[id] = value;
	if (value[0] == '\0' && (opts[id].flags & F_EMPTY)) {
		p->value[id] = NULL;
		return 0;
	}
	p->is_flag[id] = !env;
	if (id == O_CLUSTER_KEY) {
		if (value_keys(value, p->c, why, sizeof(why)) == 0)
			return 0;
		return fail(p, "%s: %s", label, why);
	}
	if (id == O_ADVERTISE_ROUTES || id == O_ACCEPT_ROUTES ||
	    id == O_EXIT_NODE) {
		if (route_option_add(
			id, value, &p->c->ranges, why, sizeof(why)) == 0)
			return 0;
		return fail(p, "%s%s%s", spelling, env ? "=" : " ", why);
	}
	if (opt_set(id, value, p->c, p->o) == 0)
		return 0;
	return fail(p, "%s: expected %s", label, opts[id].expect);
}

static int
fail_unknown(struct parser *p, const char *what, const char *arg)
{
	char shown[SHOWN_LEN];

	value_for_error(arg, shown, sizeof(shown));
	if (!p->o->has_command)
		return fail(p, "%s: %s; see wesher --help", shown, what);
	return fail(
	    p, "%s: %s; see wesher help %s", shown, what, p->o->command->name);
}

/* Is arg the second word of a topic, as in "help admin new"? */
static bool
continues_topic(const struct options *o, const char *arg)
{
	const struct command *topic;

	if (o->command->run != help_main)
		return false;
	topic = command_topic(o->operand);
	return topic->has_tasks && topic->operand.check(arg) != NULL;
}

static int
parse_operand(struct parser *p, const char *arg)
{
	struct options *o = p->o;
	const struct command *cmd = o->command;
	const struct operand *op;
	const char **to;
	char shown[SHOWN_LEN];

	if (!o->has_command) {
		if ((cmd = command_find(arg)) == NULL)
			return fail_unknown(p, "unknown command", arg);
		o->command = cmd;
		o->has_command = true;
		return 0;
	}
	if (o->operand != NULL && continues_topic(o, arg))
		return 0;
	if (o->operand != NULL && cmd->has_words && o->nwords < OPT_WORDS_MAX) {
		o->words[o->nwords++] = arg;
		return 0;
	}
	op = o->operand == NULL ? &cmd->operand : &cmd->second;
	to = o->operand == NULL ? &o->operand : &o->name;
	if (*to != NULL || op->check == NULL)
		return fail_unknown(p, "unexpected argument", arg);
	if ((*to = op->check(arg)) != NULL)
		return 0;
	return fail(p, "%s %s: expected %s", cmd->name,
	    value_for_error(arg, shown, sizeof(shown)), op->expect);
}

/* A command may also follow --help. */
static int
parse_help_flag(struct parser *p, const char *next)
{
	const struct command *topic = next == NULL ? NULL : command_topic(next);

	p->o->help = true;
	if (topic != NULL && !p->o->has_command) {
		p->o->command = topic;
		p->o->has_command = true;
	}
	return 0;
}

/* Parse one "--name[=value]" at argv[*i], and advance *i past a separate value. */
static int
parse_long_flag(struct parser *p, int argc, char **argv, int *i)
{
	const char *arg = argv[*i], *name = arg + 2;
	size_t n = strcspn(name, "=");
	const char *value = name[n] == '=' ? name + n + 1 : NULL;
	enum opt_id id = opt_find(name, n);
	char spelling[48], cut[256];
	bool yes;

	if (id == NOPTS) {
		snprintf(cut, sizeof(cut), "%.*s", (int)MIN(n + 2, 255), arg);
		return fail_unknown(p, "unknown option", cut);
	}
	snprintf(spelling, sizeof(spelling), "%.*s", (int)n + 2, arg);
	if (id == O_HELP)
		return parse_help_flag(p, *i + 1 < argc ? argv[*i + 1] : NULL);
	if (id == O_VERSION) {
		p->o->version = true;
		return 0;
	}
	/* Go wesher v0.2.6 also accepts "--init true". */
	if (value == NULL && (opts[id].flags & F_BOOL) && !p->o->has_command &&
	    *i + 1 < argc && value_bool(argv[*i + 1], &yes) == 0)
		value = argv[++*i];
	if (value == NULL && (opts[id].flags & F_BOOL))
		value = "true";
	if (value == NULL && *i + 1 < argc)
		value = argv[++*i];
	if (value == NULL)
		return fail(p, "%s: missing %s", spelling, opts[id].arg);
	return apply_option(p, id, spelling, value, false);
}

static int
parse_arguments(struct parser *p, int argc, char **argv)
{
	bool only_args = false;
	int i, r;

	for (i = 1; i < argc; i++) {
		if (only_args || argv[i][0] != '-' ||
		    (argv[i][1] == '\0' && p->o->command->has_words))
			r = parse_operand(p, argv[i]);
		else if (strcmp(argv[i], "--") == 0)
			only_args = true, r = 0;
		else if (strcmp(argv[i], "-d") == 0)
			r = apply_option(p, O_DEBUG, "-d", "true", false);
		else if (strcmp(argv[i], "-h") == 0)
			r = parse_help_flag(
			    p, i + 1 < argc ? argv[i + 1] : NULL);
		else if (strncmp(argv[i], "--", 2) == 0)
			r = parse_long_flag(p, argc, argv, &i);
		else
			r = fail_unknown(p, "unknown option", argv[i]);
		if (r == -1 || p->o->help || p->o->version)
			return r;
	}
	return 0;
}

/* Check for missing operands, and for flags that the command does not accept. A
 * variable that it does not accept is no error. */
static int
check_command(struct parser *p)
{
	const struct command *cmd = p->o->command;
	enum opt_id id;

	if (cmd->operand.name != NULL && !cmd->operand.optional &&
	    p->o->operand == NULL && p->o->ticket == NULL)
		return fail(p, "%s: missing %s", cmd->name, cmd->operand.name);
	if (cmd->second.name != NULL && !cmd->second.optional &&
	    p->o->name == NULL)
		return fail(p, "%s %s: missing %s", cmd->name, p->o->operand,
		    cmd->second.name);
	for (id = 0; id < NOPTS; id++)
		if (p->value[id] != NULL && !command_accepts(cmd, id))
			return fail(p, "--%s: not an option of wesher %s",
			    opts[id].name, cmd->name);
	return 0;
}

static bool
is_overridden_by_flag(const struct parser *p, enum opt_id id)
{
	enum opt_id other;

	for (other = 0; other < NOPTS; other++)
		if (p->is_flag[other] && opt_excludes(id, other))
			return true;
	return p->is_flag[id];
}

/* systemd and shells strip blanks and quotes, but docker --env-file does not. */
static char *
trim(char *s)
{
	size_t len;

	s += strspn(s, " \t\r");
	len = strlen(s);
	while (len > 0 && strchr(" \t\r", s[len - 1]) != NULL)
		len--;
	if (len >= 2 && strchr("\"'", s[0]) != NULL && s[len - 1] == s[0]) {
		s++;
		len -= 2;
	}
	s[len] = '\0';
	return s;
}

static int
parse_variable(struct parser *p, char *var)
{
	size_t n = strcspn(var, "=");
	char spelling[48], label[LABEL_LEN], *value;
	enum opt_id id;

	if (strncmp(var, ENV_PREFIX, sizeof(ENV_PREFIX) - 1) != 0 ||
	    var[n] != '=')
		return 0;
	id = opt_find_env(var, n);
	if (id == NOPTS || (opts[id].flags & F_NOENV)) {
		if (p->o->command->run == agent_main)
			options_warn(p->o, "%.*s: unknown variable, ignored",
			    (int)MIN(n, 40), var);
		return 0;
	}
	value = trim(var + n + 1);
	if (value[0] == '\0' || is_overridden_by_flag(p, id) ||
	    !command_accepts(p->o->command, id))
		return 0;
	/* These variables are the daemon's, and must not change what is signed. */
	if ((id == O_JOIN || id == O_ADMIN_KEY) &&
	    p->o->command->run != agent_main)
		return 0;
	snprintf(spelling, sizeof(spelling), "%.*s", (int)n, var);
	if (strstr(value, " #") != NULL || strstr(value, "\t#") != NULL)
		return fail(p, "%s: write the comment on a line of its own",
		    format_option(id, spelling, value, true, label));
	return apply_option(p, id, spelling, value, true);
}

static void
set_defaults(struct conf *c, struct options *o)
{
	/* Clear the padding too, because struct conf is passed to the gossip process
	 * in a memfd. */
	memset(c, 0, sizeof(*c));
	memset(o, 0, sizeof(*o));
	c->magic = CONF_MAGIC;
	c->size = sizeof(*c);
	c->log_level = LOG_L_WARN;
	c->cluster_port = DEF_CLUSTER_PORT;
	c->wireguard_port = DEF_WIREGUARD_PORT;
	c->relay.rate = DEF_RELAY_RATE;
	c->hold_down = DEF_HOLD_DOWN;
	c->forget_after = DEF_FORGET;
	ipnet_parse(DEF_OVERLAY_NET, &c->overlay);
	strlcpy(c->interface, DEF_INTERFACE, sizeof(c->interface));
	strlcpy(c->user, DEF_USER, sizeof(c->user));
	o->command = command_find("agent");
	o->admin_file = DEF_ADMIN_FILE;
	o->expires = DEF_EXPIRES;
}

static void
warn_if_in_overlay(struct parser *p, enum opt_id id, const struct ipaddr *a)
{
	char addr[IPADDR_STRLEN], net[IPNET_STRLEN];

	if (ipnet_contains(&p->c->overlay, a))
		options_warn(p->o,
		    "--%s: %s is inside the overlay network %s, so tunnels may "
		    "hide other hosts of its network; try another "
		    "--overlay-net",
		    opts[id].name, ipaddr_str(a, addr),
		    ipnet_str(&p->c->overlay, net));
}

static int
check_overlay_addr(struct parser *p)
{
	struct conf *c = p->c;
	char addr[IPADDR_STRLEN], net[IPNET_STRLEN];

	if (c->overlay_addr.len == 0 ||
	    check_overlay_host(&c->overlay, &c->overlay_addr))
		return 0;
	return fail(p,
	    "--overlay-addr %s: expected a host address inside --overlay-net "
	    "%s",
	    ipaddr_str(&c->overlay_addr, addr), ipnet_str(&c->overlay, net));
}

static bool
is_relay_port(const struct conf *c, uint16_t port)
{
	return c->relay.first <= port && port <= c->relay.last;
}

/* Refuse options that exclude each other, or that need another option. */
static int
check_combinations(struct parser *p)
{
	struct options *o = p->o;
	enum opt_id a, b;

	for (a = 0; a < NOPTS; a++)
		o->given[a] = p->value[a] != NULL;
	for (a = 0; a < NOPTS; a++)
		for (b = a + 1; p->value[a] != NULL && b < NOPTS; b++)
			if (p->value[b] != NULL && opt_excludes(a, b))
				return fail(p, "--%s cannot be used with --%s",
				    opts[a].name, opts[b].name);
	if (p->o->graph && p->o->operand != NULL)
		return fail(p, "--graph cannot be used with a NAME");
	if (p->c->requires_psk && o->psk_file == NULL)
		return fail(
		    p, "--require-psk can only be used with --psk-file");
	if (p->o->now && !p->o->rotate)
		return fail(p, "--now can only be used with key --rotate");
	if (o->ticket != NULL && o->operand != NULL)
		return fail(p,
		    "--ticket cannot be used with a NAME; put a * in quotes");
	if (o->given[O_EXPIRES] && o->ticket == NULL)
		return fail(p, "--expires can only be used with --ticket");
	if (o->keep &&
	    (o->command->run == expel_main ? o->ticket : o->end_ticket) == NULL)
		return fail(p, "--keep can only be used to end a ticket");
	return 0;
}

/* Refuse values that do not fit together. Some of them may come from an invitation. */
static int
check_values(struct parser *p)
{
	struct conf *c = p->c;

	if (!p->o->given[O_ADMISSION] && c->admins.n > 0)
		c->admission = ADMISSION_REQUIRE;
	if (c->cluster_port == c->wireguard_port)
		return fail(p,
		    "--wireguard-port %u: expected another port than "
		    "--cluster-port",
		    c->wireguard_port);
	if (is_relay_port(c, c->cluster_port) ||
	    is_relay_port(c, c->wireguard_port))
		return fail(p,
		    "--relay %u-%u: expected ports without --cluster-port and "
		    "--wireguard-port",
		    c->relay.first, c->relay.last);
	if (c->overlay.ip.len == 16 && c->mtu != 0 && c->mtu < MTU_MIN_IPV6)
		return fail(p,
		    "--mtu %u: expected at least 1280 for an IPv6 overlay",
		    c->mtu);
	if (check_overlay_addr(p) == -1 ||
	    route_options_check(c, p->err, p->errlen) == -1)
		return -1;
	if (strcmp(c->bind_iface, c->interface) == 0)
		return fail(p,
		    "--bind-iface %s: expected another interface than "
		    "--interface",
		    c->bind_iface);
	if (c->debug && p->value[O_LOG_LEVEL] == NULL)
		c->log_level = LOG_L_DEBUG;
	if (p->value[O_BIND_ADDR] != NULL &&
	    value_is_host_name(p->value[O_BIND_ADDR]))
		options_warn(p->o,
		    "--bind-addr %s: a name, so gossip uses all addresses; try "
		    "an address",
		    p->value[O_BIND_ADDR]);
	if (c->ranges.uses_exit_node && c->ranges.dns.len == 0)
		options_warn(p->o,
		    "--exit-node: nameservers outside of the tunnels are "
		    "refused; if names do not resolve, give --dns");
	warn_if_in_overlay(p, O_BIND_ADDR, &c->bind_addr);
	warn_if_in_overlay(p, O_ADVERTISE_ADDR, &c->advertise_addr);
	return 0;
}

int
options_parse(int argc, char **argv, char **envp, struct conf *c,
    struct options *o, char *err, size_t errlen)
{
	struct parser p = {.c = c, .o = o, .err = err, .errlen = errlen};
	size_t i;

	set_defaults(c, o);
	if (parse_arguments(&p, argc, argv) == -1)
		return -1;
	/* The help must be available while variables or files are wrong. */
	if (o->help || o->version || o->command->run == help_main)
		return 0;
	if (check_command(&p) == -1)
		return -1;
	for (i = 0; envp != NULL && envp[i] != NULL; i++)
		if (parse_variable(&p, envp[i]) == -1)
			return -1;
	if (check_combinations(&p) == -1 ||
	    (o->command->run == agent_main &&
		invitation_apply(c, o, envp, err, errlen) == -1) ||
	    check_values(&p) == -1)
		return -1;
	if (o->key_file != NULL &&
	    cluster_key_file_read(c, o, envp, err, errlen) == -1)
		return -1;
	return o->psk_file == NULL ? 0 : psk_file_read(c, o, envp, err, errlen);
}
