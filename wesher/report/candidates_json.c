/*
 * The candidates of one member, for `wesher status NAME`, in the gossip process.
 * They are not part of the status, which would be much longer in a large mesh.
 */
#include <string.h>

#include <jansson.h>

#include "common/values/values.h"
#include "wesher/mesh/mesh_int.h"
#include "wesher/peers/peers.h"
#include "wesher/report/report.h"
#include "wesher/swim/swim.h"

static const char *const kinds[] = {
    [PEERS_ORIGIN_ANNOUNCED] = "announced",
    [PEERS_ORIGIN_JOINED] = "joined",
    [PEERS_ORIGIN_OBSERVED] = "observed",
    [PEERS_ORIGIN_LOCAL] = "local",
};

static const char *const outcomes[] = {
    [PEERS_OUTCOME_UNTRIED] = "untried",
    [PEERS_OUTCOME_SILENT] = "silent",
    [PEERS_OUTCOME_REFUSED] = "refused",
    [PEERS_OUTCOME_ANSWERED] = "answered",
    [PEERS_OUTCOME_IN_USE] = "used",
};

char *
report_candidates(struct mesh *m, const char *name)
{
	struct peer_candidate c[PEERS_CANDIDATES_MAX];
	const struct member *mb = NULL;
	json_t *doc, *list = json_array();
	char at[IPPORT_STRLEN], *text;
	unsigned i, n;

	if (m->self.swim != NULL)
		mb = member_find(
		    swim_members(m->self.swim), name, strlen(name));
	n = mb == NULL ? 0 : peers_candidates(mb, c);
	for (i = 0; i < n; i++)
		json_array_append_new(list,
		    json_pack("{s:s, s:s, s:s}", "addr",
			ipport_str(&c[i].at, at), "kind", kinds[c[i].origin],
			"outcome", outcomes[c[i].outcome]));
	doc = json_pack("{s:o}", "candidates", list);
	text = doc == NULL ? NULL : json_dumps(doc, JSON_COMPACT);
	json_decref(doc);
	return text;
}
