#ifndef WESHER_ROUTES_ROUTES_H
#define WESHER_ROUTES_ROUTES_H

#include "wesher/routes/unreachable.h"
#include "wesher/self/self.h"

/* Which destinations lead where. */
struct routes {
	struct self *self;
	const struct conf *conf;
	struct state *state;
};

static inline void
routes_init(struct routes *routes, struct self *self)
{
	*routes = (struct routes){self, self->conf, self->state};
}

#endif
