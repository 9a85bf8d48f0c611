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
#include "wesher/mesh/mesh_int.h"
#include "wesher/proto/key_message.h"

#define GRACE	 30 /* s until all living members have the key */
#define AHEAD	 86400 /* s that another clock may be ahead */
#define EXPELLED (2 * US_PER_S) /* until most members know an expulsion */
#define ANSWER	 (8 * US_PER_S)

void
rotation_init(struct rotation *r)
{
	r->tell_at = r->answer_at = r->expelled_at = NEVER;
}

int64_t
rotation_deadline(const struct mesh *m)
{
	const struct rotation *r = &m->rotation;

	int64_t d = earlier(r->tell_at, r->answer_at);

	return earlier(d, r->expelled_at);
}

void
rotation_meta(const struct mesh *m, struct meta *meta)
{
	unsigned i = m->rotation.unsaved ? 1 : 0;

	if (!m->state.has_key)
		return;
	meta->key_since = m->state.old.since;
	while (i <= m->state.old.n && meta->nkeys < META_KEYS)
		meta->key_id[meta->nkeys++] = key_choice_id(m, i++);
}

static bool
lives(const struct member *mb)
{
	return !mb->is_self && mb->state <= MEMBER_SUSPECT;
}

bool
rotation_lacks(const struct mesh *m, const struct member *mb)
{
	struct meta meta;

	if (!lives(mb) || m->state.old.n == 0)
		return false;
	if (!key_choice_read(mb, &meta))
		return mb->key != 0 && mb->key != key_choice_id(m, 0);
	return !key_choice_has(&meta, key_choice_id(m, 0));
}

/* Do members take the first key in place of the second? */
static bool
is_newer(uint32_t since, uint32_t id, uint32_t than, uint32_t its)
{
	return since > than || (since == than && since != 0 && id > its);
}

/* Do the former keys end with this change? */
static bool
is_at_once(const struct mesh *m)
{
	const struct old_keys *o = &m->state.old;

	return o->n > 0 && o->k[0].until != 0 &&
	       o->k[0].until <= mesh_wall(m) + GRACE;
}

static void
tell(struct mesh *m, const struct member *mb, const struct meta *its)
{
	struct key_message k = {.since = m->state.old.since,
	    .at_once = is_at_once(m),
	    .expelled = expelled_sum(&m->state.expelled)};
	struct ipport at = mb->at;
	uint8_t b[KEY_BOX_MAX];
	size_t len = 0;

	memcpy(k.key, m->state.key, CLUSTER_KEY_LEN);
	if (m->state.admission.time != 0 && its->serial_at != 0)
		len = key_box_put(
		    &k, m->name, m->signing_secret, its->signing_key, b);
	else if (m->conf->admission != ADMISSION_REQUIRE)
		len = key_message_put(&k, b);
	tunnel_addr_to(m, &at);
	if (len > 0)
		m->ops.send(&at, b, len);
	sodium_memzero(b, sizeof(b));
	sodium_memzero(&k, sizeof(k));
}

/* All who have the key do this, so one member each time is enough. */
static void
tell_one(struct mesh *m, int64_t now)
{
	const struct member_table *t = swim_members(m->swim);
	struct rotation *r = &m->rotation;
	const struct member *mb = member_find_addr(t, &m->key_choice.late);
	struct meta meta;

	if (mb == NULL || !rotation_lacks(m, mb))
		mb = t->list[mesh_random(NULL) % t->n];
	if (rotation_lacks(m, mb) && key_choice_read(mb, &meta) &&
	    is_newer(m->state.old.since, key_choice_id(m, 0), meta.key_since,
		meta.key_id[0]))
		tell(m, mb, &meta);
	r->tell_at = mesh_tell_next(now, r->since);
}

static struct event_news
news_of(const char *member)
{
	return (struct event_news){
	    .kind = EVENT_KEY, .level = LOG_L_INFO, .member = member};
}

