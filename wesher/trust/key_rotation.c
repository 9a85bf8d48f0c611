/*
 * Replacing the cluster key, in the gossip process. There is no leader. A
 * member with a newer key sends it to members that announce an older one. Each
 * message is sealed with the newest key that its receiver has. So it does not
 * matter when a member hears of a change, or whether several members changed
 * the key at once.
 *
 * Any member can change the key, since the old key is all that it needs.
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

/* With --now, old keys stay valid this long, so that all living members can get
 * the new one. */
#define OLD_KEY_GRACE_S 30
/* The clock of a different member may be this far ahead. */
#define CLOCK_SKEW_MAX_S 86400
/* Most members know of an expulsion after this time. */
#define EXPULSION_SPREAD_DELAY (2 * US_PER_S)
#define COMMAND_TIMEOUT	       (8 * US_PER_S)

void
key_rotation_init(struct key_rotation *r)
{
	r->send_at = r->reply_at = r->rotate_at = NEVER;
}

int64_t
key_rotation_deadline(const struct trust *trust)
{
	const struct key_rotation *r = &trust->rotation;

	int64_t d = earlier(r->send_at, r->reply_at);

	return earlier(d, r->rotate_at);
}

void
key_rotation_fill_meta(const struct trust *trust, struct meta *meta)
{
	unsigned i = trust->rotation.unsaved ? 1 : 0;

	if (!trust->state->has_key)
		return;
	meta->key_since = trust->state->old.since;
	while (i <= trust->state->old.n && meta->nkeys < META_KEYS)
		meta->key_id[meta->nkeys++] = keyring_id(trust, i++);
}

static bool
is_other_living_member(const struct member *mb)
{
	return !mb->is_self && mb->state <= MEMBER_SUSPECT;
}

bool
key_rotation_lacks(const struct trust *trust, const struct member *mb)
{
	struct meta meta;

	if (!is_other_living_member(mb) || trust->state->old.n == 0)
		return false;
	if (!keyring_read_meta(mb, &meta))
		return mb->key != 0 && mb->key != keyring_id(trust, 0);
	return !keyring_meta_has(&meta, keyring_id(trust, 0));
}

/* Do members prefer the first key to the second? */
static bool
is_newer_key(uint32_t since, uint32_t id, uint32_t than, uint32_t its)
{
	return since > than || (since == than && since != 0 && id > its);
}

/* Did the last rotation end the former keys, as --now does? */
static bool
is_at_once(const struct trust *trust)
{
	const struct old_keys *o = &trust->state->old;

	return o->n > 0 && o->k[0].until != 0 &&
	       o->k[0].until <= self_wall(trust->self) + OLD_KEY_GRACE_S;
}

static void
send_cluster_key(
    struct trust *trust, const struct member *mb, const struct meta *its)
{
	struct state *state = trust->state;
	struct key_message k = {.since = state->old.since,
	    .at_once = is_at_once(trust),
	    .expelled = expelled_sum(&state->expelled)};
	uint8_t b[KEY_BOX_MAX];
	size_t len = 0;

	memcpy(k.key, state->key, CLUSTER_KEY_LEN);
	if (state->admission.time != 0 && its->serial_at != 0)
		len = key_box_put(&k, trust->self->name,
		    trust->self->signing_secret, its->signing_key, b);
	else if (trust->conf->admission != ADMISSION_REQUIRE)
		len = key_message_put(&k, b);
	if (len > 0)
		self_send(trust->self, &mb->at, b, len);
	sodium_memzero(b, sizeof(b));
	sodium_memzero(&k, sizeof(k));
}

/* Every member with the key does this, so one receiver each time is enough. */
static void
send_key_to_one(struct trust *trust, int64_t now)
{
	const struct member_table *t = swim_members(trust->self->swim);
	struct key_rotation *r = &trust->rotation;
	const struct member *mb = member_find_addr(
	    t, &trust->keyring.outdated_sender);
	struct meta meta;

	if (mb == NULL || !key_rotation_lacks(trust, mb))
		mb = t->list[random_u32() % t->n];
	if (key_rotation_lacks(trust, mb) && keyring_read_meta(mb, &meta) &&
	    is_newer_key(trust->state->old.since, keyring_id(trust, 0),
		meta.key_since, meta.key_id[0]))
		send_cluster_key(trust, mb, &meta);
	r->send_at = self_resend_at(now, r->since);
}

