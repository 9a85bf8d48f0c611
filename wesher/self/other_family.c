/* Translates between the two addresses of a member, in the gossip process. Any
 * member can claim any address there, but not that of another member. */
#include <stdlib.h>

#include "wesher/mesh/mesh_int.h"

static unsigned
slot(const struct ipaddr *a)
{
	return a->b[a->len - 1] % OTHERS;
}

static const struct member *
member_at(const struct mesh *m, const struct ipaddr *ip)
{
	const struct ipport at = {.ip = *ip, .port = m->conf->cluster_port};

	return member_find_addr(swim_members(m->swim), &at);
}

void
other_family_to(struct mesh *m, struct ipport *to)
{
	const struct member *mb;
	struct meta meta;
	unsigned i;

	if (m->swim == NULL || host_addr_reaches(m, &to->ip) ||
	    (mb = member_find_addr(swim_members(m->swim), to)) == NULL ||
	    meta_decode(member_meta(mb), mb->metalen, &meta) == -1 ||
	    meta.other.len == 0 || !host_addr_reaches(m, &meta.other) ||
	    member_at(m, &meta.other) != NULL)
		return;
	if (m->others == NULL &&
	    (m->others = calloc(OTHERS, sizeof(*m->others))) == NULL)
		return;
	i = slot(&meta.other);
	m->others[i].other = meta.other;
	m->others[i].announced = to->ip;
	to->ip = meta.other;
}

void
other_family_from(const struct mesh *m, struct ipport *from)
{
	unsigned i = slot(&from->ip);

	if (m->others != NULL && ipaddr_eq(&m->others[i].other, &from->ip) &&
	    member_at(m, &from->ip) == NULL)
		from->ip = m->others[i].announced;
}
