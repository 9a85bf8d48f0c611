/*
 * The result of `wesher check`, in the gossip process: which port is closed,
 * and what to do. Other hosts choose their names, so the client escapes all
 * text for the terminal.
 */
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <jansson.h>

#include "wesher/shared/lib/lib.h"
#include "wesher/gossip/nat/nat_int.h"

/* Append the result for one port. `at` says whose port it is: "host", "self" or
 * "tunnel". */
static void __attribute__((format(printf, 6, 7)))
add_port(json_t *ports, const char *protocol, unsigned port, const char *at,
    const char *state, const char *fmt, ...)
{
	char why[NAME_MAX_LEN + 512];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(why, sizeof(why), fmt, ap);
	va_end(ap);
	json_array_append_new(ports,
	    json_pack("{s:s, s:i, s:s, s:s, s:b, s:o}", "protocol", protocol,
		"port", (int)port, "at", at, "state", state, "needed", true,
		"why", json_text_or_null(why[0] != '\0' ? why : NULL)));
}

static bool
has_value(const json_t *port, const char *key, const char *value)
{
	const char *text = json_string_value(json_object_get(port, key));

	return text != NULL && strcmp(text, value) == 0;
}

static bool
failed_with(const struct portcheck_host *h, int error)
{
	return strcmp(h->why, strerror(error)) == 0;
}

static void
add_remote_tcp(json_t *ports, const struct portcheck_host *h)
{
	unsigned port = h->at.port;

	if (h->answer != DIAL_BACK_NO_ANSWER)
		add_port(ports, "tcp", port, "host", "open", "%s", "");
	else if (h->why[0] == '\0')
		add_port(ports, "tcp", port, "host", "closed",
		    "no answer: open TCP %u in the firewall of %s, if that "
		    "host is up",
		    port, h->name);
	else if (failed_with(h, ECONNREFUSED))
		add_port(ports, "tcp", port, "host", "closed",
		    "refused: start wesher on %s, or open TCP %u in its "
		    "firewall",
		    h->name, port);
	else if (failed_with(h, EHOSTUNREACH) || failed_with(h, ENETUNREACH))
		add_port(ports, "tcp", port, "host", "closed",
		    "no route to %s, or a firewall rejects TCP %u", h->name,
		    port);
	else if (failed_with(h, ECONNRESET) ||
		 strncmp(h->why, "closed without", 14) == 0) /* see net/tcp.c */
		add_port(ports, "tcp", port, "host", "open",
		    "but %s does not answer: it has another cluster key "
		    "(compare `wesher key`), or announces another address",
		    h->name);
	else
		add_port(ports, "tcp", port, "host", "unknown", "%s", h->why);
}

static void
add_remote_udp(json_t *ports, const struct portcheck_host *h)
{
	unsigned port = h->at.port;

	if (h->acked)
		add_port(ports, "udp", port, "host", "open", "%s", "");
	else if (h->answer == DIAL_BACK_NO_ANSWER)
		add_port(ports, "udp", port, "host", "unknown",
		    "no answer: check again when %s answers by TCP", h->name);
	else if (h->answer == DIAL_BACK_SENT && !h->udp)
		add_port(ports, "udp", port, "host", "unknown",
		    "no answer, but this host may drop it: open its own UDP "
		    "port first");
	else
		add_port(ports, "udp", port, "host", "closed",
		    "no answer: open UDP %u in the firewall of %s", port,
		    h->name);
}

