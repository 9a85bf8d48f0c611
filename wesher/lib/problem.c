/*
 * The list of problems, and the table of their codes. The list is a snapshot: in each
 * review the modules report what is wrong, and whatever is not reported again has ended.
 * So no module has to remember to clear a problem.
 */
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "wesher/lib/lib.h"

#define BIT(code) (UINT64_C(1) << (code))
#define REFUSAL_MASK                                                  \
	(BIT(PROBLEM_NAME_CONFLICT) | BIT(PROBLEM_INVITATION_ENDED) | \
	    BIT(PROBLEM_WRONG_NAME) | BIT(PROBLEM_NOT_ADMITTED))

/* clang-format off */
const struct problem_kind problem_kinds[PROBLEM_CODES] = {
    [PROBLEM_NO_NETWORK] = {.name = "no_network", .remedy =
	"Check this host's network, and --bind-addr or --bind-iface."},
    [PROBLEM_JOIN_UNRESOLVED] = {.name = "join_unresolved", .remedy =
	"Check the spelling in --join, and this host's nameserver.",
	.hidden_by = BIT(PROBLEM_NO_NETWORK) | REFUSAL_MASK},
    [PROBLEM_JOIN_NO_ANSWER] = {.name = "join_no_answer", .remedy =
	"Check that the host is up, and open that port for TCP and UDP in its firewall.",
	.hidden_by = BIT(PROBLEM_NO_NETWORK) | REFUSAL_MASK},
    [PROBLEM_JOIN_REFUSED] = {.name = "join_refused", .remedy =
	"Check that wesher runs there with that port, and that no firewall rejects it.",
	.hidden_by = REFUSAL_MASK},
    [PROBLEM_WRONG_KEY] = {.name = "wrong_key", .remedy =
	"Give `wesher up` an invitation, or the key that `wesher key` prints there.",
	.hidden_by = REFUSAL_MASK, .is_permanent = true},
    [PROBLEM_JOIN_FAILED] = {.name = "join_failed", .remedy =
	"Run `wesher check` with that host, and read the log there.",
	.hidden_by = BIT(PROBLEM_NO_NETWORK) | REFUSAL_MASK},
    [PROBLEM_NAME_CONFLICT] = {.name = "name_conflict", .remedy =
	"Unless that host is dead, run `wesher down` and `wesher up --hostname NAME`."},
    [PROBLEM_OVERLAY_MISMATCH] = {.name = "overlay_mismatch", .remedy =
	"Use the same --overlay-net on all hosts; to change it, run `wesher down` first.",
	.is_permanent = true},
    [PROBLEM_INVITATION_ENDED] = {.name = "invitation_ended", .remedy =
	"Run `wesher invite` again, and keep it running until this host has joined.",
	.is_permanent = true},
    [PROBLEM_WRONG_NAME] = {.name = "wrong_name", .remedy =
	"Correct the name and run `wesher up`. A clone needs a ticket or an invitation.",
	.is_permanent = true, .warns = true},
    [PROBLEM_RENAMED] = {.name = "renamed", .remedy =
	"Keep the member's name with `wesher set --hostname NAME`.",
	.hidden_by = REFUSAL_MASK, .warns = true},
    [PROBLEM_TICKET_NAME] = {.name = "ticket_name", .remedy =
	"Sign that name with `wesher invite --replace NAME`, or end the ticket.",
	.warns = true},
    [PROBLEM_NOT_ADMITTED] = {.name = "not_admitted", .remedy =
	"Get an invitation with `wesher invite`, and run `wesher up --invitation-file -`.",
	.hidden_by = BIT(PROBLEM_NAME_CONFLICT), .is_permanent = true},
    [PROBLEM_STATE_NOT_SAVED] = {.name = "state_not_saved", .remedy =
	"Check that the disk of /var/lib/wesher is writable and has free space."},
    [PROBLEM_FORWARDING_OFF] = {.name = "forwarding_off", .remedy =
	"On that host, set net.ipv4.ip_forward (or net.ipv6.conf.all.forwarding) to 1. "
	"For IPv6, first change accept_ra from 1 to 2."},
    [PROBLEM_FORWARD_FIREWALL] = {.name = "forward_firewall", .remedy =
	"On that host, let packets from and to wesher's interface pass the chain FORWARD.",
	.warns = true},
    [PROBLEM_ROUTE_MISSING] = {.name = "route_missing", .remedy =
	"On that host, check the link to that network, or add a route with `ip route add`."},
    [PROBLEM_NO_ROUTER] = {.name = "no_router", .remedy =
	"Check its subnet router or exit node: `wesher status` gives the route's reason.",
	.hidden_by = BIT(PROBLEM_LAST_OF_JOIN + 1) - 1},
    [PROBLEM_DNS_NOT_OFFERED] = {.name = "dns_not_offered", .remedy =
	"Upgrade that host, or choose a nameserver here with `wesher set --dns ADDR`.",
	.warns = true},
    [PROBLEM_DNS_BLOCKED] = {.name = "dns_blocked", .remedy =
	"On that host, accept input from wesher's interface, and check the access rules.",
	.warns = true},
    [PROBLEM_DNS_NO_ANSWER] = {.name = "dns_no_answer", .remedy =
	"Check that nameserver, or choose a different one with `wesher set --dns ADDR`.",
	.warns = true},
    [PROBLEM_DNS_LOOP] = {.name = "dns_loop", .remedy =
	"On the nameserver's host, choose a public one with `wesher set --dns ADDR`.",
	.warns = true},
    [PROBLEM_DNS_STOPPED] = {.name = "dns_stopped", .remedy =
	"Restart wesher, and look for a killed process in the kernel's log.",
	.warns = true},
    [PROBLEM_CLOCK_SKEW] = {.name = "clock_skew", .remedy =
	"Set the clocks of both hosts, for example with `timedatectl set-ntp true`."},
    [PROBLEM_FILTERED] = {.name = "filtered", .remedy =
	"Open WireGuard's UDP port in the firewalls of both hosts and of their providers."},
    [PROBLEM_HOST_FIREWALL] = {.name = "host_firewall", .remedy =
	"On that host, let packets from and to wesher's interface pass the firewall."},
    [PROBLEM_MTU] = {.name = "mtu", .remedy =
	"Lower the MTU on both hosts with `wesher set --mtu`."},
    [PROBLEM_PSK_MISMATCH] = {.name = "psk_mismatch", .remedy =
	"Give both hosts the same secret with `wesher set --psk-file FILE`."},
    [PROBLEM_NO_RELAY] = {.name = "no_relay", .remedy =
	"On a member with a public address, run `wesher set --relay 51900-51949`."},
    [PROBLEM_RELAY_SILENT] = {.name = "relay_silent", .remedy =
	"Open the UDP ports of --relay in the relay's firewall."},
    [PROBLEM_RELAY_REFUSED] = {.name = "relay_refused", .remedy =
	"Give the relay more ports with --relay, or add a second relay."},
    [PROBLEM_NO_UDP] = {.name = "no_udp", .remedy =
	"Let UDP pass, or give a member with a public address --relay."},
    [PROBLEM_NO_FAMILY] = {.name = "no_family", .remedy =
	"Give both hosts IPv4 or both IPv6, or let a member with both relay."},
    [PROBLEM_NO_HELPER] = {.name = "no_helper", .remedy =
	"Add a member with a public address, or forward the ports to one of the hosts."},
    [PROBLEM_OLDER_RELEASE] = {.name = "older_release", .remedy =
	"Upgrade that host."},
    [PROBLEM_UNKNOWN] = {.name = "unknown", .remedy =
	"Run `wesher doctor` on that host, and read the logs of both."},
    [PROBLEM_ROUTE_CONFLICT] = {.name = "route_conflict", .remedy =
	"Exclude the overlay network from the other VPN or route: see `ip rule` and `ip route`."},
    [PROBLEM_NAME_LOOKUP] = {.name = "name_lookup", .remedy =
	"Make /etc/hosts writable, remove other entries for that name, and check nsswitch.conf."},
    [PROBLEM_STOPPED] = {.name = "stopped", .remedy =
	"Start wesher with `wesher up`, or remove what is left with `wesher down`."},
    [PROBLEM_CONNTRACK_FULL] = {.name = "conntrack_full", .remedy =
	"Raise the sysctl net.netfilter.nf_conntrack_max."},
    [PROBLEM_OVERLAP] = {.name = "overlap", .remedy =
	"Remove that address, or give the mesh a different --overlay-net."},
    [PROBLEM_RULES_MISSING] = {.name = "rules_missing", .remedy =
	"Let this host reach a member that has the rules, or run `wesher rules apply`."},
    [PROBLEM_RULES_BLOCK] = {.name = "rules_block", .remedy =
	"Add a pass line to the access rules; `wesher rules explain` there shows why."},
    [PROBLEM_GATEWAY_OFF] = {.name = "gateway_off", .remedy =
	"Run `wesher set --gateway`, or remove the device."},
    [PROBLEM_NO_RETURN_ROUTE] = {.name = "no_return_route", .remedy =
	"Give that machine a route to the overlay network, or remove --no-snat."},
    [PROBLEM_ROUTE_NOT_ACCEPTED] = {.name = "route_not_accepted", .remedy =
	"Add that prefix to --accept-routes with `wesher set`."},
    [PROBLEM_NOT_LISTENING] = {.name = "not_listening", .remedy =
	"Start the service, and let it listen on that address."},
    [PROBLEM_DEVICE_SILENT] = {.name = "device_silent", .remedy =
	"Turn the device's tunnel on, and check that it reaches its gateway's WireGuard port."},
};
/* clang-format on */