static struct event_news
key_event(const char *member)
{
	return (struct event_news){
	    .kind = EVENT_KEY, .level = LOG_L_INFO, .member = member};
}

/* Returns the first living member that lacks the key in use, or NULL. */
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

/* Reply to `wesher key --rotate`, if such a command is waiting. */
static void
reply_to_command(struct trust *trust)
{
	const struct member *mb;
	struct key_rotation *r = &trust->rotation;
	char reply[NAME_MAX_LEN + 128], more[32] = "";
	json_t *doc;
	char *text;

	if (r->reply_at == NEVER)
		return;
	r->reply_at = NEVER;
	mb = first_lacking(trust);
	if (r->lacking > 1)
		snprintf(more, sizeof(more), " and %u more", r->lacking - 1);
	if (mb == NULL)
		strlcpy(reply, "all living members have the new cluster key",
		    sizeof(reply));
	else
		snprintf(reply, sizeof(reply),
		    "there is a new cluster key, but not yet at %s%s: see "
		    "`wesher status`",
		    mb->name, more);
	doc = json_pack("{s:o}", "ok", json_text(reply));
	text = json_dumps(doc, 0);
	trust->self->ops.command_done(r->command_id, text);
	free(text);
	json_decref(doc);
}

/* Count the members that lack the key in use. */
void
key_rotation_members_changed(struct trust *trust, int64_t now)
{
	const struct member_table *t = swim_members(trust->self->swim);
	struct event_news news = key_event(NULL);
	struct key_rotation *r = &trust->rotation;
	unsigned i, had = r->lacking;

	r->lacking = 0;
	for (i = 0; trust->state->old.n > 0 && i < t->n; i++)
		r->lacking += key_rotation_lacks(trust, t->list[i]);
	if (r->lacking > had)
		r->since = r->send_at = now;
	if (r->lacking > 0)
		return;
	r->send_at = NEVER;
	if (r->spreading)
		event_sayf(
		    &news, "all living members have the new cluster key");
	r->spreading = false;
	reply_to_command(trust);
}

void
key_rotation_saved(struct trust *trust)
{
	if (!trust->rotation.unsaved)
		return;
	trust->rotation.unsaved = false;
	self_announce(trust->self);
}

/* The key is saved before it is announced. Otherwise this host could restart
 * without it, after the members have stopped accepting the old key. */
static void
replace_key(struct trust *trust, int64_t now,
    const uint8_t key[CLUSTER_KEY_LEN], uint32_t since, bool at_once)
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
		o->k[i].until = wall + OLD_KEY_GRACE_S;
	trust->self->ops.use_keys(trust->state);
	trust->rotation.spreading = trust->rotation.unsaved = true;
	trust->rotation.lacking = 0;
	self_save(trust->self, SAVE_NOW);
	key_rotation_members_changed(trust, now);
}

static void
recv_cluster_key(struct trust *trust, int64_t now, const struct member *by,
    const struct key_message *k)
{
	struct state *state = trust->state;
	struct event_news news = key_event(by->name);

	/* Refuse the key of a member whose list of expulsions differs: it could
	 * pass the key on to an expelled host. */
	if (!is_other_living_member(by) || !state->has_key ||
	    k->since > self_wall(trust->self) + CLOCK_SKEW_MAX_S ||
	    (trust->conf->admins.n > 0 &&
		k->expelled != expelled_sum(&state->expelled)) ||
	    !is_newer_key(k->since, seal_key_id(k->key), state->old.since,
		keyring_id(trust, 0)) ||
	    memcmp(k->key, state->key, CLUSTER_KEY_LEN) == 0)
		return;
	event_sayf(&news, "received a new cluster key from %s", by->name);
	replace_key(trust, now, k->key, k->since, k->at_once);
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
		recv_cluster_key(trust, now, by, &k);
	sodium_memzero(&k, sizeof(k));
}

