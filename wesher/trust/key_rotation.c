/*
 * Replacing the cluster key, in the gossip process. Nobody leads: who has a newer
 * key tells members that announce an older one, and what is sealed for a member
 * is sealed with the newest key that it has. So it does not matter when a member
 * hears of a change, or whether several changed the key at once.
 *
 * Any member can change the key: it has the old one.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>
#include <sodium.h>

#include "common/log.h"
#include "wesher/lib/event.h"
#include "wesher/lib/json_text.h"
#include "wesher/trust/trust.h"

#define GRACE	 30 /* s until all living members have the key */
#define AHEAD	 86400 /* s that another clock may be ahead */
#define EXPELLED (2 * US_PER_S) /* until most members know an expulsion */
#define ANSWER	 (8 * US_PER_S)

void
key_rotation_init(struct key_rotation *r)
{
	r->tell_at = r->answer_at = r->expelled_at = NEVER;
}

int64_t
key_rotation_deadline(const struct trust *trust)
{
	const struct key_rotation *r = &trust->rotation;

	int64_t d = earlier(r->tell_at, r->answer_at);

	return earlier(d, r->expelled_at);
}

void
key_rotation_meta(const struct trust *trust, struct meta *meta)
{
	unsigned i = trust->rotation.unsaved ? 1 : 0;

	if (!trust->state->has_key)
		return;
	meta->key_since = trust->state->old.since;
	while (i <= trust->state->old.n && meta->nkeys < META_KEYS)
		meta->key_id[meta->nkeys++] = keyring_id(trust, i++);
}

static bool
lives(const struct member *mb)
{
	return !mb->is_self && mb->state <= MEMBER_SUSPECT;
}

bool
key_rotation_lacks(const struct trust *trust, const struct member *mb)
{
	struct meta meta;

	if (!lives(mb) || trust->state->old.n == 0)
		return false;
	if (!keyring_read_meta(mb, &meta))
		return mb->key != 0 && mb->key != keyring_id(trust, 0);
	return !keyring_meta_has(&meta, keyring_id(trust, 0));
}

/* Do members take the first key in place of the second? */
static bool
is_newer(uint32_t since, uint32_t id, uint32_t than, uint32_t its)
{
	return since > than || (since == than && since != 0 && id > its);
}

/* Do the former keys end with this change? */
static bool
is_at_once(const struct trust *trust)
{
	const struct old_keys *o = &trust->state->old;

	return o->n > 0 && o->k[0].until != 0 &&
	       o->k[0].until <= self_wall(trust->self) + GRACE;
}

static void
tell(struct trust *trust, const struct member *mb, const struct meta *its)
{
	struct key_message k = {.since = trust->state->old.since,
	    .at_once = is_at_once(trust),
	    .expelled = expelled_sum(&trust->state->expelled)};
	uint8_t b[KEY_BOX_MAX];
	size_t len = 0;

	memcpy(k.key, trust->state->key, CLUSTER_KEY_LEN);
	if (trust->state->admission.time != 0 && its->serial_at != 0)
		len = key_box_put(&k, trust->self->name,
		    trust->self->signing_secret, its->signing_key, b);
	else if (trust->conf->admission != ADMISSION_REQUIRE)
		len = key_message_put(&k, b);
	if (len > 0)
		self_send(trust->self, &mb->at, b, len);
	sodium_memzero(b, sizeof(b));
	sodium_memzero(&k, sizeof(k));
}

/* All who have the key do this, so one member each time is enough. */
static void
tell_one(struct trust *trust, int64_t now)
{
	const struct member_table *t = swim_members(trust->self->swim);
	struct key_rotation *r = &trust->rotation;
	const struct member *mb = member_find_addr(t, &trust->keyring.late);
	struct meta meta;

	if (mb == NULL || !key_rotation_lacks(trust, mb))
		mb = t->list[random_u32() % t->n];
	if (key_rotation_lacks(trust, mb) && keyring_read_meta(mb, &meta) &&
	    is_newer(trust->state->old.since, keyring_id(trust, 0),
		meta.key_since, meta.key_id[0]))
		tell(trust, mb, &meta);
	r->tell_at = self_resend_at(now, r->since);
}

static struct event_news
news_of(const char *member)
{
	return (struct event_news){
	    .kind = EVENT_KEY, .level = LOG_L_INFO, .member = member};
}

