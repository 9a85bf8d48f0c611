/*
 * The document of `wesher status --graph` (control.h), in the gossip process:
 * which members have a fresh handshake with this host, and which members each of
 * them sees alive. A member may report anything, so the reports are bounded in
 * number and size.
 */
#include <stdlib.h>
#include <string.h>

#include "wesher/lib/json_text.h"
#include "wesher/mesh/mesh_int.h"

#define NAMES_MAX (4u << 20) /* bytes of names in the reports */

void
graph_report(
    void *arg, const struct member *from, const uint8_t alive[MEMBER_IDS / 8])
{
	struct mesh *m = arg;
	struct graph_report *r = &m->reports[0];
	unsigned i;

	/* Its own entry, else a free one (its time is 0) or the oldest. */
	for (i = 0; i < GRAPH_REPORTS; i++) {
		if (m->reports[i].from == from) {
			r = &m->reports[i];
			break;
		}
		if (m->reports[i].at < r->at)
			r = &m->reports[i];
	}
	r->from = from;
	r->at = m->now;
	memcpy(r->alive, alive, sizeof(r->alive));
}

void
graph_forget(struct mesh *m, const struct member *mb)
{
	struct graph_report *r;

	for (r = m->reports; r < m->reports + GRAPH_REPORTS; r++) {
		if (r->from == mb)
			memset(r, 0, sizeof(*r));
		if (mb->id <= MEMBER_IDS)
			r->alive[(mb->id - 1) / 8] &= (uint8_t) ~(
			    1u << (mb->id - 1) % 8);
	}
}

static json_t *
member_doc(const struct mesh *m, const struct member *mb)
{
	struct peer_view v;
	int64_t age = -1;

	peers_view(m->peers, mb, &v);
	if (v.why == PEER_OK || v.connected)
		age = mesh_handshake_age(m, &v);
	return json_pack("{s:o, s:s, s:o, s:b}", "name", json_text(mb->name),
	    "state", member_state_name(mb->state), "handshake",
	    age == -1 ? json_null() : json_integer(age), "fresh",
	    age != -1 && age <= PEER_SESSION);
}

static json_t *
members_doc(const struct mesh *m)
{
	const struct member_table *t = swim_members(m->swim);
	json_t *list = json_array();
	unsigned i;

	for (i = 0; i < t->n; i++)
		if (!t->list[i]->is_self && t->list[i]->id <= MEMBER_IDS)
			json_array_append_new(list, member_doc(m, t->list[i]));
	return list;
}

static json_t *
alive_doc(const struct mesh *m, const struct graph_report *r, size_t *bytes)
{
	const struct member_table *t = swim_members(m->swim);
	json_t *list = json_array();
	const struct member *mb;
	unsigned i;

	for (i = 0; i < t->n && *bytes < NAMES_MAX; i++) {
		mb = t->list[i];
		if (mb->id > MEMBER_IDS ||
		    !(r->alive[(mb->id - 1) / 8] & 1u << (mb->id - 1) % 8))
			continue;
		*bytes += 4u * mb->namelen;
		json_array_append_new(list, json_text(mb->name));
	}
	return list;
}

static json_t *
reports_doc(const struct mesh *m)
{
	json_t *list = json_array();
	const struct graph_report *r;
	size_t bytes = 0;

	for (r = m->reports; r < m->reports + GRAPH_REPORTS; r++) {
		if (r->from == NULL || bytes >= NAMES_MAX)
			continue;
		if (r->from->state >= MEMBER_DEAD)
			continue;
		json_array_append_new(
		    list, json_pack("{s:o, s:I, s:o}", "from",
			      json_text(r->from->name), "age",
			      (json_int_t)((m->now - r->at) / US_PER_S),
			      "alive", alive_doc(m, r, &bytes)));
	}
	return list;
}

char *
mesh_graph(struct mesh *m, int64_t now)
{
	bool up = m->swim != NULL;
	json_t *doc;
	char *out;

	m->now = now;
	doc = json_pack("{s:o, s:o, s:o}", "name", json_text(m->name),
	    "members", up ? members_doc(m) : json_array(), "reports",
	    up ? reports_doc(m) : json_array());
	out = doc == NULL ? NULL : json_dumps(doc, JSON_COMPACT);
	json_decref(doc);
	return out;
}
