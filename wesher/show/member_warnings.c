/*
 * The warnings of `wesher status` about groups of members: online members that have had no
 * tunnel for a minute, and names that differ only in letter case. Members with the same
 * cause of an outage share a warning, since one fault can cut off a thousand of them.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "wesher/client/client.h"
#include "wesher/show/show_int.h"

#define WARNINGS_MAX 5
#define NAMES_MAX    3 /* names in one warning */

struct warning {
	const json_t *outage; /* the shortest outage among the members */
	const json_t *member[NAMES_MAX];
	size_t n; /* counts all members, even beyond NAMES_MAX */
};

static bool
same_cause(const json_t *a, const json_t *b)
{
	return json_equal(
		   json_object_get(a, "why"), json_object_get(b, "why")) &&
	       json_equal(
		   json_object_get(a, "help"), json_object_get(b, "help"));
}

/* Returns false if there is no room for the member's warning. */
static bool
add_member(struct warning all[WARNINGS_MAX], const json_t *member)
{
	const json_t *outage = member_outage(member);
	struct warning *w = all;

	while (w->n > 0 && !same_cause(w->outage, outage))
		if (++w == all + WARNINGS_MAX)
			return false;
	if (w->n == 0 ||
	    reply_number(outage, "age") < reply_number(w->outage, "age"))
		w->outage = outage;
	if (w->n < NAMES_MAX)
		w->member[w->n] = member;
	w->n++;
	return true;
}

static void
print_warning(FILE *out, const struct warning *w)
{
	char buf[CELL_SIZE];
	size_t i;

	fprintf(out, "warning: no tunnel for %s with",
	    format_age(reply_number(w->outage, "age"), buf, sizeof(buf)));
	for (i = 0; i < w->n && i < NAMES_MAX; i++)
		fprintf(out, "%s %s", i > 0 ? "," : "",
		    reply_text(w->member[i], "name", buf, sizeof(buf)));
	if (w->n > NAMES_MAX)
		fprintf(out, " and %zu more", w->n - NAMES_MAX);
	fprintf(
	    out, ":\n  %s;\n", reply_text(w->outage, "why", buf, sizeof(buf)));
	fprintf(out, "  %s\n", reply_text(w->outage, "help", buf, sizeof(buf)));
}

void
warn_outages(FILE *out, const json_t *members)
{
	struct warning all[WARNINGS_MAX] = {{.n = 0}};
	const json_t *member;
	size_t i, others = 0;

	json_array_foreach(members, i, member)
	{
		if (member_outage(member) != NULL && !add_member(all, member))
			others++;
	}
	for (i = 0; i < WARNINGS_MAX && all[i].n > 0; i++)
		print_warning(out, &all[i]);
	if (others > 0)
		fprintf(out,
		    "warning: no tunnel with %zu more for other causes; see "
		    "`wesher status NAME`\n",
		    others);
}

static int
compare_hosts(const void *a, const void *b)
{
	const char *x = reply_raw(*(const json_t *const *)a, "name"),
		   *y = reply_raw(*(const json_t *const *)b, "name");
	const int order = strcasecmp(x, y);

	return order != 0 ? order : strcmp(x, y);
}

/* Hosts that have left are skipped: they may have rejoined with the new spelling. */
static size_t
add_hosts(const json_t **hosts, size_t n, const json_t *list)
{
	const json_t *host;
	size_t i;

	json_array_foreach(list, i, host)
	{
		if (!reply_is(host, "state", "left"))
			hosts[n++] = host;
	}
	return n;
}

void
warn_name_case(FILE *out, const json_t *doc)
{
	const json_t *members = json_object_get(doc, "members"),
		     *devices = json_object_get(doc, "devices");
	const json_t **hosts = calloc(
	    1 + json_array_size(members) + json_array_size(devices),
	    sizeof(json_t *));
	char a[CELL_SIZE], b[CELL_SIZE];
	size_t i, n, warnings = 0;

	if (hosts == NULL)
		return;
	hosts[0] = doc;
	n = add_hosts(hosts, add_hosts(hosts, 1, members), devices);
	qsort(hosts, n, sizeof(json_t *), compare_hosts);
	for (i = 1; i < n && warnings < WARNINGS_MAX; i++) {
		if (!check_differ_in_case(reply_raw(hosts[i - 1], "name"),
			reply_raw(hosts[i], "name")))
			continue;
		warnings++;
		fprintf(out,
		    "warning: the names %s and %s differ only in letter case,\n"
		    "  which access rules and /etc/hosts ignore; rename one of "
		    "them\n",
		    reply_text(hosts[i - 1], "name", a, sizeof(a)),
		    reply_text(hosts[i], "name", b, sizeof(b)));
	}
	free(hosts);
}
