/*
 * Translates between the two addresses of a member, in the gossip process. A
 * member can claim any second address, so it is ignored if a member announces
 * it.
 */
#include <stdlib.h>

#include "wesher/self/self.h"

static unsigned
slot_for(const struct ipaddr *a)
{
	return a->b[a->len - 1] % OTHER_FAMILY_SLOTS;
}

static const struct member *
find_member_at(const struct self *self, const struct ipaddr *ip)
{
	const struct ipport at = {.ip = *ip, .port = self->conf->cluster_port};

	return member_find_addr(swim_members(self->swim), &at);
}

void
other_family_to(struct self *self, struct ipport *to)
{
	const struct member *mb;
	struct meta meta;
	unsigned i;

	if (self->swim == NULL || self_reaches(self, &to->ip) ||
	    (mb = member_find_addr(swim_members(self->swim), to)) == NULL ||
	    meta_decode(member_meta(mb), mb->metalen, &meta) == -1 ||
	    meta.other.len == 0 || !self_reaches(self, &meta.other) ||
	    find_member_at(self, &meta.other) != NULL)
		return;
	if (self->others == NULL && (self->others = calloc(OTHER_FAMILY_SLOTS,
					 sizeof(*self->others))) == NULL)
		return;
	i = slot_for(&meta.other);
	self->others[i].other = meta.other;
	self->others[i].announced = to->ip;
	to->ip = meta.other;
}

void
other_family_from(const struct self *self, struct ipport *from)
{
	unsigned i = slot_for(&from->ip);

	if (self->others != NULL &&
	    ipaddr_eq(&self->others[i].other, &from->ip) &&
	    find_member_at(self, &from->ip) == NULL)
		from->ip = self->others[i].announced;
}
