/*
 * The probes of `wesher doctor` and `wesher check`. The daemon probes its tunnels with
 * gossip messages. It cannot send ICMP, so the command pings where that is not enough.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "common/log.h"
#include "wesher/command/client/client.h"
#include "wesher/shared/formats/formats.h"

#define PINGED_MEMBERS_MAX 64

json_t *
probes_ask(int fd, const char *member, char *err, size_t errlen)
{
	char line[CONTROL_LINE_MAX], *answer;
	json_t *doc;
	size_t len;

	snprintf(line, sizeof(line), "doctor%s%s", member != NULL ? " " : "",
	    member != NULL ? member : "");
	if (client_ask(fd, line, CONTROL_ANSWER_MAX, CLIENT_TIMEOUT, &answer,
		&len) == -1) {
		snprintf(err, errlen, "no answer from the daemon: %s",
		    strerror(errno));
		return NULL;
	}
	doc = reply_load(answer, len, err, errlen);
	free(answer);
	return doc;
}

bool
probe_tunnel_works(const json_t *member)
{
	return reply_is(member, "tunnel", "ok") ||
	       reply_number(member, "mtu") > 0;
}

bool
probe_is_answered(const json_t *member)
{
	return probe_tunnel_works(member) || reply_is_true(member, "outside");
}

void
probes_ping(json_t *members, bool (*is_wanted)(const json_t *member),
    const struct icmp_echo *echo, int timeout)
{
	static const char *const results[] = {[SIZE_SEARCHING] = "lossy",
	    [SIZE_PASSES] = "pass",
	    [SIZE_LIMITED] = "limited",
	    [SIZE_SILENT] = "silent",
	    [SIZE_LOSSY] = "lossy"};
	struct icmp_target targets[PINGED_MEMBERS_MAX];
	json_t *m, *pinged[PINGED_MEMBERS_MAX];
	size_t i, n = 0;

	for (i = 0;
	     n < PINGED_MEMBERS_MAX && (m = json_array_get(members, i)) != NULL;
	     i++)
		if (is_wanted(m) &&
		    ipaddr_parse(
			reply_raw(m, "overlay"), &targets[n].overlay) == 0 &&
		    icmp_echo_can_send(echo, &targets[n].overlay))
			pinged[n++] = m;
	icmp_echo_search(echo, targets, n, timeout);
	for (i = 0; i < n; i++) {
		json_object_set_new(pinged[i], "ping",
		    json_string(
			results[size_search_result(&targets[i].search)]));
		json_object_set_new(
		    pinged[i], "mtu", json_integer(targets[i].search.largest));
	}
}

static bool
needs_ping(const json_t *member)
{
	return reply_is(member, "tunnel", "older") ||
	       reply_is(member, "tunnel", "absent") ||
	       reply_has_text(member, "firewall");
}

json_t *
probes_run(
    int fd, const char *member, const struct icmp_echo *echo, int64_t deadline)
{
	char err[CONTROL_WORDS * 4 + 32];
	json_t *doc = probes_ask(fd, member, err, sizeof(err));

	if (doc == NULL)
		log_errorx("%s", err);
	else
		probes_ping(json_object_get(doc, "members"), needs_ping, echo,
		    (int)((deadline - clock_now()) / US_PER_MS));
	return doc;
}