/* The first of the living members that lack the key in use, or NULL. */
static const struct member *
first_lacking(const struct trust *trust)
{
	const struct member_table *t = swim_members(trust->self->swim);
	unsigned i;

	for (i = 0; i < t->n; i++)
		if (key_rotation_lacks(trust, t->list[i]))
			return t->list[i];
	return NULL;
}

/* Answer the command. */
static void
answer(struct trust *trust)
{
	const struct member *mb;
	struct key_rotation *r = &trust->rotation;
	char words[NAME_MAX_LEN + 128], more[32] = "";
	json_t *doc;
	char *text;

	if (r->answer_at == NEVER)
		return;
	r->answer_at = NEVER;
	mb = first_lacking(trust);
	if (r->lacking > 1)
		snprintf(more, sizeof(more), " and %u more", r->lacking - 1);
	if (mb == NULL)
		strlcpy(words, "all living members have the new cluster key",
		    sizeof(words));
	else
		snprintf(words, sizeof(words),
		    "there is a new cluster key, but not yet at %s%s: see "
		    "`wesher status`",
		    mb->name, more);
	doc = json_pack("{s:o}", "ok", json_text(words));
	text = json_dumps(doc, 0);
	trust->self->ops.command_done(r->asked, text);
	free(text);
	json_decref(doc);
}

/* Whether others have the key in use. */
void
key_rotation_members_changed(struct trust *trust, int64_t now)
{
	const struct member_table *t = swim_members(trust->self->swim);
	struct event_news news = news_of(NULL);
	struct key_rotation *r = &trust->rotation;
	unsigned i, had = r->lacking;

	r->lacking = 0;
	for (i = 0; trust->state->old.n > 0 && i < t->n; i++)
		r->lacking += key_rotation_lacks(trust, t->list[i]);
	if (r->lacking > had)
		r->since = r->tell_at = now;
	if (r->lacking > 0)
		return;
	r->tell_at = NEVER;
	if (r->spreading)
		event_sayf(
		    &news, "all living members have the new cluster key");
	r->spreading = false;
	answer(trust);
}

void
key_rotation_saved(struct trust *trust)
{
	if (!trust->rotation.unsaved)
		return;
	trust->rotation.unsaved = false;
	self_announce(trust->self);
}

/* The key is saved before it is announced: a member that restarts without it
 * might come too late for the old one. */
static void
replace(struct trust *trust, int64_t now, const uint8_t key[CLUSTER_KEY_LEN],
    uint32_t since, bool at_once)
{
	const struct member_table *t = swim_members(trust->self->swim);
	int64_t wall = self_wall(trust->self);
	struct old_keys *o = &trust->state->old;
	unsigned i;

	for (i = 0; i < t->n; i++)
		if (t->list[i]->key == 0)
			t->list[i]->key = keyring_id(trust, 0);
	old_keys_replace(
	    trust->state, key, since, wall + trust->conf->forget_after);
	for (i = 0; at_once && i < o->n; i++)
		o->k[i].until = wall + GRACE;
	trust->self->ops.use_keys(trust->state);
	trust->rotation.spreading = trust->rotation.unsaved = true;
	trust->rotation.lacking = 0;
	self_save(trust->self, SAVE_NOW);
	key_rotation_members_changed(trust, now);
}

static void
told(struct trust *trust, int64_t now, const struct member *by,
    const struct key_message *k)
{
	struct event_news news = news_of(by->name);

	/* A member that lacks an expulsion would pass the key on. */
	if (!lives(by) || !trust->state->has_key ||
	    k->since > self_wall(trust->self) + AHEAD ||
	    (trust->conf->admins.n > 0 &&
		k->expelled != expelled_sum(&trust->state->expelled)) ||
	    !is_newer(k->since, seal_key_id(k->key), trust->state->old.since,
		keyring_id(trust, 0)) ||
	    memcmp(k->key, trust->state->key, CLUSTER_KEY_LEN) == 0)
		return;
	event_sayf(&news, "%s told the new cluster key", by->name);
	replace(trust, now, k->key, k->since, k->at_once);
	swim_exchange(trust->self->swim, now);
}

