/*
 * `wesher check`: tests the size of packets in each working tunnel, and adds the
 * results to the daemon's answer. Runs without privilege.
 */
#include <stdio.h>

#include "wesher/cli/cli_int.h"
#include "wesher/nat/nat.h"

static json_t *
size_or_null(unsigned size)
{
	return size == 0 ? json_null() : json_integer(size);
}

static void
set_result(json_t *check, const struct size_search *s, const char *state,
    const char *why)
{
	json_object_set_new(check, "packets",
	    json_pack("{s:s, s:o, s:o, s:s?}", "state", state, "size",
		size_or_null(s->mtu), "largest", size_or_null(s->largest),
		"why", why));
}

static void
set_limited(json_t *check, const struct icmp_target *t)
{
	const unsigned least = t->overlay.len == 16 ? MTU_MIN_IPV6 : MTU_MIN;
	const unsigned largest = t->search.largest;
	char why[160];

	if (largest >= least)
		snprintf(why, sizeof(why),
		    "only %u bytes pass; set --mtu %u on both hosts", largest,
		    largest);
	else
		snprintf(why, sizeof(why),
		    "only %u bytes pass, and --mtu must be at least %u; %s",
		    largest, least,
		    largest >= MTU_MIN ? "use an IPv4 --overlay-net"
				       : "repair the network");
	set_result(check, &t->search, "dropped", why);
}

void
check_size_result(json_t *check, const struct icmp_target *t)
{
	switch (size_search_result(&t->search)) {
	case SIZE_PASSES:
		set_result(check, &t->search, "pass", NULL);
		break;
	case SIZE_LIMITED:
		set_limited(check, t);
		break;
	case SIZE_SILENT:
		set_result(check, &t->search, "unknown",
		    "no answer to ping through the tunnel; a firewall may "
		    "drop it");
		break;
	default:
		set_result(check, &t->search, "unknown",
		    "too many pings through the tunnel are lost");
	}
}

/* Get the overlay address of a host whose tunnel works. */
static bool
tunnel_addr(const json_t *check, struct ipaddr *overlay)
{
	const char *text = json_string_value(json_object_get(check, "overlay"));

	return text != NULL && ipaddr_parse(text, overlay) == 0;
}

void
check_sizes(json_t *checks, const struct icmp_echo *echo)
{
	const struct size_search untested = {.mtu = echo->mtu};
	struct icmp_target targets[PORTCHECK_HOSTS_MAX];
	json_t *check, *tested[PORTCHECK_HOSTS_MAX];
	size_t i, n = 0;

	json_array_foreach(checks, i, check)
	{
		json_object_set_new(check, "packets", json_null());
		if (n == PORTCHECK_HOSTS_MAX ||
		    !tunnel_addr(check, &targets[n].overlay))
			continue;
		if (icmp_echo_reaches(echo, &targets[n].overlay))
			tested[n++] = check;
		else
			set_result(check, &untested, "unknown",
			    "cannot send ping; try as root");
	}
	icmp_echo_search(echo, targets, n);
	for (i = 0; i < n; i++)
		check_size_result(tested[i], &targets[i]);
}
