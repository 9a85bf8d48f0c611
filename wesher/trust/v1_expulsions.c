/*
 * Expulsions of the old format, in the gossip process. Any member can withhold an expulsion. So
 * every member sends its expulsions to a random member now and then, as long as
 * the checksums of their lists differ.
 */
#include <string.h>

#include "common/log.h"
#include "wesher/lib/lib.h"
#include "wesher/net/net.h"
#include "wesher/peers/peers.h"
#include "wesher/trust/trust_int.h"

#define BURST 16 /* expulsions that a member is told at a time */

/* What a former administrator's key has signed stays in the list without effect. */
void
expel_init(struct trust *trust)
{
	struct expelled_hosts *x = &trust->state->expelled;
	struct expelled_host *e;

	if (trust->mesh->v1_ended)
		expelled_free(x);
	for (e = x->v; x->n > 0 && e < x->v + x->n; e++)
		e->is_foreign = trust->admins.n > 0 &&
				!admission_valid(&trust->admins, &e->by,
				    &identity_none, e->name, strlen(e->name));
	trust->expel = (struct expel){
	    .announced = expelled_sum(x), .send_at = NEVER};
}

void
expel_tell_root(const struct trust *trust)
{
	const struct expelled_hosts *x = &trust->state->expelled;
	size_t i;

	for (i = 0; i < x->n && trust->admins.n > 0; i++)
		if (!x->v[i].is_foreign)
			(void)priv_expel(&x->v[i].by, x->v[i].name);
}

/* Does this member know other expulsions? */
static bool
differs(const struct trust *trust, const struct member *mb)
{
	struct meta meta;

	return is_other_online_member(mb) &&
	       meta_decode(member_meta(mb), mb->metalen, &meta) == 0 &&
	       (meta.caps & META_ADMITS) &&
	       meta.expelled != expelled_sum(&trust->state->expelled);
}

static void
tell(
    struct trust *trust, const struct member *mb, const struct expelled_host *e)
{
	uint8_t b[EXPULSION_MAX];

	if (!e->is_foreign)
		self_send(
		    trust->self, &mb->at, b, expulsion_put(e->name, &e->by, b));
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

	if (x->announced == 0 || all_agree(trust))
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

int
expel_keep(struct trust *trust, const struct record *r)
{
	const struct admission by = record_v1_admission(r);
	int added;

	if (trust->mesh->v1_ended)
		return 0;
	if ((added = expelled_put(&trust->state->expelled, r->name, &by)) <= 0)
		return added;
	(void)priv_expel(&by, r->name);
	records_v1_expulsion_added(trust);
	return added;
}

enum learned
expel_learn(struct trust *trust, const struct record *r)
{
	if (trust->mesh->v1_ended ||
	    expelled_at(&trust->state->expelled, r->name, strlen(r->name)) >=
		r->sig.time)
		return LEARNED_KNOWN;
	if (!record_v1_sig_is_valid(&trust->admins, r))
		return LEARNED_FORGED;
	if (expel_keep(trust, r) == -1)
		return LEARNED_NO_ROOM;
	admit_drop_expelled(trust, r);
	/* This host may have been admitted again. */
	if (strcmp(r->name, trust->self->name) != 0 ||
	    !admit_self_is_signed(trust))
		log_warnx("%s was expelled by the administrator"
			  "\tevent=expelled member=%s",
		    r->name, r->name);
	return LEARNED_NEW;
}

/* wesher-priv judges a peer by the admission that it had when its tunnel was set. */
static void
keep_readmitted(struct trust *trust, int64_t now)
{
	const struct member_table *t = swim_members(trust->self->swim);
	unsigned i;

	for (i = 0; i < t->n; i++)
		if (expelled_at(&trust->state->expelled, t->list[i]->name,
			t->list[i]->namelen) != 0)
			peers_renew_tunnel(trust->self->peers, now, t->list[i]);
}

void
expel_follow_records(struct trust *trust, int64_t now)
{
	const uint32_t sum = expelled_sum(&trust->state->expelled);

	if (sum == trust->expel.announced)
		return;
	trust->expel.announced = sum;
	keep_readmitted(trust, now);
	self_announce(trust->self);
	expel_members_changed(trust, now);
}
