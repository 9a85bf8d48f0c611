/*
 * What `wesher status` says about access rules and preshared keys. Nothing is printed
 * if the mesh has neither.
 */
#include <stdio.h>

#include "wesher/client/client.h"
#include "wesher/lib/lib.h"
#include "wesher/show/show_int.h"

static bool
is_online(const json_t *m)
{
	return reply_is(m, "state", "alive") || reply_is(m, "state", "suspect");
}

static void
print_list(
    FILE *out, const char *head, const char *what, const struct name_list *list)
{
	char text[sizeof(list->text) + 100] = "";

	name_list_append(text, sizeof(text), what, list);
	fprintf(out, "%s%s\n", head, text);
}

static void
print_psk(FILE *out, const json_t *doc)
{
	struct name_list without = {0};
	char buf[CELL_SIZE];
	const json_t *m;
	size_t i, with = 0;

	if (!reply_is(doc, "psk_mode", "on") &&
	    !reply_is(doc, "psk_mode", "require"))
		return;
	json_array_foreach(json_object_get(doc, "members"), i, m)
	{
		if (reply_is_true(m, "psk"))
			with++;
		else if (is_online(m))
			name_list_add(
			    &without, reply_text(m, "name", buf, sizeof(buf)));
	}
	snprintf(buf, sizeof(buf), "preshared key in %zu tunnel%s", with,
	    with == 1 ? "" : "s");
	print_list(out, buf, "without it", &without);
}

void
print_access(FILE *out, const json_t *doc)
{
	const json_t *rules = json_object_get(doc, "rules");
	const long long version = reply_number(rules, "enforced");

	if (version != 0)
		fprintf(out, "access rules of version %lld%s", version,
		    reply_is_true(rules, "file") ? " and of --rules-file" : "");
	else if (reply_is_true(rules, "file"))
		fputs("access rules of --rules-file", out);
	if (version != 0 || reply_is_true(rules, "file"))
		fprintf(out, ", packets dropped: %lld\n",
		    reply_number(rules, "dropped"));
	print_psk(out, doc);
}

/* Returns true if this host uses default deny or has no tunnels. A daemon of 1.0 gives
 * no reason for default deny. */
static bool
warn_default_deny(FILE *out, const json_t *rules)
{
	const long long required = reply_number(rules, "required");
	char why[CELL_SIZE];

	reply_text(rules, "reason", why, sizeof(why));
	if (reply_is(rules, "filter", "no_tunnels"))
		fprintf(out,
		    "warning: NO TUNNELS, because this host cannot filter "
		    "them:\n"
		    "  %s\n",
		    why);
	else if (reply_is(rules, "filter", "default_deny"))
		fprintf(out,
		    "warning: CLOSED (default deny), only replies, ping and "
		    "gossip come in:\n  %s\n",
		    why);
	else if (required > reply_number(rules, "enforced"))
		fprintf(out,
		    "warning: CLOSED until this host has version %lld of the "
		    "access rules\n",
		    required);
	else
		return false;
	return true;
}

void
warn_access(FILE *out, const json_t *doc)
{
	const json_t *rules = json_object_get(doc, "rules"), *m;
	const long long version = reply_number(rules, "enforced");
	struct name_list unfiltered = {0}, other_version = {0};
	char name[CELL_SIZE], entry[CELL_SIZE + 32];
	long long member_version;
	size_t i;

	if (warn_default_deny(out, rules) && version == 0)
		return;
	if (reply_is_true(rules, "signer_retired"))
		fputs("warning: a retired key has signed the access rules, so "
		      "new hosts "
		      "refuse them;\n  run `wesher rules apply`\n",
		    out);
	json_array_foreach(json_object_get(doc, "members"), i, m)
	{
		if (!is_online(m) || (member_version = reply_number(
					  m, "rules_version")) == version)
			continue;
		snprintf(entry, sizeof(entry), "%s (%lld)",
		    reply_text(m, "name", name, sizeof(name)), member_version);
		if (member_version == 0 && !reply_is_true(m, "rules_closed"))
			name_list_add(&unfiltered, name);
		else
			name_list_add(&other_version, entry);
	}
	if (unfiltered.n > 0)
		print_list(out, "warning: members lack the signed rules",
		    "these do not filter", &unfiltered);
	if (other_version.n > 0)
		print_list(out, "warning: the access rules differ", "versions",
		    &other_version);
}
