#ifndef WESHER_SELF_OTHER_FAMILY_H
#define WESHER_SELF_OTHER_FAMILY_H

#include "common/addr.h"

/*
 * A member announces one address, and in its metadata one of the other family
 * (IPv4 or IPv6). A host that lacks the first family uses the second one. The
 * membership knows only the announced address: what goes to it or comes from
 * the other one is translated here.
 */
struct self;

#define OTHERS 256

/* One of OTHERS, by the last byte of `other`. */
struct other_family {
	struct ipaddr other, announced;
};

/* Where packets to this announced address go. */
void other_family_to(struct self *self, struct ipport *to);
/* The announced address of a member that has sent from its other one. */
void other_family_from(const struct self *self, struct ipport *from);

#endif
