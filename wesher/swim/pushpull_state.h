#ifndef WESHER_SWIM_PUSHPULL_STATE_H
#define WESHER_SWIM_PUSHPULL_STATE_H

#include "wesher/proto/message.h"
#include "wesher/swim/merge.h"

#define PUSHPULL_MAX (7u << 20) /* bytes of a state that this host sends */

/* member.mark while one push/pull is handled: what the other side lists. */
enum state_mark { MARK_NONE, MARK_NEWS, MARK_KNOWN };

/* Which entries a state has. The marks tell what the other side lacks. */
enum state_part {
	STATE_ALL,
	STATE_NONE, /* Nodes = 0 */
	STATE_SELF, /* this host alone */
	STATE_RATIONED, /* at most one burst of what is lacking */
	STATE_KNOWN, /* nothing that is lacking */
	STATE_NEWS /* one burst of what is lacking, and nothing else */
};

/* Encode a state. malloc'ed, or NULL when out of memory. */
uint8_t *
state_build(struct swim *s, enum state_part part, bool join, size_t *len);

/* What a state says, before anything of it is merged. */
struct scan {
	struct msg_pushpull head;
	unsigned entries;
	unsigned alive; /* without this host */
	bool go_seen; /* among the entries that were decoded */
	bool has_ext; /* the sender has the extension, or every member has */
	struct ipport sender; /* its announced address; ip.len 0: unclear */
	bool sees_inside; /* the sender does */
	struct slice first; /* the first name: its own, if it sees them */
	uint8_t first_state;
	bool self; /* an entry has this host's name, */
	bool self_here; /* and its address, */
	bool self_former; /* or one that is, or may be, a former one */
	bool self_inside; /* that entry is an inside member's */
	struct slice self_addr; /* as it was written */
	struct slice self_meta;
	struct ipport self_at;
	uint32_t self_inc;
	uint8_t self_state;
};

/* Check the framing of a whole state and mark the members. 0, or -1. */
int state_scan(struct swim *s, const uint8_t *body, size_t len,
    const struct via *v, struct scan *scan);
/* How many members the other side lacks or has with other content. */
unsigned state_news(const struct swim *s);
void state_unmark(struct swim *s);
/* Merge a state that was scanned. */
void state_merge(
    struct swim *s, const uint8_t *body, size_t len, const struct via *v);
/* Set the bit of m in a view for swim_config.reported. */
void state_view_add(uint8_t alive[MEMBER_IDS / 8], const struct member *m);
/* Pass the entries of a state that was scanned to ops->seen. */
void state_report(struct swim *s, const uint8_t *body, size_t len);

#endif
