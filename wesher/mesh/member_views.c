/*
 * Which members each member sees alive, by its last push/pull or equal digest,
 * in the gossip process. Only `wesher status --graph` reads it. A member may
 * report anything, so the number of views is limited.
 */
#include <string.h>

#include "wesher/mesh/mesh_int.h"

void
member_view_store(
    void *arg, const struct member *from, const uint8_t alive[MEMBER_IDS / 8])
{
	struct mesh *m = arg;
	struct member_view *r = &m->views[0];
	unsigned i;

	/* Use the member's entry, or else the oldest. A free one has time 0. */
	for (i = 0; i < MEMBER_VIEWS_MAX; i++) {
		if (m->views[i].from == from) {
			r = &m->views[i];
			break;
		}
		if (m->views[i].at < r->at)
			r = &m->views[i];
	}
	r->from = from;
	r->at = m->self.now;
	memcpy(r->alive, alive, sizeof(r->alive));
}

void
member_view_forget(struct mesh *m, const struct member *mb)
{
	struct member_view *r;

	for (r = m->views; r < m->views + MEMBER_VIEWS_MAX; r++) {
		if (r->from == mb)
			memset(r, 0, sizeof(*r));
		if (mb->id <= MEMBER_IDS)
			r->alive[(mb->id - 1) / 8] &= (uint8_t) ~(
			    1u << (mb->id - 1) % 8);
	}
}