void
key_rotation_recv(struct trust *trust, int64_t now, const struct ipport *from,
    const struct key_message *k)
{
	const struct member *by = tunnel_addr_member(trust->self, from);

	if (by != NULL && trust->conf->admission != ADMISSION_REQUIRE)
		recv_cluster_key(trust, now, by, k);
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

/*
 * Returns true if the key cannot be replaced now, and puts the reason into
 * reply. An urgent rotation, after an expulsion, does not wait for members that
 * lack the last key: they can take the next one directly.
 */
static bool
is_rotation_blocked(
    const struct trust *trust, bool urgent, char *reply, size_t len)
{
	const struct member_table *t = swim_members(trust->self->swim);
	const struct member *mb;
	struct meta meta;
	unsigned i;

	for (i = 0; i < t->n; i++) {
		mb = t->list[i];
		if (!is_other_living_member(mb))
			continue;
		if (!keyring_read_meta(mb, &meta)) {
			snprintf(reply, len,
			    "%s has Go wesher or an older wesher: upgrade it "
			    "there, or change the key by restarts "
			    "(man/operations.md); --now leaves it behind",
			    mb->name);
			return true;
		}
		if (!urgent && key_rotation_lacks(trust, mb)) {
			snprintf(reply, len,
			    "%s does not have the last new key yet: try again, "
			    "or leave it behind with --now",
			    mb->name);
			return true;
		}
	}
	if (trust->state->old.n < OLD_KEYS_MAX)
		return false;
	snprintf(reply, len,
	    "%d former keys are still accepted; --now ends that", OLD_KEYS_MAX);
	return true;
}

/* Make a new key, and use it. */
static void
rotate_key(struct trust *trust, int64_t now, bool at_once)
{
	const struct member_table *t = swim_members(trust->self->swim);
	struct event_news news = key_event(NULL);
	uint32_t since = trust->state->old.since;
	uint8_t key[CLUSTER_KEY_LEN];
	struct meta meta;
	unsigned i;

	for (i = 0; i < t->n; i++)
		if (keyring_read_meta(t->list[i], &meta) &&
		    meta.key_since > since &&
		    meta.key_since <= self_wall(trust->self) + CLOCK_SKEW_MAX_S)
			since = meta.key_since;
	since = self_wall(trust->self) > since
		    ? (uint32_t)self_wall(trust->self)
		    : since + 1;
	self_random_key(key, sizeof(key));
	event_sayf(&news, "this host has made a new cluster key");
	replace_key(trust, now, key, since, at_once);
	sodium_memzero(key, sizeof(key));
}

uint32_t
key_rotation_command(
    struct trust *trust, int64_t now, bool at_once, char *reply, size_t len)
{
	struct key_rotation *r = &trust->rotation;

	if (!at_once && is_rotation_blocked(trust, false, reply, len))
		return 0;
	reply_to_command(trust); /* to an earlier command */
	rotate_key(trust, now, at_once);
	r->reply_at = r->lacking == 0 ? now : now + COMMAND_TIMEOUT;
	return ++r->command_id;
}

void
key_rotation_expelled(struct trust *trust, int64_t now)
{
	trust->rotation.rotate_at = now + EXPULSION_SPREAD_DELAY;
}

/* Replace the key, so that the expelled host has only an old one. */
static void
rotate_after_expulsion(struct trust *trust, int64_t now)
{
	char why[256];

	trust->rotation.rotate_at = NEVER;
	if (is_rotation_blocked(trust, true, why, sizeof(why)))
		log_warnx("cannot replace the cluster key, which the expelled "
			  "host still has: %s\tevent=key-stays",
		    why);
	else
		rotate_key(trust, now, false);
}

void
key_rotation_tick(struct trust *trust, int64_t now)
{
	if (trust->rotation.send_at <= now)
		send_key_to_one(trust, now);
	if (trust->rotation.reply_at <= now)
		reply_to_command(trust);
	if (trust->rotation.rotate_at <= now)
		rotate_after_expulsion(trust, now);
}
