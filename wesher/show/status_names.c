/*
 * The operator's command: wesher status, the warning about members and devices whose
 * names differ only in letter case. Every string is escaped.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/values/values.h"
#include "wesher/client/client.h"
#include "wesher/show/show_int.h"

#define WARNINGS_MAX 5

static int
compare_hosts(const void *a, const void *b)
{
	const char *x = reply_raw(*(const json_t *const *)a, "name"),
		   *y = reply_raw(*(const json_t *const *)b, "name");
	const int order = strcasecmp(x, y);

	return order != 0 ? order : strcmp(x, y);
}

/* A host that has left may have returned with the new spelling. */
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
status_warn_names(FILE *out, const json_t *doc)
{
	const json_t *members = json_object_get(doc, "members"),
		     *devices = json_object_get(doc, "devices");
	const json_t **hosts = calloc(
	    1 + json_array_size(members) + json_array_size(devices),
	    sizeof(json_t *));
	char a[STATUS_CELL], b[STATUS_CELL];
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
