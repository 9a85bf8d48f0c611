/*
 * Names that two hosts claim, for the log and for `wesher status`, in the gossip
 * process. Any holder of the key can make such claims, so only the last few are
 * kept, for ten minutes, and nothing depends on them.
 */
#include "wesher/join/join.h"
#include "wesher/lib/event.h"

#define KEPT	      (600 * US_PER_S)
#define RESTART_GRACE (10 * US_PER_S) /* a restarted member is back by then */
#define LOG_EVERY     (60 * US_PER_S)

void
name_conflicts_init(struct name_conflicts *n)
{
	n->logged[0] = n->logged[1] = INT64_MIN / 2;
}

/* The entry of that id, or the oldest. */
static struct name_conflict *
find(struct name_conflicts *n, uint32_t id)
{
	struct name_conflict *c, *oldest = n->c;

	for (c = n->c; c < n->c + NAME_CONFLICTS; c++) {
		if (c->at.ip.len != 0 && c->id == id)
			return c;
		if (c->seen < oldest->seen)
			oldest = c;
	}
	return oldest;
}

static void
say(struct join *join, const struct member *mb, const struct ipport *other,
    bool joining)
{
	struct event_news news = {.kind = EVENT_CONFLICT,
	    .level = mb == NULL ? LOG_L_ERROR : LOG_L_WARN,
	    .member = mb == NULL ? join->self->name : mb->name,
	    .addr = *other,
	    .why = "two hosts have one name"};
	int64_t *logged = &join->name_conflicts.logged[mb != NULL];
	char at[IPPORT_STRLEN];

	ipport_str(other, at);
	/* The host that joins, and other members, repeat it. */
	news.unlogged = *logged != 0 && join->self->now - *logged < LOG_EVERY;
	if (!news.unlogged)
		*logged = join->self->now;
	if (mb == NULL)
		event_sayf(&news,
		    "another host uses the same name %s (heard from %s): host "
		    "names must be unique in a mesh, change one with "
		    "hostname(1)%s",
		    join->self->name, at, joining ? "; not joining" : "");
	else
		event_sayf(&news,
		    "a host at %s uses the name of the member %s, which keeps "
		    "it: change one with hostname(1)",
		    at, mb->name);
}

void
name_conflict_seen(struct join *join, const struct member *mb,
    const struct ipport *other, bool joining)
{
	uint32_t id = mb == NULL ? 0 : mb->id;

	*find(&join->name_conflicts, id) = (struct name_conflict){
	    .id = id, .at = *other, .seen = join->self->now, .shown = true};
	say(join, mb, other, joining);
}

void
name_conflict_doubt(
    struct join *join, const struct member *mb, const struct ipport *other)
{
	struct name_conflict *c = find(&join->name_conflicts, mb->id);

	if (c->at.ip.len == 0 || c->id != mb->id ||
	    join->self->now - c->seen >= KEPT)
		*c = (struct name_conflict){.id = mb->id,
		    .at = *other,
		    .first = join->self->now,
		    .seen = join->self->now};
	else if (c->shown || join->self->now - c->first >= RESTART_GRACE) {
		swim_count_conflict(join->self->swim);
		name_conflict_seen(join, mb, other, false);
	}
}

const struct name_conflict *
name_conflict_find(const struct join *join, const struct member *mb)
{
	uint32_t id = mb == NULL ? 0 : mb->id;
	const struct name_conflict *c = join->name_conflicts.c;

	for (; c < join->name_conflicts.c + NAME_CONFLICTS; c++)
		if (c->at.ip.len != 0 && c->id == id && c->shown &&
		    join->self->now - c->seen < KEPT)
			return c;
	return NULL;
}

void
name_conflict_forget(struct join *join, const struct member *mb)
{
	uint32_t id = mb == NULL ? 0 : mb->id;
	struct name_conflict *c = find(&join->name_conflicts, id);

	if (c->id == id)
		c->at.ip.len = 0;
}