/* The first of the living members that lack the key in use, or NULL. */
static const struct member *
first_lacking(const struct mesh *m)
{
	const struct member_table *t = swim_members(m->swim);
	unsigned i;

	for (i = 0; i < t->n; i++)
		if (rotation_lacks(m, t->list[i]))
			return t->list[i];
	return NULL;
}

/* Answer the command. */
static void
answer(struct mesh *m)
{
	const struct member *mb;
	struct rotation *r = &m->rotation;
	char words[NAME_MAX_LEN + 128], more[32] = "";
	json_t *doc;
	char *text;

	if (r->answer_at == NEVER)
		return;
	r->answer_at = NEVER;
	mb = first_lacking(m);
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
	m->ops.checked(r->asked, text);
	free(text);
	json_decref(doc);
}

/* Whether others have the key in use. */
void
rotation_members_changed(struct mesh *m, int64_t now)
{
	const struct member_table *t = swim_members(m->swim);
	struct event_news news = news_of(NULL);
	struct rotation *r = &m->rotation;
	unsigned i, had = r->lacking;

	r->lacking = 0;
	for (i = 0; m->state.old.n > 0 && i < t->n; i++)
		r->lacking += rotation_lacks(m, t->list[i]);
	if (r->lacking > had)
		r->since = r->tell_at = now;
	if (r->lacking > 0)
		return;
	r->tell_at = NEVER;
	if (r->spreading)
		event_sayf(
		    &news, "all living members have the new cluster key");
	r->spreading = false;
	answer(m);
}

void
rotation_saved(struct mesh *m)
{
	if (!m->rotation.unsaved)
		return;
	m->rotation.unsaved = false;
	own_meta_announce(m, m->now);
}

/* The key is saved before it is announced: a member that restarts without it
 * might come too late for the old one. */
static void
replace(struct mesh *m, int64_t now, const uint8_t key[CLUSTER_KEY_LEN],
    uint32_t since, bool at_once)
{
	const struct member_table *t = swim_members(m->swim);
	int64_t wall = mesh_wall(m);
	struct old_keys *o = &m->state.old;
	unsigned i;

	for (i = 0; i < t->n; i++)
		if (t->list[i]->key == 0)
			t->list[i]->key = key_choice_id(m, 0);
	old_keys_replace(&m->state, key, since, wall + m->conf->forget_after);
	for (i = 0; at_once && i < o->n; i++)
		o->k[i].until = wall + GRACE;
	if (m->ops.use_keys != NULL)
		m->ops.use_keys(&m->state);
	m->rotation.spreading = m->rotation.unsaved = true;
	m->rotation.lacking = 0;
	save_now(m, now);
	rotation_members_changed(m, now);
}

static void
told(struct mesh *m, int64_t now, const struct member *by,
    const struct key_message *k)
{
	struct event_news news = news_of(by->name);

	/* A member that lacks an expulsion would pass the key on. */
	if (!lives(by) || !m->state.has_key ||
	    k->since > mesh_wall(m) + AHEAD ||
	    (m->conf->admins.n > 0 &&
		k->expelled != expelled_sum(&m->state.expelled)) ||
	    !is_newer(k->since, seal_key_id(k->key), m->state.old.since,
		key_choice_id(m, 0)) ||
	    memcmp(k->key, m->state.key, CLUSTER_KEY_LEN) == 0)
		return;
	event_sayf(&news, "%s told the new cluster key", by->name);
	replace(m, now, k->key, k->since, k->at_once);
	swim_exchange(m->swim, now);
}

bool
rotation_packet(struct mesh *m, int64_t now, const struct ipport *from,
    const uint8_t *plain, size_t len)
{
	const struct member *by;
	struct key_message k;
	struct slice name;
	struct meta its;

	if (key_box_sender(plain, len, &name)) {
		by = member_find(
		    swim_members(m->swim), (const char *)name.p, name.len);
		if (m->state.admission.time != 0 && by != NULL &&
		    key_choice_read(by, &its) &&
		    key_box_get(plain, m->signing_secret, its.signing_key, &k))
			told(m, now, by, &k);
	} else if (key_message_get(plain, len, &k)) {
		by = tunnel_addr_member(m, from);
		if (by != NULL && m->conf->admission != ADMISSION_REQUIRE)
			told(m, now, by, &k);
	} else
		return false;
	sodium_memzero(&k, sizeof(k));
	return true;
}

