/* The address that gossip really takes in place of the announced one, and back. */
#include "wesher/self/self.h"

void
tunnel_addr_to(struct self *self, struct ipport *to)
{
	const struct member *mb = NULL;
	const struct ipaddr *in = NULL;

	if (self->swim != NULL && self->behind_nat)
		mb = member_find_addr(swim_members(self->swim), to);
	if (mb != NULL && !mb->is_self && !mb->inside)
		in = peers_gossip_addr(mb);
	if (in != NULL)
		to->ip = *in;
	else
		other_family_to(self, to);
}

void
tunnel_addr_from(const struct self *self, struct ipport *from)
{
	const struct member *mb = NULL;

	if (self->behind_nat && ipnet_contains(&self->conf->overlay, &from->ip))
		mb = peers_with_addr(self->peers, &from->ip);
	if (mb != NULL)
		member_ipport(mb, from);
	else
		other_family_from(self, from);
}

const struct member *
tunnel_addr_member(const struct self *self, const struct ipport *a)
{
	const struct member *mb;
	struct ipport at = *a;

	if (self->swim == NULL)
		return NULL;
	if ((mb = peers_with_addr(self->peers, &a->ip)) != NULL)
		return mb;
	/* The real address of a member may lie in the overlay network too. An
	 * inside member has only its tunnel. */
	tunnel_addr_from(self, &at);
	mb = member_find_addr(swim_members(self->swim), &at);
	return mb != NULL && mb->inside ? NULL : mb;
}
