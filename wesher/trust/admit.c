/*
 * Admission, in the gossip process. With --admission require, this host ignores
 * all announcements of a host that is not admitted. No host can then announce
 * the name of a different one. wesher-priv checks the same signature before it
 * sets a tunnel.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "common/base64.h"
#include "common/log.h"
#include "wesher/lib/event.h"
#include "wesher/net/priv_client.h"
#include "wesher/trust/trust.h"

void
admit_use_seed(struct trust *trust, const uint8_t *seed)
{
	memcpy(trust->state->signing_seed, seed,
	    sizeof(trust->state->signing_seed));
	crypto_sign_seed_keypair(
	    trust->self->id.signing, trust->self->signing_secret, seed);
}

void
admit_init(struct trust *trust)
{
	struct state *s = trust->state;

	if (check_is_zero(s->signing_seed, sizeof(s->signing_seed))) {
		s->admission.time = 0;
		if (trust->conf->admins.n == 0)
			return;
		self_random_key(s->signing_seed, sizeof(s->signing_seed));
	}
	crypto_sign_seed_keypair(trust->self->id.signing,
	    trust->self->signing_secret, s->signing_seed);
}

/* The serial follows the clock, so that it grows even after an old state file
 * was restored. */
void
admit_sign(
    struct trust *trust, const struct ipport *at, uint8_t *meta, size_t len)
{
	uint32_t serial = trust->state->serial + 1;

	if (self_wall(trust->self) > serial)
		serial = (uint32_t)self_wall(trust->self);
	if (announcement_sign(
		trust->self->signing_secret, serial, at, meta, len))
		trust->state->serial = serial;
}

static uint64_t
announcement_rank(const uint8_t *meta, size_t len)
{
	struct meta x;

	(void)meta_decode(meta, len, &x);
	return (uint64_t)x.admission.time << 32 | x.serial;
}

int
admit_order(
    struct trust *trust, const struct member *mb, const struct slice *meta)
{
	uint64_t known, received;

	if (trust->conf->admission != ADMISSION_REQUIRE)
		return 0; /* unverified numbers may be invented */
	known = announcement_rank(member_meta(mb), mb->metalen);
	received = announcement_rank(meta->p, meta->len);
	if (known == 0) /* the entry of this host, not yet admitted */
		return -1;
	return (received > known) - (received < known);
}

static bool
is_signed(const struct trust *trust, const char *name, size_t namelen,
    const uint8_t *meta, size_t len)
{
	struct identity id;
	struct meta x;

	if (meta_decode(meta, len, &x) == -1 || !x.has_pubkey ||
	    x.admission.time <=
		expelled_at(&trust->state->expelled, name, namelen))
		return false;
	memcpy(id.wireguard, x.pubkey, WG_KEY_LEN);
	memcpy(id.signing, x.signing_key, SIGNING_KEY_LEN);
	return admission_valid(
	    &trust->conf->admins, &x.admission, &id, name, namelen);
}

bool
admit_saved_is_signed(const struct trust *trust, const struct state_node *n)
{
	return trust->conf->admins.n == 0 ||
	       is_signed(trust, n->name, strlen(n->name), n->meta, n->metalen);
}

void
admit_prune_tunnels(struct trust *trust, const char *name)
{
	size_t i;

	if (trust->conf->admission != ADMISSION_REQUIRE ||
	    trust->self->synced || trust->self->adopted.tunnels == 0)
		return;
	for (i = 0; i < trust->state->nnodes; i++) {
		const struct state_node *n = &trust->state->nodes[i];

		if ((name == NULL || strcmp(name, n->name) == 0) &&
		    n->has_pubkey && n->failed == 0 &&
		    peers_with_key(trust->self->peers, n->pubkey) == NULL &&
		    !is_signed(
			trust, n->name, strlen(n->name), n->meta, n->metalen))
			(void)priv_peer_del(n->pubkey);
	}
}

bool
admit_is_signed(const struct trust *trust, const struct member *mb)
{
	return trust->conf->admins.n == 0 ||
	       is_signed(
		   trust, mb->name, mb->namelen, member_meta(mb), mb->metalen);
}

