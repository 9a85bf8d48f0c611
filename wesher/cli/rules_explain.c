/*
 * wesher rules explain says which rule lets a packet pass. The rules come from root's
 * files. The daemon only says which name, key and address belong together, and which
 * hosts filter.
 */
#include <string.h>
#include <strings.h>

#include "common/log.h"
#include "wesher/cli/cli_int.h"
#include "wesher/client/client.h"
#include "wesher/rules/rules.h"

#define SHOWN_MAX 400

/* If the party matches this entry of the status, fill in its name and key. */
static bool
match_party(struct party *p, const json_t *host, const char *addr_key,
    int (*compare)(const char *, const char *))
{
	uint8_t key[WG_KEY_LEN];
	const bool has_key =
	    base64_take(key, WG_KEY_LEN, reply_raw(host, "pubkey")) != NULL;
	struct ipaddr addr;

	if (p->name != NULL ? compare(p->name, reply_raw(host, "name")) != 0
	    : p->has_key
		? !has_key || memcmp(key, p->key, WG_KEY_LEN) != 0
		: ipaddr_parse(reply_raw(host, addr_key), &addr) == -1 ||
		      !ipaddr_eq(&addr, &p->addr))
		return false;
	*p = (struct party){reply_raw(host, "name"), .has_key = has_key};
	if (has_key)
		memcpy(p->key, key, WG_KEY_LEN);
	return true;
}

static const json_t *
search_hosts(const json_t *doc, struct party *p,
    int (*compare)(const char *, const char *))
{
	static const char *const lists[] = {"members", "devices"};
	const json_t *host;
	size_t i, k;

	if (match_party(p, doc, "overlay_addr", compare))
		return doc;
	for (k = 0; k < 2; k++)
		json_array_foreach(json_object_get(doc, lists[k]), i, host)
		{
			if (match_party(p, host, "overlay", compare))
				return host;
		}
	return NULL;
}

/* Returns the entry of the status for a party: this host, a member or a device.
 * Returns NULL if there is none. */
static const json_t *
find_party(const json_t *doc, struct party *p)
{
	const json_t *host = search_hosts(doc, p, strcmp);

	if (host == NULL && (host = search_hosts(doc, p, strcasecmp)) == NULL &&
	    p->name != NULL)
		log_warnx("no member has the name %s at present", p->name);
	return host;
}

/* Returns the name of the subnet router with the longest prefix for an address, or "". */
static const char *
subnet_router_for(const json_t *doc, const struct ipaddr *a)
{
	const char *router = "";
	const json_t *route;
	struct ipnet net;
	int bits = -1;
	size_t i;

	json_array_foreach(json_object_get(doc, "routes"), i, route)
	{
		if (ipnet_parse(reply_raw(route, "prefix"), &net) == 0 &&
		    ipnet_contains(&net, a) && net.bits > bits) {
			bits = net.bits;
			router = reply_raw(route, "router");
		}
	}
	return router;
}

/* Find the host whose kernel filters the packet: the destination, its gateway or its
 * subnet router. */
static const json_t *
find_enforcer(const json_t *doc, const json_t *to, struct query *q)
{
	struct party by = {.name = reply_raw(to, "gateway")};

	if (q->to.addr.len != 0)
		by.name = subnet_router_for(doc, &q->to.addr);
	if (by.name[0] == '\0')
		return to;
	to = find_party(doc, &by);
	q->router = by;
	return to;
}

/* The entries of the status that a query is about, or NULL. `by` is the host that
 * filters. */
struct query_hosts {
	const json_t *doc, *from, *to, *by;
};

static bool
lacks_admission(const json_t *host)
{
	const json_t *own = json_object_get(host, "admission");

	return json_is_false(
	    json_object_get(own != NULL ? own : host, "admitted"));
}

/* Did the host join with a ticket, under a name that is taken in another letter case? */
static bool
has_taken_name(const json_t *doc, const json_t *host)
{
	const json_t *name;
	size_t i;

	json_array_foreach(
	    json_object_get(json_object_get(doc, "admission"), "name_taken"), i,
	    name)
	{
		if (json_equal(name, json_object_get(host, "name")))
			return true;
	}
	return false;
}

/*
 * Remove the name or key of a party if the host `by` would not believe it. Signed
 * rules match a name only if it is admitted. The same holds for the key of a device
 * behind another gateway.
 */
static void
drop_unproven(struct party *p, const json_t *doc, const json_t *host,
    const json_t *by, bool is_signed)
{
	const char *gateway = reply_raw(host, "gateway");

	if (host == NULL || host == by)
		return;
	if ((is_signed && lacks_admission(host)) || has_taken_name(doc, host))
		/* No rule has an empty name, whereas NULL would match any subnet
		 * router. */
		p->name = "";
	if (lacks_admission(host) && gateway[0] != '\0' &&
	    strcmp(gateway, reply_raw(by, "name")) != 0)
		p->has_key = false;
}

static unsigned
verdict(const struct query_hosts *h, const struct rules *r, struct query q,
    bool is_signed)
{
	drop_unproven(&q.from, h->doc, h->from, h->by, is_signed);
	drop_unproven(&q.to, h->doc, h->to, h->by, is_signed);
	/* The sender routes only through a subnet router that `via` names. */
	if (is_signed && q.to.addr.len != 0)
		drop_unproven(&q.router, h->doc, h->by, h->from, true);
	return rules_verdict(r, &q);
}