void
rotation_expire(struct mesh *m)
{
	if (!old_keys_expire(&m->state, mesh_wall(m)))
		return;
	log_info("a former cluster key is not accepted any more");
	if (m->ops.use_keys != NULL)
		m->ops.use_keys(&m->state);
	rotation_members_changed(m, m->now);
	save_soon(m, m->now);
}

/* Why the key cannot be replaced; false: it can. An expulsion is urgent: a member
 * that lacks the last key can take the next one. */
static bool
is_stuck(const struct mesh *m, bool urgent, char *words, size_t len)
{
	const struct member_table *t = swim_members(m->swim);
	const struct member *mb;
	struct meta meta;
	unsigned i;

	for (i = 0; i < t->n; i++) {
		mb = t->list[i];
		if (!lives(mb))
			continue;
		if (!key_choice_read(mb, &meta)) {
			snprintf(words, len,
			    "%s has Go wesher or an older wesher: upgrade it "
			    "there, or change the key by restarts "
			    "(man/operations.md); --now leaves it behind",
			    mb->name);
			return true;
		}
		if (!urgent && rotation_lacks(m, mb)) {
			snprintf(words, len,
			    "%s does not have the last new key yet: try again, "
			    "or leave it behind with --now",
			    mb->name);
			return true;
		}
	}
	if (m->state.old.n < OLD_KEYS)
		return false;
	snprintf(words, len,
	    "%d former keys are still accepted; --now ends that", OLD_KEYS);
	return true;
}

/* Make a new key, and use it. */
static void
rotate(struct mesh *m, int64_t now, bool at_once)
{
	const struct member_table *t = swim_members(m->swim);
	struct event_news news = news_of(NULL);
	uint32_t since = m->state.old.since;
	uint8_t key[CLUSTER_KEY_LEN];
	struct meta meta;
	unsigned i;

	for (i = 0; i < t->n; i++)
		if (key_choice_read(t->list[i], &meta) &&
		    meta.key_since > since &&
		    meta.key_since <= mesh_wall(m) + AHEAD)
			since = meta.key_since;
	since = mesh_wall(m) > since ? (uint32_t)mesh_wall(m) : since + 1;
	mesh_random_key(key, sizeof(key));
	event_sayf(&news, "this host has made a new cluster key");
	replace(m, now, key, since, at_once);
	sodium_memzero(key, sizeof(key));
}

uint32_t
mesh_rotate(struct mesh *m, int64_t now, bool at_once, char *words, size_t len)
{
	const char *why = mesh_not_now(m);
	struct rotation *r = &m->rotation;

	m->now = now;
	if (why != NULL) {
		strlcpy(words, why, len);
		return 0;
	}
	if (!at_once && is_stuck(m, false, words, len))
		return 0;
	answer(m); /* to an earlier command */
	rotate(m, now, at_once);
	r->answer_at = r->lacking == 0 ? now : now + ANSWER;
	return ++r->asked;
}

void
rotation_expelled(struct mesh *m, int64_t now)
{
	m->rotation.expelled_at = now + EXPELLED;
}

/* The expelled host must not learn the next key. */
static void
replace_expelled(struct mesh *m, int64_t now)
{
	char why[256];

	m->rotation.expelled_at = NEVER;
	if (is_stuck(m, true, why, sizeof(why)))
		log_warnx("the cluster key stays, and who was expelled has it: "
			  "%s\tevent=key-stays",
		    why);
	else
		rotate(m, now, false);
}

void
rotation_tick(struct mesh *m, int64_t now)
{
	if (m->rotation.tell_at <= now)
		tell_one(m, now);
	if (m->rotation.answer_at <= now)
		answer(m);
	if (m->rotation.expelled_at <= now)
		replace_expelled(m, now);
}
