/* See peek.h. */
#include "regress/sim/peek.h"
#include "wesher/mesh/mesh_int.h"

struct state *
peek_state(struct mesh *m)
{
	return &m->state;
}

const struct admins *
peek_admins(const struct mesh *m)
{
	return &m->trust.admins;
}

const struct identity *
peek_identity(const struct mesh *m)
{
	return &m->self.id;
}