/* Report whether the other host's dial-back has reached this host. */
static void
add_own_port(const struct nat *nat, json_t *ports,
    const struct portcheck_host *h, bool tcp)
{
	const char *protocol = tcp ? "tcp" : "udp";
	unsigned port = nat->conf->cluster_port;
	char observed[IPADDR_STRLEN];

	if (tcp ? h->tcp : h->udp)
		add_port(ports, protocol, port, "self", "open", "%s", "");
	else if (h->answer == DIAL_BACK_NO_ANSWER)
		add_port(ports, protocol, port, "self", "unknown",
		    "%s could not be asked to connect to this host", h->name);
	else if (h->answer == DIAL_BACK_UNSUPPORTED)
		add_port(ports, protocol, port, "self", "unknown",
		    "%s has Go wesher or early 0.1.0, which cannot test "
		    "this",
		    h->name);
	else if (h->answer == DIAL_BACK_BEHIND_NAT)
		add_port(ports, protocol, port, "self", "unknown",
		    "%s is behind NAT itself, and cannot test this", h->name);
	else if (tcp && h->at.port != port)
		add_port(ports, protocol, port, "self", "unknown",
		    "the sandbox of %s may allow no TCP to this port", h->name);
	else if (local_addr_is_own(&nat->addrs->underlay.net, &h->observed) ||
		 local_addr_is_transient(
		     &nat->addrs->underlay.net, &h->observed))
		add_port(ports, protocol, port, "self", "closed",
		    "open %s %u in the firewall of this host",
		    tcp ? "TCP" : "UDP", port);
	else
		add_port(ports, protocol, port, "self", "closed",
		    "this host is behind NAT, at %s: forward TCP and UDP %u "
		    "and UDP %u in the router%s",
		    ipaddr_str(&h->observed, observed), port,
		    nat->conf->wireguard_port,
		    nat->detect.is_configured
			? ""
			: ", or leave it: this host keeps its "
			  "tunnels open by itself");
}

static bool
tunnel_works(const struct nat *nat, const struct peer_view *v)
{
	const int64_t age = tunnel_handshake_age(nat->self, v);

	return v->why == PEER_OK && v->path != PEERS_PATH_NONE && age != -1 &&
	       age <= PEER_SESSION_LIFETIME;
}

static bool
uses_tcp_fallback(const struct nat *nat, const struct peer_view *v)
{
	return tunnel_works(nat, v) && ipaddr_is_loopback(&v->endpoint.ip);
}

/* For a tunnel over the TCP fallback, report the relay's TCP port. */
static void
add_tcp_tunnel(const struct nat *nat, json_t *ports,
    const struct portcheck_host *h, const struct member *mb,
    const struct peer_view *v)
{
	const struct member *end = v->relay != NULL ? v->relay : mb;

	add_port(ports, "tcp",
	    end->tunnel_only ? nat->conf->cluster_port
			     : portcheck_member_addr(nat, end).port,
	    "tunnel", "open",
	    "last handshake %llds ago; no UDP passes%s, so the tunnel goes by "
	    "TCP%s%s",
	    (long long)tunnel_handshake_age(nat->self, v),
	    h->acked ? " between the WireGuard ports" : "",
	    v->relay != NULL ? ", relayed by " : "",
	    v->relay != NULL ? v->relay->name : "");
}

static const char *
describe_path(const struct peer_view *v)
{
	if (v->path == PEERS_PATH_RELAYED)
		return "relayed";
	return v->path == PEERS_PATH_LAN ? "through the local network"
					 : "direct";
}

static void
add_tunnel(const struct nat *nat, json_t *ports, const struct peer_view *v)
{
	unsigned port = v->endpoint.port;

	/* A tunnel without a path may have no endpoint. */
	if (v->why == PEER_OK && port == 0)
		port = v->meta.has_wgport ? v->meta.wgport : DEF_WIREGUARD_PORT;
	if (v->why != PEER_OK)
		add_port(ports, "udp", port, "tunnel", "unknown",
		    "no tunnel: %s", v->detail);
	else if (tunnel_works(nat, v))
		add_port(ports, "udp", port, "tunnel", "open",
		    "last handshake %llds ago, %s%s%s",
		    (long long)tunnel_handshake_age(nat->self, v),
		    describe_path(v), v->relay != NULL ? " by " : "",
		    v->relay != NULL ? v->relay->name : "");
	else /* The command adds the cause from the verdict of the probes. */
		add_port(ports, "udp", port, "tunnel", "closed",
		    "no handshake; `wesher doctor` looks for the cause");
}

/* Is the tunnel reported under this entry? If a member has two addresses, the
 * tunnel goes with the address family of its endpoint. */
