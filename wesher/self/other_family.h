#ifndef WESHER_SELF_OTHER_FAMILY_H
#define WESHER_SELF_OTHER_FAMILY_H

#include "common/addr.h"

/*
 * A member announces one address. Its metadata may hold a second address, of
 * the other family (IPv4 or IPv6). A host that lacks the first family uses the
 * second address. swim/ knows only the announced address, so destinations and
 * sources are translated here.
 */
struct self;

#define OTHER_FAMILY_SLOTS 256

/* A translation in use. The last byte of `other` selects its slot. */
struct other_family {
	struct ipaddr other, announced;
};

/* Replace an announced address with the member's second address, if this host
 * can reach only that one. */
void other_family_to(struct self *self, struct ipport *to);
/* Replace a member's second address with its announced address. */
void other_family_from(const struct self *self, struct ipport *from);

#endif