static int
print_verdict(bool passes, const char *why)
{
	printf("%s: %s\n", passes ? "pass" : "block", why);
	return fflush(stdout) == EOF ? 2 : !passes;
}

static int
print_passing_line(const struct rules *r, unsigned line)
{
	char why[SHOWN_MAX + 32], shown[SHOWN_MAX];
	size_t len, n = 0, next = 0;
	const char *text = rules_text(r, &len);
	unsigned i;

	for (i = 0; i < line; i++) {
		text += next;
		len -= next;
		n = rules_line(text, len, &next);
	}
	snprintf(shown, sizeof(shown), "%.*s", (int)n, text);
	for (n = strcspn(shown, "#");
	     n > 0 && strchr(" \t", shown[n - 1]) != NULL; n--)
		continue;
	shown[n] = '\0';
	snprintf(why, sizeof(why), "line %u: %s", line,
	    shown + strspn(shown, " \t"));
	return print_verdict(true, why);
}

static int
print_blocked(const struct rules *r, const struct query *q, const char *why)
{
	const unsigned line = rules_verdict(r, q);
	char text[SHOWN_MAX];

	if (line == 0)
		return print_verdict(false, why);
	snprintf(text, sizeof(text),
	    "%s; line %u needs a name or key that is proven: see `wesher "
	    "status` and `wesher members`",
	    why, line);
	return print_verdict(false, text);
}

static bool
is_cluster_port(const json_t *to, const struct query *q)
{
	struct ipport at;

	return ipport_parse(reply_raw(to, "addr"), &at) == 0 &&
	       at.port == q->port;
}

/* A member announces the version of its signed rules, but not the content of its
 * --rules-file. */
static void
warn_of_remote_rules(const json_t *member, uint32_t version)
{
	const long long member_version = reply_number(member, "rules_version");

	if (member_version != 0 && member_version != version)
		log_warnx("%s enforces version %lld, and this host version %u",
		    reply_raw(member, "name"), member_version, version);
	if (reply_is_true(member, "rules_file"))
		log_warnx(
		    "%s also has a --rules-file, which may block it: ask there",
		    reply_raw(member, "name"));
}

static int
explain(const json_t *doc, const struct saved_rules *s, struct query *q)
{
	const json_t *from = find_party(doc, &q->from),
		     *to = find_party(doc, &q->to);
	const json_t *by = find_enforcer(doc, to, q);
	const struct query_hosts h = {doc, from, to, by};
	const struct rules *r = &s->signed_rules;
	unsigned line = 0;

	if (to != NULL && to == from)
		return print_verdict(true, "a host always reaches itself");
	if (to != NULL && q->from.addr.len != 0 &&
	    (r->head != NULL || s->local.head != NULL) &&
	    word_is(
		subnet_router_for(doc, &q->from.addr), reply_raw(to, "name")))
		return print_verdict(false,
		    "a LAN reaches its subnet router's overlay address "
		    "only with --trust-iface");
	if (is_cluster_port(to, q))
		return print_verdict(true, "the cluster port is always open");
	if (by == doc && reply_number(json_object_get(doc, "rules"),
			     "required") > r->version)
		return print_verdict(false, "this host uses default deny until "
					    "it has the required version");
	if (by == doc && s->local.head != NULL &&
	    (line = verdict(&h, &s->local, *q, false)) == 0)
		return print_blocked(
		    &s->local, q, "no line of --rules-file lets it pass");
	if (by != NULL && by != doc)
		warn_of_remote_rules(by, r->version);
	if (r->head == NULL)
		return line != 0 ? print_passing_line(&s->local, line)
				 : print_verdict(
				       true, "this host has no rules for it");
	if (by != NULL && by != doc && reply_number(by, "rules_version") == 0)
		return print_verdict(true,
		    "the host that receives it does not enforce "
		    "the signed rules");
	line = verdict(&h, r, *q, true);
	return line != 0 ? print_passing_line(r, line)
			 : print_blocked(r, q, "no line lets it pass");
}

int
rules_explain(struct conf *c, const struct options *o)
{
	char interface[IFNAMSIZ], line[OPT_LINE] = "";
	struct words w = {.rest = line};
	struct saved_rules s;
	struct query q;
	json_t *doc;
	size_t i;
	int ret;

	for (i = 0; i < o->nwords; i++) {
		strlcat(line, o->words[i], sizeof(line));
		strlcat(line, " ", sizeof(line));
	}
	if (!words_parse_query(&w, &q)) {
		log_errorx("rules explain: %s; write: from A to B tcp|udp PORT",
		    w.error);
		return 2;
	}
	if (daemon_interface(c, o, interface) == -1)
		return 2;
	saved_rules_read(interface, &s);
	if (!saved_admins_exist(interface))
		s.signed_rules = (struct rules){0};
	if (daemon_ask_json(c, o, "status", &doc) != 0)
		return 2;
	ret = explain(doc, &s, &q);
	json_decref(doc);
	return ret;
}