static bool
lists_tunnel(const struct portcheck_host *h, const struct peer_view *v)
{
	if (h->other_family == NULL)
		return true;
	if (v->endpoint.ip.len == 0 || ipaddr_is_loopback(&v->endpoint.ip))
		return h < h->other_family;
	return v->endpoint.ip.len == h->at.ip.len;
}

static bool
all_open(const struct portcheck_host *h)
{
	return h->answer != DIAL_BACK_NO_ANSWER && h->acked && h->tcp && h->udp;
}

/* Does a closed port at this address count as a failure? */
static bool
is_needed(const struct nat *nat, const struct portcheck_host *h,
    const struct peer_view *v)
{
	if (h->other_family == NULL)
		return true;
	if (!lists_tunnel(h, v))
		return !tunnel_works(nat, v) && h->note[0] == '\0';
	/* Gossip needs no second address if the announced one is open. */
	return !tunnel_works(nat, v) || h < h->other_family ||
	       !all_open(h->other_family);
}

/*
 * Mark the closed ports that the working tunnel does not need, and those that
 * the other host cannot test. If the tunnel uses TCP, the network in between is
 * the likely cause, and advice on firewalls would mislead.
 */
static void
mark_unneeded(const struct nat *nat, json_t *ports,
    const struct portcheck_host *h, const struct peer_view *v)
{
	const bool by_tcp = uses_tcp_fallback(nat, v);
	json_t *port;
	size_t i;

	json_array_foreach(ports, i, port)
	{
		const bool own = has_value(port, "at", "self");
		const bool is_untestable = h->answer != DIAL_BACK_NO_ANSWER &&
					   has_value(port, "state", "unknown");

		if (has_value(port, "state", "open") ||
		    !(by_tcp ||
			(own && (nat->self->behind_nat || is_untestable))))
			continue;
		json_object_set_new(port, "needed", json_false());
		if (!by_tcp)
			continue;
		json_object_set_new(port, "why",
		    json_string(has_value(port, "protocol", "udp")
				    ? "no UDP passes between these hosts"
				: own ? "this host opens its connections itself"
				      : "this network may block the port"));
	}
}

static json_t *
host_to_json(const struct nat *nat, const struct portcheck_host *h)
{
	const struct member *mb = NULL;
	json_t *ports = json_array();
	char at[IPPORT_STRLEN], buf[IPADDR_STRLEN];
	const char *overlay = NULL;
	struct peer_view v;

	if (h->note[0] == '\0') {
		add_remote_tcp(ports, h);
		add_remote_udp(ports, h);
		add_own_port(nat, ports, h, true);
		add_own_port(nat, ports, h, false);
	}
	if (h->is_member)
		mb = member_find(
		    swim_members(nat->self->swim), h->name, strlen(h->name));
	if (mb != NULL)
		peers_view(nat->self->peers, mb, &v);
	if (mb != NULL && lists_tunnel(h, &v)) {
		if (uses_tcp_fallback(nat, &v))
			add_tcp_tunnel(nat, ports, h, mb, &v);
		else
			add_tunnel(nat, ports, &v);
		if (tunnel_works(nat, &v))
			overlay = ipaddr_str(&v.meta.overlay, buf);
	}
	if (mb != NULL && tunnel_works(nat, &v))
		mark_unneeded(nat, ports, h, &v);
	return json_pack("{s:o, s:s?, s:o, s:o, s:b, s:s?}", "host",
	    json_text(h->name), "addr",
	    h->at.ip.len == 0 ? NULL : ipport_str(&h->at, at), "note",
	    json_text_or_null(h->note[0] != '\0' ? h->note : NULL), "ports",
	    ports, "needed", mb == NULL || is_needed(nat, h, &v), "overlay",
	    overlay);
}

char *
portcheck_json(const struct nat *nat, const struct portcheck *c)
{
	json_t *list = json_array(), *doc;
	char *out;
	unsigned i;

	for (i = 0; i < c->n; i++)
		json_array_append_new(list, host_to_json(nat, &c->host[i]));
	doc = json_pack("{s:o}", "checks", list);
	out = doc == NULL ? NULL : json_dumps(doc, JSON_COMPACT);
	json_decref(doc);
	return out;
}