bool
admit_announcement(struct trust *trust, const struct slice *name,
    const struct ipport *at, const struct slice *meta)
{
	struct event_news news = {.kind = EVENT_REFUSED,
	    .level = LOG_L_WARN,
	    .why = "the administrator has not signed its name and WireGuard "
		   "key"};
	char text[NAME_MAX_LEN + 1];

	if (trust->conf->admission == ADMISSION_OFF)
		return true;
	if (is_signed(
		trust, (const char *)name->p, name->len, meta->p, meta->len)) {
		if (announcement_valid(at, meta->p, meta->len))
			return true;
		news.why = "it has not signed this announcement";
	}
	snprintf(text, sizeof(text), "%.*s", (int)name->len, name->p);
	news.member = text;
	if (trust->conf->admission == ADMISSION_REQUIRE)
		event_sayf(&news, "%s refused: %s", text, news.why);
	else
		log_warnx("%s is a member, although %s (--admission warn)"
			  "\tevent=unadmitted member=%s",
		    text, news.why, text);
	return trust->conf->admission == ADMISSION_WARN;
}

bool
admit_self_is_signed(const struct trust *trust)
{
	return trust->conf->admins.n == 0 ||
	       admission_valid(&trust->conf->admins, &trust->state->admission,
		   &trust->self->id, trust->self->name,
		   strlen(trust->self->name));
}

void
admit_warn_unadmitted(const struct trust *trust)
{
	if (!admit_self_is_signed(trust) && !trust->conf->invitation.is_set)
		log_warnx("this host is not admitted, so members with "
			  "--admission require ignore it: pass the line of "
			  "`wesher request` to `wesher admit`"
			  "\tevent=unadmitted member=%s",
		    trust->self->name);
}

const char *
admission_read(const char *text, struct admission *a)
{
	char *end;
	unsigned long t = strtoul(text, &end, 10);

	a->time = (uint32_t)t;
	if (t == 0 || t > UINT32_MAX || *end != ' ' ||
	    (text = base64_take(a->sig, sizeof(a->sig), end + 1)) == NULL)
		return NULL;
	return *text == ' ' ? text + 1 : text;
}

/* Parse "IDENTITY TIME SIGNATURE", as `wesher admit` prints it. */
static bool
parse_own_admission(const char *text, struct identity *id, struct admission *a)
{
	return (text = base64_take(id, sizeof(*id), text)) != NULL &&
	       *text == ' ' && (text = admission_read(text + 1, a)) != NULL &&
	       *text == '\0';
}

/* Returns NULL, or why this host refuses the admission. */
static const char *
check_own_admission(
    const struct trust *trust, const char *text, struct admission *a)
{
	struct identity id;

	if (!parse_own_admission(text, &id, a))
		return "expected a line of `wesher admit`";
	if (memcmp(&id, &trust->self->id, sizeof(id)) != 0)
		return "this host has other keys: begin again with "
		       "`wesher request`";
	if (trust->conf->admins.n > 0 &&
	    !admission_valid(&trust->conf->admins, a, &id, trust->self->name,
		strlen(trust->self->name)))
		return "no key of --admin-key has signed it";
	return NULL;
}

void
admit_accept(struct trust *trust, int64_t now, const struct admission *a)
{
	trust->state->admission = *a;
	self_save(trust->self, SAVE_NOW);
	self_announce(trust->self);
	swim_announce_all(trust->self->swim, now);
	/* Join again: members ignored this host while it was not admitted. */
	seeds_restart(
	    trust->join->seeds, now, swim_members(trust->self->swim)->n < 2);
	log_info("this host is admitted\tevent=admitted member=%s",
	    trust->self->name);
}

bool
admit_command(
    struct trust *trust, int64_t now, const char *text, char *reply, size_t len)
{
	const char *why;
	struct admission a;

	if ((why = check_own_admission(trust, text, &a)) != NULL) {
		strlcpy(reply, why, len);
		return false;
	}
	admit_accept(trust, now, &a);
	snprintf(reply, len, "%s is admitted", trust->self->name);
	return true;
}
