/*
 * wesher check has the daemon test the ports between this host and others. It then
 * tests, without privilege, which packet sizes pass each working tunnel.
 */
#include <stdio.h>
#include <stdlib.h>

#include "common/log.h"
#include "wesher/cli/cli_int.h"
#include "wesher/client/client.h"
#include "wesher/gossip/gossip.h"
#include "wesher/nat/nat.h"
#include "wesher/show/show.h"

#define PING_TIMEOUT 10000 /* ms */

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
set_limited_result(json_t *check, const struct icmp_target *t)
{
	const unsigned mtu_min = t->overlay.len == 16 ? MTU_MIN_IPV6 : MTU_MIN;
	const unsigned largest = t->search.largest;
	char why[160];

	if (largest >= mtu_min)
		snprintf(why, sizeof(why),
		    "only %u bytes pass; set --mtu %u on both hosts", largest,
		    largest);
	else
		snprintf(why, sizeof(why),
		    "only %u bytes pass, and --mtu must be at least %u; %s",
		    largest, mtu_min,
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
		set_limited_result(check, t);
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

/* Add the field "packets" to each check. */
static void
check_sizes(json_t *checks, const struct icmp_echo *echo)
{
	const struct size_search untested = {.mtu = echo->mtu};
	struct icmp_target targets[PORTCHECK_HOSTS_MAX];
	json_t *check, *tested[PORTCHECK_HOSTS_MAX];
	size_t i, n = 0;

	json_array_foreach(checks, i, check)
	{
		json_object_set_new(check, "packets", json_null());
		/* Only a host whose tunnel works has an overlay address here. */
		if (n == PORTCHECK_HOSTS_MAX ||
		    ipaddr_parse(
			reply_raw(check, "overlay"), &targets[n].overlay) == -1)
			continue;
		if (icmp_echo_can_send(echo, &targets[n].overlay))
			tested[n++] = check;
		else
			set_result(check, &untested, "unknown",
			    "cannot send ping; try as root");
	}
	icmp_echo_search(echo, targets, n, PING_TIMEOUT);
	for (i = 0; i < n; i++)
		check_size_result(tested[i], &targets[i]);
}

int
check_print(const char *answer, size_t len, const struct icmp_echo *echo,
    bool json, FILE *out)
{
	char err[CONTROL_WORDS * 4 + 32];
	json_t *doc = reply_load(answer, len, err, sizeof(err));
	json_t *checks = json_object_get(doc, "checks");
	int ret;

	if (doc == NULL) {
		log_errorx("%s", err);
		return 1;
	}
	check_sizes(checks, echo);
	if (!json_is_array(checks)) {
		log_errorx("the daemon's answer lists no checks; restart the "
			   "daemon if wesher was upgraded");
		ret = 2;
	} else
		ret = !show_checks(out, doc, json);
	json_decref(doc);
	return fflush(out) == EOF ? 2 : ret;
}

int
check_main(struct conf *c, const struct options *o)
{
	char line[CONTROL_LINE_MAX], interface[IFNAMSIZ];
	struct icmp_echo echo;
	char *answer;
	size_t len;
	int ret = 2;

	snprintf(line, sizeof(line), "check%s%s", o->operand != NULL ? " " : "",
	    o->operand != NULL ? o->operand : "");
	if (daemon_interface(c, o, interface) == -1)
		return 2;
	icmp_echo_open(&echo, interface);
	if (daemon_ask(c, o, line, &answer, &len) == 0) {
		ret = check_print(answer, len, &echo, o->json, stdout);
		free(answer);
	}
	icmp_echo_close(&echo);
	return ret;
}