static struct problem *
find(const struct problems *list, enum problem_code code, const char *subject)
{
	unsigned i;

	for (i = 0; i < list->n; i++)
		if (list->v[i].code == code &&
		    strncmp(list->v[i].subject, subject, NAME_MAX_LEN) == 0)
			return &list->v[i];
	return NULL;
}

/* Returns NULL if the list is full or memory is short. */
static struct problem *
append(struct problems *list, enum problem_code code, const char *subject)
{
	struct problem *v;

	if (problems_count(list, code) >= PROBLEMS_PER_CODE_MAX ||
	    (v = reallocarray(list->v, list->n + 1, sizeof(*v))) == NULL)
		return NULL;
	list->v = v;
	v += list->n++;
	*v = (struct problem){.code = code};
	strlcpy(v->subject, subject, sizeof(v->subject));
	return v;
}

void
problem_report(struct problems *list, enum problem_code code,
    const char *subject, const char *fmt, ...)
{
	struct problem *p = find(list, code, subject);
	va_list ap;

	if (p == NULL && (p = append(list, code, subject)) == NULL)
		return;
	p->is_reported = true;
	va_start(ap, fmt);
	vsnprintf(p->cause, sizeof(p->cause), fmt, ap);
	va_end(ap);
}

static void
announce(const struct problem *p, enum event_kind kind)
{
	struct event_news news = {.kind = kind,
	    .level = kind == EVENT_PROBLEM && problem_kinds[p->code].warns
			 ? LOG_L_WARN
			 : LOG_L_INFO,
	    .member = p->subject,
	    .why = problem_kinds[p->code].name};

	if (kind == EVENT_PROBLEM)
		event_sayf(&news, "%s: %s", p->subject, p->cause);
	else
		event_sayf(&news, "%s: the problem has ended", p->subject);
}

void
problems_end_review(struct problems *list, int64_t wall)
{
	unsigned i, kept = 0;
	uint64_t reported = 0;

	for (i = 0; i < list->n; i++)
		if (list->v[i].is_reported)
			reported |= BIT(list->v[i].code);
	for (i = 0; i < list->n; i++) {
		struct problem p = list->v[i];

		if (!p.is_reported ||
		    (reported & problem_kinds[p.code].hidden_by) != 0) {
			if (p.is_announced)
				announce(&p, EVENT_PROBLEM_ENDED);
			continue;
		}
		if (!p.is_announced) {
			p.since = wall;
			announce(&p, EVENT_PROBLEM);
		}
		p.is_announced = true;
		p.is_reported = false;
		list->v[kept++] = p;
	}
	list->n = kept;
}

unsigned
problems_count(const struct problems *list, enum problem_code code)
{
	unsigned i, n = 0;

	for (i = 0; i < list->n; i++)
		n += list->v[i].code == code;
	return n;
}

void
problems_free(struct problems *list)
{
	free(list->v);
	*list = (struct problems){0};
}
