#ifndef WESHER_SWIM_NEW_NAME_H
#define WESHER_SWIM_NEW_NAME_H

#include "wesher/proto/message.h"
#include "wesher/swim/swim.h"

/* The error with which a member answers the join of a host whose name is taken. */
#define NEW_NAME_REFUSAL \
	"the name of this host is taken, in a different letter case"

/* Judge the valid name of a host that is not in the table. */
enum swim_name new_name_judge(struct swim *s, const struct slice *name,
    const struct ipport *at, const struct slice *meta, bool is_vouched);
/* Is this state, which is well formed, the join of a host whose name is taken? */
bool new_name_refuses_join(struct swim *s, const uint8_t *body, size_t len);

#endif
