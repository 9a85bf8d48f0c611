/* The address that gossip really takes in place of the announced one, and back. */
#include "wesher/mesh/mesh_int.h"

void
tunnel_addr_to(struct mesh *m, struct ipport *to)
{
	const struct member *mb = NULL;
	const struct ipaddr *in = NULL;

	if (m->swim != NULL && m->addr.inside)
		mb = member_find_addr(swim_members(m->swim), to);
	if (mb != NULL && !mb->is_self && !mb->inside)
		in = peers_gossip_addr(mb);
	if (in != NULL)
		to->ip = *in;
	else
		other_family_to(m, to);
}

void
tunnel_addr_from(const struct mesh *m, struct ipport *from)
{
	const struct member *mb = NULL;

	if (m->addr.inside && ipnet_contains(&m->conf->overlay, &from->ip))
		mb = peers_owner(m->peers, &from->ip);
	if (mb != NULL)
		member_ipport(mb, from);
	else
		other_family_from(m, from);
}

const struct member *
tunnel_addr_member(const struct mesh *m, const struct ipport *a)
{
	const struct member *mb;
	struct ipport at = *a;

	if (m->swim == NULL)
		return NULL;
	if ((mb = peers_owner(m->peers, &a->ip)) != NULL)
		return mb;
	/* The real address of a member may lie in the overlay network too. An
	 * inside member has only its tunnel. */
	tunnel_addr_from(m, &at);
	mb = member_find_addr(swim_members(m->swim), &at);
	return mb != NULL && mb->inside ? NULL : mb;
}
