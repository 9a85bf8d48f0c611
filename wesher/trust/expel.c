/*
 * Expulsions, in the gossip process. Any member can withhold an expulsion. So
 * every member sends its expulsions to a random member now and then, as long as
 * the checksums of their lists differ.
 */
#include <stdio.h>
#include <string.h>

#include "common/log.h"
#include "wesher/net/priv_client.h"
#include "wesher/proto/trust_message.h"
#include "wesher/trust/trust.h"

#define BURST 16 /* expulsions that a member is told at a time */

void
expel_start(struct trust *trust)
{
	const struct expelled_hosts *x = &trust->state->expelled;
	size_t i;

	trust->expel.send_at = NEVER;
	for (i = 0; i < x->n && trust->conf->admission == ADMISSION_REQUIRE;
	     i++)
		(void)priv_expel(&x->v[i].by, x->v[i].name);
}

/* Does this member know other expulsions? */
static bool
differs(const struct trust *trust, const struct member *mb)
{
	struct meta meta;

	return !mb->is_self && mb->state <= MEMBER_SUSPECT &&
	       meta_decode(member_meta(mb), mb->metalen, &meta) == 0 &&
	       (meta.caps & META_ADMITS) &&
	       meta.expelled != expelled_sum(&trust->state->expelled);
}

static void
tell(
    struct trust *trust, const struct member *mb, const struct expelled_host *e)
{
	uint8_t b[EXPULSION_MAX];

	self_send(trust->self, &mb->at, b, expulsion_put(e->name, &e->by, b));
}

/* A member that was away lacks the newest, a new member all. */
void
expel_send_missing(struct trust *trust, const struct member *mb)
{
	const struct expelled_hosts *x = &trust->state->expelled;
	size_t i, older;

	if (x->n == 0 || !differs(trust, mb))
		return;
	for (i = 1; i <= x->n && i <= BURST / 2; i++)
		tell(trust, mb, &x->v[x->n - i]);
	older = x->n - (i - 1);
	for (i = 0; i < older && i < BURST / 2; i++)
		tell(trust, mb, &x->v[random_u32() % older]);
}

static bool
all_agree(const struct trust *trust)
{
	const struct member_table *t = swim_members(trust->self->swim);
	unsigned i;

	for (i = 0; i < t->n; i++)
		if (differs(trust, t->list[i]))
			return false;
	return true;
}

void
expel_members_changed(struct trust *trust, int64_t now)
{
	struct expel *x = &trust->expel;

	if (trust->state->expelled.n == 0 || all_agree(trust))
		x->send_at = NEVER;
	else if (x->send_at == NEVER)
		x->since = x->send_at = now;
}

void
expel_tick(struct trust *trust, int64_t now)
{
	const struct member_table *t = swim_members(trust->self->swim);
	struct expel *x = &trust->expel;

	if (x->send_at > now)
		return;
	expel_send_missing(trust, t->list[random_u32() % t->n]);
	x->send_at = self_resend_at(now, x->since);
}

/* Its overlay address stays unreachable, so nothing leaves in clear text. */
static void
remove_member(struct trust *trust, int64_t now, const char *name)
{
	struct member *mb = member_find(
	    swim_members(trust->self->swim), name, strlen(name));

	if (mb != NULL && (mb->is_self || admit_is_signed(trust, mb)))
		return;
	admit_prune_tunnels(trust, name);
	(void)reconnect_forget(trust->join, name);
	if (mb != NULL)
		swim_expel(trust->self->swim, now, mb);
	trust->self->members_changed = true;
}

/* Returns as expelled_put(). */
static int
expel(struct trust *trust, int64_t now, const char *name,
    const struct admission *by)
{
	int r = expelled_put(&trust->state->expelled, name, by);

	if (r <= 0)
		return r;
	if (trust->conf->admission == ADMISSION_REQUIRE)
		(void)priv_expel(by, name);
	remove_member(trust, now, name);
	/* This host may have been admitted again. */
	if (strcmp(name, trust->self->name) != 0 ||
	    trust->state->admission.time <= by->time)
		log_warnx("%s was expelled by the administrator"
			  "\tevent=expelled member=%s",
		    name, name);
	self_save(trust->self, SAVE_NOW);
	self_announce(trust->self);
	expel_members_changed(trust, now);
	return r;
}

void
expel_recv(struct trust *trust, int64_t now, const char *name,
    const struct admission *by)
{
	const size_t len = strlen(name);

	if (expelled_at(&trust->state->expelled, name, len) < by->time &&
	    admission_valid(
		&trust->conf->admins, by, &identity_none, name, len))
		(void)expel(trust, now, name, by);
}

/* NULL, or why this expulsion would have no effect. */
static const char *
refuses(const struct trust *trust, const char *name, const struct admission *by)
{
	const struct member *mb;
	struct meta meta;

	if (trust->conf->admins.n == 0)
		return "this host has no --admin-key";
	if (name == NULL || !admission_valid(&trust->conf->admins, by,
				&identity_none, name, strlen(name)))
		return "no key of --admin-key has signed it";
	/* It would make the next cluster key itself. */
	if (strcmp(name, trust->self->name) == 0)
		return "that is this host: expel it on another member";
	mb = member_find(swim_members(trust->self->swim), name, strlen(name));
	if (mb != NULL &&
	    meta_decode(member_meta(mb), mb->metalen, &meta) == 0 &&
	    meta.admission.time > by->time)
		return "its admission has a time in the future: check the "
		       "clock of this host";
	return NULL;
}

bool
expel_command(
    struct trust *trust, int64_t now, const char *text, char *reply, size_t len)
{
	const struct member_table *t;
	const char *name, *why;
	struct admission by;
	bool known;
	unsigned i;
	int r;

	name = admission_read(text, &by);
	if ((why = refuses(trust, name, &by)) != NULL) {
		strlcpy(reply, why, len);
		return false;
	}
	t = swim_members(trust->self->swim);
	known = member_find(t, name, strlen(name)) != NULL;
	r = expel(trust, now, name, &by);
	for (i = 0; r == 1 && i < t->n; i++)
		if (differs(trust, t->list[i]))
			tell(trust, t->list[i],
			    expelled_find(
				&trust->state->expelled, name, strlen(name)));
	if (r == 1)
		key_rotation_expelled(trust, now);
	if (r == -1) {
		snprintf(reply, len,
		    "cannot expel %s: the limit of 1,024 expelled names is "
		    "reached",
		    name);
		return false;
	}
	snprintf(reply, len, "%s %s%s", name,
	    r == 1 ? "is expelled" : "was expelled before",
	    r == 1 && !known ? "; no member has that name" : "");
	return true;
}
