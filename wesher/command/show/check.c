/* The output of `wesher check`: which ports are open, and what to do about the others. */
#include <string.h>

#include "wesher/command/client/client.h"
#include "wesher/command/show/show_int.h"

#define TEXT_SIZE   4096 /* fits a name and a sentence, escaped */
#define LABEL_WIDTH 28

/* A closed address or port is no failure if the tunnel works without it. */
static bool
is_needed(const json_t *obj)
{
	return !json_is_false(json_object_get(obj, "needed"));
}

/* The label looks like "UDP 7946 of host1" or "UDP 51820, WireGuard". previous is the
 * port on the line above, or NULL. */
static void
print_port(
    const json_t *port, const json_t *previous, const char *host, FILE *out)
{
	const json_t *reason = json_object_get(port, "why");
	const char *of = reply_is(port, "at", "self") ? "this host" : host;
	char why[TEXT_SIZE], state[64], label[TEXT_SIZE];
	bool tunnel = reply_is(port, "at", "tunnel");

	snprintf(label, sizeof(label), "%s %lld%s%s",
	    reply_is(port, "protocol", "tcp") ? "TCP" : "UDP",
	    reply_number(port, "port"), tunnel ? ", WireGuard" : " of ",
	    tunnel ? "" : of);
	reply_text(port, "why", why, sizeof(why));
	if (json_equal(reason, json_object_get(previous, "why")))
		strlcpy(why, "for the same reason", sizeof(why));
	fprintf(out, "  %-*s  %s%s%s%s\n", LABEL_WIDTH, label,
	    reply_text(port, "state", state, sizeof(state)),
	    is_needed(port) ? "" : ", not needed",
	    json_is_string(reason) ? ": " : "",
	    json_is_string(reason) ? why : "");
}

/* Are all needed ports of this check open? */
static bool
needed_ports_are_open(const json_t *check)
{
	const json_t *ports = json_object_get(check, "ports");
	size_t i, n = json_array_size(ports);

	for (i = 0; i < n; i++)
		if (!reply_is(json_array_get(ports, i), "state", "open") &&
		    is_needed(json_array_get(ports, i)))
			return false;
	return n > 0;
}

static void
print_packets(const json_t *packets, FILE *out)
{
	char label[64] = "large packets", text[TEXT_SIZE];

	if (!json_is_object(packets))
		return;
	if (reply_number(packets, "size") != 0)
		snprintf(label, sizeof(label), "packets of %lld bytes",
		    reply_number(packets, "size"));
	fprintf(out, "  %-*s  %s", LABEL_WIDTH, label,
	    reply_text(packets, "state", text, sizeof(text)));
	if (reply_has_text(packets, "why"))
		fprintf(out, ": %s",
		    reply_text(packets, "why", text, sizeof(text)));
	fputc('\n', out);
}

static void
print_host(const json_t *check, FILE *out)
{
	const json_t *ports = json_object_get(check, "ports");
	char host[TEXT_SIZE / 2], text[TEXT_SIZE];
	size_t i;

	reply_text(check, "host", host, sizeof(host));
	fprintf(out, "%s at %s\n", host,
	    reply_text(check, "addr", text, sizeof(text)));
	if (reply_has_text(check, "note"))
		fprintf(out, "  %s\n",
		    reply_text(check, "note", text, sizeof(text)));
	for (i = 0; i < json_array_size(ports); i++)
		print_port(json_array_get(ports, i),
		    i > 0 ? json_array_get(ports, i - 1) : NULL, host, out);
	print_packets(json_object_get(check, "packets"), out);
	if (i > 0 && !needed_ports_are_open(check) && !is_needed(check))
		fputs("  this address is not needed: the other address family "
		      "works\n",
		    out);
}

bool
show_checks(FILE *out, const json_t *doc, bool as_json)
{
	const json_t *check, *packets;
	bool passed = true;
	size_t i;

	if (as_json) {
		json_dumpf(doc, out, JSON_INDENT(2) | JSON_ENSURE_ASCII);
		fputc('\n', out);
	}
	if (!as_json && json_array_size(json_object_get(doc, "checks")) == 0)
		fputs("this host is the only member, so there is nothing to "
		      "test\n",
		    out);
	json_array_foreach(json_object_get(doc, "checks"), i, check)
	{
		if (!as_json)
			print_host(check, out);
		packets = json_object_get(check, "packets");
		if ((is_needed(check) && !needed_ports_are_open(check)) ||
		    reply_is(packets, "state", "dropped"))
			passed = false;
	}
	return passed;
}