void
key_rotation_recv_box(struct trust *trust, int64_t now,
    const struct slice *sender, const uint8_t *box)
{
	const struct member *by = member_find(swim_members(trust->self->swim),
	    (const char *)sender->p, sender->len);
	struct key_message k;
	struct meta its;

	if (trust->state->admission.time != 0 && by != NULL &&
	    keyring_read_meta(by, &its) &&
	    key_box_get(box, trust->self->signing_secret, its.signing_key, &k))
		told(trust, now, by, &k);
	sodium_memzero(&k, sizeof(k));
}

void
key_rotation_recv(struct trust *trust, int64_t now, const struct ipport *from,
    const struct key_message *k)
{
	const struct member *by = tunnel_addr_member(trust->self, from);

	if (by != NULL && trust->conf->admission != ADMISSION_REQUIRE)
		told(trust, now, by, k);
}

void
key_rotation_expire(struct trust *trust)
{
	if (!old_keys_expire(trust->state, self_wall(trust->self)))
		return;
	log_info("a former cluster key is not accepted any more");
	trust->self->ops.use_keys(trust->state);
	key_rotation_members_changed(trust, trust->self->now);
	self_save(trust->self, SAVE_SOON);
}

/* Why the key cannot be replaced; false: it can. An expulsion is urgent: a member
 * that lacks the last key can take the next one. */
static bool
is_stuck(const struct trust *trust, bool urgent, char *words, size_t len)
{
	const struct member_table *t = swim_members(trust->self->swim);
	const struct member *mb;
	struct meta meta;
	unsigned i;

	for (i = 0; i < t->n; i++) {
		mb = t->list[i];
		if (!lives(mb))
			continue;
		if (!keyring_read_meta(mb, &meta)) {
			snprintf(words, len,
			    "%s has Go wesher or an older wesher: upgrade it "
			    "there, or change the key by restarts "
			    "(man/operations.md); --now leaves it behind",
			    mb->name);
			return true;
		}
		if (!urgent && key_rotation_lacks(trust, mb)) {
			snprintf(words, len,
			    "%s does not have the last new key yet: try again, "
			    "or leave it behind with --now",
			    mb->name);
			return true;
		}
	}
	if (trust->state->old.n < OLD_KEYS_MAX)
		return false;
	snprintf(words, len,
	    "%d former keys are still accepted; --now ends that", OLD_KEYS_MAX);
	return true;
}

/* Make a new key, and use it. */
static void
rotate(struct trust *trust, int64_t now, bool at_once)
{
	const struct member_table *t = swim_members(trust->self->swim);
	struct event_news news = news_of(NULL);
	uint32_t since = trust->state->old.since;
	uint8_t key[CLUSTER_KEY_LEN];
	struct meta meta;
	unsigned i;

	for (i = 0; i < t->n; i++)
		if (keyring_read_meta(t->list[i], &meta) &&
		    meta.key_since > since &&
		    meta.key_since <= self_wall(trust->self) + AHEAD)
			since = meta.key_since;
	since = self_wall(trust->self) > since
		    ? (uint32_t)self_wall(trust->self)
		    : since + 1;
	self_random_key(key, sizeof(key));
	event_sayf(&news, "this host has made a new cluster key");
	replace(trust, now, key, since, at_once);
	sodium_memzero(key, sizeof(key));
}

uint32_t
key_rotation_command(
    struct trust *trust, int64_t now, bool at_once, char *words, size_t len)
{
	struct key_rotation *r = &trust->rotation;

	if (!at_once && is_stuck(trust, false, words, len))
		return 0;
	answer(trust); /* to an earlier command */
	rotate(trust, now, at_once);
	r->answer_at = r->lacking == 0 ? now : now + ANSWER;
	return ++r->asked;
}

void
key_rotation_expelled(struct trust *trust, int64_t now)
{
	trust->rotation.expelled_at = now + EXPELLED;
}

/* The expelled host must not learn the next key. */
static void
replace_expelled(struct trust *trust, int64_t now)
{
	char why[256];

	trust->rotation.expelled_at = NEVER;
	if (is_stuck(trust, true, why, sizeof(why)))
		log_warnx("the cluster key stays, and who was expelled has it: "
			  "%s\tevent=key-stays",
		    why);
	else
		rotate(trust, now, false);
}

void
key_rotation_tick(struct trust *trust, int64_t now)
{
	if (trust->rotation.tell_at <= now)
		tell_one(trust, now);
	if (trust->rotation.answer_at <= now)
		answer(trust);
	if (trust->rotation.expelled_at <= now)
		replace_expelled(trust, now);
}
